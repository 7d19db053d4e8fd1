// A link rule says what a fault of the network does to the messages on a link.
//
// Fault model: messages may be lost, delivered twice, late, behind later ones, or with changed bytes. Several rules for
// one link add up: each ends by itself, and the others stay.

#ifndef FAULTS_LINK_RULE_H_
#define FAULTS_LINK_RULE_H_

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace holdfast::faults {

// Ends of a link: a node by its number, all clients, or one client.
inline constexpr uint32_t kAllClients = 0;
constexpr uint32_t ClientEnd(uint32_t client) { return 1'000 + client; }

// Directed: from the first end to the second.
using Links = std::vector<std::pair<uint32_t, uint32_t>>;

// A network keeps so many requests of each kind for each node, to repeat them.
inline constexpr uint32_t kRepeatedMax = 8;

// This happens to a share of the messages of one kind. They arrive in time, late, both, or never.
struct KindRule {
  std::string kind;
  uint32_t permille = 0;
  bool arrives_in_time = false;
  bool arrives_late = false;
  uint64_t late_us = 0;

  friend bool operator==(const KindRule&, const KindRule&) = default;
};

struct LinkRule {
  bool cut = false;  // nothing arrives
  uint32_t loss_permille = 0;
  uint32_t duplicate_permille = 0;
  uint32_t reorder_permille = 0;
  uint32_t damage_permille = 0;  // some bytes of the message change on its way
  uint32_t delay_factor = 1;     // of the usual delay
  std::optional<KindRule> of_kind = std::nullopt;

  friend bool operator==(const LinkRule&, const LinkRule&) = default;
};

// Both rules at once. Shares of messages add up, and the slower one decides the delay. Rules for kinds are left out.
inline LinkRule Together(const LinkRule& a, const LinkRule& b) {
  const auto sum = [](uint32_t x, uint32_t y) { return std::min<uint32_t>(1'000, x + y); };
  return {.cut = a.cut || b.cut,
          .loss_permille = sum(a.loss_permille, b.loss_permille),
          .duplicate_permille = sum(a.duplicate_permille, b.duplicate_permille),
          .reorder_permille = sum(a.reorder_permille, b.reorder_permille),
          .damage_permille = sum(a.damage_permille, b.damage_permille),
          .delay_factor = std::max(a.delay_factor, b.delay_factor)};
}

}  // namespace holdfast::faults

#endif  // FAULTS_LINK_RULE_H_
