#include "harness/sim/audit/tour_client.h"

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "google/protobuf/text_format.h"
#include "sut/base/check.h"

namespace holdfast::sim {
namespace {

constexpr size_t kTourLineMax = 400;

sut::proto::Request ParsedRequest(std::string text) {
  for (size_t at = text.find(" @"); at != std::string::npos; at = text.find(" @", at)) {
    const size_t length = text.find_first_of(" \n", at + 1) - at;
    text.replace(at, length, TourBytes(TourId(text.substr(at + 2, length - 2))));
  }
  sut::proto::Request request;
  const bool is_parsed = google::protobuf::TextFormat::ParseFromString(text, &request);
  SUT_CHECK(is_parsed, "a request of the tour does not parse");
  return request;
}

}  // namespace

std::string TourId(std::string name) {
  name.resize(16, '.');
  return name;
}

std::string TourBytes(const std::string& bytes) {
  std::string text = "'";
  for (const char byte : bytes) absl::StrAppend(&text, byte == '@' ? "\\100" : absl::CEscape(std::string(1, byte)));
  return text + "'";
}

sut::proto::Reply TourClient::Ask(const sut::CallTarget& target, const std::string& request,
                                  sut::proto::Code expected) {
  if (violation_) return {};
  std::optional<sut::CallResult> result;
  session_->Call(target, ParsedRequest(request), cluster_->NowUs() + cluster_->RecoveryUsMax(),
                 [&result](const sut::CallResult& ended) { result = ended; });
  cluster_->RunUntil(INT64_MAX, [&result] { return result.has_value(); });  // A call ends at its deadline.
  sut::proto::Reply& reply = result->reply;
  if (reply.has_scan()) reply.mutable_scan()->mutable_rows()->Assign(result->rows.begin(), result->rows.end());
  last_exchange_ = {
      "the last request of the tour of the API, which follows the plan: " + request.substr(0, kTourLineMax),
      absl::StrCat("its answer: ", Code_Name(reply.code()), " ", reply.message())};
  if (reply.code() == expected) return std::move(reply);
  violation_ = {
      "api.wrong-answer", {{"expected", Code_Name(expected)}, {"state", Code_Name(reply.code())}}, last_exchange_};
  return {};
}

void TourClient::ChangeWrongly(const std::string& command, sut::proto::Code expected,
                               const std::vector<Mistake>& mistakes) {
  for (const Mistake& mistake : mistakes) {
    const size_t at = command.find(mistake.right);
    SUT_CHECK(at != std::string::npos, "a mistake of the tour does not fit its command");
    Change(std::string(command).replace(at, mistake.right.size(), mistake.wrong), expected);
  }
}

void TourClient::Require(bool is_kept, const std::string& promise) {
  if (!is_kept && !violation_) violation_ = {"api.broken-promise", {{"complaint", promise}}, last_exchange_};
}

void TourClient::Await(const std::string& promise, const std::function<bool()>& is_kept) {
  const int64_t deadline_us = cluster_->NowUs() + cluster_->RecoveryUsMax();
  for (int64_t pause_us = 20'000; !is_kept() && !violation_; pause_us += pause_us / 2) {
    Require(cluster_->NowUs() < deadline_us, promise);
    cluster_->RunUntil(std::min(deadline_us, cluster_->NowUs() + pause_us), nullptr);
  }
}

}  // namespace holdfast::sim
