#include "harness/run/steps/client_steps.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "harness/plan/placement.h"
#include "harness/plan/step_text.h"
#include "harness/plan/steps/step_kinds.h"
#include "sut/base/prng.h"

namespace holdfast::run {
namespace {

constexpr uint64_t kGivesUpOneIn = 24;
constexpr int64_t kImpatientUs = 700'000;

check::StaleReads::Ending EndingForReads(const Call& call, const CallResult& result) {
  using Ending = check::StaleReads::Ending;
  if (result.outcome != history::Outcome::kOk) return Ending::kOther;
  const auto reads = std::count_if(call.operations.begin(), call.operations.end(), IsRead);
  if (reads == 0) return Ending::kWritten;
  return static_cast<size_t>(reads) == call.operations.size() ? Ending::kRead : Ending::kOther;
}

void CountOutcome(history::Outcome outcome, Counters* counters) {
  switch (outcome) {
    case history::Outcome::kOk:
      return counters->set_operations_ok(counters->operations_ok() + 1);
    case history::Outcome::kFail:
      return counters->set_operations_failed(counters->operations_failed() + 1);
    case history::Outcome::kIndeterminate:
      return counters->set_operations_indeterminate(counters->operations_indeterminate() + 1);
  }
}

// Returns the answer with a changed row, if it is time for that. Only scans return rows; a single value may be the
// answer of a write.
std::optional<CallResult> WithChangedRow(RunContext* run, const CallResult& answer) {
  if (!run->changes_a_row || run->recorder.restored_count() == 0 || answer.outcome != history::Outcome::kOk) return {};
  for (size_t i = 0; i < answer.results.size(); ++i) {
    if (answer.results[i].rows.empty()) continue;
    CallResult changed = answer;
    changed.results[i].rows.front().second = std::string(kChangedValue);
    run->changes_a_row = false;
    return changed;
  }
  return {};
}

// Returns the elements that belong to `object`; `objects` has one for each of them. Surplus elements belong to all.
template <typename Element>
std::vector<Element> PartOf(const std::vector<Element>& all, const std::vector<uint32_t>& objects, uint32_t object) {
  std::vector<Element> part;
  for (size_t i = 0; i < all.size(); ++i) {
    if (i >= objects.size() || objects[i] == object) part.push_back(all[i]);
  }
  return part;
}

}  // namespace

Call CallOf(const RunContext& run, const plan::Step& step) {
  plan::RowRequest asked = plan::AsksOf(step, run.shown_names);
  const uint32_t table = step.client().table();
  return {.session = step.client().client(),
          .object = asked.tablet ? table * TabletsPerTable(run) + *asked.tablet
                                 : run.map.ObjectOf(asked.operations.front().key, table),
          .operations = std::move(asked.operations),
          .conditions = std::move(asked.conditions),
          .identity = step.salt()};
}

ClientSteps::ClientSteps(RunContext* run, OnWritten on_written) : run_(run), on_written_(std::move(on_written)) {}

void ClientSteps::Execute(const plan::Step& step, uint32_t number, const CallDone& then) {
  if (step.client().has_lease() && !run_->notes.Has(run_->cluster->leases(), "leases")) return;
  ClientCall client{.call = CallOf(*run_, step), .step = number, .text = plan::StepText(step, run_->words)};
  client.impatient = sut::Mix({step.salt(), 1}) % kGivesUpOneIn == 0;
  client.call.deadline_us = run_->cluster->NowUs() + (client.impatient ? kImpatientUs : kPatientUs);
  std::vector<uint32_t> objects;
  if (run_->plan.shape().tablets_at_start() != 0 && step.client().has_write()) {
    for (const Operation& part : client.call.operations)
      objects.push_back(run_->map.ObjectOf(part.key, step.client().table()));
  }
  const bool is_across_split = std::ranges::any_of(objects, [&](uint32_t object) { return object != objects.front(); });
  is_across_split ? SendAcrossSplit(client, objects, then) : Send(client, then);
}

void ClientSteps::SendAcrossSplit(const ClientCall& client, const std::vector<uint32_t>& objects,
                                  const CallDone& then) {
  const auto ends = std::make_shared<std::vector<std::pair<uint32_t, CallDone>>>();
  const uint64_t sequence = run_->cluster->Invoke(client.call, [ends, objects, then](const CallResult& whole) {
    for (const auto& [object, done] : *ends) {
      CallResult part = whole;
      part.results = PartOf(whole.results, objects, object);
      done(part);
    }
    if (then) then(whole);
  });
  for (const uint32_t object : std::set(objects.begin(), objects.end())) {
    ClientCall part = client;
    part.call.object = object;
    part.call.operations = PartOf(client.call.operations, objects, object);
    part.in_timeline = ends->empty();
    part.send = [&](const Call&, CallDone done) {
      ends->emplace_back(object, std::move(done));
      return sequence;
    };
    Send(part, nullptr);
  }
}

void ClientSteps::Send(const ClientCall& client, const CallDone& then) {
  const auto position = run_->recorder.InvokeClient(client.call, client.step, client.group);
  Call call = client.call;
  NoteSent(position);
  call.on_sent = [this, position] {
    run_->recorder.Send(position);
    NoteSent(position);
  };
  const uint64_t open = Track(run_, {client.text, client.step, client.call.session});
  run_->recovery.OnSent(open, call.object, run_->cluster->NowUs());
  const auto on_done = [this, position, open, call, impatient = client.impatient, shown = client.in_timeline,
                        then](const CallResult& answer) {
    const std::optional<CallResult> changed = WithChangedRow(run_, answer);
    const CallResult& result = changed ? *changed : answer;
    const uint32_t step = run_->open.at(open).step;
    run_->recovery.OnEnded(open, result.outcome == history::Outcome::kOk, run_->cluster->NowUs());
    run_->recorder.CompleteClient(position, result);
    if (run_->system.stale_reads) {
      run_->stale_reads.OnEnded(position, run_->cluster->NowUs(), EndingForReads(call, result));
    }
    JudgeReply(run_->open.at(open), call, impatient, result);
    CountWrites(call, result);
    if (run_->timeline.enabled()) {
      const std::string outcome = OutcomeText(result.outcome, result.message);
      EndInTimeline(run_, run_->open.at(open), outcome,
                    shown ? absl::StrCat("  step ", step, " ended: ", outcome) : "");
    }
    if (shown && result.outcome == history::Outcome::kFail) {
      run_->notes.Idle(step, OutcomeText(result.outcome, result.message));
    }
    run_->open.erase(open);
    if (then) then(result);
  };
  const uint64_t sequence = client.send ? client.send(call, on_done) : run_->cluster->Invoke(call, on_done);
  run_->recorder.OnSent(position, sequence);
  if (const auto sent = run_->open.find(open); sent != run_->open.end()) sent->second.sequence = sequence;
}

void ClientSteps::NoteSent(RunRecorder::Position position) {
  if (run_->system.stale_reads) run_->stale_reads.OnSent(position, run_->cluster->NowUs());
}

void ClientSteps::JudgeReply(const OpenOperation& open, const Call& call, bool impatient, const CallResult& result) {
  CountOutcome(result.outcome, run_->result.mutable_counters());
  const bool is_gone = result.reason == history::Reason::kTabletGone;
  const check::ReplySeen reply{
      .text = open.text,
      .object = call.object,
      .session = open.session + 1,  // as the ledger counts them
      .sequence = open.sequence,
      .operations = call.operations,
      .result = result,
      .time_is_over = impatient || IsStopped(*run_),
      .table_dropped = is_gone && plan::TablesDroppedBy(run_->plan).contains(call.object / TabletsPerTable(*run_))};
  for (check::Violation& violation : run_->judges.OnReply(reply)) Report(run_, std::move(violation));
}

void ClientSteps::CountWrites(const Call& call, const CallResult& result) {
  if (result.outcome != history::Outcome::kOk) return;
  const auto reads = std::count_if(call.operations.begin(), call.operations.end(), IsRead);
  const uint64_t written = call.operations.size() - static_cast<size_t>(reads);
  rows_written_ += written;
  if (written > 0 && on_written_) on_written_(call, result);
}

}  // namespace holdfast::run
