#include "harness/check/workloads/spaces_judge.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace holdfast::check {
namespace {

constexpr size_t kThingsShown = 6;
constexpr size_t kCommandsShown = 8;
constexpr size_t kBytesShown = 240;

// Returns the part of a long text around `place`, in quotes.
std::string Excerpt(const std::string& text, size_t place = 0) {
  const size_t begin = text.size() <= kBytesShown ? 0 : place - std::min(place, kBytesShown / 2);
  return absl::StrCat("\"", begin > 0 ? "..." : "", absl::CHexEscape(text.substr(begin, kBytesShown)),
                      begin + kBytesShown < text.size() ? "..." : "", "\"");
}

// The key "table: t1" names the thing "t1" of the kind table.
Difference ThingOf(const std::string& key, std::optional<std::string> expected, std::optional<std::string> seen) {
  const size_t colon = key.find(": ");
  if (colon == std::string::npos) return {"", Excerpt(key), std::move(expected), std::move(seen)};
  return {absl::CHexEscape(key.substr(0, colon)), Excerpt(key.substr(colon + 2)), std::move(expected), std::move(seen)};
}

std::string ThingLine(const Difference& thing) {
  if (!thing.expected) return absl::StrCat(ChangeText(thing), ": it is ", thing.seen.value_or(""));
  return absl::StrCat(ChangeText(thing), ": it was ", *thing.expected, thing.seen ? ", and is " + *thing.seen : "");
}

std::optional<Violation> CompareContents(const char* code, Facts facts, const Rows& expected, const Rows& found) {
  if (expected == found) return std::nullopt;
  std::vector<Difference> things;
  std::vector<std::string> evidence;
  size_t differences = 0;
  const auto note = [&](Difference thing) {
    if (++differences > kThingsShown) return;
    evidence.push_back(ThingLine(thing));
    things.push_back(std::move(thing));
  };
  for (const auto& [key, value] : expected) {
    if (!found.contains(key)) note(ThingOf(key, Excerpt(value), std::nullopt));
  }
  for (const auto& [key, value] : found) {
    const auto before = expected.find(key);
    if (before == expected.end()) {
      note(ThingOf(key, std::nullopt, Excerpt(value)));
    } else if (before->second != value) {
      const auto place = static_cast<size_t>(std::ranges::mismatch(value, before->second).in1 - value.begin());
      note(ThingOf(key, Excerpt(before->second, place), Excerpt(value, place)));
    }
  }
  evidence.push_back(
      absl::StrCat("there were ", expected.size(), " things, and there are ", differences, " differences"));
  facts.insert(facts.end(), {{"kind", things.front().kind},
                             {"change", things.front().Change()},
                             {"count", expected.size()},
                             {"difference_count", differences}});
  return Violation(code, std::move(facts), std::move(evidence), std::move(things));
}

}  // namespace

void SpacesJudge::OnCommand(uint32_t space) {
  expected_.erase(space);
  expected_.erase(kAllSpaces);
  for (auto& [snapshot, spaces] : saving_) spaces.erase(space);
}

void SpacesJudge::OnAnswer(uint32_t space, std::string text) {
  std::deque<std::string>& commands = commands_[space];
  commands.push_back(std::move(text));
  if (commands.size() > kCommandsShown) commands.pop_front();
}

void SpacesJudge::OnSaving(uint32_t snapshot) {
  saving_[snapshot] = backups_may_lag_ ? Spaces() : expected_;
  saving_[snapshot].erase(kAllSpaces);
}

void SpacesJudge::OnSaved(uint32_t snapshot, const std::optional<Rows>& whole_content) {
  auto saved = saving_.extract(snapshot);
  if (saved.empty()) return;
  if (whole_content) saved.mapped()[kAllSpaces] = {*whole_content};
  backups_.insert(std::move(saved));
}

void SpacesJudge::OnRestored(uint32_t snapshot) {
  expected_ = backups_[snapshot];
  for (auto& [space, expected] : expected_) expected.is_of_backup = true;
  commands_.clear();
}

std::optional<Violation> SpacesJudge::OnRead(uint32_t space, const Rows& content) {
  const auto before = expected_.extract(space);
  // The whole content is not kept, since it includes spaces in which a command without an answer may still take effect.
  if (space != kAllSpaces) expected_[space] = {content};
  if (before.empty()) return std::nullopt;
  std::optional<Violation> violation =
      CompareContents(before.mapped().is_of_backup ? "namespaces.restore-differs" : "namespaces.changed", {},
                      before.mapped().content, content);
  if (violation) AddCommands(space, &*violation);
  return Checked(std::move(violation));
}

std::optional<Violation> SpacesJudge::OnContradiction(uint32_t space, const std::string& text, uint32_t node) {
  const std::vector<std::string> lines = absl::StrSplit(text, '\n');
  Violation violation("namespaces.contradiction", {{"complaint", lines.front()}}, {lines.begin() + 1, lines.end()});
  for (const std::string& line : violation.evidence) violation.facts.emplace_back("reason", line);
  if (node != 0) {
    violation.facts.emplace_back("node", node);
    violation.evidence.push_back(absl::StrCat("seen on node ", node));
  }
  AddCommands(space, &violation);
  return Checked(std::move(violation));
}

std::optional<Violation> SpacesJudge::CompareNodes(const std::vector<OfNode>& nodes) {
  std::optional<Violation> violation;
  const OfNode* described = nullptr;
  for (const OfNode& node : nodes) {
    const OfNode& first = *std::ranges::find(nodes, node.shard, &OfNode::shard);
    if (node.content == first.content) continue;
    if (!violation) {
      violation = CompareContents("namespaces.nodes-differ", {{"node", node.node}, {"other", first.node}},
                                  first.content, node.content);
      described = &node;
    } else if (node.content != described->content) {
      violation->facts.emplace_back("further_node", node.node);
      violation->evidence.push_back(absl::StrCat("node ", node.node, " differs too, and in another way"));
    }
  }
  return violation;
}

void SpacesJudge::AddCommands(uint32_t space, Violation* violation) const {
  if (!commands_.contains(space)) return;
  violation->evidence.push_back(
      absl::StrCat("the last commands in space ", space, " follow; the timeline has all of them"));
  violation->facts.emplace_back("namespace", space);
  for (const std::string& command : commands_.at(space)) {
    violation->facts.emplace_back("command", Excerpt(command));
    violation->evidence.push_back("  " + Excerpt(command));
  }
}

}  // namespace holdfast::check
