#include "harness/campaign/findings/shared_use.h"

#include <unistd.h>

#include <string>

#include "harness/cluster/secrets.h"

namespace holdfast::campaign {

SystemUse SharedUse(SystemUse use) {
  if ((use.save().empty() || !use.recipe().empty()) && use.load().empty()) return use;
  Secrets secrets;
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
