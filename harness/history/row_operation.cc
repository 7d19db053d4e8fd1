#include "harness/history/row_operation.h"

namespace holdfast::history {

std::string_view ReasonText(Reason reason) {
  switch (reason) {
    case Reason::kNone:
      return "";
    case Reason::kTryAgain:
      return "try again";
    case Reason::kWrongType:
      return "the value has the wrong type";
    case Reason::kTabletGone:
      return "the table is gone";
    case Reason::kSessionClosed:
      return "the session is closed";
    case Reason::kStale:
      return "the answer was forgotten";
    case Reason::kConditionFalse:
      return "a condition does not hold";
    case Reason::kKeysApart:
      return "the keys lie in different tablets";
    case Reason::kNotOfRows:
      return "an error that operations on rows do not have";
  }
  return "";
}

}  // namespace holdfast::history
