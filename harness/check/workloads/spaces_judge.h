// Judges what a system's own commands have made, without understanding them.
//
// Each command touches one space, such as a schema or a prefix of keys. Property: a space keeps its content for as long
// as it gets no command, whatever happens to the nodes. A backup holds the content of each space that rested while it
// was made, or, where the system can tell it, the whole content at its moment. All nodes hold the same.
//
// A content has a row for each thing. A key may begin with the kind of thing and a colon. One thread.

#ifndef HARNESS_CHECK_WORKLOADS_SPACES_JUDGE_H_
#define HARNESS_CHECK_WORKLOADS_SPACES_JUDGE_H_

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "harness/check/judge.h"

namespace holdfast::check {

class SpacesJudge final : public Judge {
 public:
  static constexpr uint32_t kAllSpaces = 0;

  explicit SpacesJudge(bool backups_may_lag) : Judge("namespaces"), backups_may_lag_(backups_may_lag) {}

  // A command is sent, so that the content of the space is unknown until it is read.
  void OnCommand(uint32_t space);
  // The command is over. `text` is for the evidence.
  void OnAnswer(uint32_t space, std::string text);
  void OnSaving(uint32_t snapshot);
  void OnSaved(uint32_t snapshot, const std::optional<Rows>& whole_content);
  // From now on the spaces must hold what the snapshot does. Any state is accepted of a snapshot that OnSaving has not
  // named.
  void OnRestored(uint32_t snapshot);
  // Returns whether a read of this space would be compared with anything.
  bool Expects(uint32_t space) const { return expected_.contains(space); }
  // REQUIRES: Expects.
  const Rows& ExpectedIn(uint32_t space) const { return expected_.at(space).content; }

  // REQUIRES: no command of this space is on its way.
  std::optional<Violation> OnRead(uint32_t space, const Rows& content);
  // The driver has reported that the system contradicts itself: in a sentence, with details in further lines.
  // `node` is 0 unless the content of one node was read.
  std::optional<Violation> OnContradiction(uint32_t space, const std::string& text, uint32_t node = 0);
  struct OfNode {
    uint32_t node = 0;
    std::string shard;
    Rows content;
    bool operator==(const OfNode&) const = default;
  };
  // Describes the first node that differs from the first of its shard, and names those that differ in another way.
  static std::optional<Violation> CompareNodes(const std::vector<OfNode>& nodes);
  // REQUIRES: no content changed while the nodes were read.
  std::optional<Violation> OnNodes(const std::vector<OfNode>& nodes) { return Checked(CompareNodes(nodes)); }

 private:
  struct Expected {
    Rows content;
    bool is_of_backup = false;  // Nobody has read the space since the restore.
  };
  using Spaces = std::map<uint32_t, Expected>;
  void AddCommands(uint32_t space, Violation* violation) const;

  const bool backups_may_lag_;
  Spaces expected_;
  std::map<uint32_t, Spaces> saving_;  // by snapshot, as is the next one
  std::map<uint32_t, Spaces> backups_;
  std::map<uint32_t, std::deque<std::string>> commands_;  // the latest of each space
};

}  // namespace holdfast::check

#endif  // HARNESS_CHECK_WORKLOADS_SPACES_JUDGE_H_
