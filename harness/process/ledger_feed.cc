#include "harness/process/ledger_feed.h"

#include <optional>
#include <utility>

#include "sut/base/probe.h"

namespace holdfast::process {
namespace {

sut::OpId OpOf(const auto& record) { return {sut::Term{record.term()}, sut::Index{record.index()}}; }

sut::TabletId TabletOf(const auto& record) {
  return sut::IdFromBytes<sut::TabletId>(record.tablet()).value_or(sut::TabletId());
}

}  // namespace

LedgerFeed::LedgerFeed(const PlanIds& ids, TabletLines* lines, ClusterObserver* observer, Reports reports)
    : ids_(ids), lines_(lines), observer_(observer), reports_(std::move(reports)) {}

void LedgerFeed::Begin(const NodeLife& life, const std::string& file) {
  nodes_[life.node] = {life.incarnation, std::make_unique<LedgerReader>(file)};
}

absl::Status LedgerFeed::Read(uint32_t node) {
  const Node& one = nodes_.at(node);
  const NodeLife life{node, one.incarnation};
  return one.ledger->ReadNew([&](const LedgerRecord& record) { Take(life, record); });
}

void LedgerFeed::Take(const NodeLife& life, const LedgerRecord& record) {
  switch (record.what_case()) {
    case LedgerRecord::kServing:
      return reports_.on_serving(life.node, static_cast<uint16_t>(record.serving().port()));
    case LedgerRecord::kRecovered:
      return lines_->OnRecovered(life, TabletOf(record.recovered()), OpOf(record.recovered()), observer_);
    case LedgerRecord::kBegun:
      return TakeEntry(life, record.begun(), TabletLines::Stage::kBegun);
    case LedgerRecord::kApplied:
      return TakeEntry(life, record.applied(), TabletLines::Stage::kApplied);
    case LedgerRecord::kInstalled:
      return lines_->OnInstalled(life, TabletOf(record.installed()), OpOf(record.installed()), observer_);
    case LedgerRecord::kProbe: {
      const uint32_t probe = record.probe().probe();
      if (probe >= sut::kProbeCount) return;
      reports_.on_probe(probe);
      const auto tablet = sut::IdFromBytes<sut::TabletId>(record.probe().tablet());
      return observer_->OnProbe(life.node, probe, tablet.ok() ? ids_.ObjectNumber(*tablet) : std::nullopt);
    }
    default:
      return;
  }
}

void LedgerFeed::TakeEntry(const NodeLife& life, const LedgerRecord::Entry& entry, TabletLines::Stage stage) {
  sut::ApplyObserver::Applied applied;
  applied.tablet = TabletOf(entry);
  applied.op = OpOf(entry);
  applied.entry_hash = entry.hash();
  applied.time = sut::HybridTime{entry.hybrid_time()};
  applied.data = &entry.data();
  applied.is_command = entry.is_command();
  lines_->OnEntry(life, applied, stage, observer_);
}

}  // namespace holdfast::process
