// The driver for etcd (version 3): translates the calls of driver.proto into requests to its members and commands of
// etcdctl. One object is the whole key space, so that user keys are exactly the keys of etcd.

#ifndef HARNESS_DRIVER_SYSTEMS_ETCD_ETCD_DRIVER_H_
#define HARNESS_DRIVER_SYSTEMS_ETCD_ETCD_DRIVER_H_

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "harness/driver/sdk/serve.h"
#include "harness/driver/systems/etcd/etcd_connection.h"
#include "harness/driver/systems/etcd/etcd_sample.h"
#include "harness/driver/systems/etcd/etcd_watch.h"

namespace holdfast::driver::etcd {

class EtcdDriver final : public Driver {
 public:
  void Handle(const Request& request, const Context& context, Answer* answer) override;
  void EndWatch(uint32_t id) override;

 private:
  using Places = std::map<uint32_t, Place>;

  // Servers.
  void Describe(Answer* answer) const;
  void DescribeNode(const Node& node, Answer* answer);
  void Setup(const Context& context, Answer* answer);

  // Clients.
  void Connect(const class Connect& connect, Answer* answer);
  void Invoke(const class Invoke& invoke, const Context& context, Answer* answer);
  void InvokeLease(Connection* connection, const Op& op, grpc::ClientContext* call, Answer* answer);
  void BeginWatch(const Request& request, const Context& context, Answer* answer);

  // Snapshots.
  void Snapshot(const class Snapshot& snapshot, const Context& context, Answer* answer) const;
  void Restore(const class Restore& restore, const Context& context, Answer* answer);

  // Calls about the sample database.
  void AskSample(const Request& request, const Context& context, Answer* answer) const;

  // What can be seen, and an operator's work.
  void ReadRows(uint32_t node, bool from_node_only, const Context& context, Answer* answer, Rows* rows) const;
  void Inventory(const Context& context, Answer* answer) const;
  void Shown(const Context& context, Answer* answer) const;
  void Leader(const Context& context, Answer* answer) const;
  void Move(const class Move& move, const Context& context, Answer* answer) const;
  void Maintain(const class Maintain& maintain, const Context& context, Answer* answer) const;

  Places places() const;
  // Where a member serves clients; empty: there is no such node.
  std::string AddressOf(uint32_t node) const;

  mutable std::mutex mutex_;
  Places places_;  // as `node` or `restore` named them last
  Covers covers_ = covers_missing;
  std::shared_ptr<const KeyGroups> groups_;  // They outlive the servers.
  std::map<uint32_t, std::shared_ptr<Connection>> sessions_;
  std::map<uint32_t, std::shared_ptr<MemberWatch>> watches_;
};

}  // namespace holdfast::driver::etcd

#endif  // HARNESS_DRIVER_SYSTEMS_ETCD_ETCD_DRIVER_H_
