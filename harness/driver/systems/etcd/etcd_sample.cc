#include "harness/driver/systems/etcd/etcd_sample.h"

#include <chrono>
#include <functional>
#include <string_view>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "harness/driver/host/programs.h"

namespace holdfast::driver::etcd {
namespace {

constexpr int64_t kDayS = 86'400;
// A lease of at most so long may end during a plan.
constexpr int64_t kShortLeaseS = 600;
// The server tells the rest of a lease in whole seconds.
constexpr int64_t kRoundingS = 2;
constexpr int64_t kSampleLease = 4711;
constexpr uint32_t kOrdersKept = 10;
constexpr int64_t kKeysPerPage = 500;
constexpr size_t kValueBytesShown = 60;
constexpr int64_t kEtcdctlMsMax = 60'000;

std::string QuotedBytes(const std::string& bytes) { return absl::StrCat("\"", absl::CHexEscape(bytes), "\""); }

std::string ValueText(const std::string& value) {
  if (value.size() <= kValueBytesShown) return QuotedBytes(value);
  return absl::StrFormat("%s... (%d bytes, checksum %x)", QuotedBytes(value.substr(0, kValueBytesShown)), value.size(),
                         std::hash<std::string>()(value));
}

Objects::Object* AddObject(const std::string& kind, const std::string& name, const std::string& value,
                           Objects* objects) {
  Objects::Object* const object = objects->add_objects();
  object->set_kind(kind);
  object->set_name(name);
  object->set_value(value);
  return object;
}

etcdserverpb::PutRequest* AddPut(const std::string& key, const std::string& value, etcdserverpb::TxnRequest* request) {
  etcdserverpb::PutRequest* const put = request->add_success()->mutable_request_put();
  put->set_key(key);
  put->set_value(value);
  return put;
}

}  // namespace

int64_t LeaseTerms::Original(const std::string& key, int64_t granted_s) {
  const std::lock_guard lock(mutex_);
  const int64_t first = first_.try_emplace(key, granted_s).first->second;
  const int64_t age = std::chrono::duration_cast<std::chrono::seconds>(Driver::Clock::now() - began_).count();
  return granted_s <= first && granted_s >= first - age - kRoundingS ? first : granted_s;
}

void DescribeSample(Description* description) {
  const auto add = [description](const char* name, const char* plural, Covers covers, const char* why_not) {
    Description::ObjectKind* const kind = description->add_sample();
    kind->set_name(name);
    kind->set_plural(plural);
    kind->set_covers(covers);
    kind->set_why_not(why_not);
  };
  add("key", "keys and values", rows, "");
  add("lease", "leases", database, "");
  add("user", "users and roles", server, "");
  add("role", "users and roles", server, "");
  add("revision", "revisions and old values", database, "a restore may begin a new history");
  add("unused lease", "leases without keys, and their ids", database, "a restore may grant leases anew");
  add("password", "passwords", server, "the server does not show them");
  (*description->mutable_usual_ports())["client"] = 2379;
  (*description->mutable_usual_ports())["peer"] = 2380;
}

void SampleCall::Populate() {
  grpc::ClientContext call;
  call.set_deadline(deadline_);
  etcdserverpb::LeaseGrantRequest lease;
  lease.set_id(kSampleLease);
  lease.set_ttl(30 * kDayS + kDayS / 2);
  etcdserverpb::LeaseGrantResponse granted;
  SetOutcome(connection_.lease->LeaseGrant(&call, lease, &granted), /*writes=*/true, answer_);
  std::string bytes;
  for (int byte = 0; byte < 256; ++byte) bytes += static_cast<char>(byte);
  etcdserverpb::TxnRequest request;
  AddPut("/config/Grüße 日本語", "Ελληνικά", &request);
  AddPut("/config/with blanks", " two\r\nlines\n", &request);
  AddPut("/config/empty", "", &request);
  AddPut("/config/large", std::string(1'000'000, 'v'), &request);
  AddPut("no leading slash", "1", &request);
  AddPut("\xff\x01\n binary", bytes, &request);
  AddPut("/sessions/1", "open", &request)->set_lease(kSampleLease);
  for (int i = 0; i < 40; ++i) AddPut(absl::StrCat("/items/", i), absl::StrCat("item ", i), &request);
  if (answer_->outcome() != Answer::ok || !Send(request) || covers_ != server) return;
  for (const char* command : {"role add clerk", "role grant-permission clerk read /shop/ --prefix",
                              "user add shop_app:sample", "user grant-role shop_app clerk"}) {
    if (!Etcdctl(absl::StrSplit(command, ' ')).ok()) return;
  }
}

void SampleCall::Commit(uint32_t number) {
  etcdserverpb::TxnRequest request;
  Objects objects;
  for (const std::string& key : {absl::StrCat("/accounts/", number % 8), absl::StrCat("/shop/orders/", number),
                                 absl::StrCat("/totals/", number % 2), std::string("last order")}) {
    AddPut(key, absl::StrCat(number), &request);
    AddObject("key", QuotedBytes(key), ValueText(absl::StrCat(number)), &objects);
  }
  const std::string gone = absl::StrCat("/shop/orders/", int64_t{number} - kOrdersKept);
  request.add_success()->mutable_request_delete_range()->set_key(gone);
  AddObject("key", QuotedBytes(gone), "", &objects)->set_is_gone(true);
  if (Send(request)) *answer_->mutable_commit() = std::move(objects);
}

void SampleCall::Change(uint32_t seed) {
  const std::string key = absl::StrCat("/added/", seed % 8);
  const uint32_t choice = seed / 8 % 3;
  etcdserverpb::TxnRequest request;
  if (choice == 0) {
    request.add_success()->mutable_request_delete_range()->set_key(key);
  } else {
    AddPut(key, absl::StrCat(seed), &request)->set_lease(choice == 1 ? kSampleLease : 0);
  }
  if (!Send(request)) return;
  answer_->mutable_native()->set_command(
      choice == 0 ? "etcdctl del " + key
                  : absl::StrFormat("etcdctl put %s %d --lease=%x", key, seed, choice == 1 ? kSampleLease : 0));
}

void SampleCall::Survey(LeaseTerms* terms) {
  answer_->mutable_survey();
  etcdserverpb::RangeRequest request;
  request.set_key(std::string(1, '\0'));
  request.set_range_end(std::string(1, '\0'));
  request.set_limit(kKeysPerPage);
  for (bool has_more = true; has_more;) {
    grpc::ClientContext call;
    call.set_deadline(deadline_);
    etcdserverpb::RangeResponse page;
    // A read that fails says nothing of the data, which `fail` would.
    SetOutcome(connection_.kv->Range(&call, request, &page), /*writes=*/true, answer_);
    if (answer_->outcome() != Answer::ok) return;
    for (const etcdserverpb::KeyValue& row : page.kvs()) {
      if (!SurveyKey(row, terms)) return;
      request.set_key(row.key() + '\0');
    }
    has_more = page.more();
  }
  if (covers_ == server && SurveyAccounts("user")) SurveyAccounts("role");
}

bool SampleCall::SurveyKey(const etcdserverpb::KeyValue& row, LeaseTerms* terms) {
  etcdserverpb::LeaseTimeToLiveResponse lease;
  if (row.lease() != 0) {
    grpc::ClientContext call;
    call.set_deadline(deadline_);
    etcdserverpb::LeaseTimeToLiveRequest request;
    request.set_id(row.lease());
    SetOutcome(connection_.lease->LeaseTimeToLive(&call, request, &lease), /*writes=*/true, answer_);
    if (answer_->outcome() != Answer::ok) return false;
    if (terms->Original(row.key(), lease.grantedttl()) <= kShortLeaseS) {
      if (answer_->survey().notes().empty()) {
        answer_->mutable_survey()->add_notes(
            "Keys with a lease of at most ten minutes were not compared, as it may end during a plan.");
      }
      return true;
    }
  }
  const std::string key = QuotedBytes(row.key());
  AddObject("key", key, ValueText(row.value()), answer_->mutable_survey());
  if (row.lease() == 0 || covers_ == rows) return true;
  AddObject("lease", "", absl::StrCat("for ", terms->Original(row.key(), lease.grantedttl()), " s"),
            answer_->mutable_survey())
      ->set_parent("key " + key);
  return true;
}

bool SampleCall::SurveyAccounts(const std::string& kind) {
  const absl::StatusOr<std::string> names = Etcdctl({kind, "list"});
  if (!names.ok()) return false;
  for (const absl::string_view name : absl::StrSplit(*names, '\n', absl::SkipEmpty())) {
    const absl::StatusOr<std::string> rights = Etcdctl({kind, "get", std::string(name)});
    if (!rights.ok()) return false;
    const std::string text = absl::StrJoin(absl::StrSplit(*rights, absl::ByAnyChar(" \t\n"), absl::SkipEmpty()), " ");
    AddObject(kind, absl::CHexEscape(name), absl::CHexEscape(text), answer_->mutable_survey());
  }
  return true;
}

bool SampleCall::Send(const etcdserverpb::TxnRequest& request) {
  grpc::ClientContext call;
  call.set_deadline(deadline_);
  etcdserverpb::TxnResponse response;
  SetOutcome(connection_.kv->Txn(&call, request, &response), /*writes=*/true, answer_);
  return answer_->outcome() == Answer::ok;
}

absl::StatusOr<std::string> SampleCall::Etcdctl(std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), {"--endpoints=" + address_, "--command-timeout=60s"});
  const absl::StatusOr<Finished> finished =
      RunProgram({.binary = "etcdctl", .arguments = std::move(arguments), .log_file = ""}, "", kEtcdctlMsMax);
  if (finished.ok() && finished->ok()) return finished->output;
  answer_->set_outcome(Answer::indeterminate);
  answer_->set_reason(finished.ok() ? absl::CHexEscape(finished->output) : std::string(finished.status().message()));
  return absl::UnavailableError(answer_->reason());
}

}  // namespace holdfast::driver::etcd
