// The user's commands as findings and reports show them: without secrets. Only the state of a campaign keeps those.

#ifndef HARNESS_CAMPAIGN_FINDINGS_SHARED_USE_H_
#define HARNESS_CAMPAIGN_FINDINGS_SHARED_USE_H_

#include "harness/campaign/trial.pb.h"

namespace holdfast::campaign {

// Sets `secret_variables`, so that a process with another environment masks the same.
void KeepSecretVariables(SystemUse* use);

// Sets `is_masked` if the commands had a secret.
SystemUse SharedUse(SystemUse use);

}  // namespace holdfast::campaign

#endif  // HARNESS_CAMPAIGN_FINDINGS_SHARED_USE_H_
