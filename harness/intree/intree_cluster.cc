#include "harness/intree/intree_cluster.h"

#include <algorithm>
#include <utility>

#include "harness/intree/requests.h"
#include "sut/base/hybrid_clock.h"
#include "sut/client/table_scan.h"

namespace holdfast {

IntreeCluster::IntreeCluster(const plan::Plan& plan, int64_t recovery_us_max)
    : plan_(plan), ids_(plan), lines_(ids_), recovery_us_max_(recovery_us_max) {}

uint64_t IntreeCluster::Invoke(Call call, CallDone done) {
  std::vector<history::Kind> kinds;
  for (const Operation& operation : call.operations) kinds.push_back(operation.kind);
  const PlannedTablet& first = *ids_.Find(ids_.Tablet(call.object));
  const bool is_across_split =
      kinds.size() > 1 && std::ranges::any_of(call.operations, [&](const Operation& operation) {
        return ids_.ObjectOfKey(first, operation.key) != call.object;
      });
  return Send({call.session, call.object, RequestOf(call), call.deadline_us, call.identity},
              [this, object = call.object, is_across_split, kinds = std::move(kinds),
               done = std::move(done)](const sut::CallResult& result) {
                CallResult told =
                    kinds.front() == history::Kind::kScan ? ScanResultOf(object, result) : CallResultOf(kinds, result);
                if (is_across_split && result.reply.code() == sut::proto::TABLET_SPLIT)
                  told.reason = history::Reason::kKeysApart;
                done(told);
              });
}

CallResult IntreeCluster::ScanResultOf(uint32_t object, sut::CallResult result) const {
  if (const PlannedTablet* tablet = ids_.Find(result.tablet); tablet != nullptr && tablet->objects.count > 1) {
    std::erase_if(result.rows, [&](const auto& row) { return ids_.ObjectOfKey(*tablet, row.key()) != object; });
  }
  return CallResultOf({history::Kind::kScan}, result);
}

sut::CallTarget IntreeCluster::TargetOf(uint32_t object) const {
  sut::CallTarget target = {ids_.Tablet(object), {}};
  for (const uint32_t node : GroupOf(object)) target.replicas.push_back({node});
  return target;
}

uint64_t IntreeCluster::Send(Request request, RequestDone done) {
  return SessionOf(request.session)
      ->Call(TargetOf(request.object), std::move(request.body),
             {.deadline_us = SessionUs(request.deadline_us),
              .identity = request.identity,
              .hashes = sut::TabletRange(request.object % ids_.tablets_per_table(), ids_.tablets_per_table())},
             std::move(done));
}

void IntreeCluster::ScanTable(TableScan scan, std::function<void(const std::vector<CallResult>&)> done) {
  std::vector<sut::CallTarget> tablets;
  for (const uint32_t object : scan.objects) {
    if (tablets.empty() || tablets.back().tablet != ids_.Tablet(object)) tablets.push_back(TargetOf(object));
  }
  const auto by_object = [this, objects = scan.objects,
                          done = std::move(done)](const std::vector<sut::CallResult>& results) {
    std::vector<CallResult> out;
    for (const uint32_t object : objects) {
      const auto own = std::ranges::find_if(results, [&](const sut::CallResult& result) {
        const PlannedTablet* tablet = ids_.Find(result.tablet);
        return tablet != nullptr && tablet->objects.contains(object);
      });
      // The results of a scan that has failed are all the same.
      out.push_back(ScanResultOf(object, own == results.end() ? results.front() : *own));
    }
    done(out);
  };
  sut::ScanTablets(SessionOf(scan.session), tablets,
                   {.deadline_us = SessionUs(scan.deadline_us), .identity = scan.identity}, by_object);
}

std::optional<uint32_t> IntreeCluster::ObjectOf(const fault::Target& target) const {
  if (target.role() == fault::Target::MASTER_LEADER || target.role() == fault::Target::MASTER_FOLLOWER) {
    return check::kMasterObject;
  }
  if (target.table() >= plan_.shape().tables() || target.tablet() >= ids_.tablets_per_table()) return std::nullopt;
  return target.table() * ids_.tablets_per_table() + target.tablet();
}

std::optional<uint32_t> IntreeCluster::Resolve(const fault::Target& target) const {
  if (target.role() == fault::Target::NODE) {
    const bool exists = target.node() >= 1 && target.node() <= plan_.shape().nodes();
    return exists ? std::optional(target.node()) : std::nullopt;
  }
  const std::optional<uint32_t> object = ObjectOf(target);
  if (!object) return std::nullopt;
  const std::optional<uint32_t> leader = LeaderOf(*object);
  const bool wants_leader = target.role() == fault::Target::LEADER || target.role() == fault::Target::MASTER_LEADER;
  if (!leader || wants_leader) return leader;
  std::vector<uint32_t> followers = GroupOf(*object);
  std::erase(followers, *leader);
  if (followers.empty()) return std::nullopt;
  return followers[target.ordinal() % followers.size()];
}

void IntreeCluster::AskCatalogue(CatalogueCall call, CatalogueDone done) {
  // The clocks of real servers are slower than the plan's, and take no interval below a second. A schedule then keeps
  // its snapshots for longer than the plan says, which breaks no promise.
  for (int64_t* duration_us : {&call.interval_us, &call.retention_us}) {
    if (*duration_us == 0) continue;
    *duration_us = std::max<int64_t>(1'000'000, static_cast<int64_t>(NodeClockUs(*duration_us) - NodeClockUs(0)));
  }
  sut::proto::Request request = RequestOf(call, ids_);
  if (call.moment_us) {
    const uint64_t time = sut::EndOfMicrosecond(NodeClockUs(*call.moment_us)).value;
    request.mutable_catalogue()->mutable_restore_snapshot()->set_time(time);
  }
  Send({call.session, check::kMasterObject, std::move(request), call.deadline_us, call.identity},
       [this, done = std::move(done)](const sut::CallResult& result) {
         CatalogueResult told = CatalogueResultOf(result, ids_);
         // Servers with slower clocks were not asked for the plan's own times.
         if (NodeClockUs(1'000'000) - NodeClockUs(0) != 1'000'000) told.rhythms.clear();
         done(told);
       });
}

void IntreeCluster::CommitFence(const Fence& fence, CallDone done) {
  Request request{.session = fence.session, .object = fence.object, .body = {}, .deadline_us = fence.deadline_us};
  request.body.mutable_fence()->set_client(Bytes(ids_.Session(fence.fenced)));
  Send(std::move(request), [done = std::move(done)](const sut::CallResult& result) { done(CallResultOf({}, result)); });
}

void IntreeCluster::ChangeReplicas(const ReplicaChange& change, CatalogueDone done) {
  Request request{
      .session = change.session, .object = check::kMasterObject, .body = {}, .deadline_us = change.deadline_us};
  auto* command = request.body.mutable_catalogue()->mutable_change_replicas();
  command->set_table(Bytes(ids_.Table(ids_.TableOfObject(change.object))));
  command->set_tablet(Bytes(lines_.Present(change.object).id));
  command->set_add_node(change.add_node);
  command->set_remove_node(change.remove_node);
  Send(std::move(request),
       [this, done = std::move(done)](const sut::CallResult& result) { done(CatalogueResultOf(result, ids_)); });
}

void IntreeCluster::SplitTablet(const SplitRequest& split, CatalogueDone done) {
  Request request{split.session, check::kMasterObject, {}, split.deadline_us, split.identity};
  request.body.mutable_catalogue()->mutable_split_tablet()->set_tablet(Bytes(lines_.Present(split.object).id));
  Send(std::move(request),
       [this, done = std::move(done)](const sut::CallResult& result) { done(CatalogueResultOf(result, ids_)); });
}

void IntreeCluster::Maintain(uint32_t node, uint32_t object, MaintenanceKind kind) {
  if (kind == MaintenanceKind::kDefragment) return;  // RocksDB leaves no free space inside its files
  sut::proto::Maintenance maintenance;
  maintenance.set_kind(kind == MaintenanceKind::kFlush ? sut::proto::Maintenance::FLUSH
                                                       : sut::proto::Maintenance::COMPACT);
  SendMaintenance(node, object, maintenance);
}

void IntreeCluster::MoveLeader(uint32_t object, uint32_t from, uint32_t to) {
  sut::proto::Maintenance maintenance;
  maintenance.set_kind(to == 0 ? sut::proto::Maintenance::STEP_DOWN : sut::proto::Maintenance::TRANSFER_LEADER);
  maintenance.set_target_node(to);
  SendMaintenance(from, object, maintenance);
}

}  // namespace holdfast
