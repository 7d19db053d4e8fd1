// The parts of a trial that ask the driver while all servers run, a function for each, in the order in which they run.

#include "harness/driver/conformance/driver_trial.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "harness/driver/conformance/trial_requests.h"
#include "harness/driver/driver_workloads.h"
#include "harness/driver/host/programs.h"

namespace holdfast::driver {
DriverTrial::DriverTrial(LiveSystem::Options options, std::function<void(const Part&)> report)
    : options_(std::move(options)), report_(std::move(report)) {}

bool DriverTrial::Run() {
  Try("start", true, &DriverTrial::Start);
  Try("describe", true, &DriverTrial::CheckDescription);
  if (system_ == nullptr) return false;
  const Description& can = system_->description();
  const bool has_commands = !options_.backup.empty();
  if (has_commands) Try("--save, --restore", true, &DriverTrial::CheckSnapshot);
  if (has_commands && !is_good_) return false;
  Try("put, get, delete", true, &DriverTrial::CheckReadsAndWrites);
  Try("ranges", Can(Op::range), &DriverTrial::CheckRanges);
  Try("transactions", can.transactions(), &DriverTrial::CheckTransactions);
  Try("conditions", can.conditions(), &DriverTrial::CheckConditions);
  Try("old revisions", can.old_revisions(), &DriverTrial::CheckOldRevisions);
  Try("leases", Can(Op::grant_lease), &DriverTrial::CheckLeases);
  Try("watch", can.watch(), &DriverTrial::CheckWatch);
  Try("consumers", can.consumers(), &DriverTrial::CheckConsumers);
  Try("scan", true, &DriverTrial::CheckScan);
  Try("replicas", can.replica() != Description::none, &DriverTrial::CheckReplicas);
  Try("agreement", can.stale_reads(), &DriverTrial::CheckAgreement);
  // These come before the native commands, whose replay after a kill can take minutes on a busy machine.
  Try("paused servers", true, &DriverTrial::CheckPausedServers);
  Try("killed servers", true, &DriverTrial::CheckKilledServers);
  Try("lists", system_->isolation() != nullptr, &DriverTrial::CheckLists);
  Try("counters", can.counters(), &DriverTrial::CheckCounters);
  Try("own commands", can.native(), &DriverTrial::CheckOwnCommands);
  Request shown;
  shown.mutable_shown();
  Try("shown names", Offers(shown), &DriverTrial::CheckShown);
  Request script;
  script.mutable_script()->mutable_request()->mutable_invoke()->add_ops()->set_op(Op::put);
  Try("script lines", Offers(script), &DriverTrial::CheckScripts);
  if (!has_commands) {
    Try("snapshot, restore", can.snapshot().of() != Description::Snapshots::none, &DriverTrial::CheckSnapshot);
    TryAdminOperations();
  }
  Try("bye", true, &DriverTrial::CheckBye);
  if (!has_commands && is_good_) TryVariants();
  return is_good_;
}

void DriverTrial::Try(const std::string& name, bool applies, const std::function<std::string(DriverTrial*)>& part) {
  if (is_over_) return;
  if (!applies && !options_.backup.empty()) return;  // The driver may offer what the commands do without.
  if (!applies) return report_({name, Part::Verdict::kSkipped, "the driver does not offer it"});
  left_out_.clear();
  std::string problem = part(this);
  if (system_ != nullptr) {
    // What a part provokes may come a moment later.
    constexpr int64_t kMomentMs = 10;
    system_->channel().Run(kMomentMs);
  }
  // The parts that follow start from what is there, so that one mistake is not reported many times.
  if (!problem.empty() && !is_over_) {
    Rows found;
    if (ReadAll(&found, &last_revision_).empty()) rows_ = std::move(found);
  }
  // What breaks the driver explains everything else.
  if (system_ != nullptr && !system_->channel().health().ok()) {
    problem = std::string(system_->channel().health().message());
    is_over_ = true;
  }
  if (problem.empty() && !left_out_.empty()) return report_({name, Part::Verdict::kSkipped, left_out_});
  is_good_ &= problem.empty();
  if (const std::string stall = problem.empty() || system_ == nullptr ? "" : system_->stalls().Longest();
      !stall.empty()) {
    is_over_ = true;
    return report_({name, Part::Verdict::kUnknown, stall + ", which may be the reason for this: " + problem});
  }
  report_({name, problem.empty() ? Part::Verdict::kGood : Part::Verdict::kWrong, problem});
}

bool DriverTrial::Offers(const Request& request) {
  return is_over_ || system_->channel().CallAndWait(WithPatience(request)).outcome() != Answer::fail;
}

bool DriverTrial::Can(Op::Kind operation) const {
  const auto& operations = system_->description().operations();
  return std::find(operations.begin(), operations.end(), operation) != operations.end();
}

// ---------------------------------------------------------------------------------------------------------------------

std::string DriverTrial::Start() {
  is_over_ = true;
  absl::StatusOr<std::unique_ptr<LiveSystem>> system = LiveSystem::Create(options_);
  if (!system.ok()) return std::string(system.status().message());
  system_ = *std::move(system);
  const absl::Status started = system_->Start();
  if (!started.ok()) return std::string(started.message());
  is_over_ = false;
  return ConnectSessions(kTrialSessions);
}

std::string DriverTrial::ConnectSessions(uint32_t count) {
  for (uint32_t session = 1; session <= count; ++session) {
    Request request;
    request.mutable_connect()->set_session(session);
    request.mutable_connect()->set_node((session - 1) % system_->nodes().size() + 1);
    const absl::StatusOr<Answer> answer = system_->Ask(WithPatience(request));
    if (!answer.ok()) return std::string(answer.status().message());
  }
  return "";
}

std::string DriverTrial::CheckDescription() {
  const Description& can = system_->description();
  if (can.version().empty()) return "`version` is empty although no package is missing";
  if (!Can(Op::get) || !Can(Op::put)) return "`operations` lacks get or put, without which nothing can be tested";
  if (can.cluster_sizes().empty()) return "`cluster_sizes` is empty: say how many nodes a cluster can have";
  for (const Description::Isolation& isolation : can.isolation()) {
    if (const auto promise = PromiseOf(isolation); !promise.ok()) return std::string(promise.status().message());
  }
  for (const Description::Variant& variant : can.variants()) {
    for (const std::string& name : variant.procedures()) {
      if (std::ranges::count(can.procedures(), name) > 0) continue;
      return absl::StrCat("a variant names the procedure ", Quoted(name), ", which `procedures` does not list");
    }
  }
  const bool restores = can.restore_offline() || can.restore_online();
  if (can.snapshot().of() != Description::Snapshots::none && !restores) {
    return "there are snapshots, but neither `restore_offline` nor `restore_online`: they can't be tested";
  }
  return "";
}

DriverTrial::Outcome DriverTrial::Send(const std::vector<Op>& ops, const std::vector<Condition>& conditions,
                                       int64_t at_revision) {
  Request request;
  request.mutable_invoke()->set_session(1);
  request.mutable_invoke()->set_at_revision(at_revision);
  for (const Op& op : ops) *request.mutable_invoke()->add_ops() = op;
  for (const Condition& condition : conditions) *request.mutable_invoke()->add_conditions() = condition;
  Outcome outcome{system_->channel().CallAndWait(WithPatience(request)), ""};
  const std::string name = ops.size() == 1 ? Op::Kind_Name(ops[0].op()) : "a transaction";
  if (outcome.answer.outcome() != Answer::ok) {
    outcome.problem = absl::StrCat(name, " was answered with ", OutcomeName(outcome.answer.outcome()),
                                   " while all servers run: ", outcome.answer.reason());
  } else if (!outcome.answer.invoke().refused() &&
             outcome.answer.invoke().results_size() != static_cast<int>(ops.size())) {
    outcome.problem = absl::StrCat(name, " has ", ops.size(), " operations, but the answer has ",
                                   outcome.answer.invoke().results_size(), " `results`: there must be one for each");
  }
  return outcome;
}

std::string DriverTrial::Put(const std::string& key, const std::string& value) {
  const Outcome put = Send({MakeOp(Op::put, key, value)});
  if (!put.problem.empty()) return put.problem;
  rows_[key] = value;
  const int64_t revision = put.answer.invoke().revision();
  if (revision != 0 && revision <= last_revision_ && std::exchange(revisions_rise_, false)) {
    return absl::StrCat("a put has revision ", revision, ", but an earlier write had ", last_revision_,
                        ": revisions of writes must rise, or all be 0");
  }
  last_revision_ = revision;
  return "";
}

std::string DriverTrial::ExpectRow(const std::string& key, const std::string& when) {
  const Outcome get = Send({MakeOp(Op::get, key)});
  if (!get.problem.empty()) return get.problem;
  const auto& found = get.answer.invoke().results(0).rows();
  const auto row = rows_.find(key);
  const bool fits = row == rows_.end() ? found.empty()
                                       : found.size() == 1 && found[0].key() == key && found[0].value() == row->second;
  if (fits) return "";
  return absl::StrCat(when, ", get of ", Quoted(key), " must return ",
                      row == rows_.end() ? "no row" : absl::StrCat(Quoted(key), " = ", Quoted(row->second)),
                      ", but returned ", RowText(found));
}

std::string DriverTrial::CheckReadsAndWrites() {
  // Values that a driver without care for quoting or encoding spoils.
  const std::string values[] = {"plain",
                                "two words",
                                "quote \" and ' and \\ and $HOME",
                                "tab\tand line\nbreak",
                                "\xC3\xA4\xE2\x82\xAC",
                                "{\"json\":[1,2]}",
                                ""};
  std::string problem = ExpectRow("holdfast-none", "before any write");
  int number = 0;
  for (const std::string& value : values) {
    const std::string key = absl::StrCat("holdfast-", ++number);
    if (problem.empty()) problem = Put(key, value);
    if (problem.empty()) problem = ExpectRow(key, "after a put that was ok");
  }
  if (problem.empty()) problem = Put("holdfast-1", "overwritten");
  if (problem.empty()) problem = ExpectRow("holdfast-1", "after a second put of the same key");
  first_revision_ = last_revision_;
  first_rows_ = rows_;
  if (!problem.empty() || !Can(Op::delete_)) return problem;
  const Outcome deleted = Send({MakeOp(Op::delete_, "holdfast-2")});
  if (!deleted.problem.empty()) return deleted.problem;
  rows_.erase("holdfast-2");
  last_revision_ = std::max(last_revision_, deleted.answer.invoke().revision());
  problem = ExpectRow("holdfast-2", "after a delete that was ok");
  if (!problem.empty()) return problem;
  const Outcome again = Send({MakeOp(Op::delete_, "holdfast-2")});
  if (!again.problem.empty()) return absl::StrCat(again.problem, " (deleting a key without a row is ok, with count 0)");
  if (again.answer.invoke().results(0).count() != 0) return "delete of a key without a row must have the count 0";
  const int64_t revision = again.answer.invoke().revision();
  if (revision != 0 && revision <= last_revision_ && !again.answer.invoke().unchanged()) {
    return absl::StrCat("delete of a key without a row has revision ", revision,
                        ", which an earlier write has: answer with `unchanged` if an operation changed nothing");
  }
  last_revision_ = std::max(last_revision_, revision);
  return "";
}

std::string DriverTrial::CheckRanges() {
  const auto check = [&](const std::string& from, const std::string& to) -> std::string {
    const Outcome range = Send({MakeRange(Op::range, from, to)});
    if (!range.problem.empty()) return range.problem;
    Rows found, expected;
    std::string last;
    for (const Row& row : range.answer.invoke().results(0).rows()) {
      if (!found.empty() && row.key() <= last) return "the rows of a range must be in the order of their keys";
      last = row.key();
      found[row.key()] = row.value();
    }
    for (const auto& [key, value] : rows_) {
      if (key >= from && (to.empty() || key < to)) expected[key] = value;
    }
    return CompareRows(found, expected, absl::StrCat("the range from ", Quoted(from), " to ", Quoted(to)));
  };
  std::string problem = check("holdfast-3", "holdfast-5");
  if (problem.empty()) problem = check("holdfast-4", "");
  return problem.empty() ? check("", "") : problem;
}

std::string DriverTrial::CheckTransactions() {
  const Outcome written = Send({MakeOp(Op::put, "holdfast-t1", "a"), MakeOp(Op::put, "holdfast-t2", "b")});
  if (!written.problem.empty()) return written.problem;
  rows_["holdfast-t1"] = "a";
  rows_["holdfast-t2"] = "b";
  last_revision_ = std::max(last_revision_, written.answer.invoke().revision());
  const std::string problem = ExpectRow("holdfast-t1", "after a transaction that put it");
  return problem.empty() ? ExpectRow("holdfast-t2", "after a transaction that put it") : problem;
}

std::string DriverTrial::CheckConditions() {
  Condition wrong;
  wrong.set_key("holdfast-1");
  wrong.set_value("never written");
  Condition right = wrong;
  right.set_value(rows_["holdfast-1"]);
  Condition absent;
  absent.set_key("holdfast-none");
  absent.set_absent(true);
  const bool own_row = system_->description().conditions_on_own_row();
  const std::string target = own_row ? right.key() : "holdfast-c";
  const Outcome refused = Send({MakeOp(Op::put, target, "wrong")}, {wrong});
  if (!refused.problem.empty()) return refused.problem;
  if (!refused.answer.invoke().refused()) return "a condition that does not hold must be answered with `refused`";
  std::string problem = ExpectRow(target, "after a call whose condition did not hold");
  if (!problem.empty()) return problem;
  std::vector<Condition> holding = {right};
  if (!own_row) holding.push_back(absent);
  const Outcome done = Send({MakeOp(Op::put, target, "right")}, holding);
  if (!done.problem.empty()) return done.problem;
  if (done.answer.invoke().refused()) return "a call was `refused` although its conditions hold";
  rows_[target] = "right";
  last_revision_ = std::max(last_revision_, done.answer.invoke().revision());
  return ExpectRow(target, "after a call whose conditions held");
}

std::string DriverTrial::CheckOldRevisions() {
  if (first_revision_ == 0) return "writes have no revision, so nothing can be read at an old one";
  const Outcome old = Send({MakeOp(Op::get, "holdfast-2")}, {}, first_revision_);
  if (!old.problem.empty()) return old.problem;
  const auto& found = old.answer.invoke().results(0).rows();
  if (found.size() == 1 && found[0].value() == first_rows_["holdfast-2"]) return "";
  return absl::StrCat("at revision ", first_revision_, ", \"holdfast-2\" was ", Quoted(first_rows_["holdfast-2"]),
                      ", but a get at this revision returned ", RowText(found));
}

std::string DriverTrial::CheckLeases() {
  Op grant = MakeOp(Op::grant_lease, "");
  grant.set_lease(7);
  grant.set_ttl_s(600);
  Op put = MakeOp(Op::put, "holdfast-leased", "x");
  put.set_lease(7);
  Op revoke = MakeOp(Op::revoke_lease, "");
  revoke.set_lease(7);
  const Outcome granted = Send({grant});
  if (!granted.problem.empty()) return granted.problem;
  const Outcome written = Send({put});
  if (!written.problem.empty()) return written.problem;
  rows_["holdfast-leased"] = "x";
  std::string problem = ExpectRow("holdfast-leased", "after a put with a lease");
  if (!problem.empty()) return problem;
  const Outcome revoked = Send({revoke});
  rows_.erase("holdfast-leased");
  return revoked.problem.empty() ? ExpectRow("holdfast-leased", "after its lease was revoked") : revoked.problem;
}

std::string DriverTrial::CheckWatch() {
  std::vector<std::string> seen;
  std::string problem;
  int64_t last = 0;
  bool answered = false;
  Answer begun;
  Request request;
  request.mutable_watch()->set_node(1);
  request.mutable_watch()->set_key("holdfast-w");
  const uint32_t id = system_->channel().Call(
      request,
      [&](const Answer& answer) {
        begun = answer;
        answered = true;
      },
      [&](const Answer& news) {
        for (const WatchNews::Event& event : news.watch().events()) {
          seen.push_back(absl::StrCat(event.deleted() ? "delete " : "put ", event.row().key(),
                                      event.deleted() ? "" : " = ", event.row().value()));
          if (event.row().revision() < last) problem = "the revisions of a watch's events go back";
          last = event.row().revision();
        }
        if (!news.watch().ended().empty()) problem = absl::StrCat("the watch ended by itself: ", news.watch().ended());
      });
  while (!answered) system_->channel().Run(100);
  if (begun.outcome() != Answer::ok) {
    return absl::StrCat("watch was answered with ", OutcomeName(begun.outcome()), ": ", begun.reason());
  }
  std::vector<std::string> expected;
  problem = Put("holdfast-before", "a key that the watch is not for");
  for (int i = 0; i < 3 && problem.empty(); ++i) {
    problem = Put("holdfast-w", absl::StrCat("v", i));
    expected.push_back(absl::StrCat("put holdfast-w = v", i));
  }
  if (problem.empty() && Can(Op::delete_)) {
    problem = Send({MakeOp(Op::delete_, "holdfast-w")}).problem;
    rows_.erase("holdfast-w");
    expected.push_back("delete holdfast-w");
  }
  // Events come in order, so no other one has to be waited for once that of this put is there.
  if (problem.empty()) problem = Put("holdfast-w", "last");
  expected.emplace_back("put holdfast-w = last");
  const int64_t end = TrialMs() + kTrialPatienceMs;
  while (problem.empty() && system_->channel().health().ok() && std::ranges::count(seen, expected.back()) == 0 &&
         TrialMs() < end) {
    system_->channel().Run(50);
  }
  Request cancel;
  cancel.mutable_cancel()->set_id(id);
  const absl::StatusOr<Answer> cancelled = system_->Ask(cancel);
  system_->channel().ForgetWatch(id);
  if (!problem.empty()) return problem;
  if (seen != expected) {
    return absl::StrCat("the changes were [", absl::StrJoin(expected, "; "), "], but the watch reported [",
                        absl::StrJoin(seen, "; "), "]");
  }
  return cancelled.ok() ? "" : std::string(cancelled.status().message());
}

std::string DriverTrial::CheckConsumers() {
  constexpr char kName[] = "holdfast-reader";
  Request make;
  make.mutable_consumer()->set_name(kName);
  const absl::StatusOr<Answer> made = system_->Ask(WithPatience(make));
  if (!made.ok()) return std::string(made.status().message());
  std::string problem = Put("holdfast-consumed", "x");
  if (!problem.empty()) return problem;
  std::set<int64_t> seen;
  Request take;
  take.mutable_take()->set_name(kName);
  take.mutable_take()->set_count(16);
  while (true) {
    const absl::StatusOr<Answer> taken = system_->Ask(WithPatience(take));
    if (!taken.ok()) return std::string(taken.status().message());
    if (taken->take().revisions().empty()) break;
    for (const int64_t revision : taken->take().revisions()) {
      if (!seen.insert(revision).second) {
        return absl::StrCat("take delivered revision ", revision, " again, although it was acknowledged");
      }
    }
  }
  if (seen.contains(last_revision_)) return "";
  return absl::StrCat("a consumer must get every row that is there, but `take` did not deliver the put with revision ",
                      last_revision_, " before it said that there is nothing left");
}

std::string DriverTrial::CheckAgreement() {
  Request agreement;
  agreement.mutable_agreement();
  const absl::Status agreed = system_->WaitUntilServing(agreement);
  // Without this call, reads count once all faults are over.
  if (agreed.ok() || absl::IsUnimplemented(agreed)) return "";
  return absl::StrCat("all servers run, but the driver goes on to say that they do not agree: ",
                      std::string(agreed.message()));
}

std::string DriverTrial::ReadAll(Rows* rows, int64_t* revision) {
  Request request;
  request.mutable_scan()->set_node(1);
  const absl::StatusOr<Answer> answer = system_->Ask(WithPatience(request));
  if (!answer.ok()) return std::string(answer.status().message());
  rows->clear();
  for (const Row& row : answer->scan().rows()) (*rows)[row.key()] = row.value();
  *revision = answer->scan().revision();
  return "";
}

std::string DriverTrial::CompareRows(const Rows& found, const Rows& expected, const std::string& where) const {
  for (const auto& [key, value] : expected) {
    const auto row = found.find(key);
    if (row == found.end()) return absl::StrCat(where, " lacks the row ", Quoted(key));
    if (row->second != value) {
      return absl::StrCat(where, " has ", Quoted(key), " = ", Quoted(row->second), " instead of ", Quoted(value));
    }
  }
  for (const auto& [key, value] : found) {
    if (!expected.contains(key)) return absl::StrCat(where, " has the row ", Quoted(key), ", which must not be there");
  }
  return "";
}

std::string DriverTrial::CheckScan() {
  Rows found;
  int64_t revision = 0;
  const std::string problem = ReadAll(&found, &revision);
  if (!problem.empty()) return problem;
  if (last_revision_ != 0 && revision < last_revision_) {
    return absl::StrCat("scan has revision ", revision, ", but a write before it had ", last_revision_);
  }
  return CompareRows(found, rows_, "scan");
}

std::string DriverTrial::CheckReplicas() {
  const bool shows_rows = system_->description().replica() == Description::rows;
  std::string problem;
  std::string first_digest;
  for (uint32_t n = 1; n <= system_->nodes().size(); ++n) {
    Request request;
    request.mutable_replica()->set_n(n);
    // A replica may be late.
    for (const int64_t end = TrialMs() + kTrialPatienceMs; TrialMs() < end;) {
      const absl::StatusOr<Answer> answer = system_->Ask(WithPatience(request));
      if (!answer.ok()) return std::string(answer.status().message());
      const std::string& digest = answer->replica().digest();
      if (!shows_rows && digest.empty()) return "`replica` was answered without a digest";
      if (n == 1) first_digest = digest;
      Rows found;
      for (const Row& row : answer->replica().rows()) found[row.key()] = row.value();
      if (shows_rows) {
        problem = CompareRows(found, rows_, absl::StrCat("the replica of node ", n));
      } else {
        problem = digest == first_digest
                      ? ""
                      : absl::StrCat("node ", n, " has \"", digest, "\", node 1 has \"", first_digest, "\"");
      }
      if (problem.empty()) break;
      system_->channel().Run(50);
    }
    if (!problem.empty()) return absl::StrCat(problem, ", also after a minute without a write");
  }
  return "";
}

std::string DriverTrial::CheckShown() {
  Request request;
  request.mutable_shown();
  const absl::StatusOr<Answer> answer = system_->Ask(WithPatience(request));
  if (!answer.ok()) return std::string(answer.status().message());
  for (const ShownTexts::Text& text : answer->shown().texts()) {
    if (text.text().empty()) return "`shown` has an empty text";
  }
  return "";
}

std::string DriverTrial::CheckScripts() {
  Request request;
  Invoke* invoke = request.mutable_script()->mutable_request()->mutable_invoke();
  invoke->set_session(1);
  *invoke->add_ops() = MakeOp(Op::put, "holdfast-script", "it's typed");
  const absl::StatusOr<Answer> answer = system_->Ask(WithPatience(request));
  if (!answer.ok()) return std::string(answer.status().message());
  const std::string lines = absl::StrJoin(answer->script().lines(), "\n");
  process::NodeProcess::Options shell;
  shell.binary = "sh";
  shell.arguments = {"-e"};
  shell.environment = {system_->guard().mark()};
  if (system_->network() != nullptr) shell.network = system_->network()->NamespaceOf(PrivateNetwork::kClients);
  const absl::Status ran =
      RunProgramWell(shell, absl::StrCat(answer->script().functions(), "\n", lines, "\n"), kTrialPatienceMs);
  if (!ran.ok()) return absl::StrCat("the lines for a put failed: ", lines, ": ", std::string(ran.message()));
  rows_["holdfast-script"] = "it's typed";
  return ExpectRow("holdfast-script", absl::StrCat("after a shell ran ", lines));
}

}  // namespace holdfast::driver
