// Reads all rows of several tablets at one moment.
//
// Property. If a write was acknowledged before another one was requested, and the result shows the second, then it
// shows the first as well, or what replaced it, whichever tablets they are on.
//
// The moment is not one of the nodes' clocks: there may be no time to which a restore brings back exactly these rows.
//
// It works like the cut of a snapshot, and sut/master/table_cut.h says why that is enough. The leader of each tablet
// takes three steps, and all tablets are through with one before the next begins: it shows that it leads; it answers no
// client any more and pins its rows; it shows that it has led and answered nobody since, and answers again. Then the
// pinned rows are read page by page. If a tablet can't confirm or loses its pin, the scan starts over.

#ifndef SUT_CLIENT_TABLE_SCAN_H_
#define SUT_CLIENT_TABLE_SCAN_H_

#include <functional>
#include <vector>

#include "sut/client/session.h"

namespace sut {

// One result for each tablet, in their order; a tablet that was split has one for each heir. They are all ok, with the
// rows and the place in the log that they are of, or all tell why there is no result.
using TableScanDone = std::function<void(const std::vector<CallResult>&)>;

// Starts a scan. `done` is called once, not before this function has returned. The session outlives the scan. REQUIRES:
// there are tablets, each with replicas, and the session has room for as many operations.
void ScanTablets(Session* session, const std::vector<CallTarget>& tablets, const Session::CallOptions& options,
                 TableScanDone done);

}  // namespace sut

#endif  // SUT_CLIENT_TABLE_SCAN_H_
