// A cluster of servers on this machine, below one data directory: what sut-ctl manages.
//
//   <data>/cluster.json          which nodes there are, and their ports
//   <data>/cluster-id            the cluster's random id, which its servers read (sut/server/server.h)
//   <data>/sut-ctl.lock          held while a command runs
//   <data>/node-<n>/             everything of a node: its data, server.log, server.pid
//
// It removes only what is named here, and signals only processes that it started. Thread rule: single-threaded.

#ifndef SUT_TOOLS_LOCAL_CLUSTER_H_
#define SUT_TOOLS_LOCAL_CLUSTER_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sut/proto/services.pb.h"
#include "sut/server/addresses.h"

namespace sut {

class LocalCluster {
 public:
  struct Node {
    NodeId id;
    int port = 0;
    int http_port = 0;
  };
  struct Shape {
    std::vector<Node> nodes;  // ascending ids
    std::vector<NodeId> master_members;
  };
  struct CreateOptions {
    int nodes = 1;         // 1..7, odd: each holds the catalogue
    int port_base = 9100;  // of the first node; the others follow
    int http_port_base = 7000;
  };
  struct Paths {
    std::string data_dir;
    std::string server_binary;
  };

  // AlreadyExists if there is a cluster. Unavailable if one of the ports is in use; nothing is made then. Starts
  // nothing.
  static absl::StatusOr<std::unique_ptr<LocalCluster>> Create(const Paths& paths, const CreateOptions& options);
  // NotFound if there is none. A cluster that an earlier version has made gets an id.
  static absl::StatusOr<std::unique_ptr<LocalCluster>> Open(const Paths& paths);
  ~LocalCluster();
  LocalCluster(const LocalCluster&) = delete;
  LocalCluster& operator=(const LocalCluster&) = delete;

  const Shape& shape() const { return shape_; }
  const std::string& data_dir() const { return paths_.data_dir; }
  std::string Address(const Node& node) const;
  std::vector<std::string> RunningAddresses() const;

  // Returns whether the node's process is there; it may be too busy, or stopped by a debugger, to answer anybody.
  bool IsUp(NodeId id) const;
  // "running", "stopped", or "not answering" with the reason, for each node in the order of the shape.
  std::vector<std::string> States() const;
  // Fine if it is up already. Returns when the node answers, or with the last line that it logged.
  absl::Status StartNode(NodeId id);
  // Ends the node by SIGTERM, or after a while by SIGKILL. Returns OK if it is not up.
  absl::Status StopNode(NodeId id);
  // Starts the node anew with the server program of Paths, while the others go on serving, and returns when it has
  // caught up. A node that is up is only stopped if the program exists and all other nodes are up and have caught up.
  absl::Status RestartNode(NodeId id);
  // Both go on with the other nodes after an error, and return the first one.
  absl::Status StartAll();
  absl::Status StopAll();
  // Until the catalogue can be read.
  absl::Status WaitUntilReady() const;
  // A further node, for tables to come. It is not started, and the others must be restarted to know it.
  absl::StatusOr<Node> AddNode();

  // REQUIRES of these: all nodes are down.
  absl::Status RemoveData();
  // Gives the cluster another id: without its data it is a new one, and not to take up with a copy of the old one's.
  absl::Status RenewId();
  absl::Status Destroy();

 private:
  LocalCluster(Paths paths, int lock);
  static absl::StatusOr<std::unique_ptr<LocalCluster>> Lock(const Paths& paths);
  absl::Status Save() const;
  // Reads the cluster's id, or makes one where there is none.
  absl::Status FindId();
  static absl::Status CheckPortsOf(const std::vector<Node>& nodes);
  // Why `answer`, which came from the address of `node`, is not that node's; OK if it is.
  absl::Status CheckAnswer(const Node& node, const absl::StatusOr<proto::NodeStatus>& answer) const;
  absl::StatusOr<Node> Find(NodeId id) const;
  std::string NodeDir(NodeId id) const;
  std::string RecordFile(NodeId id) const;
  std::string LogFile(NodeId id) const;
  std::vector<std::string> Arguments(const Node& node) const;
  absl::Status WaitUntilAnswers(const Node& node) const;
  // Makes sure that the cluster can do without the node, and lets other nodes lead its groups.
  absl::Status Relieve(NodeId id) const;

  const Paths paths_;
  const int lock_;
  Shape shape_;
  ClusterId id_;
};

}  // namespace sut

#endif  // SUT_TOOLS_LOCAL_CLUSTER_H_
