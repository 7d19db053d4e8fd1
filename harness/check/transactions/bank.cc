#include "harness/check/transactions/bank.h"

#include <charconv>
#include <string>
#include <utility>

namespace holdfast::check {
namespace {

bool ParseBalance(const history::EdnValue& value, int64_t* balance) {
  const char* const end = value.text.data() + value.text.size();
  const auto [stop, error] = std::from_chars(value.text.data(), end, *balance);
  return value.type == history::EdnValue::Type::kNumber && error == std::errc() && stop == end;
}

class Bank : public WorkloadReader {
 public:
  Bank(const BankOptions& options, PlainVerdict* verdict) : options_(options), verdict_(*verdict) {}

  absl::Status Take(uint32_t /*position*/, std::string_view f, history::JepsenEvent* event) override {
    const history::EdnValue balances = event->TakeValue();
    if (f != "read" || event->type != history::JepsenEvent::Type::kOk || balances.nil()) return absl::OkStatus();
    if (balances.type != history::EdnValue::Type::kMap) {
      return absl::InvalidArgumentError("a read of all accounts returns a map from accounts to balances");
    }
    ++verdict_.read_count;
    const std::string read = "the read in line " + std::to_string(event->line);
    int64_t sum = 0;
    bool complete = true;
    for (size_t i = 0; i + 1 < balances.items.size(); i += 2) {
      const std::string& account = balances.items[i].text;
      const history::EdnValue& value = balances.items[i + 1];
      int64_t balance = 0;
      if (value.nil()) {
        verdict_.Add("nil-balance", read + " found no balance on account " + account + ".");
        complete = false;
        continue;
      }
      if (!ParseBalance(value, &balance) || __builtin_add_overflow(sum, balance, &sum)) {
        return absl::InvalidArgumentError("a balance is a whole number of 64 bits");
      }
      if (balance < 0 && !options_.may_be_negative) {
        verdict_.Add("negative-value",
                     read + " found " + std::to_string(balance) + " on account " + account + ", which is below zero.");
      }
    }
    if (complete && !options_.total.has_value()) {
      options_.total = sum;
      total_line_ = event->line;
    } else if (complete && sum != *options_.total) {
      verdict_.Add("wrong-total",
                   read + " sums up to " + std::to_string(sum) + " and not to " + std::to_string(*options_.total) +
                       (total_line_ > 0 ? ", as the one in line " + std::to_string(total_line_) + " does." : "."));
    }
    return absl::OkStatus();
  }

  void Finish(const history::JepsenEvents& /*events*/, std::span<const RecordedCall> calls) override {
    verdict_.operation_count = calls.size();
  }

 private:
  BankOptions options_;
  PlainVerdict& verdict_;
  uint32_t total_line_ = 0;  // of the read that told the total; 0: the options did
};

}  // namespace

std::unique_ptr<WorkloadReader> NewBankChecker(const BankOptions& options, PlainVerdict* verdict) {
  return std::make_unique<Bank>(options, verdict);
}

}  // namespace holdfast::check
