#include "harness/driver/drill/sample_writer.h"

#include <utility>

#include "harness/driver/drill/sample_reader.h"

namespace holdfast::driver {
namespace {

// Work that a server does for a backup has no steps, so transactions also commit at this interval. It grows with
// their number, or a slow tool would fall ever further behind with archiving them.
constexpr std::chrono::milliseconds kWriterRest(40);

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

bool SampleWriter::Change(uint32_t seed, std::chrono::milliseconds patience,
                          std::chrono::milliseconds patience_with_surveys) {
  if (!Drain(patience) || is_in_doubt() || (!log_->state && !Survey(patience_with_surveys))) return false;
  const check::DatabaseState before = std::exchange(log_->state, std::nullopt).value_or(check::DatabaseState());
  log_->has_unseen_change = true;
  Open(NativeRequest(seed), [](const Answer& answer, Log* log) {
    const bool is_done = answer.outcome() == Answer::ok;
    log->has_done_a_command |= is_done;
    log->commands.push_back(is_done ? answer.native().command() : "(failed) " + answer.reason());
    log->is_in_doubt = !is_done && answer.outcome() != Answer::fail;
  });
  if (!Drain(patience) || log_->is_in_doubt || !Survey(patience_with_surveys)) return false;
  log_->committed.push_back(check::WritesBetween(before, log_->state.value_or(before)));
  log_->has_unseen_change = false;
  return true;
}

bool SampleWriter::Survey(std::chrono::milliseconds patience) {
  Request request = SampleRequest();
  request.mutable_survey();
  Open(std::move(request), [](const Answer& answer, Log* log) {
    if (answer.outcome() == Answer::ok) check::ApplyWrites(WritesOf(answer.survey()), &log->state.emplace());
  });
  return Drain(patience) && log_->state;
}

void SampleWriter::Send() {
  Request request = SampleRequest();  // Its deadline is long, since a backup may hold its locks until it ends.
  request.mutable_commit()->set_number(++*last_number_);
  Open(std::move(request), [](const Answer& answer, Log* log) {
    if (answer.outcome() != Answer::ok) {
      log->is_in_doubt = answer.outcome() != Answer::fail;
      log->last_refusal = answer.reason();
      return;
    }
    log->committed.push_back(WritesOf(answer.commit()));
    if (log->state) check::ApplyWrites(log->committed.back(), &*log->state);
  });
}

void SampleWriter::Open(Request request, std::function<void(const Answer&, Log*)> take) {
  log_->is_open = true;
  log_->changed = Clock::now();
  channel_->Call(std::move(request), [log = log_, take = std::move(take)](const Answer& answer) {
    log->is_open = false;
    log->changed = Clock::now();
    take(answer, log.get());
  });
}

}  // namespace holdfast::driver
