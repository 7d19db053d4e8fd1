#include "harness/driver/drill/sample_writer.h"

#include <utility>

#include "harness/driver/drill/sample_reader.h"

namespace holdfast::driver {
namespace {

// Work that a server does for a backup has no steps, so transactions also commit at this interval. It grows with
// their number, or a slow tool would fall ever further behind with archiving them.
constexpr std::chrono::milliseconds kWriterRest(40);
constexpr uint32_t kCommitMsMax = 600'000;  // A backup may hold its locks until it ends.

}  // namespace

bool SampleWriter::Commit(std::chrono::milliseconds patience) {
  if (!Drain(patience) || is_in_doubt()) return false;
  const size_t before = committed().size();
  Send();
  Drain(patience);
  return committed().size() > before;
}

void SampleWriter::KeepBusy() {
  const auto rest = kWriterRest * static_cast<int64_t>(1 + committed().size() * committed().size() / 100);
  if (!is_in_doubt() && Clock::now() >= log_->changed + rest) Send();
}

bool SampleWriter::Drain(std::chrono::milliseconds patience) {
  while (is_open() && Clock::now() < log_->changed + patience) channel_->Run(5);
  return !is_open();
}

void SampleWriter::Send() {
  Request request;
  request.set_deadline_ms(kCommitMsMax);
  request.mutable_commit()->set_number(++*last_number_);
  log_->is_open = true;
  log_->changed = Clock::now();
  channel_->Call(std::move(request), [log = log_](const Answer& answer) {
    log->is_open = false;
    log->changed = Clock::now();
    if (answer.outcome() == Answer::ok) return log->committed.push_back(WritesOf(answer.commit()));
    log->is_in_doubt = answer.outcome() != Answer::fail;
    log->last_refusal = answer.reason();
  });
}

}  // namespace holdfast::driver
