// Three server processes on this machine with one table, for benchmarks. Every operation that fails ends the program:
// a figure over operations that did not happen would be none.
//
// The processes are killed with the object, and with this process however it ends. Thread rule: single-threaded, but
// for the clients, each of which belongs to one thread.

#ifndef BENCH_BENCH_CLUSTER_H_
#define BENCH_BENCH_CLUSTER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sut/client/routing_table.h"
#include "sut/proto/services.grpc.pb.h"
#include "sut/server/addresses.h"
#include "sut/server/remote_client.h"
#include "sut/server/testing/test_servers.h"

namespace holdfast::bench {

// A client like those that other stores are measured with: one blocking call at a time, to the node that led last time.
class BlockingClient {
 public:
  explicit BlockingClient(const sut::Addresses& nodes);
  // Returns the answer of the tablet's leader, which is OK.
  sut::proto::Reply Call(const sut::CallTarget& target, sut::proto::Request request);

 private:
  std::map<sut::NodeId, std::unique_ptr<sut::proto::NodeService::Stub>> nodes_;
  std::map<sut::TabletId, sut::NodeId> leaders_;
  const sut::ClientId id_;
  uint64_t last_sequence_ = 0;
};

class BenchCluster {
 public:
  static constexpr int kNodes = 3;
  static constexpr uint32_t kTablets = 3;

  // Makes a table of so many tablets, and returns when every one of them takes writes.
  explicit BenchCluster(uint32_t tablets = kTablets, const std::string& server = sut::BuiltServer());

  std::unique_ptr<BlockingClient> Connect() const;
  // Each is one linearizable operation, awaited.
  void Put(BlockingClient& client, const std::string& key, const std::string& value) const;
  void Get(BlockingClient& client, const std::string& key) const;

  // Fills the table up to `bytes` of values that do not compress. REQUIRES: bytes do not shrink from call to call.
  void Fill(int64_t bytes);

  // Returns when no replica has anything left to do, so that what is measured next has the machine for itself.
  void AwaitIdle();

  // Await COMPLETE, RESTORED, DELETED.
  sut::SnapshotId CreateSnapshot();
  void Restore(sut::SnapshotId snapshot);
  void DeleteSnapshot(sut::SnapshotId snapshot);

 private:
  void CreateTable(uint32_t tablets);
  void Change(const sut::proto::CatalogueCommand& change);
  template <typename Done>
  void AwaitCatalogue(Done done);

  sut::TestServers servers_;
  std::unique_ptr<sut::RemoteClient> client_;  // for the catalogue
  sut::TableId table_;
  sut::RoutingTable routing_;
  int64_t filled_bytes_ = 0;
};

}  // namespace holdfast::bench

#endif  // BENCH_BENCH_CLUSTER_H_
