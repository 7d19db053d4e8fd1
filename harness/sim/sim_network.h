// The simulated network. The fault model:
//
// - A message arrives after a delay, twice, late, with changed bytes, or never, as the rules for its link say
//   (faults/link_rule.h). Without any fault a directed link keeps order, like a connection; a message drawn as
//   `reordered` takes several times its delay and is overtaken.
// - Loss and delays are constant per (link, time slot): a link has good and bad slots, and the asked loss is their
// mean.
// - A rule for one kind of messages loses them, delays them beyond later ones, or sends a late copy.
// - A slow link still keeps the order of its messages.
// - A link that is cut loses what is sent on it and what is under way on it.
// - What a node sends to itself goes through the queue as well, quick, in order and never lost.
//
// Every draw is a hash of (seed, link, the message's logical identity, how many of that identity this link has seen).
// The count, and not the time, tells the attempts of one message apart: so a retry meets a fate of its own, and
// dropping a step of a plan, which shifts the time of all that follows, leaves the fate of every other message as it
// was.
//
// Loop rule: single-threaded, on one EventQueue.

#ifndef HARNESS_SIM_SIM_NETWORK_H_
#define HARNESS_SIM_SIM_NETWORK_H_

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "faults/link_rule.h"
#include "harness/intree/message_kinds.h"
#include "harness/sim/event_queue.h"
#include "harness/sim/request_log.h"
#include "sut/base/ids.h"
#include "sut/base/prng.h"
#include "sut/runtime/seams.h"

namespace holdfast::sim {

// Addresses from here on are clients'; those below are nodes'.
inline constexpr uint32_t kFirstClientAddress = 999;

struct NetworkCounters {
  uint64_t sent = 0;
  uint64_t delivered = 0;  // each copy
  uint64_t lost = 0;
  uint64_t duplicated = 0;
  uint64_t reordered = 0;
  uint64_t damaged = 0;
  uint64_t cut = 0;  // lost to a cut link, when sent or under way
  uint64_t bytes_sent = 0;
};

// Where messages come out. The receiver may be down: then it is not called.
class NetworkSink {
 public:
  virtual ~NetworkSink() = default;
  virtual void Deliver(sut::NodeId to, std::string envelope) = 0;
  // A client has sent this message, and it is undamaged.
  virtual void DeliverFromClient(sut::NodeId to, std::string envelope) { Deliver(to, std::move(envelope)); }
  // The network has changed bytes of this message.
  virtual void DeliverDamaged(sut::NodeId to, std::string envelope) { Deliver(to, std::move(envelope)); }
};

class SimNetwork {
 public:
  struct Options {
    uint64_t seed = 0;
    uint32_t nodes = 0;           // addresses 1..nodes
    int64_t delay_us_median = 0;  // 1..
    // Some duplicates come up to so much later than others: when what they ask for has long been done, and undone.
    int64_t straggler_us = 0;
    // Rules for kinds and RepeatRequests need this. It costs a look into every message.
    bool knows_kinds = false;
  };
  // The queue and the sink outlive the network.
  SimNetwork(const Options& options, EventQueue* queue, NetworkSink* sink);
  SimNetwork(const SimNetwork&) = delete;
  SimNetwork& operator=(const SimNetwork&) = delete;

  struct Link {
    sut::NodeId from;
    sut::NodeId to;
  };
  void Send(Link link, sut::LogicalIdentity identity, std::string envelope);

  // The median one-way delay from now on. REQUIRES: delay_us_median > 0.
  void SetDelay(int64_t delay_us_median) { options_.delay_us_median = delay_us_median; }

  // From now on, all delays and losses are drawn from another seed.
  void DrawAnew(uint64_t salt) { options_.seed = sut::Mix({options_.seed, salt}); }
  // Does the work of Network::Impose. An address from kFirstClientAddress on stands for one client.
  void Impose(uint64_t id, const faults::Links& links, const faults::LinkRule& rule);
  void Mend(uint64_t id);
  // Does the work of Network::RepeatRequests.
  size_t RepeatRequests(sut::NodeId to, uint32_t each);
  bool IsCut(Link link) const {
    return everywhere_.cut || cuts_[PairIndex(link)] > 0 || client_cuts_.contains({link.from.value, link.to.value});
  }

  const NetworkCounters& counters() const { return counters_; }
  // Depends on the order, time, link and identity of every delivery. Not on the bytes: table files, which an install
  // ships, differ from run to run.
  uint64_t digest() const { return digest_; }

 private:
  static constexpr int64_t kWeatherSlotUs = 250'000;
  static constexpr int64_t kSelfDelayUs = 20;
  // However slow a link: what is sent on it after it was mended waits for what is under way.
  static constexpr int64_t kDelayUsMax = 10'000'000;
  static constexpr uint64_t kStragglersOf64 = 11;  // of duplicates

  size_t PairIndex(Link link) const;
  static int64_t SlotFactor(uint64_t slot_draw);
  static uint32_t SlotLossPermille(uint32_t asked_permille, uint64_t slot_draw);
  int64_t Delay(uint32_t delay_factor, uint64_t draw, uint64_t slot_draw) const;
  int64_t StraggleUs(uint64_t draw) const;
  // All rules for the link together, but for its cuts.
  faults::LinkRule RuleFor(Link link) const;
  // Notes the message, and applies the rules for its kind. Returns whether it goes its usual way, too.
  bool MeetKindRules(Link link, sut::LogicalIdentity identity, uint64_t draw, const std::string& envelope);
  void ScheduleCopy(Link link, sut::LogicalIdentity identity, int64_t arrival_us, std::string envelope,
                    bool is_damaged = false);
  void Arrive(Link link, sut::LogicalIdentity identity, std::string envelope, bool is_damaged);

  Options options_;
  EventQueue* const queue_;
  NetworkSink* const sink_;
  NetworkCounters counters_;
  uint64_t digest_ = 0;
  MessageKinds kinds_;
  RequestLog requests_;
  struct Rule {
    faults::Links links;  // empty: all
    faults::LinkRule effect;
  };
  std::map<uint64_t, Rule> rules_;
  faults::LinkRule everywhere_;  // the rules for all links together
  // How many rules cut each link, by (from, to). All clients together are 0.
  std::vector<uint32_t> cuts_;
  // Cut links of single clients, each as often as rules cut it.
  std::multiset<std::pair<uint32_t, uint32_t>> client_cuts_;
  // When the last message that keeps the order arrives, by (from, to) with each client by itself.
  absl::flat_hash_map<uint64_t, int64_t> last_arrival_us_;
  // How many messages of each identity were sent on each link, by the hash of both. Grows by one small entry a message.
  absl::flat_hash_map<uint64_t, uint32_t> occurrences_;
};

}  // namespace holdfast::sim

#endif  // HARNESS_SIM_SIM_NETWORK_H_
