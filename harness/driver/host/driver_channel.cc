#include "harness/driver/host/driver_channel.h"

#include <fcntl.h>
#include <google/protobuf/util/json_util.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <ctime>
#include <utility>

#include "absl/strings/str_cat.h"
#include "harness/driver/host/programs.h"
#include "harness/history/utf8.h"

namespace holdfast::driver {
namespace {

int64_t SteadyMs() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now().time_since_epoch())
      .count();
}

constexpr char kUnanswered[] = "the driver did not answer in time";
constexpr std::string_view kBlank = " \t\r\n";

bool IsBlank(std::string_view line) { return line.find_first_not_of(kBlank) == std::string_view::npos; }

// A line of the driver as it can be shown within a message.
std::string Excerpt(std::string_view line) {
  constexpr size_t kShown = 160;
  std::string text = history::ReadableText(line, kShown);
  if (line.size() > kShown) text += "...";
  return text;
}

// write() that reports a closed pipe as EPIPE instead of a signal.
ssize_t WriteWithoutSignal(int file, std::string_view text) {
  sigset_t pipe_signal, before;
  sigemptyset(&pipe_signal);
  sigaddset(&pipe_signal, SIGPIPE);
  pthread_sigmask(SIG_BLOCK, &pipe_signal, &before);
  const ssize_t written = write(file, text.data(), text.size());
  const int error = errno;
  if (written < 0 && error == EPIPE && sigismember(&before, SIGPIPE) == 0) {
    const timespec now{};
    while (sigtimedwait(&pipe_signal, nullptr, &now) < 0 && errno == EINTR) {
    }
  }
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  errno = error;
  return written;
}

struct Pipe {
  int read_end = -1;
  int write_end = -1;
  ~Pipe() {
    if (read_end >= 0) close(read_end);
    if (write_end >= 0) close(write_end);
  }
  bool Open() {
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) return false;
    read_end = ends[0];
    write_end = ends[1];
    return true;
  }
};

int TakeNonBlocking(int* file) {
  fcntl(*file, F_SETFL, fcntl(*file, F_GETFL) | O_NONBLOCK);
  return std::exchange(*file, -1);
}

}  // namespace

std::string CallName(const Request& request) {
  const google::protobuf::FieldDescriptor* field =
      request.GetReflection()->GetOneofFieldDescriptor(request, request.GetDescriptor()->FindOneofByName("call"));
  return field == nullptr ? "nothing" : field->name();
}

std::string OutcomeName(Answer::Outcome outcome) {
  switch (outcome) {
    case Answer::ok:
      return "ok";
    case Answer::fail:
      return "fail";
    case Answer::indeterminate:
      return "indeterminate";
    default:
      return "no outcome";
  }
}

absl::StatusOr<std::unique_ptr<DriverChannel>> DriverChannel::Start(const Options& options) {
  const absl::StatusOr<std::string> program = FindProgram(options.program);
  if (!program.ok()) return program.status();
  Pipe input, output, log;
  if (!input.Open() || !output.Open() || !log.Open()) {
    return absl::UnavailableError(absl::StrCat("a pipe to the driver: ", std::strerror(errno)));
  }
  std::vector<std::string> environment = options.environment;
  environment.push_back(PythonPathForDrivers());
  absl::StatusOr<std::unique_ptr<process::NodeProcess>> child =
      process::NodeProcess::Start({.binary = *program,
                                   .arguments = options.arguments,
                                   .log_file = "",
                                   .environment = std::move(environment),
                                   .directory = "",
                                   .account = std::nullopt,
                                   .network = options.network,
                                   .input = input.read_end,
                                   .output = output.write_end,
                                   .error = log.write_end});
  if (!child.ok()) return child.status();
  return std::unique_ptr<DriverChannel>(new DriverChannel(*std::move(child), TakeNonBlocking(&input.write_end),
                                                          TakeNonBlocking(&output.read_end),
                                                          TakeNonBlocking(&log.read_end), options));
}

DriverChannel::DriverChannel(std::unique_ptr<process::NodeProcess> child, int input, int output, int log,
                             const Options& options)
    : options_(options), child_(std::move(child)), input_(input), output_(output), log_(log) {
  if (!options_.log_file.empty()) {
    log_file_ = open(options_.log_file.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  }
}

DriverChannel::~DriverChannel() {
  child_->Kill();
  for (const int file : {input_, output_, log_, log_file_}) {
    if (file >= 0) close(file);
  }
}

uint32_t DriverChannel::Call(Request request, Callback done, Callback news) {
  const uint32_t id = ++last_id_;
  said_bye_ |= request.has_bye();
  request.set_id(id);
  request.set_epoch(epoch_);
  if (request.deadline_ms() == 0) request.set_deadline_ms(kDefaultDeadlineMs);
  calls_[id] = {std::move(done), std::nullopt, SteadyMs() + request.deadline_ms() + kGraceMs, CallName(request)};
  if (news != nullptr) watches_[id] = std::move(news);
  if (!health_.ok()) return id;  // Run ends it.
  google::protobuf::util::JsonPrintOptions printing;
  printing.preserve_proto_field_names = true;
  std::string line;
  const auto printed = google::protobuf::util::MessageToJsonString(request, &line, printing);
  if (!printed.ok()) {
    // Text that is not UTF-8 has no place in JSON. The request is never sent, so it can't take effect.
    Answer& answer = calls_[id].early.emplace();
    answer.set_outcome(Answer::fail);
    answer.set_reason(absl::StrCat("the request has no JSON form: ", std::string(printed.message())));
    calls_[id].give_up_ms = 0;
    return id;
  }
  absl::StrAppend(&to_send_, line, "\n");
  SendPending();
  return id;
}

Answer DriverChannel::CallAndWait(Request request) {
  bool answered = false;
  Answer result;
  Call(std::move(request), [&](const Answer& answer) {
    result = answer;
    answered = true;
  });
  while (!answered) Run(1'000);
  return result;
}

void DriverChannel::Run(int64_t timeout_ms) {
  const uint64_t callbacks_before = callbacks_;
  const int64_t end_ms = SteadyMs() + timeout_ms;
  do {
    if (!health_.ok()) return EndLateCalls(SteadyMs());
    const int64_t now_ms = SteadyMs();
    int64_t wake_ms = end_ms;
    for (const auto& [id, call] : calls_) wake_ms = std::min(wake_ms, call.give_up_ms);
    // Closed files are left out: poll ignores negative ones.
    pollfd files[] = {{output_, POLLIN, 0}, {log_, POLLIN, 0}, {to_send_.empty() ? -1 : input_, POLLOUT, 0}};
    if (poll(files, 3, static_cast<int>(std::max<int64_t>(0, wake_ms - now_ms))) > 0) {
      if (files[1].revents != 0) TakeLog();
      if (files[2].revents != 0) SendPending();
      if (files[0].revents != 0) TakeOutput();
    }
    // Holdfast itself may have been busy for long. So no call is late before everything that the driver wrote was read.
    if (files[0].revents == 0) EndLateCalls(SteadyMs());
  } while (callbacks_ == callbacks_before && health_.ok() && SteadyMs() < end_ms);
}

void DriverChannel::SendPending() {
  while (!to_send_.empty() && health_.ok()) {
    const ssize_t written = WriteWithoutSignal(input_, to_send_);
    if (written > 0) {
      to_send_.erase(0, static_cast<size_t>(written));
    } else if (errno == EPIPE) {
      // The driver reads no more. Its output and its end, which follow, tell why.
      to_send_.clear();
    } else if (errno != EINTR) {
      return;
    }
  }
}

void DriverChannel::TakeOutput() {
  char buffer[1 << 16];
  const ssize_t count = read(output_, buffer, sizeof buffer);
  if (count < 0) return;
  if (count == 0 && said_bye_) {
    close(std::exchange(output_, -1));
    return;
  }
  if (count == 0) {
    TakeLog();
    // A driver that only closes its output has to be ended too.
    const process::NodeProcess::End end = child_->Terminate(1'000);
    TakeLog();
    Break(absl::StrCat("the driver ", end.signal == SIGTERM ? "closed its standard output" : end.Text(), LogEnd()));
    return;
  }
  received_.append(buffer, static_cast<size_t>(count));
  size_t begin = 0;
  for (size_t end = received_.find('\n', scanned_); end != std::string::npos && health_.ok();
       end = received_.find('\n', begin)) {
    TakeLine(std::string_view(received_).substr(begin, end - begin));
    begin = end + 1;
  }
  received_.erase(0, begin);
  scanned_ = received_.size();
  if (received_.size() > kLineBytesMax && health_.ok()) {
    Break(absl::StrCat("the driver wrote more than ", kLineBytesMax >> 20, " MiB without an end of line: \"",
                       Excerpt(received_), "\""));
  }
}

void DriverChannel::TakeLog() {
  char buffer[1 << 14];
  ssize_t count = 0;
  // A flood must not keep this loop busy: the rest is read later.
  for (int i = 0; i < 64 && (count = read(log_, buffer, sizeof buffer)) > 0; ++i) {
    if (log_file_ >= 0 && write(log_file_, buffer, static_cast<size_t>(count)) < 0) {
      close(std::exchange(log_file_, -1));  // A full disk costs the log, not the run.
    }
    log_bytes_ += static_cast<uint64_t>(count);
    for (const char c : std::string_view(buffer, static_cast<size_t>(count))) {
      if (c != '\n') {
        if (log_line_.size() < 1'000) log_line_ += c;
      } else if (!IsBlank(log_line_)) {
        last_log_line_ = Excerpt(log_line_);
        log_line_.clear();
      }
    }
  }
  if (count == 0) close(std::exchange(log_, -1));
  if (log_bytes_ > kLogBytesMax && health_.ok()) {
    Break(absl::StrCat("the driver wrote more than ", kLogBytesMax >> 20, " MiB to its standard error: \"",
                       last_log_line_, "\""));
  }
}

void DriverChannel::TakeLine(std::string_view line) {
  if (IsBlank(line)) return;
  google::protobuf::util::JsonParseOptions parsing;
  parsing.ignore_unknown_fields = !options_.strict;
  Answer answer;
  const auto parsed = google::protobuf::util::JsonStringToMessage({line.data(), line.size()}, &answer, parsing);
  if (!parsed.ok()) {
    const bool object = line[line.find_first_not_of(kBlank)] == '{';
    return Break(absl::StrCat(
        "the driver wrote a line that is not an answer: \"", Excerpt(line), "\" (",
        object ? std::string(parsed.message()) : "answers are JSON objects; its log belongs on standard error", ")"));
  }
  const auto call = calls_.find(answer.id());
  if (answer.outcome() == Answer::outcome_missing) {
    const auto watch = watches_.find(answer.id());
    if (watch != watches_.end() && call == calls_.end() && answer.has_watch()) {
      ++callbacks_;
      const Callback news = watch->second;  // It may forget the watch.
      return news(answer);
    }
    // News of a watch that was just cancelled are no mistake.
    if (answer.has_watch() && call == calls_.end() && answer.id() > 0 && answer.id() <= last_id_) return;
    return Break(absl::StrCat("the driver wrote an answer without an outcome: \"", Excerpt(line), "\""));
  }
  if (call != calls_.end()) {
    unanswered_in_row_ = 0;
    alive_ms_ = SteadyMs();
    return EndCall(answer.id(), answer);
  }
  if (given_up_.erase(answer.id()) > 0) {
    unanswered_in_row_ = 0;  // Late, but alive.
    alive_ms_ = SteadyMs();
    return;
  }
  Break(absl::StrCat(answer.id() > 0 && answer.id() <= last_id_
                         ? "the driver answered a request twice: \""
                         : "the driver answered a request that was never sent: \"",
                     Excerpt(line), "\""));
}

void DriverChannel::EndCall(uint32_t id, const Answer& answer) {
  const auto call = calls_.extract(id);
  ++callbacks_;
  if (answer.outcome() != Answer::ok) watches_.erase(id);
  call.mapped().done(answer);
}

std::string DriverChannel::LogEnd() const {
  return last_log_line_.empty() ? "" : absl::StrCat("; the last line of its log: ", last_log_line_);
}

void DriverChannel::EndLateCalls(int64_t now_ms) {
  std::vector<uint32_t> late;
  for (const auto& [id, call] : calls_) {
    if (!health_.ok() || call.give_up_ms <= now_ms) late.push_back(id);
  }
  for (const uint32_t id : late) {
    const auto call = calls_.find(id);
    if (call == calls_.end()) continue;
    Answer answer = call->second.early.value_or(Answer());
    answer.set_id(id);
    if (answer.outcome() == Answer::outcome_missing) answer.set_outcome(Answer::indeterminate);
    if (call->second.early.has_value()) {
      // It was never sent.
    } else if (health_.ok()) {
      ++unanswered_;
      given_up_.insert(id);
      answer.set_reason(absl::StrCat(kUnanswered, LogEnd()));
      // Many clients can wait at the same time, so the number alone says little.
      if (++unanswered_in_row_ >= kUnansweredInRowMax && now_ms - alive_ms_ >= kSilenceMsMax) {
        Break(absl::StrCat("the driver is hung: it did not answer ", kUnansweredInRowMax,
                           " requests in a row, the last one being ", call->second.call, LogEnd()));
      }
    } else {
      answer.set_reason(std::string(health_.message()));
    }
    EndCall(id, answer);
  }
}

bool DriverChannel::IsUnanswered(const Answer& answer) {
  return answer.outcome() == Answer::indeterminate && answer.reason().starts_with(kUnanswered);
}

void DriverChannel::Break(std::string reason) {
  if (!health_.ok()) return;
  health_ = absl::InternalError(std::move(reason));
  child_->Kill();
  to_send_.clear();
}

}  // namespace holdfast::driver
