// compare_puts CLIENTS SERVER SERVER...: compares the puts a second of several sut-server programs, or of `etcd`, in
// one run.
//
// Each gets a cluster of three nodes with one tablet. All clusters stay up and take the load in short turns, so that
// they meet the same noise. The result is the median of the rounds' ratios to the first server.

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "bench/bench_cluster.h"
#include "bench/etcd_cluster.h"

namespace holdfast::bench {
namespace {

using Clock = std::chrono::steady_clock;
// A client makes one put with each call. The clients of a cluster own it together.
using Clients = std::vector<std::function<void(const std::string& key)>>;

constexpr int kRounds = 200;
constexpr auto kTurn = std::chrono::milliseconds(50);
constexpr int kKeys = 1'000;
constexpr int kValueBytes = 100;
constexpr int kClientsMax = 256;

template <typename Cluster>
Clients ClientsOf(const std::shared_ptr<Cluster>& cluster, int count) {
  Clients clients(count);
  for (auto& client : clients) {
    client = [cluster, connection = std::shared_ptr(cluster->Connect())](const std::string& key) {
      cluster->Put(*connection, key, std::string(kValueBytes, 'v'));
    };
    client("first");  // It connects and finds the leader before anything is measured.
  }
  return clients;
}

// Returns the puts a second of one turn.
double TakeTurn(const Clients& clients) {
  std::atomic<int> puts = 0;
  const Clock::time_point start = Clock::now();
  std::vector<std::jthread> threads;
  for (const auto& put : clients) {
    threads.emplace_back([&] {
      do {
        put(absl::StrCat("key-", puts++ % kKeys));
      } while (Clock::now() - start < kTurn);
    });
  }
  threads.clear();
  return puts / std::chrono::duration<double>(Clock::now() - start).count();
}

void Compare(const std::vector<std::string>& servers, int clients) {
  std::vector<Clients> sides;
  for (const std::string& server : servers) {
    sides.push_back(server == "etcd" ? ClientsOf(std::make_shared<EtcdCluster>(), clients)
                                     : ClientsOf(std::make_shared<BenchCluster>(1, server), clients));
  }
  std::vector<std::vector<double>> rates(sides.size());
  std::vector<std::vector<double>> ratios(sides.size());
  for (int round = 0; round < kRounds; ++round) {
    for (size_t turn = 0; turn < sides.size(); ++turn) {
      const size_t side = (round + turn) % sides.size();
      rates[side].push_back(TakeTurn(sides[side]));
    }
    for (size_t side = 0; side < sides.size(); ++side) ratios[side].push_back(rates[side].back() / rates[0].back());
  }
  absl::PrintF("puts a second  ratio  middle half of the rounds\n");
  for (size_t side = 0; side < sides.size(); ++side) {
    std::ranges::sort(rates[side]);
    std::ranges::sort(ratios[side]);
    absl::PrintF("%13.0f  %5.2f  %4.2f to %4.2f  %s\n", rates[side][kRounds / 2], ratios[side][kRounds / 2],
                 ratios[side][kRounds / 4], ratios[side][3 * kRounds / 4], servers[side]);
  }
}

// Returns why the server can't be measured, or nothing.
std::string WhyMissing(const std::string& server) {
  if (server == "etcd") return EtcdCluster::WhyMissing();
  return access(server.c_str(), X_OK) == 0 && std::filesystem::is_regular_file(server) ? ""
                                                                                       : server + ": no such program";
}

int Refuse(const std::string& why) {
  absl::FPrintF(stderr, "compare_puts: %s\n", why);
  return 2;
}

int Main(int argc, char** argv) {
  int clients = 0;
  if (argc < 4 || !absl::SimpleAtoi(argv[1], &clients) || clients < 1 || clients > kClientsMax) {
    return Refuse(absl::StrCat("give a number of clients from 1 to ", kClientsMax,
                               ", and two or more servers: paths of sut-server, or etcd"));
  }
  const std::vector<std::string> servers(argv + 2, argv + argc);
  for (const std::string& server : servers) {
    if (const std::string why = WhyMissing(server); !why.empty()) return Refuse(why);
  }
  Compare(servers, clients);
  return 0;
}

}  // namespace
}  // namespace holdfast::bench

int main(int argc, char** argv) { return holdfast::bench::Main(argc, argv); }
