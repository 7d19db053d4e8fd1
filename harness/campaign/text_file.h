// These functions read and write whole files. Each error is one line with the path and the reason, and counts as bad
// input of a command.

#ifndef HARNESS_CAMPAIGN_TEXT_FILE_H_
#define HARNESS_CAMPAIGN_TEXT_FILE_H_

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace holdfast::campaign {

absl::StatusOr<std::string> ReadText(const std::string& path);
absl::Status WriteText(const std::string& path, std::string_view text);
// Writes PATH.new, syncs it and renames it, so that the file is the old one or the new one, also on a full disk.
absl::Status ReplaceText(const std::string& path, std::string_view text);

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_TEXT_FILE_H_
