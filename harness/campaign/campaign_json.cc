#include "harness/campaign/campaign_json.h"

#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace holdfast::campaign {
namespace {

absl::Status Refused(const std::string& file, const std::string& reason) {
  return absl::InvalidArgumentError(absl::StrCat(file, ": ", absl::StrReplaceAll(reason, {{"\n", " "}})));
}

// Before the fields are read: those of a newer schema may mean something else.
absl::Status CheckVersion(const std::string& text, const std::string& file) {
  const nlohmann::json json = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (json.is_discarded()) return Refused(file, "damaged: this is not JSON");
  if (!json.is_object() || json.value("format", nlohmann::json()) != kCampaignFormat) {
    return Refused(file, "this is not the result of a campaign of Holdfast");
  }
  const auto version = json.find("schema_version");
  if (version == json.end() || !version->is_number_unsigned()) return Refused(file, "damaged: no schema_version");
  if (version->get<uint64_t>() <= kSchemaVersion) return absl::OkStatus();
  return Refused(file, absl::StrCat("was written by a newer version of Holdfast (schema_version ",
                                    version->get<uint64_t>(), "; this one reads ", kSchemaVersion, ")"));
}

}  // namespace

absl::StatusOr<std::string> CampaignJson(const Campaign& campaign) {
  google::protobuf::util::JsonPrintOptions options;
  options.add_whitespace = true;
  options.always_print_primitive_fields = true;
  options.preserve_proto_field_names = true;
  std::string text;
  const auto status = google::protobuf::util::MessageToJsonString(campaign, &text, options);
  if (!status.ok()) return absl::InternalError(absl::StrCat("campaign.json: ", status.ToString()));
  return text;
}

uint32_t CausesIn(const Campaign& campaign, Cause::State state) {
  return static_cast<uint32_t>(std::ranges::count(campaign.causes(), state, &Cause::state));
}

Night NightOf(const Campaign& campaign) {
  Night night;
  night.set_started(campaign.started());
  night.set_commit(campaign.build().commit());
  night.set_verdict(Campaign::Verdict_Name(campaign.verdict()));
  night.set_plans(campaign.plans());
  night.set_seconds(campaign.seconds());
  night.set_plans_per_second(campaign.plans_per_second());
  night.set_cells_reached(static_cast<uint32_t>(
      std::ranges::count_if(campaign.coverage().cells(), [](const Coverage::Cell& cell) { return cell.times() > 0; })));
  night.set_probes_reached(static_cast<uint32_t>(campaign.coverage().probes_size()));
  night.set_causes_new(CausesIn(campaign, Cause::NEW));
  night.set_causes_still_there(CausesIn(campaign, Cause::STILL_THERE));
  night.set_causes_known(CausesIn(campaign, Cause::KNOWN));
  night.set_causes_gone(CausesIn(campaign, Cause::GONE));
  return night;
}

absl::StatusOr<Campaign> ParseCampaignJson(const std::string& text, const std::string& file) {
  if (absl::Status status = CheckVersion(text, file); !status.ok()) return status;
  google::protobuf::util::JsonParseOptions options;
  options.ignore_unknown_fields = true;
  Campaign campaign;
  const auto status = google::protobuf::util::JsonStringToMessage(text, &campaign, options);
  if (!status.ok()) return Refused(file, absl::StrCat("damaged: ", std::string(status.message())));
  return campaign;
}

int64_t CommandPairsMet(const Coverage& coverage) {
  int64_t met = 0;
  for (const Coverage::Command& command : coverage.commands()) {
    for (const double times : command.times()) met += times > 0 ? 1 : 0;
  }
  return met;
}

}  // namespace holdfast::campaign
