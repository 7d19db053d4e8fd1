#include "sut/server/server.h"

#include <algorithm>
#include <asio/signal_set.hpp>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "rocksdb/env.h"
#include "sut/base/check.h"
#include "sut/master/split_rules.h"
#include "sut/node/node.h"
#include "sut/server/call_transport.h"
#include "sut/server/client_id.h"
#include "sut/server/cluster_finder.h"
#include "sut/server/cluster_identity.h"
#include "sut/server/cluster_view.h"
#include "sut/server/event_loop.h"
#include "sut/server/grpc_front.h"
#include "sut/server/http_server.h"
#include "sut/server/peer_link.h"
#include "sut/server/thread_worker.h"
#include "sut/server/web_page.h"
#include "sut/storage/cluster_file.h"

namespace sut {
namespace {

constexpr int64_t kPageTimeoutUs = 5'000'000;
constexpr size_t kPagesOpenMax = 64;
// Checking the files of a snapshot can wait for everything that clients wait for.
constexpr int kReaderNiceness = 10;

class NoProbes final : public ProbeSink {
 public:
  void Hit(Probe, TabletId) override {}
};

class NoObserver final : public ApplyObserver {
 public:
  void OnRecovered(TabletId, ReplicaId, OpId) override {}
  void OnBegun(const Applied&) override {}
  void OnApplied(const Applied&) override {}
  void OnInstalled(TabletId, ReplicaId, OpId) override {}
};

absl::Status Check(const Server::Options& options) {
  if (options.data_dir.empty()) return absl::InvalidArgumentError("no data directory");
  if (!options.peers.contains(options.id)) {
    return absl::InvalidArgumentError(absl::StrCat("node ", options.id.value, " is not among the peers"));
  }
  if (options.master_members.empty()) return absl::InvalidArgumentError("the master has no members");
  for (const NodeId member : options.master_members) {
    if (!options.peers.contains(member)) {
      return absl::InvalidArgumentError(absl::StrCat("node ", member.value, " of the master is not among the peers"));
    }
  }
  return absl::OkStatus();
}

// A dead node must have no effect any more, so there is no way back into its code.
[[noreturn]] void EndProcess(const std::string& reason) {
  std::fprintf(stderr, "sut-server: the node can't go on: %s\n", reason.c_str());
  std::fflush(stderr);
  std::_Exit(Server::kFatalExit);
}

}  // namespace

class Server::Impl {
 public:
  Impl(Options options, const Hooks& hooks);
  ~Impl();

  absl::Status Open();
  void Run();
  void Stop();
  int port() const { return front_->port(); }

 private:
  class NodeTransport;
  class HookedTime;
  // The id as far as it is known on this machine; nil if it is not.
  absl::StatusOr<ClusterId> FindCluster() const;
  absl::Status StartNode(ClusterId cluster);
  // REQUIRES: the node has started.
  void ConnectPeers();
  void OnClusterFound(ClusterId cluster);
  absl::Status Listen();
  // A client's request to the node, which may not have started yet.
  void Call(const proto::Request& request, ReplyCallback done);
  absl::Status OpenWebPage();
  proto::NodeStatus Status() const;
  void ServePage(const std::string& path, HttpServer::Respond respond);
  // On the loop, once: ends what is open, then the loop.
  void BeginStop();
  void CloseLinks();

  const Options options_;
  EventLoop loop_;
  ThreadWorker worker_;
  ThreadWorker log_worker_;
  ThreadWorker reader_;
  std::unique_ptr<NodeTransport> transport_;
  const std::unique_ptr<ProbeSink> no_probes_;
  const std::unique_ptr<ApplyObserver> no_observer_;
  const std::unique_ptr<HookedTime> hooked_time_;  // null: none
  Seams seams_;
  ClusterIdentity identity_;
  std::unique_ptr<ClusterFinder> finder_;  // until the cluster is known
  std::unique_ptr<Node> node_;             // null until then
  std::map<NodeId, std::shared_ptr<PeerLink>> links_;
  std::unique_ptr<GrpcFront> front_;
  asio::signal_set signals_;
  bool stopping_ = false;
  std::thread stopper_;  // ends the calls, for which the loop has to go on

  // The web page's own client, of this and all other nodes.
  std::unique_ptr<CallTransport> page_transport_;
  std::unique_ptr<Session> page_session_;
  std::unique_ptr<HttpServer> http_;
};

// Routes the node's messages: to itself or to a peer.
class Server::Impl::NodeTransport final : public Transport {
 public:
  NodeTransport(Impl* server, MessageHook* hook) : server_(*server), hook_(hook) {}

  void Send(NodeId to, LogicalIdentity, std::string envelope) override {
    if (to == server_.options_.id) {
      server_.loop_.Post([this, envelope = std::move(envelope)] { server_.node_->Receive(envelope); });
    } else if (const auto link = server_.links_.find(to); link != server_.links_.end()) {
      if (hook_ != nullptr) hook_->BeforeSend(to, &envelope);
      link->second->Send(std::move(envelope));
    }
  }

 private:
  Impl& server_;
  MessageHook* const hook_;
};

// The loop's clock and timers, as a hook changes them.
class Server::Impl::HookedTime final : public Clock, public Timers {
 public:
  HookedTime(TimeHook* hook, EventLoop* loop) : hook_(*hook), loop_(*loop) {}
  int64_t NowUs() const override { return hook_.NowUs(loop_.NowUs()); }
  void After(int64_t delay_us, std::function<void()> callback) override {
    loop_.After(hook_.TrueDelayUs(delay_us), std::move(callback));
  }

 private:
  TimeHook& hook_;
  EventLoop& loop_;
};

absl::StatusOr<std::unique_ptr<Server>> Server::Start(Options options, const Hooks& hooks) {
  if (absl::Status status = Check(options); !status.ok()) return status;
  auto impl = std::make_unique<Impl>(std::move(options), hooks);
  if (absl::Status status = impl->Open(); !status.ok()) return status;
  return std::unique_ptr<Server>(new Server(std::move(impl)));
}

Server::Server(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Server::~Server() = default;

void Server::Run() { impl_->Run(); }
void Server::Stop() { impl_->Stop(); }
int Server::port() const { return impl_->port(); }

Server::Impl::Impl(Options options, const Hooks& hooks)
    : options_(std::move(options)),
      worker_(&loop_),
      log_worker_(&loop_),
      reader_(&loop_, kReaderNiceness),
      transport_(std::make_unique<NodeTransport>(this, hooks.messages)),
      no_probes_(std::make_unique<NoProbes>()),
      no_observer_(std::make_unique<NoObserver>()),
      hooked_time_(hooks.time != nullptr ? std::make_unique<HookedTime>(hooks.time, &loop_) : nullptr),
      identity_(options_.id),
      signals_(loop_.context(), SIGTERM, SIGINT) {
  seams_.clock = hooked_time_ != nullptr ? static_cast<Clock*>(hooked_time_.get()) : &loop_;
  seams_.timers = hooked_time_ != nullptr ? static_cast<Timers*>(hooked_time_.get()) : &loop_;
  seams_.transport = transport_.get();
  seams_.worker = &worker_;
  seams_.log_worker = &log_worker_;
  seams_.reader = &reader_;
  seams_.probes = hooks.probes != nullptr ? hooks.probes : no_probes_.get();
  seams_.observer = hooks.observer != nullptr ? hooks.observer : no_observer_.get();
  seams_.storage.env = hooks.env != nullptr ? hooks.env : rocksdb::Env::Default();
  seams_.on_fatal = EndProcess;
  seams_.defer = [this](std::function<void()> callback) { loop_.Post(std::move(callback)); };
  seams_.on_warning = [this](const std::string& what) { identity_.ReportOnce(what, what); };
}

Server::Impl::~Impl() {
  SUT_CHECK(!stopper_.joinable(), "Run ends with everything stopped");
  // The node's code runs no more: only its objects are left.
  worker_.Stop();
  log_worker_.Stop();
  reader_.Stop();
}

absl::Status Server::Impl::Open() {
  const auto cluster = FindCluster();
  if (!cluster.ok()) return cluster.status();
  if (!cluster->is_nil()) {
    if (absl::Status status = StartNode(*cluster); !status.ok()) return status;
  }
  if (absl::Status status = OpenWebPage(); !status.ok()) return status;
  if (absl::Status status = Listen(); !status.ok()) return status;
  if (!cluster->is_nil()) {
    ConnectPeers();
  } else {
    finder_ =
        std::make_unique<ClusterFinder>(ClusterFinder::Options{options_.id, options_.peers, options_.master_members},
                                        &loop_, &identity_, [this](ClusterId found) { OnClusterFound(found); });
  }
  signals_.async_wait([this](const std::error_code& error, int) {
    if (!error) BeginStop();
  });
  return absl::OkStatus();
}

absl::StatusOr<ClusterId> Server::Impl::FindCluster() const {
  if (!options_.cluster.is_nil()) return options_.cluster;
  auto cluster = ReadClusterFile(seams_.storage, options_.data_dir);
  if (!cluster.ok() || !cluster->is_nil()) return cluster;
  return ReadClusterFile(seams_.storage, NodeLayout(options_.data_dir, options_.id).root());
}

absl::Status Server::Impl::StartNode(ClusterId cluster) {
  if (options_.cluster.is_nil()) {
    if (absl::Status status = ClaimDirectory(seams_.storage, options_.data_dir, cluster); !status.ok()) return status;
  }
  auto node = Node::Start(&seams_, {.id = options_.id,
                                    .cluster = cluster,
                                    .root = options_.data_dir,
                                    .options = options_.node,
                                    .master_members = options_.master_members});
  if (!node.ok()) return node.status();
  node_ = *std::move(node);
  identity_.Learn(cluster);
  if (page_transport_ != nullptr) page_transport_->set_cluster(cluster);
  return absl::OkStatus();
}

void Server::Impl::ConnectPeers() {
  for (const auto& [peer, address] : options_.peers) {
    if (peer == options_.id) continue;
    links_[peer] = PeerLink::Create({.self = options_.id,
                                     .peer = peer,
                                     .address = address,
                                     .cluster = identity_.id(),
                                     .on_stranger = [this, who = absl::StrCat("link ", peer.value)](
                                                        const std::string& what) { identity_.ReportOnce(who, what); }},
                                    &loop_);
  }
}

void Server::Impl::OnClusterFound(ClusterId cluster) {
  finder_.reset();
  if (stopping_) return;
  // Another server on this machine may have founded the cluster in the same data directory meanwhile.
  const auto known = FindCluster();
  if (!known.ok()) EndProcess(std::string(known.status().message()));
  if (absl::Status status = StartNode(known->is_nil() ? cluster : *known); !status.ok()) {
    EndProcess(std::string(status.message()));
  }
  std::fprintf(stderr, "sut-server: node %u belongs to %s\n", options_.id.value, ClusterName(identity_.id()).c_str());
  ConnectPeers();
}

absl::Status Server::Impl::Listen() {
  // A peer is answered only when the cluster is known, and then the node has started.
  GrpcFront::Node side{
      .receive = [this](const std::string& envelope) { node_->Receive(envelope); },
      .call = [this](const proto::Request& request, ReplyCallback done) { Call(request, std::move(done)); },
      .status = [this] { return Status(); }};
  auto front = GrpcFront::Start(
      {.self = options_.id, .listen = options_.listen, .peers = options_.peers, .identity = &identity_},
      std::move(side), &loop_);
  if (!front.ok()) return front.status();
  front_ = *std::move(front);
  return absl::OkStatus();
}

void Server::Impl::Call(const proto::Request& request, ReplyCallback done) {
  if (node_ != nullptr) return node_->Call(request, std::move(done));
  proto::Reply reply;
  reply.set_code(proto::UNAVAILABLE);
  reply.set_message("the node does not know its cluster yet");
  done(std::move(reply));
}

absl::Status Server::Impl::OpenWebPage() {
  if (!options_.http) return absl::OkStatus();
  page_transport_ = std::make_unique<CallTransport>(&loop_, options_.peers);
  page_transport_->set_cluster(identity_.id());
  Session::Options session;
  session.id = RandomClientId();
  session.masters = options_.master_members;
  session.refusal_is_final = true;
  page_session_ = std::make_unique<Session>(session, &loop_, &loop_, page_transport_.get());
  page_transport_->set_deliver([this](const proto::Envelope& envelope) { page_session_->OnEnvelope(envelope); });
  auto http = HttpServer::Listen(
      *options_.http,
      [this](const std::string& path, HttpServer::Respond respond) { ServePage(path, std::move(respond)); }, &loop_);
  if (!http.ok()) return http.status();
  http_ = *std::move(http);
  return absl::OkStatus();
}

void Server::Impl::Run() {
  loop_.Run();
  if (stopper_.joinable()) stopper_.join();
}

void Server::Impl::Stop() {
  loop_.Post([this] { BeginStop(); });
}

proto::NodeStatus Server::Impl::Status() const {
  proto::NodeStatus status;
  status.set_node(options_.id.value);
  status.set_clock_us(seams_.clock->NowUs());
  for (const auto& [peer, address] : options_.peers) {
    proto::NodeStatus::Peer* one = status.add_peers();
    one->set_node(peer.value);
    one->set_address(address);
  }
  for (const NodeId member : options_.master_members) status.add_master_members(member.value);
  status.set_starting(node_ == nullptr);
  if (node_ == nullptr) return status;
  status.set_cluster(Bytes(identity_.id()));
  status.set_damaged_messages(node_->damaged_messages());
  for (const auto& [tablet, replica] : node_->replicas()) {
    proto::NodeStatus::Replica* one = status.add_replicas();
    one->set_tablet(Bytes(tablet));
    one->set_replica(replica->replica().value);
    one->set_leads(replica->is_leader());
    one->set_term(replica->term().value);
    one->set_leader_node(replica->NodeOf(replica->raft().status().leader).value);
    one->mutable_applied()->set_term(replica->applied().term.value);
    one->mutable_applied()->set_index(replica->applied().index.value);
    one->set_out_of_service(replica->out_of_service());
    const raft::Status& raft = replica->raft().status();
    const OpId flushed = replica->store()->flushed_applied();
    one->mutable_last()->set_term(raft.last.term.value);
    one->mutable_last()->set_index(raft.last.index.value);
    one->set_commit(raft.commit.value);
    one->mutable_flushed()->set_term(flushed.term.value);
    one->mutable_flushed()->set_index(flushed.index.value);
    one->set_idle(replica->idle());
    one->set_busy_with(std::string(replica->busy_with()));
    one->set_maintaining(replica->maintaining());
  }
  if (node_->catalogue() == nullptr) return status;
  for (const uint32_t node : rules::NodesAwaitedBySplits(*node_->catalogue())) status.add_awaited_by_splits(node);
  for (const auto& [id, table] : node_->catalogue()->tables) {
    for (const proto::TabletInfo& tablet : table.tablets()) {
      proto::NodeStatus::Group* group = status.add_groups();
      group->set_tablet(tablet.id());
      *group->mutable_replicas() = tablet.replicas();
    }
  }
  return status;
}

void Server::Impl::ServePage(const std::string& path, HttpServer::Respond respond) {
  if (stopping_) return respond({503, "text/plain", "the server is stopping\n"});
  const bool json = path == "/tables.json";
  if (path != "/" && path != "/tables" && !json) return respond({404, "text/plain", "no such page\n"});
  if (page_session_->open_count() >= kPagesOpenMax) return respond({503, "text/plain", "too many requests\n"});
  CollectClusterView(page_session_.get(), page_transport_.get(), loop_.NowUs() + kPageTimeoutUs,
                     [json, respond = std::move(respond)](const ClusterView& view) {
                       // People read the page; programs go by the code first.
                       const int code = view.catalogue.ok() ? 200 : 503;
                       if (json) return respond({code, "application/json", TablesJson(view)});
                       respond({200, "text/html; charset=utf-8", TablesHtml(view)});
                     });
}

void Server::Impl::BeginStop() {
  if (std::exchange(stopping_, true)) return;
  signals_.cancel();
  finder_.reset();
  http_.reset();
  page_session_.reset();
  page_transport_.reset();
  stopper_ = std::thread([this] {
    front_->Stop();
    loop_.Post([this] { CloseLinks(); });
  });
}

void Server::Impl::CloseLinks() {
  auto open = std::make_shared<size_t>(links_.size());
  if (*open == 0) return loop_.Stop();
  for (const auto& [peer, link] : links_) {
    link->Close([this, open] {
      if (--*open == 0) loop_.Stop();
    });
  }
}

}  // namespace sut
