#include "harness/driver/systems/etcd/etcd_driver.h"

#include <algorithm>
#include <filesystem>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "harness/driver/host/programs.h"
#include "harness/driver/systems/etcd/etcd_commands.h"
#include "harness/driver/systems/etcd/etcd_snapshot_file.h"

namespace holdfast::driver::etcd {
namespace {

using Clock = Driver::Clock;

void Refuse(const std::string& reason, Answer* answer) {
  answer->set_outcome(Answer::fail);
  answer->set_reason(reason);
}

void SetCall(Clock::time_point deadline, grpc::ClientContext* call) { call->set_deadline(deadline); }

int64_t MsUntil(Clock::time_point deadline) {
  return std::max<int64_t>(0, std::chrono::duration_cast<std::chrono::milliseconds>(deadline - Clock::now()).count());
}

void SetRow(const etcdserverpb::KeyValue& kv, Row* row) {
  row->set_key(kv.key());
  row->set_value(kv.value());
  row->set_revision(kv.mod_revision());
  row->set_lease(static_cast<uint32_t>(kv.lease()));
}

bool IsLeaseOp(const Op& op) {
  return op.op() == Op::grant_lease || op.op() == Op::renew_lease || op.op() == Op::revoke_lease;
}

// A deletion of a key that has no row changes nothing.
bool ChangesRows(const etcdserverpb::TxnResponse& response) {
  return std::any_of(response.responses().begin(), response.responses().end(), [](const auto& result) {
    return result.has_response_put() || result.response_delete_range().deleted() > 0;
  });
}

// The request of one operation within a transaction. False: etcd has no such operation.
bool SetRequest(const Op& op, int64_t at_revision, etcdserverpb::RequestOp* request) {
  switch (op.op()) {
    case Op::get:
    case Op::range: {
      etcdserverpb::RangeRequest* range = request->mutable_request_range();
      range->set_key(op.op() == Op::get ? op.key() : RangeBegin(op.key()));
      if (op.op() == Op::range) range->set_range_end(RangeEnd(op.to_key()));
      range->set_revision(at_revision);
      return true;
    }
    case Op::put:
      request->mutable_request_put()->set_key(op.key());
      request->mutable_request_put()->set_value(op.value());
      request->mutable_request_put()->set_lease(op.lease());
      return true;
    case Op::delete_:
    case Op::delete_range:
      request->mutable_request_delete_range()->set_key(op.op() == Op::delete_ ? op.key() : RangeBegin(op.key()));
      if (op.op() == Op::delete_range) request->mutable_request_delete_range()->set_range_end(RangeEnd(op.to_key()));
      return true;
    default:
      return false;
  }
}

void SetResult(const etcdserverpb::ResponseOp& response, Invoked::Result* result) {
  for (const etcdserverpb::KeyValue& kv : response.response_range().kvs()) SetRow(kv, result->add_rows());
  result->set_count(static_cast<uint32_t>(response.response_delete_range().deleted()));
}

// Sends one operation as etcd's own request for it, and several of them, or conditions, as a transaction.
grpc::Status Send(Connection* connection, const etcdserverpb::TxnRequest& request, grpc::ClientContext* call,
                  etcdserverpb::TxnResponse* response) {
  if (request.success_size() != 1 || request.compare_size() > 0) return connection->kv->Txn(call, request, response);
  const etcdserverpb::RequestOp& op = request.success(0);
  etcdserverpb::ResponseOp* result = response->add_responses();
  response->set_succeeded(true);
  grpc::Status status;
  if (op.has_request_range()) {
    status = connection->kv->Range(call, op.request_range(), result->mutable_response_range());
    *response->mutable_header() = result->response_range().header();
  } else if (op.has_request_put()) {
    status = connection->kv->Put(call, op.request_put(), result->mutable_response_put());
    *response->mutable_header() = result->response_put().header();
  } else {
    status = connection->kv->DeleteRange(call, op.request_delete_range(), result->mutable_response_delete_range());
    *response->mutable_header() = result->response_delete_range().header();
  }
  return status;
}

}  // namespace

void EtcdDriver::Handle(const Request& request, const Context& context, Answer* answer) {
  switch (request.call_case()) {
    case Request::kDescribe:
      return Describe(answer);
    case Request::kNode:
      return DescribeNode(request.node(), answer);
    case Request::kSetup:
    case Request::kUsable:
      return Setup(context, answer);
    case Request::kConnect:
      return Connect(request.connect(), answer);
    case Request::kInvoke:
      return Invoke(request.invoke(), context, answer);
    case Request::kWatch:
      return BeginWatch(request, context, answer);
    case Request::kSnapshot:
      return Snapshot(request.snapshot(), context, answer);
    case Request::kDeleteSnapshot: {
      std::error_code error;
      std::filesystem::remove(request.delete_snapshot().path(), error);
      return error ? Refuse(error.message(), answer) : answer->set_outcome(Answer::ok);
    }
    case Request::kRestore:
      return Restore(request.restore(), context, answer);
    case Request::kScan:
      return ReadRows(request.scan().node(), /*from_node_only=*/false, context, answer, answer->mutable_scan());
    case Request::kReplica:
      return ReadRows(request.replica().n(), /*from_node_only=*/true, context, answer, answer->mutable_replica());
    case Request::kInventory:
      return Inventory(context, answer);
    case Request::kLeader:
      return Leader(context, answer);
    case Request::kMove:
      return Move(request.move(), context, answer);
    case Request::kMaintain:
      return Maintain(request.maintain(), context, answer);
    case Request::kShown:
      return Shown(context, answer);
    case Request::kPopulate:
    case Request::kCommit:
    case Request::kNative:
    case Request::kSurvey:
    case Request::kContrast:
    case Request::kProvide:
      return AskSample(request, context, answer);
    case Request::kScript:
      if (!ScriptOf(request.script(), places(), answer->mutable_script())) {
        return Refuse("etcd's tools have no command for it", answer);
      }
      return answer->set_outcome(Answer::ok);
    default:
      return;  // Serve answers that the call is unknown.
  }
}

void EtcdDriver::AskSample(const Request& request, const Context& context, Answer* answer) const {
  std::unique_lock lock(mutex_);
  const Covers covers = covers_;
  const std::shared_ptr<const KeyGroups> groups = groups_;
  lock.unlock();
  if (covers == covers_missing) return;
  if (request.has_provide()) return answer->set_outcome(Answer::ok);
  if (request.has_contrast()) {
    absl::StatusOr<Contrasted> members = groups->Compare(request.contrast());
    if (!members.ok()) return Refuse(std::string(members.status().message()), answer);
    *answer->mutable_contrast() = *std::move(members);
    return answer->set_outcome(Answer::ok);
  }
  SampleCall call(AddressOf(1), covers, context.deadline, answer);
  if (request.has_populate()) call.Populate();
  if (request.has_commit()) call.Commit(request.commit().number());
  if (request.has_native()) call.Change(request.native().seed());
  if (request.has_survey()) call.Survey(*groups);
}

EtcdDriver::Places EtcdDriver::places() const {
  const std::lock_guard lock(mutex_);
  return places_;
}

std::string EtcdDriver::AddressOf(uint32_t node) const {
  const std::lock_guard lock(mutex_);
  const auto place = places_.find(node);
  return place == places_.end() ? "" : HostPort(place->second, kClientPort);
}

// ---------------------------------------------------------------------------------------------------------------------

void EtcdDriver::Describe(Answer* answer) const {
  answer->set_outcome(Answer::ok);
  Description* description = answer->mutable_describe();
  description->set_name("etcd");
  process::NodeProcess::Options etcd;
  etcd.binary = "etcd";
  etcd.arguments = {"--version"};
  constexpr int64_t kPatienceMs = 5'000;
  const absl::StatusOr<Finished> finished = RunProgram(etcd, "", kPatienceMs);
  const std::string version = finished.ok() ? WordAfter(finished->output, "etcd Version: ") : "";
  if (!version.empty()) {
    description->set_version(version);
  } else {
    description->add_missing_packages("etcd-server");
  }
  if (!FindProgram("etcdctl").ok()) description->add_missing_packages("etcd-client");
  const absl::StatusOr<Finished> of_tool =
      RunProgram({.binary = "etcdctl", .arguments = {"version"}, .log_file = ""}, "", kPatienceMs);
  if (const std::string word = of_tool.ok() ? WordAfter(of_tool->output, "etcdctl version: ") : ""; !word.empty()) {
    Description::Tool* const tool = description->add_tools();
    tool->set_name("etcdctl");
    tool->set_version(word);
  }
  description->add_ports(kClientPort);
  description->add_ports(kPeerPort);
  for (const uint32_t size : {1, 3, 5}) description->add_cluster_sizes(size);
  for (const Op::Kind operation : {Op::get, Op::put, Op::delete_, Op::range, Op::delete_range, Op::grant_lease,
                                   Op::renew_lease, Op::revoke_lease}) {
    description->add_operations(operation);
  }
  description->set_transactions(true);
  description->set_conditions(true);
  description->set_old_revisions(true);
  description->set_objects_max(1);
  description->set_revisions(true);
  description->set_value_bytes_max(1 << 20);
  const auto add_tuning = [&](const std::string& flag, const std::vector<std::string>& values) {
    Description::Tuning* tuning = description->add_tuning();
    tuning->set_flag(flag);
    for (const std::string& value : values) tuning->add_values(value);
  };
  // A member saves its state after so many entries. Few of them make followers catch up by snapshots.
  add_tuning("snapshot-count", {"100000", "100", "1000"});
  add_tuning("heartbeat-interval", {"100", "50"});
  add_tuning("election-timeout", {"1000", "500"});
  description->set_log_kept(5'000);
  description->add_maintenance("defragment");
  description->add_maintenance("compact");
  description->set_watch(true);
  description->set_moves_leader(true);
  description->mutable_snapshot()->set_of(Description::Snapshots::node);
  description->mutable_snapshot()->set_may_lag(true);
  description->mutable_snapshot()->add_contains("lease");
  description->mutable_snapshot()->set_refuses_truncated(true);  // the file ends with a hash of the rest
  description->set_restore_offline(true);
  Description::PowerLoss* power_loss = description->add_power_loss();
  power_loss->set_harmless(Description::PowerLoss::always);
  power_loss->set_link("https://etcd.io/docs/v3.4/learning/api_guarantees/");
  for (const auto& [kind, pattern] :
       {std::pair("log", "*member/wal*"), {"data", "*member/snap/db"}, {"snapshot", "*.snap*"}}) {
    Description::Files* files = description->add_files();
    files->set_kind(kind);
    files->set_pattern(pattern);
  }
  description->set_replica(Description::rows);
  DescribeSample(description);
}

void EtcdDriver::DescribeNode(const Node& node, Answer* answer) {
  Places places;
  for (const Place& place : node.cluster()) places[place.n()] = place;
  if (!places.contains(node.n())) return Refuse("the cluster does not have this node", answer);
  std::map<std::string, std::string> tuning(node.tuning().begin(), node.tuning().end());
  // A test of backups starts its server hundreds of times, and even a single member waits for an election each time.
  if (node.has_user_backup() && places.size() == 1 && !tuning.contains("heartbeat-interval")) {
    tuning.insert({{"heartbeat-interval", "10"}, {"election-timeout", "50"}});
  }
  answer->set_outcome(Answer::ok);
  NodeCommand* command = answer->mutable_node();
  command->set_user("etcd");
  for (std::string word : ServerCommand(places, node.n(), tuning)) {
    const Place& place = places.at(node.n());
    if (node.user_backup().sandboxed() && word.starts_with("--listen-client-urls=") && place.host() != "127.0.0.1") {
      absl::StrAppend(&word, ",http://127.0.0.1:", place.ports().at(kClientPort));
    }
    command->mutable_command()->add_words(word);
  }
  for (const char* name : {"ETCDCTL_ENDPOINTS", "ETCDCTL_USER", "ETCDCTL_CACERT", "ETCDCTL_CERT", "ETCDCTL_KEY"}) {
    (*command->mutable_client_env())[name] = "";
  }
  command->mutable_ready()->set_kind(NodeCommand::Ready::tcp);
  command->mutable_ready()->set_port(kClientPort);
  const std::lock_guard lock(mutex_);
  const std::filesystem::path folder = places.at(node.n()).dir();
  if (groups_ == nullptr) groups_ = std::make_shared<KeyGroups>(folder.parent_path() / "groups");
  places_ = std::move(places);
  covers_ = node.user_backup().covers();
}

void EtcdDriver::Setup(const Context& context, Answer* answer) {
  // Every member must answer a read that needs a majority.
  etcdserverpb::RangeRequest read;
  read.set_key("k");
  for (const auto& [node, place] : places()) {
    grpc::ClientContext call;
    SetCall(context.deadline, &call);
    call.set_wait_for_ready(true);
    etcdserverpb::RangeResponse response;
    const grpc::Status status = Connection(HostPort(place, kClientPort)).kv->Range(&call, read, &response);
    if (!status.ok()) return Refuse(absl::StrCat(MemberName(node), ": ", status.error_message()), answer);
  }
  answer->set_outcome(Answer::ok);
}

// ---------------------------------------------------------------------------------------------------------------------

void EtcdDriver::Connect(const class Connect& connect, Answer* answer) {
  const std::string address = AddressOf(connect.node());
  if (address.empty()) return Refuse("there is no such node", answer);
  auto connection = std::make_shared<Connection>(address);
  const std::lock_guard lock(mutex_);
  sessions_[connect.session()] = std::move(connection);
  answer->set_outcome(Answer::ok);
}

void EtcdDriver::Invoke(const class Invoke& invoke, const Context& context, Answer* answer) {
  std::shared_ptr<Connection> connection;
  {
    const std::lock_guard lock(mutex_);
    const auto session = sessions_.find(invoke.session());
    if (session != sessions_.end()) connection = session->second;
  }
  if (connection == nullptr) return Refuse("the session is not connected", answer);
  grpc::ClientContext call;
  SetCall(context.deadline, &call);
  if (invoke.ops_size() == 1 && IsLeaseOp(invoke.ops(0))) {
    return InvokeLease(connection.get(), invoke.ops(0), &call, answer);
  }
  etcdserverpb::TxnRequest request;
  bool writes = false;
  for (const Op& op : invoke.ops()) {
    if (!SetRequest(op, invoke.at_revision(), request.add_success())) {
      return Refuse(absl::StrCat("etcd has no operation ", Op::Kind_Name(op.op()), " in transactions"), answer);
    }
    writes |= op.op() != Op::get && op.op() != Op::range;
  }
  for (const Condition& condition : invoke.conditions()) {
    etcdserverpb::Compare* compare = request.add_compare();
    compare->set_key(condition.key());
    if (condition.absent()) {
      compare->set_target(etcdserverpb::Compare::VERSION);
      compare->set_version(0);
    } else {
      compare->set_target(etcdserverpb::Compare::VALUE);
      compare->set_value(condition.value());
    }
  }
  if (request.compare_size() > 0) {
    // Otherwise the transaction reads the row that the first condition is about.
    request.add_failure()->mutable_request_range()->set_key(request.compare(0).key());
  }
  etcdserverpb::TxnResponse response;
  const grpc::Status status = Send(connection.get(), request, &call, &response);
  SetOutcome(status, writes, answer);
  if (!status.ok()) return;
  Invoked* invoked = answer->mutable_invoke();
  // etcd answers with the present revision, also if the writes changed nothing and so have none of their own.
  invoked->set_revision(response.header().revision());
  invoked->set_refused(!response.succeeded());
  invoked->set_unchanged(writes && response.succeeded() && !ChangesRows(response));
  for (const etcdserverpb::ResponseOp& result : response.responses()) SetResult(result, invoked->add_results());
}

void EtcdDriver::InvokeLease(Connection* connection, const Op& op, grpc::ClientContext* call, Answer* answer) {
  answer->mutable_invoke()->add_results();
  if (op.op() == Op::grant_lease) {
    etcdserverpb::LeaseGrantRequest request;
    etcdserverpb::LeaseGrantResponse response;
    request.set_id(op.lease());
    request.set_ttl(op.ttl_s());
    SetOutcome(connection->lease->LeaseGrant(call, request, &response), /*writes=*/true, answer);
    answer->mutable_invoke()->set_revision(response.header().revision());
  } else if (op.op() == Op::revoke_lease) {
    etcdserverpb::LeaseRevokeRequest request;
    etcdserverpb::LeaseRevokeResponse response;
    request.set_id(op.lease());
    // The revision in the answer belongs to an earlier write if the lease had no rows.
    SetOutcome(connection->lease->LeaseRevoke(call, request, &response), /*writes=*/true, answer);
  } else {
    etcdserverpb::LeaseKeepAliveRequest request;
    etcdserverpb::LeaseKeepAliveResponse response;
    request.set_id(op.lease());
    const auto stream = connection->lease->LeaseKeepAlive(call);
    const bool answered = stream->Write(request) && stream->Read(&response);
    stream->WritesDone();
    const grpc::Status status = stream->Finish();
    SetOutcome(answered ? grpc::Status::OK : status, /*writes=*/true, answer);
    // etcd tells of an unknown lease by a time to live of 0.
    if (answered && response.ttl() == 0) Refuse("the lease does not exist", answer);
  }
}

void EtcdDriver::BeginWatch(const Request& request, const Context& context, Answer* answer) {
  const Watch& watch = request.watch();
  const std::string address = AddressOf(watch.node());
  if (address.empty()) return Refuse("there is no such node", answer);
  auto begun = std::make_shared<MemberWatch>(
      MemberWatch::Options{address, RangeBegin(watch.key()), RangeEnd(watch.to_key()), watch.from_revision()},
      context.news);
  const int64_t revision = begun->WaitUntilSetUp(context.deadline);
  if (revision < 0) return Refuse("the member did not set up the watch in time", answer);
  answer->set_outcome(Answer::ok);
  answer->mutable_watch()->set_revision(revision);
  const std::lock_guard lock(mutex_);
  watches_[request.id()] = std::move(begun);
}

void EtcdDriver::EndWatch(uint32_t id) {
  std::shared_ptr<MemberWatch> ended;
  const std::lock_guard lock(mutex_);
  const auto watch = watches_.extract(id);
  if (!watch.empty()) ended = std::move(watch.mapped());
}

// ---------------------------------------------------------------------------------------------------------------------

void EtcdDriver::Snapshot(const class Snapshot& snapshot, const Context& context, Answer* answer) const {
  const Places all = places();
  const auto place = all.find(snapshot.node());
  if (place == all.end()) return Refuse("there is no such node", answer);
  const Words words = SaveCommand(place->second, snapshot.path());
  process::NodeProcess::Options etcdctl;
  etcdctl.binary = words[0];
  etcdctl.arguments.assign(words.begin() + 1, words.end());
  const absl::StatusOr<Finished> saved = RunProgram(etcdctl, "", MsUntil(context.deadline));
  if (!saved.ok() || !saved->ok()) {
    std::error_code ignored;
    std::filesystem::remove(snapshot.path() + ".part", ignored);
    // etcdctl renames the complete file at the end, so that without it there is no snapshot.
    const bool is_there = std::filesystem::exists(snapshot.path(), ignored);
    Refuse(!saved.ok()        ? std::string(saved.status().message())
           : saved->timed_out ? "etcdctl did not end in time"
                              : saved->output.substr(0, saved->output.find('\n')),
           answer);
    if (is_there) answer->set_outcome(Answer::indeterminate);
    return;
  }
  answer->set_outcome(Answer::ok);
  std::error_code no_size;
  const uintmax_t bytes = std::filesystem::file_size(snapshot.path(), no_size);
  answer->mutable_snapshot()->set_bytes(no_size ? 0 : static_cast<int64_t>(bytes));
  answer->mutable_snapshot()->set_revision(RevisionOfSnapshot(snapshot.path()));
}

void EtcdDriver::Restore(const class Restore& restore, const Context& context, Answer* answer) {
  if (restore.online()) return Refuse("etcd restores offline only", answer);
  Places places;
  for (const Place& place : restore.cluster()) places[place.n()] = place;
  if (!places.contains(restore.n())) return Refuse("the cluster does not have this node", answer);
  const Words words = RestoreCommand(places, restore.n(), restore.path());
  process::NodeProcess::Options options;
  options.binary = words[0];
  options.arguments.assign(words.begin() + 1, words.end());
  const absl::Status restored = RunProgramWell(options, "", MsUntil(context.deadline));
  if (!restored.ok()) return Refuse(std::string(restored.message()), answer);
  answer->set_outcome(Answer::ok);
  const std::lock_guard lock(mutex_);
  places_ = std::move(places);
}

// ---------------------------------------------------------------------------------------------------------------------

void EtcdDriver::ReadRows(uint32_t node, bool from_node_only, const Context& context, Answer* answer,
                          Rows* rows) const {
  const std::string address = AddressOf(node == 0 ? 1 : node);
  if (address.empty()) return Refuse("there is no such node", answer);
  const Connection connection(address);
  constexpr int64_t kRowsAtOnce = 10'000;
  etcdserverpb::RangeRequest request;
  request.set_key(RangeBegin(""));
  request.set_range_end(RangeEnd(""));
  request.set_limit(kRowsAtOnce);
  request.set_serializable(from_node_only);
  etcdserverpb::RangeResponse response;
  do {
    grpc::ClientContext call;
    SetCall(context.deadline, &call);
    const grpc::Status status = connection.kv->Range(&call, request, &response);
    SetOutcome(status, /*writes=*/false, answer);
    if (!status.ok()) return rows->Clear();
    for (const etcdserverpb::KeyValue& kv : response.kvs()) SetRow(kv, rows->add_rows());
    if (rows->revision() == 0) rows->set_revision(response.header().revision());
    // The following parts are read at the revision of the first one.
    request.set_revision(rows->revision());
    if (response.more()) request.set_key(response.kvs().rbegin()->key() + '\0');
  } while (response.more());
}

void EtcdDriver::Inventory(const Context& context, Answer* answer) const {
  const Connection connection(AddressOf(1));
  grpc::ClientContext call;
  SetCall(context.deadline, &call);
  etcdserverpb::LeaseLeasesResponse leases;
  grpc::Status status = connection.lease->LeaseLeases(&call, {}, &leases);
  SetOutcome(status, /*writes=*/false, answer);
  for (const etcdserverpb::LeaseStatus& lease : leases.leases()) {
    grpc::ClientContext detail_call;
    SetCall(context.deadline, &detail_call);
    etcdserverpb::LeaseTimeToLiveRequest request;
    etcdserverpb::LeaseTimeToLiveResponse detail;
    request.set_id(lease.id());
    status = connection.lease->LeaseTimeToLive(&detail_call, request, &detail);
    SetOutcome(status, /*writes=*/false, answer);
    if (!status.ok()) break;
    if (detail.ttl() < 0) continue;  // It has ended since.
    Things::Thing* thing = answer->mutable_inventory()->add_things();
    thing->set_kind("lease");
    thing->set_name(absl::StrCat(lease.id()));
    thing->set_position(detail.grantedttl());
  }
  if (answer->outcome() != Answer::ok) answer->clear_inventory();
}

void EtcdDriver::Shown(const Context& context, Answer* answer) const {
  const auto add = [answer](const std::string& text, const std::string& what) {
    ShownTexts::Text* shown = answer->mutable_shown()->add_texts();
    shown->set_text(text);
    shown->set_what(what);
  };
  const Connection connection(AddressOf(1));
  grpc::ClientContext call;
  SetCall(context.deadline, &call);
  etcdserverpb::MemberListResponse members;
  SetOutcome(connection.cluster->MemberList(&call, {}, &members), /*writes=*/false, answer);
  if (answer->outcome() != Answer::ok) return;
  for (const etcdserverpb::Member& member : members.members()) {
    add(absl::StrCat(absl::Hex(member.id())), "member id");
    add(member.name(), "member name");
    for (const std::string& url : member.peerurls()) add(url, "peer address");
    for (const std::string& url : member.clienturls()) add(url, "client address");
  }
  add(absl::StrCat(absl::Hex(members.header().cluster_id())), "cluster id");
}

void EtcdDriver::Leader(const Context& context, Answer* answer) const {
  // Each member is asked for its own id and for that of the leader. One that is down or paused is passed over.
  const Places all = places();
  std::map<uint64_t, uint32_t> nodes;
  std::map<uint64_t, uint64_t> leader_by_term;
  const Clock::time_point now = Clock::now();
  const auto share = (context.deadline - now) / std::max<size_t>(1, all.size());
  Clock::time_point deadline = now;
  for (const auto& [node, place] : all) {
    deadline += share;
    grpc::ClientContext call;
    SetCall(deadline, &call);
    etcdserverpb::StatusResponse status;
    if (!Connection(HostPort(place, kClientPort)).maintenance->Status(&call, {}, &status).ok()) continue;
    nodes[status.header().member_id()] = node;
    if (status.leader() != 0) leader_by_term[status.header().raft_term()] = status.leader();
  }
  answer->set_outcome(Answer::ok);
  answer->mutable_leader()->set_node(0);
  if (!leader_by_term.empty()) {
    const auto leader = nodes.find(leader_by_term.rbegin()->second);
    if (leader != nodes.end()) answer->mutable_leader()->set_node(leader->second);
  }
}

void EtcdDriver::Move(const class Move& move, const Context& context, Answer* answer) const {
  const std::string from = AddressOf(move.from());
  const std::string to = AddressOf(move.to());
  if (from.empty() || to.empty()) return Refuse("there is no such node", answer);
  grpc::ClientContext status_call;
  SetCall(context.deadline, &status_call);
  etcdserverpb::StatusResponse status;
  SetOutcome(Connection(to).maintenance->Status(&status_call, {}, &status), /*writes=*/false, answer);
  if (answer->outcome() != Answer::ok) return;
  grpc::ClientContext call;
  SetCall(context.deadline, &call);
  etcdserverpb::MoveLeaderRequest request;
  request.set_targetid(status.header().member_id());
  etcdserverpb::MoveLeaderResponse response;
  SetOutcome(Connection(from).maintenance->MoveLeader(&call, request, &response), /*writes=*/true, answer);
}

void EtcdDriver::Maintain(const class Maintain& maintain, const Context& context, Answer* answer) const {
  const std::string address = AddressOf(maintain.node());
  if (address.empty()) return Refuse("there is no such node", answer);
  const Connection connection(address);
  grpc::ClientContext call;
  SetCall(context.deadline, &call);
  if (maintain.kind() == "defragment") {
    etcdserverpb::DefragmentResponse response;
    SetOutcome(connection.maintenance->Defragment(&call, {}, &response), /*writes=*/true, answer);
  } else if (maintain.kind() == "compact") {
    // All revisions but the present one go.
    etcdserverpb::StatusResponse status;
    SetOutcome(connection.maintenance->Status(&call, {}, &status), /*writes=*/false, answer);
    if (answer->outcome() != Answer::ok) return;
    grpc::ClientContext compact_call;
    SetCall(context.deadline, &compact_call);
    etcdserverpb::CompactionRequest request;
    request.set_revision(status.header().revision());
    request.set_physical(true);
    etcdserverpb::CompactionResponse response;
    SetOutcome(connection.kv->Compact(&compact_call, request, &response), /*writes=*/true, answer);
  } else {
    Refuse("etcd has no such maintenance", answer);
  }
}

}  // namespace holdfast::driver::etcd
