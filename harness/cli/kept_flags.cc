#include "harness/cli/kept_flags.h"

#include <filesystem>
#include <string>
#include <system_error>

#include "harness/campaign/campaign_folder.h"

namespace holdfast::cli {
namespace {

// The two flags of minimising set one limit, so that either must be able to replace the other. The folder keeps that
// limit itself.
bool IsKept(const std::string& name) {
  return name != "--resume" && name != "--out" && name != "--no-minimize" && name != "--minimize-seconds";
}

}  // namespace

bool IsListOfNames(const std::string& value) {
  std::error_code error;
  return value.find_first_of("/.") == std::string::npos && !std::filesystem::exists(value, error);
}

void KeepFlags(const CLI::App& command, campaign::Settings* settings) {
  for (const CLI::Option* option : command.get_options()) {
    if (option->count() == 0 || !IsKept(option->get_name())) continue;
    campaign::Settings::Flag* const flag = settings->add_flags();
    flag->set_name(option->get_name());
    const std::string type = option->get_type_name();
    const bool is_path = type.starts_with("FILE") || type.starts_with("DIR");
    for (const std::string& value : option->results()) {
      std::error_code error;
      const bool is_names = type.ends_with("NAMES") && IsListOfNames(value);
      flag->add_values(is_path && !is_names ? std::filesystem::absolute(value, error).string() : value);
    }
  }
}

void GiveKeptFlags(CLI::App* command) {
  if (command->count("--resume") == 0) return;
  const auto state = campaign::CampaignFolder::Read(command->get_option("--out")->results().back());
  if (!state.ok()) return;
  for (const campaign::Settings::Flag& flag : state->settings().flags()) {
    CLI::Option* const option = command->get_option_no_throw(flag.name());
    if (option == nullptr || option->count() > 0 || !IsKept(flag.name())) continue;
    for (const std::string& value : flag.values()) option->add_result(value);
    option->run_callback();
  }
}

}  // namespace holdfast::cli
