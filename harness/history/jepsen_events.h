// The events of a history, made into operations: a client calls, and hears an answer, an error, or nothing. All forms
// but our own lines of JSON end up here.
//
// What the single events leave open is decided over the whole history, so that all of them are kept until its end:
// - Which events belong together, and their order: event_sequence.h.
// - A call's value may stand in its end alone.
// - Values of an independent workload are [key value]: if all are pairs, or tagged as such.
// - :add and :read are those of a set or of a counter. `model` says it, else the values tell.
// - With :append, values are texts that are put together, so that 5 and "5" are the same; otherwise they differ.
// One thread.
#ifndef HOLDFAST_HARNESS_HISTORY_JEPSEN_EVENTS_H_
#define HOLDFAST_HARNESS_HISTORY_JEPSEN_EVENTS_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "harness/history/edn.h"
#include "harness/history/import.h"
#include "harness/history/moment.h"
#include "harness/history/text_source.h"

namespace holdfast::history {

struct JepsenEvent {
  enum class Type : uint8_t { kInvoke, kOk, kFail, kInfo };
  Type type = Type::kInvoke;
  bool has_value = false;   // a value is stated, perhaps nil
  bool has_reason = false;  // of a failure: it says why
  bool differs = false;     // of a failed compare-and-set: it says that the value was another one
  Symbol process = kAbsent;
  Symbol f = kAbsent;  // kAbsent: not said
  // Not 0: the two events of one call have this number, and no others do. 0: they are found by their process.
  uint32_t call = 0;
  uint32_t line = 0, column = 0;
  uint32_t object = 0, group = 0, step = 0;
  std::optional<int64_t> index;
  std::optional<Moment> time;
  uint32_t key = 0;  // number in JepsenEvents::keys; 0: not said
  // Not 0: an EventConsumer has taken the steps of a transaction from the value. This is a hash of what the call and
  // its end have in common.
  uint32_t digest = 0;

  // The value lies apart, since most of a long history's memory would otherwise be values that a consumer has taken.
  const EdnValue& value() const {
    static const EdnValue kNil;
    return value_ == nullptr ? kNil : *value_;
  }
  void set_value(EdnValue value) { value_ = std::make_unique<EdnValue>(std::move(value)); }
  // Leaves nil.
  EdnValue TakeValue() { return value_ == nullptr ? EdnValue() : std::move(*std::exchange(value_, nullptr)); }

 private:
  std::unique_ptr<EdnValue> value_;
};

// The events of one file, as they stand there.
class JepsenEvents {
 public:
  std::deque<JepsenEvent> list;  // never moved: there may be millions
  SymbolTable names;             // of processes and functions
  std::vector<EdnValue> keys = std::vector<EdnValue>(1);
  bool lines_are_operations =
      false;  // both events of a call stand in one line, so that the order of lines says nothing
  // Some event does not say who called.
  bool lacks_processes = false;
  // What to say if the ends of calls can't be found for that reason; its message is empty if they can.
  ParseError unpaired;
  std::string remark;  // what was left out, and where; empty: nothing
  // A value that an EventConsumer is done with. A later one is read into its memory.
  EdnValue spent;

  std::string_view name(Symbol symbol) const { return names.text(symbol); }
  // Returns the number of a key; equal keys have the same one.
  uint32_t AddKey(EdnValue key);

 private:
  absl::flat_hash_map<std::string, uint32_t> key_numbers_;
};

// Makes something else than operations of a history, such as transactions. It sees the events while the file is read,
// so that it can store their values in less space.
class EventConsumer {
 public:
  virtual ~EventConsumer() = default;
  // Called after each entry. It may empty the values of events once it claims them. False: *error says what is wrong.
  virtual bool Take(JepsenEvents* events, ParseError* error) = 0;
  // Called after the last entry. False: *error says what is wrong.
  virtual bool Finish(JepsenEvents* events, ParseError* error) = 0;
  // True once it knows that this history is one of its own.
  virtual bool claims() const = 0;
};

// The [key value] of an independent workload.
struct Tuple {
  const EdnValue* key = nullptr;  // nullptr: the value is no tuple
  const EdnValue* value = nullptr;
  bool tagged = false;
};
Tuple TupleOf(const EdnValue& value);

// True if the value begins as the steps of a transaction do: [[:append x 1] ...].
bool HoldsSteps(const EdnValue& value);

// The type of an event by its name. False if there is no such type. Nothing if the event is no part of an operation.
bool JepsenTypeFromName(std::string_view name, std::optional<JepsenEvent::Type>* type);

// What Holdfast calls a function: `Compare-And-Swap` is cas. A name that is not known stays as it is.
std::string FunctionFromName(std::string_view name);

// Builds the operations. False: *error says which event makes no sense.
bool BuildFromJepsen(const JepsenEvents& events, const ImportOptions& options, Imported* imported, ParseError* error);

}  // namespace holdfast::history

#endif  // HOLDFAST_HARNESS_HISTORY_JEPSEN_EVENTS_H_
