// The malformed requests of the tour, each with one mistake, and the right commands that they are made from.
//
// Each must be answered with BAD_REQUEST. That it has changed nothing shows in the rest of the tour, which uses the
// same ids.

#ifndef HARNESS_SIM_AUDIT_TOUR_REFUSALS_H_
#define HARNESS_SIM_AUDIT_TOUR_REFUSALS_H_

#include <string>

#include "harness/sim/audit/tour_client.h"

namespace holdfast::sim {

// The table @table in the keyspace @space has the tablets @low and @high, with one replica each.
std::string CreateTableCommand(sut::NodeId low, sut::NodeId high);
inline constexpr char kImportCommand[] =
    "import_snapshot { id: @import source: @export tables { table: @table "
    "tablets { tablet: @low hash_end: 32768 source { snapshot: @export tablet: @left op { index: 1 } } } "
    "tablets { tablet: @high hash_begin: 32768 hash_end: 65536 "
    "source { snapshot: @export tablet: @right op { index: 1 } } } } }";
inline constexpr char kScheduleCommand[] =
    "create_schedule { schedule { id: @schedule tables: @table interval_us: 600000000 retention_us: 700000000 } }";

void SendMalformedToMaster(TourClient* client);
// Both keys are typed ones, and only the first belongs to the tablet.
void SendMalformedToTablet(const sut::CallTarget& tablet, const std::string& own_key, const std::string& foreign_key,
                           TourClient* client);

}  // namespace holdfast::sim

#endif  // HARNESS_SIM_AUDIT_TOUR_REFUSALS_H_
