#include "harness/process/process_links.h"

#include <algorithm>
#include <utility>

namespace holdfast::process {
namespace {

// The base of a delay factor, if the plan sets no delay. It is the simulator's default.
constexpr int64_t kDefaultDelayUs = 500;

}  // namespace

ProcessLinks::ProcessLinks(Options options, ProxyNetwork* proxies, ControlFile* control)
    : options_(std::move(options)), proxies_(proxies), control_(control) {}

absl::Status ProcessLinks::Impose(uint64_t id, const Links& links, const faults::LinkRule& rule) {
  Mend(id);
  rules_[id] = {links, rule};
  absl::Status status;
  Links known = links;
  const auto is_unknown = [this](const auto& link) {
    return link.first > options_.nodes || link.second > options_.nodes;
  };
  if (std::erase_if(known, is_unknown) > 0) {
    status = absl::UnimplementedError("cutting off single clients: they all share their links");
  }
  if (rule.cut) proxies_->Cut(id, known);
  if (!links.empty() && rule.delay_factor > 1) proxies_->Slow(id, known, DelayUs(rule.delay_factor));
  Apply();
  if (rule.loss_permille + rule.duplicate_permille + rule.reorder_permille > 0 || rule.of_kind) {
    status.Update(absl::UnimplementedError("loss, duplication and reordering of messages: TCP has none"));
  }
  return status;
}

void ProcessLinks::Mend(uint64_t id) {
  if (rules_.erase(id) == 0) return;
  proxies_->Mend(id);
  Apply();
}

void ProcessLinks::Apply() {
  uint32_t factor = 1;
  for (const auto& [id, rule] : rules_) {
    if (rule.links.empty()) factor = std::max(factor, rule.effect.delay_factor);
  }
  proxies_->SetDelay(DelayUs(factor));
  for (uint32_t from = 1; from <= options_.nodes; ++from) {
    for (uint32_t to = 1; to <= options_.nodes; ++to) {
      faults::LinkRule together;
      for (const auto& [id, rule] : rules_) {
        const bool applies = rule.links.empty() || std::ranges::count(rule.links, std::pair(from, to)) > 0;
        if (applies) together = Together(together, rule.effect);
      }
      control_->DamageMessages(from, to, together.damage_permille);
    }
  }
}

absl::Status ProcessLinks::SetLatencies(const plan::World& world) {
  message_delay_us_ = static_cast<int64_t>(world.message_delay_us());
  Apply();
  const int64_t sync_us = static_cast<int64_t>(world.sync_us()) / options_.speed;
  if (absl::Status status = options_.set_sync_latency(sync_us); !status.ok()) return status;
  if (world.job_us() == 0) return absl::OkStatus();
  return absl::UnimplementedError("latency of jobs: flushes and checkpoints take the time that they take");
}

int64_t ProcessLinks::DelayUs(uint32_t factor) const {
  if (message_delay_us_ == 0 && factor <= 1) return 0;
  return (message_delay_us_ == 0 ? kDefaultDelayUs : message_delay_us_) * factor / options_.speed;
}

Network::ConnectionFaults ProcessLinks::connection_faults() const {
  const LinkCounters links = proxies_->counters();
  return {.resets = links.resets, .bytes_swallowed = links.bytes_swallowed, .bytes_delayed = links.bytes_delayed};
}

}  // namespace holdfast::process
