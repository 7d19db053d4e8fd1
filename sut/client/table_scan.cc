#include "sut/client/table_scan.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "sut/base/check.h"
#include "sut/base/prng.h"

namespace sut {
namespace {

using proto::PinTablet;

// How long the tablets answer nobody, if all goes well a few milliseconds. Each further try may take longer.
constexpr uint64_t kHoldUsFirst = 100'000;
constexpr uint64_t kHoldUsMax = 1'600'000;
// A node that answers nothing for so many times the hold has lost its pin, or will.
constexpr int64_t kSilenceFactor = 4;

bool WasSplit(const CallResult& result) {
  return result.outcome == Outcome::kFail && result.reply.code() == proto::TABLET_SPLIT;
}

class TableScan : public std::enable_shared_from_this<TableScan> {
 public:
  TableScan(Session* session, const std::vector<CallTarget>& tablets, const Session::CallOptions& options,
            TableScanDone done)
      : session_(session), options_(options), done_(std::move(done)) {
    for (const CallTarget& target : tablets) tablets_.push_back({.target = target, .pinned = {}, .read = {}});
  }

  void Begin() {
    for (const Tablet& tablet : std::exchange(tablets_, {})) {
      for (const CallTarget& heir : session_->HeirsOf(tablet.target)) tablets_.push_back({heir, {}, {}});
    }
    AskAll(PinTablet::ASK);
  }

 private:
  struct Tablet {
    CallTarget target;
    CallResult pinned;  // the reply to PIN
    CallResult read;    // the rows
  };

  // Sends a request for each tablet, and goes on when all are answered.
  void AskAll(PinTablet::Step step) {
    step_ = step;
    is_reading_ = false;
    Send([this, step](const Tablet& tablet) {
      proto::Request request;
      PinTablet* pin = request.mutable_pin_tablet();
      pin->set_step(step);
      if (step == PinTablet::PIN) pin->set_hold_us(hold_us_);
      if (step == PinTablet::CONFIRM) {
        pin->set_pin(tablet.pinned.reply.scan().pin());
        pin->set_node(tablet.pinned.replied_by.value);
      }
      return request;
    });
  }

  void ReadAll() {
    is_reading_ = true;
    Send([](const Tablet& tablet) {
      proto::Request request;
      request.mutable_scan()->set_pin(tablet.pinned.reply.scan().pin());
      request.mutable_scan()->set_node(tablet.pinned.replied_by.value);
      return request;
    });
  }

  void Send(const std::function<proto::Request(const Tablet&)>& request_to) {
    if (!session_->HasRoomFor(tablets_.size())) {
      CallResult no_room;
      no_room.outcome = Outcome::kFail;
      no_room.reply.set_code(proto::UNAVAILABLE);
      no_room.reply.set_message("too many operations are open");
      failed_ = no_room;
      return Finish();
    }
    open_ = tablets_.size();
    failed_.reset();
    is_over_ = false;
    for (size_t i = 0; i < tablets_.size(); ++i) {
      Session::CallOptions options = options_;
      options.silence_us_max = kSilenceFactor * static_cast<int64_t>(hold_us_);
      if (options.identity != 0) options.identity = Mix({options_.identity, ++requests_});
      session_->Call(tablets_[i].target, request_to(tablets_[i]), options,
                     [self = shared_from_this(), i](const CallResult& result) { self->OnResult(i, result); });
    }
  }

  void OnResult(size_t number, const CallResult& result) {
    options_.deadline_us = std::max(options_.deadline_us, result.deadline_us);
    if (is_reading_) {
      tablets_[number].read = result;
    } else if (step_ == PinTablet::PIN) {
      tablets_[number].pinned = result;
    }
    // The first reason that is none to start over counts.
    const bool ends = result.outcome == Outcome::kIndeterminate || (!IsPinned() && !WasSplit(result));
    if (result.outcome != Outcome::kOk && (!failed_ || (ends && !is_over_))) {
      failed_ = result;
      is_over_ = ends;
    }
    if (--open_ == 0) EndStep();
  }

  // Returns whether the requests of this step need a pin, which can get lost.
  bool IsPinned() const { return is_reading_ || step_ == PinTablet::CONFIRM; }

  void EndStep() {
    if (failed_ && is_over_) return Finish();
    if (failed_) {
      hold_us_ = std::min(2 * hold_us_, kHoldUsMax);
      return Begin();
    }
    if (is_reading_) return Finish();
    if (step_ == PinTablet::ASK) return AskAll(PinTablet::PIN);
    if (step_ == PinTablet::PIN) return AskAll(PinTablet::CONFIRM);
    ReadAll();
  }

  void Finish() {
    std::vector<CallResult> results;
    for (Tablet& tablet : tablets_) {
      if (failed_) {
        results.push_back(*failed_);
        continue;
      }
      *tablet.read.reply.mutable_op() = tablet.pinned.reply.op();
      results.push_back(std::move(tablet.read));
    }
    done_(results);
  }

  Session* const session_;
  Session::CallOptions options_;
  const TableScanDone done_;
  std::vector<Tablet> tablets_;
  PinTablet::Step step_ = PinTablet::ASK;
  bool is_reading_ = false;  // the pages, after the last step
  uint64_t hold_us_ = kHoldUsFirst;
  uint64_t requests_ = 0;  // sent so far
  // The present step:
  size_t open_ = 0;  // requests without a result
  std::optional<CallResult> failed_;
  bool is_over_ = false;  // `failed_` is no reason to start over
};

}  // namespace

void ScanTablets(Session* session, const std::vector<CallTarget>& tablets, const Session::CallOptions& options,
                 TableScanDone done) {
  SUT_CHECK(!tablets.empty(), "a scan of no tablet");
  if (tablets.size() == 1 && session->HeirsOf(tablets.front()).size() == 1) {
    // It is read at one moment anyway.
    proto::Request request;
    request.mutable_scan();
    session->Call(tablets.front(), std::move(request), options, [=, done = std::move(done)](const CallResult& result) {
      WasSplit(result) ? ScanTablets(session, tablets, options, done) : done({result});
    });
    return;
  }
  std::make_shared<TableScan>(session, tablets, options, std::move(done))->Begin();
}

}  // namespace sut
