#include "harness/plan/validate.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "faults/refuse.h"
#include "harness/history/utf8.h"
#include "harness/plan/steps/step_kinds.h"

namespace holdfast::plan {
namespace {

using faults::Refuse;

using google::protobuf::FieldDescriptor;

// The range of one field of World. 0 is always allowed and means the default.
struct FieldRange {
  std::string_view field;
  uint64_t min;
  uint64_t max;
};

constexpr std::array kWorldRanges = {
    FieldRange{"message_delay_us", 1, 1'000'000}, FieldRange{"loss_permille", 0, 1000},
    FieldRange{"duplicate_permille", 0, 1000},    FieldRange{"reorder_permille", 0, 1000},
    FieldRange{"sync_us", 1, 1'000'000},          FieldRange{"job_us", 1, 10'000'000},
    FieldRange{"straggler_us", 1, 10'000'000},
};

struct HeaderProblem {
  std::string field;
  std::string reason;
};

uint64_t UnsignedField(const google::protobuf::Message& message, const FieldDescriptor* field) {
  const auto* reflection = message.GetReflection();
  return field->cpp_type() == FieldDescriptor::CPPTYPE_UINT64 ? reflection->GetUInt64(message, field)
                                                              : reflection->GetUInt32(message, field);
}

std::optional<HeaderProblem> CheckRange(const google::protobuf::Message& message, const std::string& name,
                                        const FieldRange& range) {
  const FieldDescriptor* field = message.GetDescriptor()->FindFieldByName(std::string(range.field));
  const uint64_t value = UnsignedField(message, field);
  if (value == 0 || (value >= range.min && value <= range.max)) return std::nullopt;
  return HeaderProblem{absl::StrCat(name, ".", field->name()),
                       absl::StrCat(field->name(), " is ", value, ", outside ", range.min, "..", range.max)};
}

std::optional<HeaderProblem> CheckWorld(const World& world) {
  for (const FieldRange& range : kWorldRanges) {
    if (auto problem = CheckRange(world, "world", range)) return problem;
  }
  return std::nullopt;
}

// Returns what the system allows, of a shape that makes sense.
std::optional<HeaderProblem> CheckShapeFor(const Capabilities& system, const Shape& shape) {
  const std::vector<uint32_t>& sizes = system.cluster_sizes;
  if (std::find(sizes.begin(), sizes.end(), shape.nodes()) == sizes.end()) {
    return HeaderProblem{"shape.nodes", absl::StrCat(shape.nodes(), " nodes; ", system.name, " runs with ",
                                                     absl::StrJoin(sizes, ", "), " nodes")};
  }
  if (!system.partitioning && shape.tablets_per_table() > 1) {
    return HeaderProblem{"shape.tablets_per_table", absl::StrCat(shape.tablets_per_table(), " tablets a table; ",
                                                                 system.name, " does not divide its tables")};
  }
  if (shape.tablets_at_start() != 0 && !system.can(Ability::kSplits)) {
    return HeaderProblem{"shape.tablets_at_start", absl::StrCat("tablets of ", system.name, " do not split")};
  }
  const uint32_t objects = shape.tables() * shape.tablets_per_table();
  if (objects > system.objects_max) {
    return HeaderProblem{"shape.tables",
                         absl::StrCat(objects, " tablets in all; ", system.name, " has at most ", system.objects_max)};
  }
  return std::nullopt;
}

std::optional<HeaderProblem> CheckShape(const Shape& shape) {
  const auto between = [](uint32_t value, uint32_t max) { return value >= 1 && value <= max; };
  if (!between(shape.nodes(), 9) || shape.nodes() % 2 == 0) {
    return HeaderProblem{"shape.nodes", absl::StrCat(shape.nodes(), " nodes; an odd number from 1 to 9 is wanted")};
  }
  const uint32_t factor = shape.replication_factor();
  if (factor != 1 && factor != 3 && factor != 5) {
    return HeaderProblem{"shape.replication_factor",
                         absl::StrCat("replication factor ", factor, "; 1, 3 or 5 is wanted")};
  }
  if (factor > shape.nodes()) {
    return HeaderProblem{"shape.replication_factor",
                         absl::StrCat("replication factor ", factor, " with ", shape.nodes(), " nodes")};
  }
  if (shape.masters() != 0 && (shape.masters() > shape.nodes() || shape.masters() % 2 == 0)) {
    return HeaderProblem{"shape.masters", absl::StrCat(shape.masters(), " masters with ", shape.nodes(),
                                                       " nodes; an odd number up to that is wanted, or 0 for all")};
  }
  if (!between(shape.tables(), 8)) {
    return HeaderProblem{"shape.tables", absl::StrCat(shape.tables(), " tables; 1 to 8 are wanted")};
  }
  if (!between(shape.tablets_per_table(), 16)) {
    return HeaderProblem{"shape.tablets_per_table",
                         absl::StrCat(shape.tablets_per_table(), " tablets a table; 1 to 16 are wanted")};
  }
  const uint32_t first = shape.tablets_at_start();
  const bool are_halves = std::has_single_bit(first) && std::has_single_bit(shape.tablets_per_table()) &&
                          first <= shape.tablets_per_table() && !shape.uneven_tables();
  if (first != 0 && !are_halves) {
    return HeaderProblem{"shape.tablets_at_start",
                         absl::StrCat(first, " tablets can't split into ", shape.tablets_per_table(),
                                      "; two rising powers of two are wanted, and no uneven tables")};
  }
  return std::nullopt;
}

std::optional<HeaderProblem> CheckOptions(const Options& options, const Capabilities& system) {
  const google::protobuf::Descriptor* descriptor = options.GetDescriptor();
  for (int i = 0; i < descriptor->field_count(); ++i) {
    const FieldDescriptor* field = descriptor->field(i);
    const Tuning* tuning = system.FindTuning(field->name());
    if (tuning == nullptr && UnsignedField(options, field) != 0) {
      return HeaderProblem{absl::StrCat("options.", field->name()),
                           absl::StrCat(system.name, " has no constant ", field->name())};
    }
    if (tuning == nullptr) continue;
    if (auto problem = CheckRange(options, "options", {field->name(), tuning->min, tuning->max})) return problem;
  }
  if (system.FindTuning("heartbeat_ticks") == nullptr || system.FindTuning("election_ticks") == nullptr) {
    return std::nullopt;
  }
  // A follower that misses one heartbeat must not stand for election.
  const uint64_t heartbeat = system.TuningOr("heartbeat_ticks", options.heartbeat_ticks(), 0);
  const uint64_t election = system.TuningOr("election_ticks", options.election_ticks(), 0);
  if (election < 3 * heartbeat) {
    return HeaderProblem{
        "options.election_ticks",
        absl::StrCat("election_ticks is ", election, ", less than three times heartbeat_ticks, ", heartbeat)};
  }
  return std::nullopt;
}

std::optional<HeaderProblem> CheckBugs(const Plan& plan, const Capabilities& system) {
  const std::vector<std::string>& known = system.planted_bugs;
  std::set<std::string_view> seen;
  for (int i = 0; i < plan.bugs_size(); ++i) {
    const std::string path = absl::StrCat("bugs[", i, "]");
    if (!seen.insert(plan.bugs(i)).second)
      return HeaderProblem{path, absl::StrCat("bug ", plan.bugs(i), " is named twice")};
    if (std::find(known.begin(), known.end(), plan.bugs(i)) != known.end()) continue;
    return HeaderProblem{path, absl::StrCat("unknown bug \"", absl::CHexEscape(plan.bugs(i)), "\"; known are ",
                                            known.empty() ? "none" : absl::StrJoin(known, ", "))};
  }
  return std::nullopt;
}

std::optional<HeaderProblem> CheckSettings(const Plan& plan, const Capabilities& system) {
  std::set<std::string_view> seen;
  for (int i = 0; i < plan.settings_size(); ++i) {
    const std::string path = absl::StrCat("settings[", i, "]");
    const std::string& name = plan.settings(i).name();
    if (!seen.insert(name).second) return HeaderProblem{path, absl::StrCat("setting ", name, " is there twice")};
    std::vector<std::string> known;
    for (const ServerSetting& setting : system.settings) known.push_back(setting.name);
    if (std::find(known.begin(), known.end(), name) != known.end()) {
      const std::string& value = plan.settings(i).value();
      if (history::ReadableText(value) == value) continue;
      return HeaderProblem{path, absl::StrCat("the value of setting ", name, " is no text")};
    }
    return HeaderProblem{path, absl::StrCat("unknown setting \"", absl::CHexEscape(name), "\"; ", system.name, " has ",
                                            known.empty() ? "none" : absl::StrJoin(known, ", "))};
  }
  return std::nullopt;
}

std::optional<HeaderProblem> CheckHeader(const Plan& plan, const Capabilities& system) {
  if (plan.format_version() != 1) {
    return HeaderProblem{"format_version",
                         absl::StrCat("format version ", plan.format_version(), "; this program reads 1")};
  }
  if (auto problem = CheckShape(plan.shape())) return problem;
  if (auto problem = CheckShapeFor(system, plan.shape())) return problem;
  if (auto problem = CheckOptions(plan.options(), system)) return problem;
  if (auto problem = CheckSettings(plan, system)) return problem;
  if (auto problem = CheckWorld(plan.world())) return problem;
  if (plan.clients() < 1 || plan.clients() > 16) {
    return HeaderProblem{"clients", absl::StrCat(plan.clients(), " clients; 1 to 16 are wanted")};
  }
  if (plan.steps_size() > kStepsMax) {
    return HeaderProblem{"steps", absl::StrCat(plan.steps_size(), " steps; ", kStepsMax, " are the most")};
  }
  if (std::ranges::any_of(plan.steps(), &Step::has_drill) && !std::ranges::all_of(plan.steps(), &Step::has_drill)) {
    return HeaderProblem{"steps", "a plan with drills can have no other steps"};
  }
  return CheckBugs(plan, system);
}

}  // namespace

absl::Status Validate(const Plan& plan, const Capabilities& system, const LineIndex* lines) {
  if (const auto problem = CheckHeader(plan, system)) {
    if (lines == nullptr) return Refuse(problem->reason);
    return Refuse(lines->Field(problem->field), ": ", problem->reason);
  }
  StepChecker checker(plan, system);
  for (int i = 0; i < plan.steps_size(); ++i) {
    const absl::Status status = checker.Check(plan.steps(i));
    if (status.ok()) continue;
    const std::string where = lines == nullptr ? "" : absl::StrCat(lines->Step(i), ": ");
    return Refuse(where, "step ", i + 1, ": ", status.message());
  }
  return absl::OkStatus();
}

absl::Status StepChecker::Check(const Step& step) {
  if (absl::Status status = so_far_.CheckDelay("gap_us", step.gap_us()); !status.ok()) return status;
  duration_us_ += step.gap_us();
  if (duration_us_ > kDurationUsMax) return Refuse("the plan is longer than an hour");
  so_far_.is_fault_at_probe = false;
  if (step.has_when()) {
    const When& when = step.when();
    if (absl::Status status = CheckWhen(when); !status.ok()) return status;
    if (when.changes_later() > 0 && !step.fault().has_crash() && !when.at_once()) {
      return Refuse("changes_later is only for crashes, and for faults of disks with at_once");
    }
    if (when.times() > 1 && !step.has_fault()) return Refuse("times is only for faults");
    if (when.at_once() && !step.fault().has_disk()) return Refuse("at_once is only for faults of disks");
    if (when.has_of() && step.fault().has_crash()) return Refuse("a crash strikes at the hit of any tablet");
    so_far_.is_fault_at_probe = step.has_fault();
  }
  return CheckAction(step, &so_far_);
}

absl::Status StepChecker::CheckWhen(const When& when) const {
  const Capabilities& system = so_far_.system;
  if (!system.ProbeNumber(when.probe())) {
    const auto name = [](std::string* out, const ProbeInfo& probe) { out->append(probe.name); };
    return Refuse("unknown probe \"", absl::CHexEscape(when.probe()), "\"; ",
                  system.probes.empty() ? absl::StrCat(system.name, " has none")
                                        : absl::StrCat("there are: ", absl::StrJoin(system.probes, ", ", name)));
  }
  if (when.nth() > 1000) return Refuse("nth is ", when.nth(), ", more than 1000");
  if (when.times() > 1000) return Refuse("times is ", when.times(), ", more than 1000");
  if (absl::Status status = so_far_.CheckTablet(when.of().table(), when.of().tablet()); !status.ok()) return status;
  if (when.changes_later() > 1000) return Refuse("changes_later is ", when.changes_later(), ", more than 1000");
  if (absl::Status status = so_far_.CheckDelay("deadline_us", when.deadline_us()); !status.ok()) return status;
  return when.has_target() ? so_far_.CheckTarget(when.target()) : absl::OkStatus();
}

}  // namespace holdfast::plan
