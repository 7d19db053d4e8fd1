#include "harness/report/picture/picture.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "harness/check/inspection.h"
#include "harness/report/explain/objects.h"

namespace holdfast::report {
namespace {

using run::TimelineEvent;

// Collects the items of all events. Lanes get their numbers once all are known, since their order is not that of time.
class Painter {
 public:
  explicit Painter(const run::Result& result) {
    if (!result.violations().empty()) objects_ = ObjectsOf(result.violations(0));
    end_us_ = 0;
    for (const TimelineEvent& event : result.events()) end_us_ = std::max(end_us_, event.time_us());
    begin_us_ = result.events().empty() ? 0 : result.events(0).time_us();
    for (const TimelineEvent& event : result.events()) Enter(event);
    while (!open_.empty()) Close(open_.begin()->first, end_us_);
  }

  Picture Finish() {
    Picture picture;
    picture.begin_us = begin_us_;
    picture.end_us = end_us_ + std::max<int64_t>(1, (end_us_ - begin_us_) / 50);
    std::map<Place, size_t> numbers;
    for (const auto& [place, name] : lanes_) {
      numbers[place] = picture.lanes.size();
      picture.lanes.push_back({.name = name, .is_evidence = IsEvidence(place)});
    }
    for (auto& [place, item] : items_) {
      item.lane = numbers.at(place);
      picture.items.push_back(std::move(item));
    }
    std::ranges::stable_sort(picture.items, {}, &Item::begin_us);
    return picture;
  }

 private:
  enum class Group : uint8_t { kPlan, kClient, kNode, kReplica };
  using Place = std::tuple<Group, uint32_t, uint32_t>;  // group, object, node or client
  using Open = std::tuple<Place, std::string>;          // what goes on there

  void Enter(const TimelineEvent& event) {
    switch (event.kind()) {
      case TimelineEvent::STEP:
        return Add(PlanLane(), Kind::kStep, event.time_us(), event.time_us(), event.text());
      case TimelineEvent::VIOLATION:
        return Add(PlanLane(), Kind::kViolation, event.time_us(), event.time_us(), event.text());
      case TimelineEvent::CALL:
        return EnterCall(event);
      case TimelineEvent::NODE_DOWN:
        CloseAllOf(event.node(), event.time_us());
        return Begin({NodeLane(event.node()), "down"}, Kind::kDown, event);
      case TimelineEvent::NODE_UP:
        return Close({NodeLane(event.node()), "down"}, event.time_us());
      case TimelineEvent::FAULT_BEGINS:
        return Begin({NodeLane(event.node()), event.fault()}, Kind::kFault, event);
      case TimelineEvent::FAULT_ENDS:
        return Close({NodeLane(event.node()), event.fault()}, event.time_us());
      case TimelineEvent::PROBE:
        return EnterProbe(event);
      case TimelineEvent::APPLY:
        if (event.entry() != "create") return;
        return Add(ReplicaLane(event), Kind::kSnapshot, event.time_us(), event.time_us(), event.text());
      default:
        return;
    }
  }

  void EnterCall(const TimelineEvent& event) {
    const Place place{Group::kClient, 0, event.client()};
    lanes_.emplace(place, absl::StrCat("client ", event.client()));
    const bool is_ok = event.outcome() == "ok";
    const std::string outcome = event.outcome().empty() ? "no answer" : event.outcome();
    Add(place, is_ok ? Kind::kCall : Kind::kFailedCall, event.begin_us(), event.time_us(),
        absl::StrCat(event.text(), ": ", outcome));
  }

  void EnterProbe(const TimelineEvent& event) {
    const Place place = event.has_object() ? ReplicaLane(event) : NodeLane(event.node());
    // A replica that leads can be in a phase, too.
    if (!event.ends().empty()) Close({place, event.ends()}, event.time_us());
    if (!event.begins().empty()) {
      TimelineEvent phase = event;
      phase.set_text(event.begins());
      Begin({place, event.begins()}, event.begins() == "leading" ? Kind::kLeading : Kind::kPhase, phase);
    }
    Add(place, Kind::kProbe, event.time_us(), event.time_us(), event.text());
  }

  Place PlanLane() {
    lanes_.emplace(Place{Group::kPlan, 0, 0}, "plan");
    return {Group::kPlan, 0, 0};
  }
  Place NodeLane(uint32_t node) {
    lanes_.emplace(Place{Group::kNode, 0, node}, absl::StrCat("node ", node));
    return {Group::kNode, 0, node};
  }
  Place ReplicaLane(const TimelineEvent& event) {
    const Place place{Group::kReplica, event.object(), event.node()};
    lanes_.emplace(place, absl::StrCat(check::ObjectText(event.object()), " on node ", event.node()));
    return place;
  }

  void Begin(Open open, Kind kind, const TimelineEvent& event) {
    Close(open, event.time_us());
    Add(std::get<Place>(open), kind, event.time_us(), end_us_, event.text());
    open_.emplace(std::move(open), items_.size() - 1);
  }
  void Close(const Open& open, int64_t time_us) {
    const auto found = open_.extract(open);
    if (!found.empty()) items_[found.mapped()].second.end_us = time_us;
  }
  // A process that dies takes everything with it that its replicas were doing.
  void CloseAllOf(uint32_t node, int64_t time_us) {
    std::vector<Open> ended;
    for (const auto& [open, item] : open_) {
      const auto& [group, object, number] = std::get<Place>(open);
      if (group == Group::kReplica && number == node) ended.push_back(open);
    }
    for (const Open& open : ended) Close(open, time_us);
  }

  void Add(const Place& place, Kind kind, int64_t begin_us, int64_t end_us, const std::string& text) {
    const bool is_evidence = kind == Kind::kViolation || (kind != Kind::kProbe && NamesEvidence(text));
    items_.push_back(
        {place, {.kind = kind, .begin_us = begin_us, .end_us = end_us, .text = text, .is_evidence = is_evidence}});
  }

  // Returns whether the text names a key, a snapshot or a restoration of the evidence.
  bool NamesEvidence(const std::string& text) const {
    return std::ranges::any_of(
        objects_, [&text](const std::string& object) { return TellsOperations(object) && Names(text, object); });
  }
  bool IsEvidence(const Place& place) const {
    const auto& [group, object, number] = place;
    const bool has_node = objects_.contains(absl::StrCat("node ", number));
    return group == Group::kReplica && has_node && objects_.contains(check::ObjectText(object));
  }

  std::set<std::string> objects_;
  int64_t begin_us_ = 0;
  int64_t end_us_ = 0;
  std::map<Place, std::string> lanes_;
  std::vector<std::pair<Place, Item>> items_;
  std::map<Open, size_t> open_;  // positions in items_
};

}  // namespace

std::string KindName(Kind kind) {
  switch (kind) {
    case Kind::kCall:
      return "call";
    case Kind::kFailedCall:
      return "failed-call";
    case Kind::kDown:
      return "down";
    case Kind::kFault:
      return "fault";
    case Kind::kLeading:
      return "leading";
    case Kind::kPhase:
      return "phase";
    case Kind::kStep:
      return "step";
    case Kind::kProbe:
      return "probe";
    case Kind::kSnapshot:
      return "snapshot";
    case Kind::kViolation:
      return "violation";
  }
  return "";
}

Picture PictureOf(const run::Result& result) { return Painter(result).Finish(); }

}  // namespace holdfast::report
