#include "harness/driver/systems/etcd/etcd_sample.h"

#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "harness/driver/host/programs.h"
#include "harness/driver/systems/etcd/etcd_key_pages.h"

namespace holdfast::driver::etcd {
namespace {

constexpr int64_t kDayS = 86'400;
constexpr int64_t kSampleLease = 4711;
constexpr uint32_t kOrdersKept = 10;
constexpr int64_t kKeysPerPage = 2000;
constexpr int64_t kEtcdctlMsMax = 60'000;

// Returns whether Commit may write the key.
bool IsOfTransactions(absl::string_view key) {
  const bool has_one_digit = absl::ConsumePrefix(&key, "/accounts/") || absl::ConsumePrefix(&key, "/totals/");
  if (has_one_digit) return key.size() == 1;
  uint32_t number = 0;
  return key == "last order" || (absl::ConsumePrefix(&key, "/shop/orders/") && absl::SimpleAtoi(key, &number));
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
    AddObject("key", KeyName(key), ValueText(absl::StrCat(number)), &objects);
  }
  const std::string gone = absl::StrCat("/shop/orders/", int64_t{number} - kOrdersKept);
  request.add_success()->mutable_request_delete_range()->set_key(gone);
  AddObject("key", KeyName(gone), "", &objects)->set_is_gone(true);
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

void SampleCall::Survey(const KeyGroups& groups) {
  Objects* const objects = answer_->mutable_survey();
  KeyGroups::Writer keys(groups, "key");
  KeyGroups::Writer leases(groups, "lease");
  if (!SurveyKeys(&keys, &leases)) return;
  absl::Status written = keys.Finish(objects);
  written.Update(leases.Finish(objects));
  if (!written.ok()) {
    answer_->set_outcome(Answer::indeterminate);
    answer_->set_reason(std::string(written.message()));
  } else if (covers_ == server && SurveyAccounts("user")) {
    SurveyAccounts("role");
  }
}

bool SampleCall::SurveyKeys(KeyGroups::Writer* keys, KeyGroups::Writer* leases) {
  KeyPages pages(kKeysPerPage);
  etcdserverpb::RangeResponse page;
  do {
    grpc::ClientContext call;
    call.set_deadline(deadline_);
    // A read that fails says nothing of the data, which `fail` would.
    SetOutcome(connection_.kv->Range(&call, pages.request(), &page), /*writes=*/true, answer_);
    if (answer_->outcome() != Answer::ok) return false;
    std::map<int64_t, int64_t> terms_s = {{0, 0}};
    for (const etcdserverpb::KeyValue& row : page.kvs()) {
      if (!terms_s.contains(row.lease()) && !ReadTerm(row.lease(), &terms_s)) return false;
      const int64_t term_s = terms_s.at(row.lease());
      if (row.lease() != 0 && term_s == 0) continue;  // Its lease has just ended.
      const bool is_listed = term_s == 0 && IsOfTransactions(row.key());
      if (is_listed) AddObject("key", KeyName(row.key()), ValueText(row.value()), answer_->mutable_survey());
      if (!is_listed) keys->Add({.key = row.key(), .value = row.value(), .term_s = term_s});
      if (!is_listed && covers_ != rows) leases->Add({.key = row.key(), .value = "", .term_s = term_s});
    }
  } while (pages.Advance(page));
  return true;
}

bool SampleCall::ReadTerm(int64_t lease, std::map<int64_t, int64_t>* terms_s) {
  grpc::ClientContext call;
  call.set_deadline(deadline_);
  etcdserverpb::LeaseTimeToLiveRequest request;
  request.set_id(lease);
  etcdserverpb::LeaseTimeToLiveResponse response;
  SetOutcome(connection_.lease->LeaseTimeToLive(&call, request, &response), /*writes=*/true, answer_);
  if (answer_->outcome() != Answer::ok) return false;
  (*terms_s)[lease] = response.grantedttl();
  if (response.grantedttl() <= kShortLeaseS && answer_->survey().notes().empty()) {
    answer_->mutable_survey()->add_notes(
        "A key with a lease of at most ten minutes was allowed to be missing, as the lease may end during a plan.");
  }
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
