#include "harness/driver/reproducer/script_acts.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "harness/driver/reproducer/defect_script_helpers.h"

namespace holdfast::driver {
namespace {

constexpr uint32_t kRelayPort = 21'999;  // below those of the nodes

std::string OneCommand(const ScriptLines& lines) { return absl::StrJoin(lines.lines(), " &&\n  "); }

}  // namespace

absl::Status ScriptActs::DefineReaders() {
  Request usable;
  usable.mutable_usable();
  if (!script_.DefineFunction("all_stored", usable))
    return absl::UnimplementedError("the driver has no command that waits for all nodes");
  for (uint32_t n = 0; n <= story_.nodes && !defect_.kind.empty(); ++n) {
    if (n > 0 && story_.nodes == 1) break;
    Script wanted;
    wanted.mutable_request()->mutable_content()->set_node(n);
    wanted.set_kind(defect_.kind);
    const std::optional<ScriptLines> lines = script_.LinesFor(wanted);
    if (!lines) return absl::UnimplementedError("the driver has no command that prints each " + defect_.kind);
    script_.Define(absl::StrCat("content_", n, "() { ", OneCommand(*lines), "; }"));
  }
  return absl::OkStatus();
}

absl::Status ScriptActs::Add(size_t position) {
  const Act& act = story_.scenes[position].act;
  if (act.has_command()) waiting_.push_back(position);
  if (act.has_mark()) return AddBackup(act.snapshot());
  if (act.has_restore()) return AddRestore(act.restore());
  if (act.has_crash() || act.has_maintain()) AddDisturbance(act, defect_.matters == position);
  return absl::OkStatus();
}

void ScriptActs::End() {
  Send(std::exchange(waiting_, {}));
  if (story_.nodes == 1 || defect_.kind.empty()) return;
  script_.Title("All nodes must hold the same.");
  SaveContent("expected");
  for (uint32_t n = 1; n <= story_.nodes; ++n) {
    Compare("expected", n, absl::StrCat("Node ", n, " holds something else than a client reads."));
  }
}

void ScriptActs::Send(const std::vector<size_t>& positions) {
  std::string client;
  for (const size_t position : positions) {
    const Act::Typed& command = story_.scenes[position].act.command();
    if (command.client() != client) {
      script_.Define(kScriptSend);
      script_.Line(absl::StrCat(client.empty() ? "\n" : "END\n", "send ", command.client(), " <<'END'"));
      client = command.client();
    }
    // The two characters before each command also keep it from ending the text.
    script_.Line((defect_.matters == position ? "* " : "  ") + absl::StrReplaceAll(command.text(), {{"\n", " "}}));
  }
  if (!client.empty()) script_.Line("END");
}

std::vector<size_t> ScriptActs::SendEarlier() {
  std::vector<size_t> during;
  for (; !waiting_.empty() && story_.scenes[waiting_.back()].is_during; waiting_.pop_back())
    during.push_back(waiting_.back());
  std::ranges::reverse(during);
  Send(std::exchange(waiting_, {}));
  return during;
}

absl::Status ScriptActs::AddBackup(uint32_t snapshot) {
  const std::vector<size_t> during = SendEarlier();
  const uint32_t hold = during.empty() ? 0 : story_.hold;
  Script wanted;
  wanted.mutable_request()->mutable_snapshot()->set_node(1);
  wanted.mutable_request()->mutable_snapshot()->set_path(snapshots_.PathOf(snapshot));
  wanted.set_hold(hold);
  wanted.set_relay_port(hold == 0 ? 0 : kRelayPort);
  const std::optional<ScriptLines> lines = script_.LinesFor(wanted);
  if (!lines || hold > static_cast<uint32_t>(lines->holds_size()))
    return absl::UnimplementedError("the driver has no command for this backup");
  if (!during.empty()) holds_ = static_cast<uint32_t>(lines->holds_size());
  const std::string file = absl::StrCat("content-", snapshot);
  if (hold == 0 && !lines->saves_beginning()) Send(during);
  if (hold == 0) {
    script_.Title(absl::StrCat("Backup ", snapshot));
    if (lines->saves_beginning()) SaveContent(file);
    script_.Line(OneCommand(*lines) + " || exit 125");
  } else {
    const ScriptLines::Hold& moment = lines->holds(static_cast<int>(hold) - 1);
    const uint32_t port = nodes_.places().front().ports().at(script_.system().description().ports(0));
    script_.Define(kScriptRelay);
    script_.Title(absl::StrCat("Backup ", snapshot, " begins, and stands still ", moment.moment(), "."));
    if (lines->saves_beginning()) SaveContent(file);
    script_.Line(absl::StrCat("relay ", kRelayPort, " ", port, " ", ScriptText::Quoted(moment.text()), " ",
                              std::max(moment.nth(), 1U)));
    script_.Line(absl::StrCat(OneCommand(*lines), " &\nbackup=$!\nothers+=($!)\nawait is_held"));
    Send(during);
    script_.Line("release || exit 125");
  }
  if (!lines->saves_beginning()) SaveContent(file);
  if (hold == 0 && lines->saves_beginning()) waiting_ = during;
  saved_.insert(snapshot);
  return absl::OkStatus();
}

absl::Status ScriptActs::AddRestore(uint32_t snapshot) {
  if (!saved_.contains(snapshot)) return absl::OkStatus();
  Send(std::exchange(waiting_, {}));
  const Description& description = script_.system().description();
  const auto restore = [&](bool online) {
    const std::optional<std::string> command = snapshots_.RestoreCommand(snapshots_.PathOf(snapshot), online);
    if (command.value_or("true") != "true") script_.Line(*command + " || defect 'The backup can not be restored.'");
  };
  script_.Title(
      absl::StrCat("Backup ", snapshot, " is restored", description.restore_offline() ? " on empty servers." : "."));
  if (description.restore_offline()) {
    nodes_.StopAll();
    script_.Line("rm -rf \"$dir\"/n[0-9] \"$dir\"/n[0-9].log");
    restore(/*online=*/false);
    for (uint32_t n = 1; n <= story_.nodes; ++n) {
      if (absl::Status defined = nodes_.DefineServer(n, /*restored=*/true); !defined.ok()) return defined;
    }
    nodes_.StartOrFail("The restored server does not start.");
  }
  if (!description.restore_offline() || description.restore_ends_online()) restore(/*online=*/true);
  Compare(absl::StrCat("content-", snapshot), 0, "The restore differs from what the server held at the backup.");
  return absl::OkStatus();
}

void ScriptActs::AddDisturbance(const Act& act, bool matters) {
  const uint32_t node = std::clamp(act.has_crash() ? act.crash() : act.maintain().node(), 1U, story_.nodes);
  std::string command = absl::StrCat("stop ", node);
  std::string what = absl::StrCat("a crash of node ", node);
  if (act.has_maintain()) {
    Request request;
    *request.mutable_maintain() = act.maintain();
    request.mutable_maintain()->set_node(node);
    const std::optional<ScriptLines> lines = script_.LinesFor(request);
    if (!lines) return;
    command = absl::StrJoin(lines->lines(), "; ");
    what = absl::StrCat("the operation ", act.maintain().kind(), " on node ", node);
  }
  Send(std::exchange(waiting_, {}));
  script_.Title(absl::StrCat("Nothing may change by ", what, "."));
  SaveContent("before");
  script_.Line(matters ? absl::StrCat("[ \"$control\" ] || { ", command, "; }") : command);
  nodes_.StartOrFail(absl::StrCat("A server ends after ", what, "."));
  if (story_.nodes > 1) script_.Line("await all_stored");
  Compare("before", 0, absl::StrCat("The content has changed by ", what, "."));
}

void ScriptActs::SaveContent(const std::string& file) {
  script_.Line(defect_.kind.empty() ? "await all_stored"
                                    : absl::StrCat("await all_stored; content_0 >\"$dir/", file, "\""));
}

void ScriptActs::Compare(const std::string& file, uint32_t node, const std::string& sentence) {
  if (defect_.kind.empty()) return;
  script_.Define(kScriptCompare);
  script_.Line(absl::StrCat("compare ", file, " ", node, " ", ScriptText::Quoted(sentence)));
}

}  // namespace holdfast::driver
