// Makes a few random places unlucky for a whole plan, as BUGGIFY does in FoundationDB's simulator.
//
// A fault that strikes once is mostly made up for by the next attempt. These strike again and again: one kind of file
// operation fails in one phase, one phase is very slow, a node dies in one phase at ever later steps, some kinds of
// messages are lost, late or doubled, or one link works in one direction only.

#ifndef HARNESS_PLAN_GENERATE_UNLUCKY_DRAFT_H_
#define HARNESS_PLAN_GENERATE_UNLUCKY_DRAFT_H_

#include "harness/plan/generate/draft.h"

namespace holdfast::plan {

// The places are among those that the steps so far can reach. REQUIRES: the system has probes.
void AddUnluckyPlaces(Draft* draft);
// From a random moment on, disks fail once at each place of a lot; see disk.proto. REQUIRES: the system is simulated.
void AddUnluckyLots(Draft* draft);
// One of the first reads of a few newly opened stores fails. Opening a store takes so many operations that errors which
// count from the beginning of a phase seldom get past it. REQUIRES: the system is simulated.
void AddUnluckyReads(Draft* draft);

}  // namespace holdfast::plan

#endif  // HARNESS_PLAN_GENERATE_UNLUCKY_DRAFT_H_
