#include "harness/driver/reproducer/script_nodes.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "harness/driver/reproducer/defect_script_helpers.h"
#include "harness/plan/step_text.h"

namespace holdfast::driver {
namespace {

std::string Words(const Command& command) {
  return absl::StrJoin(command.words(), " ",
                       [](std::string* out, const std::string& word) { out->append(ScriptText::Quoted(word)); });
}

template <typename Map>
std::map<std::string, std::string> Sorted(const Map& map) {
  return {map.begin(), map.end()};
}

}  // namespace

ScriptNodes::ScriptNodes(ScriptText* script) : script_(*script) {
  for (Place place : script->system().nodes().places()) {
    place.set_dir(absl::StrCat(defect_.directory, "/n", place.n()));
    if (place.n() <= defect_.story.nodes) places_.push_back(std::move(place));
  }
}

absl::Status ScriptNodes::DefineServer(uint32_t n, bool restored) {
  Request request;
  request.mutable_node()->set_n(n);
  request.mutable_node()->set_restored(restored);
  for (const Place& place : places_) *request.mutable_node()->add_cluster() = place;
  request.mutable_node()->mutable_tuning()->insert(defect_.story.settings.begin(), defect_.story.settings.end());
  const Description& system = script_.system().description();
  if (system.records()) return DefineFromLines(request);
  return system.embedded() ? absl::UnimplementedError("the driver has no commands for a node")
                           : DefineFromCommand(request);
}

absl::Status ScriptNodes::DefineFromLines(const Request& node) {
  const uint32_t n = node.node().n();
  const std::optional<ScriptLines> server = script_.LinesFor(node);
  Request usable;
  usable.mutable_usable();
  const std::optional<ScriptLines> ready = server ? script_.LinesFor(usable, n) : std::nullopt;
  if (!ready) return absl::UnimplementedError("the driver has no command that starts such a server");
  if (!script_.system().description().embedded()) DefineLauncher(server->user());
  Redefine(absl::StrCat("server_", n, "() {\n  ", absl::StrJoin(server->lines(), "\n  "), "\n}"), &servers_[n]);
  Redefine(absl::StrCat("ready_", n, "() { ", absl::StrJoin(ready->lines(), " && "), "; }"), &checks_[n]);
  return absl::OkStatus();
}

void ScriptNodes::Redefine(const std::string& function, std::string* defined) {
  const std::string before = std::exchange(*defined, function);
  if (before != function) before.empty() ? script_.Define(function) : script_.Line(function);
}

absl::Status ScriptNodes::DefineFromCommand(const Request& node) {
  const uint32_t n = node.node().n();
  const absl::StatusOr<Answer> answer = script_.system().Ask(node);
  if (!answer.ok()) return answer.status();
  const NodeCommand& command = answer->node();
  DefineLauncher(command.user());
  const std::string& directory = places_[n - 1].dir();
  std::string text = absl::StrCat("server_", n, "() {\n");
  for (const auto& [name, content] : Sorted(command.files())) {
    absl::StrAppend(&text, "  printf %s ", ScriptText::Quoted(content), " >",
                    ScriptText::Quoted(absl::StrCat(directory, "/", name)), "\n");
  }
  if (command.prepare_size() > 0) absl::StrAppend(&text, "  if [ -z \"$(ls -A ", directory, ")\" ]; then\n");
  for (const Command& prepare : command.prepare()) {
    absl::StrAppend(&text, "    (run_in ", directory, " ", Words(prepare), ") || exit\n");
  }
  if (command.prepare_size() > 0)
    absl::StrAppend(&text, defect_.takes_power ? "    sync -f " + directory + "\n" : "", "  fi\n");
  for (const auto& [name, value] : Sorted(command.env())) {
    absl::StrAppend(&text, "  export ", name, "=", ScriptText::Quoted(value), "\n");
  }
  absl::StrAppend(&text, "  run_in ", directory, " ", Words(command.command()), "\n}");
  Redefine(text, &servers_[n]);
  DefineReadiness(n, command.ready());
  return absl::OkStatus();
}

std::string ScriptNodes::Nodes() const {
  return absl::StrJoin(places_, " ", [](std::string* out, const Place& place) { absl::StrAppend(out, place.n()); });
}

void ScriptNodes::StartAll(bool prepares) {
  for (const Place& place : places_) up_.insert(place.n());
  if (prepares) script_.Title("The cluster");
  for (const Place& place : places_) script_.Line(absl::StrCat("start ", place.n()));
  if (!script_.system().description().embedded()) script_.Define(kScriptServes);
  for (const Place& place : places_) script_.Line(absl::StrCat("serves ", place.n(), " || exit 125"));
  Request setup;
  setup.mutable_setup()->set_objects(defect_.is_recorded ? 0 : 1);
  setup.mutable_setup()->set_replicas(static_cast<uint32_t>(places_.size()));
  if (prepares) has_setup_ = script_.DefineFunction("setup", setup);
  const bool sets_up = prepares || script_.system().description().restore_ends_online();
  if (sets_up && has_setup_) script_.Line("await setup");
}

void ScriptNodes::StartOrFail(const std::string& sentence) {
  for (const Place& place : places_) {
    up_.insert(place.n());
    script_.Line(
        absl::StrCat("start ", place.n(), "; serves ", place.n(), " || defect ", ScriptText::Quoted(sentence)));
  }
  if (has_setup_) script_.Line("await setup");
}

void ScriptNodes::StopAll() {
  while (!paused_.empty()) Resume(*paused_.begin());
  for (const uint32_t n : up_) script_.Line(absl::StrCat("stop ", n));
  up_.clear();
}

uint32_t ScriptNodes::NodeForRequests() const {
  for (const uint32_t n : up_) {
    if (!paused_.contains(n)) return n;
  }
  return 1;
}

uint32_t ScriptNodes::NodeOf(const fault::Target& target) const {
  const auto count = static_cast<uint32_t>(places_.size());
  if (target.role() == fault::Target::NODE) return std::clamp(target.node(), 1U, count);
  const bool is_leader = target.role() == fault::Target::LEADER || target.role() == fault::Target::MASTER_LEADER;
  if (is_leader || count == 1) return defect_.leader;
  return (defect_.leader + target.ordinal() % (count - 1)) % count + 1;
}

absl::Status ScriptNodes::AddFault(const fault::Fault& fault) {
  if (fault.has_pause()) {
    const uint32_t n = NodeOf(fault.pause().target());
    if (!up_.contains(n) || !paused_.insert(n).second) return absl::OkStatus();
    Signal(n, "STOP");
    if (fault.pause().until_writes() > 0 || fault.pause().resume_after_us() == 0) return absl::OkStatus();
    script_.Line(absl::StrCat("sleep ", script_.Seconds(fault.pause().resume_after_us())));
    Resume(n);
    return absl::OkStatus();
  }
  if (fault.has_crash() || fault.has_crash_all()) {
    const bool all = fault.has_crash_all();
    const uint32_t victim = all ? 0 : NodeOf(fault.crash().target());
    const bool loses_power = (all ? fault.crash_all().kind() : fault.crash().kind()) == fault::Crash::POWER_LOSS;
    const std::set<uint32_t> running = up_;
    for (const uint32_t n : running) {
      if (!all && n != victim) continue;
      script_.Line(absl::StrCat("stop ", n));
      if (loses_power && defect_.takes_power) script_.Line(absl::StrCat("lose_power ", n));
      up_.erase(n);
      paused_.erase(n);
    }
    const uint64_t after_us = all ? fault.crash_all().restart_after_us() : fault.crash().restart_after_us();
    if (after_us == 0) return absl::OkStatus();
    script_.Line(absl::StrCat("sleep ", script_.Seconds(after_us)));
    for (const uint32_t n : running) Restart(n);
    return absl::OkStatus();
  }
  if (fault.has_restart()) {
    Restart(NodeOf(fault.restart().target()));
    return absl::OkStatus();
  }
  plan::Step step;
  *step.mutable_fault() = fault;
  return absl::UnimplementedError("a script can't do this: " + plan::StepText(step, faults::Words::kOneDataSet));
}

void ScriptNodes::EndFaults() {
  while (!paused_.empty()) Resume(*paused_.begin());
  for (const Place& place : places_) Restart(place.n());
}

void ScriptNodes::DefineLauncher(const std::string& user) {
  const std::string changes_user =
      absl::StrCat("  if [ \"$(id -u)\" = 0 ]; then\n    chown -R ", user, ": .\n    set -- setpriv --reuid=", user,
                   " --regid=\"$(id -g ", user, ")\" --clear-groups \"$@\"\n  fi\n");
  script_.Define(
      absl::StrCat("run_in() {\n  cd \"$1\" || exit\n  shift\n", user.empty() ? "" : changes_user, "  exec \"$@\"\n}"));
}

void ScriptNodes::DefineReadiness(uint32_t n, const NodeCommand::Ready& ready) {
  const Place& place = places_[n - 1];
  const auto port = place.ports().find(ready.port());
  const uint32_t number = port == place.ports().end() ? 0 : port->second;
  std::string check = "true";
  if (ready.kind() == NodeCommand::Ready::tcp) {
    check = absl::StrCat("(exec 3<>/dev/tcp/", place.host(), "/", number, ")");
  } else if (ready.kind() == NodeCommand::Ready::http) {
    check = absl::StrCat("curl -sf http://", place.host(), ":", number, ready.path());
  } else if (ready.kind() == NodeCommand::Ready::log) {
    check = absl::StrCat("grep -qF ", ScriptText::Quoted(ready.text()), " ", place.dir(), ".log");
  }
  Redefine(absl::StrCat("ready_", n, "() { ", check, "; }"), &checks_[n]);
}

void ScriptNodes::Resume(uint32_t n) {
  if (paused_.erase(n) > 0) Signal(n, "CONT");
}

void ScriptNodes::Signal(uint32_t n, const std::string& signal) {
  script_.Line(script_.system().description().embedded()
                   ? absl::StrCat("for group in ${server[", n, "]}; do kill -", signal, " -- \"-$group\"; done")
                   : absl::StrCat("kill -", signal, " -- \"-${server[", n, "]}\""));
}

void ScriptNodes::Restart(uint32_t n) {
  if (up_.insert(n).second) script_.Line(absl::StrCat("start ", n, "\nawait ready_", n));
}

}  // namespace holdfast::driver
