// Commands of the system's own, which its driver draws from seeds.
//
// Each client has two spaces and works in them in turns. A turn reads the content of the space, sends some commands,
// and reads the content again. So at any moment some spaces change, and others rest with a known content that faults
// must not alter.

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "harness/check/workloads/spaces_judge.h"
#include "harness/run/workloads/workload.h"

namespace holdfast::run {
namespace {

class OwnCommands final : public Workload {
 public:
  explicit OwnCommands(RunContext* run)
      : Workload(run), judge_(run->judges.Seat<check::SpacesJudge>(BackupsMayLag())) {}

  void Call(Client* client, Workloads::Done done) override {
    Turn* const turn = &turns_[client->session];
    if (turn->space == 0) spaces_.insert(turn->space = ++last_space_);
    if (turn->commands_left > 0) return SendCommand(client, turn, std::move(done));
    system_->ReadAll(PartOf(turn->space), run_->cluster->NowUs() + kTurnReadUs,
                     [this, client, turn, done = std::move(done)](const Workloads::Reply& reply) {
                       if (!reply.ok()) return done(reply);
                       JudgeSpace(turn->space, reply);
                       turn->has_begun = !turn->has_begun;
                       if (turn->has_begun) {
                         turn->commands_left = 1 + client->random.NextBelow(client->options.size());
                       } else {
                         std::swap(turn->space, turn->resting);
                       }
                       done(reply);
                     });
  }
  void OnSaving(uint32_t snapshot) override { judge_->OnSaving(snapshot); }
  void OnSaved(uint32_t snapshot, const CatalogueResult& result) override { judge_->OnSaved(snapshot, result.content); }

  absl::Status Look(int64_t deadline_us) override {
    std::set<uint32_t> spaces = spaces_;
    if (judge_->Expects(kAll)) spaces.insert(kAll);
    for (const uint32_t space : spaces) {
      absl::Status read =
          Read(PartOf(space), deadline_us, [&](const Workloads::Reply& reply) { JudgeSpace(space, reply); });
      if (!read.ok()) return read;
    }
    return absl::OkStatus();
  }
  absl::Status LookAtRestore(uint32_t snapshot, int64_t deadline_us) override {
    judge_->OnRestored(snapshot);
    return Look(deadline_us);
  }

  absl::Status CompareNodes(int64_t deadline_us) override {
    Nodes first;
    if (absl::Status read = ReadNodes(deadline_us, &first); !read.ok()) return read;
    const std::optional<check::Violation> violation = check::SpacesJudge::CompareNodes(first);
    if (!violation) return absl::OkStatus();
    // A command without an answer may have taken effect between the reads of two nodes.
    Nodes second;
    if (absl::Status read = ReadNodes(deadline_us, &second); !read.ok()) return read;
    if (first != second) return absl::UnavailableError("the content keeps changing; " + violation->summary);
    Judged(judge_->OnNodes(first));
    return absl::OkStatus();
  }

 private:
  using Nodes = std::vector<check::SpacesJudge::OfNode>;
  static constexpr uint32_t kAll = check::SpacesJudge::kAllSpaces;
  static constexpr int64_t kTurnReadUs = 60'000'000;

  struct Turn {
    uint32_t space = 0;  // 0: not chosen yet; the same for the next one
    uint32_t resting = 0;
    bool has_begun = false;  // The first read is done.
    uint64_t commands_left = 0;
  };

  static Workloads::Part PartOf(uint32_t space, uint32_t node = 0) {
    return {.kind = Workloads::Part::Kind::kContent, .space = space, .node = node};
  }

  void SendCommand(Client* client, Turn* turn, Workloads::Done done) {
    --turn->commands_left;
    judge_->OnCommand(turn->space);
    const auto seed = static_cast<uint32_t>(client->random.Next());
    system_->SendOwnCommand(
        turn->space, seed, client->options, [this, turn, seed, done = std::move(done)](const Workloads::Reply& reply) {
          run_->timeline.Add(run_->cluster->NowUs(),
                             absl::StrCat("  space ", turn->space, ", seed ", seed, ": ", reply.message));
          judge_->OnAnswer(turn->space, reply.message);
          if (reply.ok() && reply.refused == 0) counters()->set_own_commands(counters()->own_commands() + 1);
          if (reply.outcome == history::Outcome::kFail || reply.refused > 0) {
            counters()->set_own_commands_refused(counters()->own_commands_refused() + 1);
          }
          for (const std::string& name : reply.commands) run_->commands.OnCommand(name);
          if (reply.outcome == history::Outcome::kIndeterminate) {
            // The command may take effect at any time, so the space is given up.
            spaces_.erase(turn->space);
            *turn = {.space = turn->resting};
          }
          // A refusal is no sign that the system is down, so the client does not slow down.
          done(reply.refused > 0 ? Workloads::Reply{.outcome = history::Outcome::kOk} : reply);
        });
  }

  void JudgeSpace(uint32_t space, const Workloads::Reply& reply) {
    run_->timeline.Add(run_->cluster->NowUs(),
                       absl::StrCat("  space ", space, " holds ", reply.rows.size(), " things"));
    if (IsStopped(*run_)) return;
    Evidence evidence{.space = space};
    if (judge_->Expects(space)) evidence.expected = judge_->ExpectedIn(space);
    for (const std::string& text : reply.contradictions) Judged(judge_->OnContradiction(space, text));
    Judged(judge_->OnRead(space, reply.rows));
    if (run_->violations.empty()) return;
    evidence.seen = reply.rows;
    run_->evidence = std::move(evidence);
  }

  absl::Status ReadNodes(int64_t deadline_us, Nodes* nodes) {
    for (uint32_t node = 1; node <= run_->plan.shape().nodes(); ++node) {
      absl::Status read = Read(PartOf(kAll, node), deadline_us, [&](const Workloads::Reply& reply) {
        for (const std::string& text : reply.contradictions) Judged(judge_->OnContradiction(kAll, text, node));
        nodes->push_back({node, reply.shard, reply.rows});
      });
      if (!read.ok()) return read;
    }
    return absl::OkStatus();
  }

  check::SpacesJudge* const judge_;  // owned by the panel
  std::map<uint32_t, Turn> turns_;   // by session
  std::set<uint32_t> spaces_;        // in use
  uint32_t last_space_ = 0;
};

}  // namespace

std::unique_ptr<Workload> OwnCommandsWorkload(RunContext* run) { return std::make_unique<OwnCommands>(run); }

}  // namespace holdfast::run
