// This says how a plan makes each request of harness/plan/pairs.h. The same request begins an activity in one encounter
// and disturbs one in the next. A new kind of step needs one entry in request_draft.cc, and a test insists on it.

#ifndef HARNESS_PLAN_GENERATE_REQUEST_DRAFT_H_
#define HARNESS_PLAN_GENERATE_REQUEST_DRAFT_H_

#include <string_view>

#include "harness/plan/generate/scene.h"

namespace holdfast::plan {

// Returns whether the name is that of a request.
bool IsRequestName(std::string_view name);
// Returns whether the plan may have such a request, after all that it has so far.
bool CanRequest(std::string_view name, Draft* draft);
// Puts the request on the timeline at the scene's moment, with later steps that show what it did, and returns its step.
// REQUIRES: CanRequest.
Step* AddRequest(std::string_view name, Scene* scene);

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_REQUEST_DRAFT_H_
