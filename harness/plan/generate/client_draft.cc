#include "harness/plan/generate/client_draft.h"

#include <algorithm>
#include <limits>
#include <numeric>
#include <utility>

#include "absl/strings/str_cat.h"
#include "harness/plan/generate/draft.h"
#include "harness/plan/placement.h"

namespace holdfast::plan {
namespace {

constexpr uint64_t kTableScan = 0x7461626c;  // for Draft::SideDraw
constexpr uint64_t kTableScanPermille = 300;
constexpr int kScansOfStream = 5;
constexpr uint64_t kStreamUs = 300'000;

}  // namespace

ClientDraft::ClientDraft(Draft* draft)
    : draft_(draft), keys_(draft->system(), draft->shape(), draft->profile().rows_per_table, draft->random()) {}

void ClientDraft::AddBurst(const Burst& burst) {
  for (uint64_t i = 0; i < burst.count; ++i) {
    Step* step = draft_->Add(burst.at_us + draft_->random()->NextBelow(burst.spread_us + 1));
    FillOperation(burst, burst.on_tablet ? burst.tablet : draft_->AnyTablet(), step->mutable_client());
    ++draft_->mutable_counts()->client_operations;
  }
}

Step* ClientDraft::Get(uint64_t at_us, TabletRef tablet) {
  Step* const step = draft_->Add(at_us);
  step->mutable_client()->set_client(ClientOf({}));
  step->mutable_client()->set_table(tablet.table);
  step->mutable_client()->mutable_get()->set_key(keys_.Row(tablet.table, tablet.tablet, draft_->random()));
  ++draft_->mutable_counts()->client_operations;
  return step;
}

void ClientDraft::AddStream(uint64_t at_us, uint32_t table) {
  Load* load = draft_->Add(at_us)->mutable_load();
  load->set_table(table);
  load->set_writes(static_cast<uint32_t>(draft_->Between(100, 400)));
  load->set_clients(static_cast<uint32_t>(draft_->Between(2, 4)));
  load->set_keys(static_cast<uint32_t>(draft_->Between(4, 40)));
  if (!CanScanTables()) return;
  for (int i = 0; i < kScansOfStream; ++i) {
    const uint64_t draw = draft_->SideDraw(kTableScan, ++scans_);
    ClientOperation* operation = draft_->AddAside(at_us + draw % kStreamUs, draw)->mutable_client();
    operation->set_client(static_cast<uint32_t>(draw % draft_->client_count()));
    operation->set_table(table);
    operation->mutable_scan()->set_whole_table(true);
    ++draft_->mutable_counts()->client_operations;
  }
}

bool ClientDraft::CanScanTables() const {
  return draft_->system().table_scans && draft_->shape().tablets_per_table() > 1;
}

void ClientDraft::FillScan(uint32_t tablet, ClientOperation::Scan* scan) {
  const bool takes_all = draft_->SideDraw(kTableScan, ++scans_) % 1000 < kTableScanPermille;
  if (CanScanTables() && takes_all) {
    scan->set_whole_table(true);
  } else {
    scan->set_tablet(tablet);
  }
}

void ClientDraft::AddLoad(uint64_t at_us) {
  // Where the system does not say how long its logs are, this many writes are a lot.
  constexpr uint64_t kManyWrites = 2'000;
  const uint64_t kept = draft_->system().log_kept == 0 ? kManyWrites : draft_->system().log_kept;
  const bool is_long = draft_->Chance(800);
  const uint64_t writes = is_long ? kept * draft_->Between(3, 5) / 2 : std::max<uint64_t>(1, kept / 10);
  if (draft_->swarm().has(Kind::kPause) && draft_->shape().nodes() > 1 && draft_->Chance(is_long ? 900 : 500)) {
    fault::Pause* pause = draft_->AddFault(at_us - std::min(at_us, draft_->BetweenMs(1, 500)))->mutable_pause();
    *pause->mutable_target() = draft_->Chance(800) ? draft_->Follower(draft_->AnyTablet()) : draft_->AnyTarget();
    pause->set_until_writes(static_cast<uint32_t>(writes - writes / 20));
  }
  Load* load = draft_->Add(at_us)->mutable_load();
  load->set_table(draft_->AnyTablet().table);
  load->set_writes(static_cast<uint32_t>(writes));
  load->set_keys(static_cast<uint32_t>(draft_->Between(1, 20)));
}

void ClientDraft::AddLargeLoad(uint64_t at_us) {
  Load* load = draft_->Add(at_us)->mutable_load();
  load->set_table(draft_->AnyTablet().table);
  load->set_writes(static_cast<uint32_t>(draft_->Between(1'000, 3'000)));
  load->set_keys(static_cast<uint32_t>(draft_->Between(50, 400)));
  load->set_value_bytes(
      static_cast<uint32_t>(std::min<uint64_t>(draft_->Between(8, 24) << 10, draft_->system().value_bytes_max)));
  for (uint64_t snapshots = draft_->Between(1, 3); snapshots > 0; --snapshots)
    draft_->snapshots().Create(at_us + draft_->BetweenMs(100, 3'000));
}

void ClientDraft::AddLease(uint64_t at_us) {
  const auto number = static_cast<uint32_t>(++draft_->mutable_counts()->leases);
  const auto add = [&](uint64_t time_us, ClientOperation::Lease::Kind kind) {
    ClientOperation* operation = draft_->Add(time_us)->mutable_client();
    operation->set_client(ClientOf({}));
    operation->mutable_lease()->set_kind(kind);
    operation->mutable_lease()->set_lease(number);
    return operation->mutable_lease();
  };
  add(at_us, ClientOperation::Lease::GRANT);
  for (uint64_t puts = draft_->Between(1, 4); puts > 0; --puts) {
    ClientOperation::Lease* put = add(at_us + draft_->BetweenMs(200, 5'000), ClientOperation::Lease::PUT);
    put->set_row(static_cast<uint32_t>(draft_->Between(0, 2)));
    put->set_value(absl::StrCat("v", ++values_));
  }
  if (draft_->Chance(600)) add(at_us + draft_->BetweenMs(1'000, 9'000), ClientOperation::Lease::REVOKE);
}

uint32_t ClientDraft::DrawShownKey() {
  // More than most systems show; the number is taken modulo their count.
  constexpr uint64_t kShownNames = 16;
  if (draft_->profile().shown_key_permille == 0 || !draft_->Chance(draft_->profile().shown_key_permille)) return 0;
  return static_cast<uint32_t>(draft_->Between(1, kShownNames));
}

void ClientDraft::FillOperation(const Burst& burst, TabletRef tablet, ClientOperation* operation) {
  operation->set_client(ClientOf(burst.clients));
  operation->set_table(tablet.table);
  const uint64_t kind = burst.scans_only   ? 20
                        : burst.reads_only ? 10 * (1 + draft_->random()->NextBelow(2))
                                           : draft_->random()->NextBelow(100);
  if (!burst.writes_only && kind < 16 && (draft_->swarm().has(Kind::kGet) || burst.reads_only)) {
    const bool counter = draft_->random()->OneIn(3);
    operation->mutable_get()->set_key(counter ? keys_.Counter(tablet.table, tablet.tablet, draft_->random())
                                              : keys_.Row(tablet.table, tablet.tablet, draft_->random()));
    operation->mutable_get()->set_shown_key(DrawShownKey());
    if (draft_->profile().old_read_permille > 0 && draft_->Chance(draft_->profile().old_read_permille)) {
      operation->mutable_get()->set_changes_back(static_cast<uint32_t>(draft_->Between(1, 20)));
    }
    return;
  }
  if (!burst.writes_only && kind < 26 && (draft_->swarm().has(Kind::kScan) || burst.reads_only || burst.scans_only)) {
    FillScan(tablet.tablet, operation->mutable_scan());
    return;
  }
  const bool is_across = CanWriteAcrossSplits() && kind >= 76 && kind < 94;
  const bool batch = is_across || (kind >= 88 && draft_->swarm().has(Kind::kBatch));
  const uint32_t together = ObjectsPerFirstTablet(draft_->shape());
  const uint64_t mutations = batch ? draft_->Between(2, 5) : 1;
  for (uint64_t i = 0; i < mutations; ++i) {
    if (is_across) tablet.tablet ^= static_cast<uint32_t>(draft_->random()->NextBelow(together));
    FillMutation(burst, tablet, operation->mutable_write()->add_mutations());
  }
  if (draft_->profile().condition_permille > 0) AddCondition(operation->mutable_write());
}

// With mixed keys an increment can be refused, which such a batch must not be.
bool ClientDraft::CanWriteAcrossSplits() const {
  return draft_->shape().tablets_at_start() != 0 && draft_->swarm().has(Kind::kBatch) &&
         !draft_->swarm().has(Kind::kMixedKeys);
}

// Expects the value that was drawn last for the row, so that the condition holds now and then.
void ClientDraft::AddCondition(ClientOperation::Batch* batch) {
  const Mutation& first = batch->mutations(0);
  if (draft_->Chance(draft_->profile().condition_permille) && first.shown_key() == 0) {
    ClientOperation::Condition* condition = batch->mutable_condition();
    condition->set_key(first.key());
    const auto last = last_values_.find(first.key());
    condition->set_absent(last == last_values_.end() || draft_->Chance(200));
    if (!condition->absent()) condition->set_value(last->second);
  }
  for (const Mutation& mutation : batch->mutations()) last_values_[mutation.key()] = mutation.value();
}

void ClientDraft::FillMutation(const Burst& burst, TabletRef tablet, Mutation* mutation) {
  const uint64_t increments = burst.increments_mostly ? 75 : 35;
  const uint64_t kind = draft_->random()->NextBelow(100);
  const bool crossed = draft_->swarm().has(Kind::kMixedKeys) && draft_->random()->OneIn(8);
  if (kind < increments && draft_->swarm().has(Kind::kIncrement)) {
    mutation->set_kind(Mutation::INCREMENT);
    mutation->set_key(crossed ? keys_.Row(tablet.table, tablet.tablet, draft_->random())
                              : keys_.Counter(tablet.table, tablet.tablet, draft_->random()));
    // Two of the large ones overflow, which is refused.
    const bool large = draft_->swarm().has(Kind::kMixedKeys) && draft_->random()->OneIn(12);
    const auto delta = large
                           ? std::numeric_limits<int64_t>::max() - static_cast<int64_t>(draft_->random()->NextBelow(8))
                           : static_cast<int64_t>(draft_->Between(1, 1 << 20));
    mutation->set_delta(draft_->random()->OneIn(4) ? -delta : delta);
    return;
  }
  const bool counter = draft_->random()->OneIn(10);
  if (kind >= 78 && draft_->swarm().has(Kind::kDelete)) {
    mutation->set_kind(Mutation::DELETE);
    mutation->set_key(counter ? keys_.Counter(tablet.table, tablet.tablet, draft_->random())
                              : keys_.Row(tablet.table, tablet.tablet, draft_->random()));
    mutation->set_shown_key(DrawShownKey());
    return;
  }
  if (crossed) {
    mutation->set_key(keys_.Counter(tablet.table, tablet.tablet, draft_->random()));
    mutation->set_value(absl::StrCat(1'000'000'000 + ++values_));
    return;
  }
  mutation->set_key(keys_.Row(tablet.table, tablet.tablet, draft_->random()));
  mutation->set_shown_key(DrawShownKey());
  mutation->set_value(DrawValue());
}

// Unique, so that states can be told apart, but for the empty one.
std::string ClientDraft::DrawValue() {
  const uint64_t number = ++values_;
  const uint64_t kind = draft_->random()->NextBelow(40);
  if (kind == 0) return "";
  if (kind == 1 && draft_->swarm().has(Kind::kLargeValue)) {
    return absl::StrCat("v", number, std::string(draft_->Between(2048, 8192), static_cast<char>('a' + number % 26)));
  }
  // Like a marker, with bytes that sort at the ends.
  if (kind == 2) return absl::StrCat(std::string("\0m\xff", 3), number);
  if (kind == 3) return absl::StrCat("-", number);  // like a counter
  return absl::StrCat("v", number);
}

uint32_t ClientDraft::ClientOf(const std::vector<uint32_t>& clients) {
  if (clients.empty()) return static_cast<uint32_t>(draft_->random()->NextBelow(draft_->client_count()));
  return clients[draft_->random()->NextBelow(clients.size())];
}

std::vector<uint32_t> ClientDraft::SomeClients() {
  if (draft_->client_count() < 2) return {};
  std::vector<uint32_t> clients(draft_->client_count());
  std::iota(clients.begin(), clients.end(), 0);
  for (size_t i = clients.size() - 1; i > 0; --i) std::swap(clients[i], clients[draft_->random()->NextBelow(i + 1)]);
  clients.resize(1 + draft_->random()->NextBelow(clients.size() - 1));
  return clients;
}

std::vector<uint32_t> ClientDraft::AllClientsBut(const std::vector<uint32_t>& clients) const {
  std::vector<uint32_t> others;
  for (uint32_t client = 0; client < draft_->client_count(); ++client) {
    if (std::find(clients.begin(), clients.end(), client) == clients.end()) others.push_back(client);
  }
  return others;
}

void ClientDraft::Observe(uint64_t at_us, const CreatedSnapshot& snapshot) {
  for (const uint32_t table : snapshot.tables) {
    for (uint32_t tablet = 0; tablet < draft_->shape().tablets_per_table(); ++tablet) {
      ClientOperation* operation = draft_->Add(at_us + draft_->BetweenMs(0, 400))->mutable_client();
      operation->set_client(ClientOf({}));
      operation->set_table(table);
      if (draft_->swarm().has(Kind::kScan)) {
        FillScan(tablet, operation->mutable_scan());
      } else {
        operation->mutable_get()->set_key(keys_.Row(table, tablet, draft_->random()));
      }
      ++draft_->mutable_counts()->client_operations;
    }
  }
}

}  // namespace holdfast::plan
