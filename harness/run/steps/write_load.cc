#include "harness/run/steps/write_load.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "harness/plan/placement.h"
#include "sut/base/prng.h"

namespace holdfast::run {

uint32_t WriteLoad::ClientsOf(const plan::Load& load) {
  constexpr uint32_t kClients = 16;
  return load.clients() == 0 ? kClients : load.clients();
}

std::string WriteLoad::KeyOf(uint64_t number) { return absl::StrCat(plan::kLoadKeyPrefix, number); }

WriteLoad::WriteLoad(const Options& options, Send send, std::function<void()> on_end)
    : options_(options), send_(std::move(send)), on_end_(std::move(on_end)), left_(options.load.writes()) {}

void WriteLoad::Begin() {
  clients_at_work_ = ClientsOf(options_.load);
  const uint32_t clients = clients_at_work_;
  for (uint32_t client = 0; client < clients; ++client) SendNext(client, 0);
}

void WriteLoad::SendNext(uint32_t client, uint32_t failures) {
  if (left_ == 0 || failures == kFailuresMax) {
    if (--clients_at_work_ > 0) return;
    const std::function<void()> on_end = on_end_;  // It may destroy this object.
    return on_end();
  }
  --left_;
  const uint64_t number = ++sent_;
  const uint64_t draw = sut::Mix({options_.salt, number});
  Operation put{.kind = history::Kind::kPut};
  put.key = KeyOf(draw % KeysOf(options_.load));
  put.value = absl::StrCat("load ", options_.step, ".", number);
  if (put.value.size() < options_.load.value_bytes()) put.value.resize(options_.load.value_bytes(), '.');
  Call call{.session = options_.first_session + client, .operations = {std::move(put)}, .identity = draw};
  send_(std::move(call), [this, client, failures](const CallResult& result) { OnDone(client, failures, result); });
}

void WriteLoad::OnDone(uint32_t client, uint32_t failures, const CallResult& result) {
  const bool is_ok = result.outcome == history::Outcome::kOk;
  if (is_ok) ++confirmed_;
  SendNext(client, is_ok ? 0 : failures + 1);
}

}  // namespace holdfast::run
