#include "harness/campaign/findings/shipped_defects.h"

#include <algorithm>
#include <filesystem>

#include "absl/strings/str_replace.h"
#include "harness/campaign/findings/finding_text.h"
#include "nlohmann/json.hpp"

namespace holdfast::campaign {
namespace {

std::vector<ShippedDefect> ReadShippedDefects() {
  std::vector<ShippedDefect> defects;
  for (const nlohmann::json& table : nlohmann::json::parse(kKnownDefects)) {
    for (const nlohmann::json& entry : table) {
      const std::string system = entry.value("system", "");
      ShippedDefect& defect = defects.emplace_back(ShippedDefect{
          entry.value("name", ""), {system, entry.value("also_in", system)}, entry.value("defect", ""), {}});
      if (!entry.contains("needs")) continue;
      plan::Avoided& avoided = defect.needs.emplace();
      avoided.needs.settings = entry["needs"].value("settings", avoided.needs.settings);
      avoided.commands = entry["needs"].value("commands", avoided.commands);
    }
  }
  return defects;
}

}  // namespace

const std::vector<ShippedDefect>& ShippedDefects() {
  static const std::vector<ShippedDefect> defects = ReadShippedDefects();
  return defects;
}

const ShippedDefect* FindShippedDefect(const std::string& name) {
  const auto found = std::ranges::find(ShippedDefects(), name, &ShippedDefect::name);
  return found == ShippedDefects().end() ? nullptr : &*found;
}

std::string NameInTables(const std::string& system) {
  return absl::StrReplaceAll(std::filesystem::path(system).filename().string(),
                             {{"holdfast-driver-", ""}, {"_driver.py", ""}});
}

}  // namespace holdfast::campaign
