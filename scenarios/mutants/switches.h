// The switches of the mutants, which sites.py puts into copies of the cluster's sources.
//
// They stand in the file that HOLDFAST_SWITCHES names, one byte for each site. All processes of a run share it, so
// hunt.py learns which sites a plan has reached, even if the run has crashed. Without the variable, all are off.

#ifndef SCENARIOS_MUTANTS_SWITCHES_H_
#define SCENARIOS_MUTANTS_SWITCHES_H_

namespace holdfast::mutants {

// Notes that the change of this site would make a difference now, and returns whether it is switched on.
bool IsOn(int site);

inline bool Negated(int site, bool condition) { return condition != IsOn(site); }
inline bool Unchecked(int site, bool has_failed) { return has_failed && !IsOn(site); }

}  // namespace holdfast::mutants

#endif  // SCENARIOS_MUTANTS_SWITCHES_H_
