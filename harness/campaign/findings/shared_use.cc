#include "harness/campaign/findings/shared_use.h"

#include <unistd.h>

#include <array>
#include <string>

#include "absl/strings/str_cat.h"
#include "harness/cluster/secrets.h"

namespace holdfast::campaign {
namespace {

void LearnVariable(const char* variable, Secrets* secrets) {
  const std::array<const char*, 2> variables = {variable, nullptr};
  secrets->LearnVariables(variables.data());
}

}  // namespace

void KeepSecretVariables(SystemUse* use) {
  if (use->save().empty()) return;
  const std::string commands = absl::StrCat(use->save(), "\n", use->restore(), "\n", use->load());
  const std::string masked_anyway = Secrets().Masked(commands);
  for (char** variable = environ; *variable != nullptr; ++variable) {
    Secrets secrets;
    LearnVariable(*variable, &secrets);
    if (secrets.Masked(commands) != masked_anyway) use->add_secret_variables(*variable);
  }
}

SystemUse SharedUse(SystemUse use) {
  Secrets secrets;
  for (const std::string& variable : use.secret_variables()) LearnVariable(variable.c_str(), &secrets);
  use.clear_secret_variables();
  if ((use.save().empty() || !use.recipe().empty()) && use.load().empty()) return use;
  secrets.LearnVariables(environ);
  for (const std::string* command : {&use.save(), &use.restore(), &use.load()}) secrets.Learn(*command);
  for (std::string* command : {use.mutable_save(), use.mutable_restore(), use.mutable_load()}) {
    const std::string masked = secrets.Masked(*command);
    if (masked != *command) use.set_is_masked(true);
    *command = masked;
  }
  return use;
}

}  // namespace holdfast::campaign
