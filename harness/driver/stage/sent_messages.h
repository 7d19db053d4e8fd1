// Tells whether a script has reported a failure by mail, to the system's log or to a hook, whatever its exit status.
// Dates, sizes, durations and temporary names differ between good nights too, so they do not count. Pure functions.

#ifndef HARNESS_DRIVER_STAGE_SENT_MESSAGES_H_
#define HARNESS_DRIVER_STAGE_SENT_MESSAGES_H_

#include <string>
#include <vector>

namespace holdfast::driver {

// Returns whether `sent` lacks a line or a word that all good nights had, has more lines than any of them, or has a new
// word of alarm. So a line that differs between the good nights may differ again.
bool DiffersFromGoodNights(const std::string& sent, const std::vector<std::string>& good_nights);

}  // namespace holdfast::driver

#endif  // HARNESS_DRIVER_STAGE_SENT_MESSAGES_H_
