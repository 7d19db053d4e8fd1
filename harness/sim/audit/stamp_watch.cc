#include "harness/sim/audit/stamp_watch.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "harness/check/inspection.h"
#include "harness/sim/sim_clock.h"

namespace holdfast::sim {
namespace {

sut::RequestId RequestIdOf(const sut::proto::RequestId& id) {
  return {sut::IdFromBytes<sut::ClientId>(id.client()).value_or(sut::ClientId()), id.sequence()};
}

// Returns seconds as in the timeline, with the logical part behind them.
std::string StampText(sut::HybridTime time) {
  constexpr uint64_t kMicrosecond = uint64_t{1} << sut::HybridClock::kLogicalBits;
  if (time.value == 0) return "no time";
  const int64_t time_us = static_cast<int64_t>(time.value / kMicrosecond) - SimClock::kNodeEpochUs;
  return absl::StrFormat("the time %.6f s + %d", static_cast<double>(time_us) / 1e6, time.value % kMicrosecond);
}

std::string EntryName(const PlanIds& ids, sut::TabletId tablet, sut::Index index) {
  const std::optional<uint32_t> object = ids.ObjectNumber(tablet);
  return absl::StrCat("entry ", index.value, " of ",
                      object ? check::ObjectText(*object) : "tablet " + sut::Hex(tablet));
}

// Returns whether the tablet is sure to have an open cut, or a snapshot that keeps history, after this entry.
bool KeepsMoments(const TabletLog& log, sut::Index index) {
  using Kind = sut::proto::TabletSnapshotOp;
  std::map<std::string_view, uint64_t> cuts;
  std::set<std::string_view> settled;  // These can't be cut any more.
  std::set<std::string_view> with_history;
  for (const auto& [op, time, what] : log.snapshot_ops) {
    if (op.index > index) break;
    const std::string_view id = what.snapshot();
    const uint64_t cut = cuts.contains(id) ? cuts[id] : 0;
    if (what.kind() == Kind::CUT) {
      if (!settled.contains(id)) cuts[id] = std::max(cut, what.cut());
    } else if (what.kind() == Kind::RESTORE) {
      for (const auto& [aborted, number] : std::exchange(cuts, {})) settled.insert(aborted);
    } else if (what.kind() != Kind::CREATE || what.cut() == cut) {
      if (what.history_from() != 0) with_history.insert(id);
      if (what.kind() != Kind::CREATE) with_history.erase(id);
      cuts.erase(id);
      settled.insert(id);
    }
  }
  return !cuts.empty() || !with_history.empty();
}

}  // namespace

void StampWatch::OnSent(const sut::proto::Request& request) {
  const sut::RequestId id = RequestIdOf(request.id());
  seen_before_.try_emplace(id, seen_[id.client]);
}

void StampWatch::OnArrived(Process process, const sut::proto::Request& request, sut::OpId appended) {
  const Arrival arrival{process, sut::IdFromBytes<sut::TabletId>(request.tablet()).value_or(sut::TabletId()), appended};
  Arrival& first = arrivals_.try_emplace({RequestIdOf(request.id()), request.attempt()}, arrival).first->second;
  if (first.process != process) first.process.reset();
}

std::optional<check::Violation> StampWatch::OnApplied(Process process, const sut::ApplyObserver::Applied& applied) {
  std::vector<Stamp>& stamps = stamps_[{process, applied.tablet}];
  const Stamp last = stamps.empty() ? Stamp() : stamps.back();
  if (applied.op.index > last.index) stamps.push_back({applied.op.index, std::max(last.latest, applied.time)});
  const auto seen = seen_before_.find(applied.request);
  if (seen == seen_before_.end() || applied.time > seen->second) return std::nullopt;
  return {{"stamps.before-cause",
           {},
           {absl::StrCat(EntryName(ids_, applied.tablet, applied.op.index), " has ", StampText(applied.time),
                         ", and its client had seen ", StampText(seen->second))}}};
}

std::optional<check::Violation> StampWatch::OnReplied(const sut::proto::Reply& reply) {
  const sut::RequestId id = RequestIdOf(reply.id());
  const sut::HybridTime time{reply.time()};
  seen_[id.client] = std::max(seen_[id.client], time);
  const auto found = arrivals_.find({id, reply.attempt()});
  if (found == arrivals_.end() || reply.code() != sut::proto::OK || !reply.has_op()) return std::nullopt;
  const Arrival& arrival = found->second;
  const sut::Index index{reply.op().index()};
  if (const sut::HybridTime stamp = LatestStamp(arrival, index); time <= stamp) {
    return {{"stamps.reply-too-early",
             {},
             {absl::StrCat("the reply has ", StampText(time), ", and the log up to ",
                           EntryName(ids_, arrival.tablet, index), " has ", StampText(stamp))}}};
  }
  // In another term, the entries that were on their way may have been cut off.
  const bool overtakes = (reply.has_get() || reply.has_scan()) && index < arrival.appended.index &&
                         reply.op().term() == arrival.appended.term.value;
  if (!overtakes || !KeepsMoments(logs_.Of(sut::Bytes(arrival.tablet)), index)) return std::nullopt;
  return {{"stamps.read-overtakes",
           {},
           {absl::StrCat("it shows ", EntryName(ids_, arrival.tablet, index), ", whose leader had appended entry ",
                         arrival.appended.index.value, " when the read arrived")}}};
}

sut::HybridTime StampWatch::LatestStamp(const Arrival& arrival, sut::Index index) const {
  const auto stamps = arrival.process ? stamps_.find({*arrival.process, arrival.tablet}) : stamps_.end();
  if (stamps == stamps_.end()) return {};
  const auto later = std::ranges::upper_bound(stamps->second, index, {}, &Stamp::index);
  return later == stamps->second.begin() ? sut::HybridTime() : std::prev(later)->latest;
}

}  // namespace holdfast::sim
