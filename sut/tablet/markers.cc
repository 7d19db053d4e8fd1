#include "sut/tablet/markers.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"

namespace sut {
namespace {

constexpr char kSnapshotKind = 's';
constexpr char kRestorationKind = 'r';
// One at most of each, under the nil id.
constexpr char kClosedKind = 'c';
constexpr char kHistoryKind = 'h';
constexpr char kSealKind = 'p';

std::string MarkerKey(char kind, const std::string& id) {
  return StoreKey(KeySpace::kMarker, absl::StrCat(std::string(1, kind), id));
}

template <typename Key, typename Value>
std::optional<Value> Find(const std::map<Key, Value>& map, const Key& key) {
  const auto found = map.find(key);
  if (found == map.end()) return std::nullopt;
  return found->second;
}

}  // namespace

absl::Status Markers::Load(const TabletStore& store) {
  snapshots_.clear();
  restorations_.clear();
  closed_.reset();
  seal_.reset();
  history_.reset();
  bool parsed = true;
  const std::string end(1, static_cast<char>(static_cast<char>(KeySpace::kMarker) + 1));
  const auto visit = [&](std::string_view key, std::string_view value) {
    const char kind = key.size() == 18 ? key[1] : '\0';
    const auto parse = [&](auto* marker) {
      return marker->ParseFromArray(value.data(), static_cast<int>(value.size()));
    };
    if (kind == kSnapshotKind) {
      parsed = parse(&snapshots_[*IdFromBytes<SnapshotId>(key.substr(2))]);
    } else if (kind == kRestorationKind) {
      parsed = parse(&restorations_[*IdFromBytes<RestorationId>(key.substr(2))]);
    } else if (kind == kClosedKind) {
      parsed = parse(&closed_.emplace());
    } else if (kind == kSealKind) {
      parsed = parse(&seal_.emplace());
    } else if (kind == kHistoryKind) {
      parsed = parse(&history_.emplace());
    } else {
      parsed = false;
    }
    return parsed;
  };
  if (absl::Status read = store.Latest().Scan(StoreKey(KeySpace::kMarker, ""), end, visit); !read.ok()) return read;
  FindOldestCut();
  return parsed ? absl::OkStatus() : absl::DataLossError("a marker does not parse");
}

void Markers::FindOldestCut() {
  oldest_cut_.reset();
  for (const SnapshotId id : cut_snapshots()) {
    const Index index{snapshots_.at(id).op().index()};
    if (!oldest_cut_ || index < *oldest_cut_) oldest_cut_ = index;
  }
}

std::optional<proto::SnapshotMarker> Markers::snapshot(SnapshotId id) const { return Find(snapshots_, id); }

std::optional<proto::RestorationMarker> Markers::restoration(RestorationId id) const { return Find(restorations_, id); }

std::vector<SnapshotId> Markers::In(std::initializer_list<proto::SnapshotMarker::State> states) const {
  std::vector<SnapshotId> found;
  for (const auto& [id, marker] : snapshots_) {
    if (std::find(states.begin(), states.end(), marker.state()) != states.end()) found.push_back(id);
  }
  return found;
}

std::vector<SnapshotId> Markers::live_snapshots() const { return In({proto::SnapshotMarker::CREATED}); }

std::vector<SnapshotId> Markers::removed_snapshots() const {
  return In({proto::SnapshotMarker::DROPPED, proto::SnapshotMarker::ABORTED});
}

bool Markers::any_keeps_history() const {
  return std::any_of(snapshots_.begin(), snapshots_.end(), [](const auto& entry) {
    return entry.second.state() == proto::SnapshotMarker::CREATED && entry.second.has_span();
  });
}

std::optional<HybridTime> Markers::history() const {
  if (!history_) return std::nullopt;
  return HybridTime{history_->begins()};
}

HybridTime Markers::latest_time() const {
  uint64_t latest = history_ ? history_->begins() : 0;
  for (const auto& [id, marker] : snapshots_) latest = std::max({latest, marker.cut_time(), marker.span().to()});
  return HybridTime{latest};
}

std::vector<SnapshotId> Markers::cut_snapshots() const { return In({proto::SnapshotMarker::CUT}); }

void Markers::AddStored(std::map<std::string, std::string>* rows) const {
  for (const auto& [id, marker] : snapshots_) (*rows)[MarkerKey(kSnapshotKind, Bytes(id))] = marker.SerializeAsString();
  for (const auto& [id, marker] : restorations_) {
    (*rows)[MarkerKey(kRestorationKind, Bytes(id))] = marker.SerializeAsString();
  }
  if (closed_) (*rows)[MarkerKey(kClosedKind, UuidBytes(0, 0))] = closed_->SerializeAsString();
  if (seal_) (*rows)[MarkerKey(kSealKind, UuidBytes(0, 0))] = seal_->SerializeAsString();
  if (history_) (*rows)[MarkerKey(kHistoryKind, UuidBytes(0, 0))] = history_->SerializeAsString();
}

void Markers::PutClosed(const proto::ClosedMarker& marker, StoreBatch* batch) {
  closed_ = marker;
  batch->Put(MarkerKey(kClosedKind, UuidBytes(0, 0)), marker.SerializeAsString());
}

std::optional<OpId> Markers::sealed() const {
  if (!seal_) return std::nullopt;
  return OpId{Term{seal_->op().term()}, Index{seal_->op().index()}};
}

void Markers::PutSealed(std::optional<OpId> op, StoreBatch* batch) {
  const std::string key = MarkerKey(kSealKind, UuidBytes(0, 0));
  seal_.reset();
  if (!op) return batch->Delete(key);
  seal_.emplace().mutable_op()->set_term(op->term.value);
  seal_->mutable_op()->set_index(op->index.value);
  batch->Put(key, seal_->SerializeAsString());
}

void Markers::PutHistory(std::optional<HybridTime> begins, StoreBatch* batch) {
  const std::string key = MarkerKey(kHistoryKind, UuidBytes(0, 0));
  if (!begins) {
    history_.reset();
    return batch->Delete(key);
  }
  history_.emplace().set_begins(begins->value);
  batch->Put(key, history_->SerializeAsString());
}

void Markers::Put(SnapshotId id, const proto::SnapshotMarker& marker, StoreBatch* batch) {
  snapshots_[id] = marker;
  FindOldestCut();
  batch->Put(MarkerKey(kSnapshotKind, Bytes(id)), marker.SerializeAsString());
}

void Markers::Put(RestorationId id, const proto::RestorationMarker& marker, StoreBatch* batch) {
  restorations_[id] = marker;
  batch->Put(MarkerKey(kRestorationKind, Bytes(id)), marker.SerializeAsString());
}

}  // namespace sut
