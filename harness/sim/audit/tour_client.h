// The client of the tour: it sends one request at a time, and knows the answer that each must get.
//
// Requests are written in protobuf's text format, where @name stands for an id of 16 bytes. After the first wrong
// answer, every call returns at once with an empty reply. One thread, and not from inside an event.

#ifndef HARNESS_SIM_AUDIT_TOUR_CLIENT_H_
#define HARNESS_SIM_AUDIT_TOUR_CLIENT_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "harness/check/violation/violation.h"
#include "harness/cluster/cluster.h"
#include "sut/client/session.h"

namespace holdfast::sim {

// Returns the bytes that @name stands for.
std::string TourId(std::string name);
// Returns bytes as the text format has them.
std::string TourBytes(const std::string& bytes);

class TourClient {
 public:
  // Both outlive the client.
  TourClient(Cluster* cluster, sut::Session* session) : cluster_(cluster), session_(session) {}

  // The reply to a scan has the rows of all pages.
  sut::proto::Reply Ask(const sut::CallTarget& target, const std::string& request,
                        sut::proto::Code expected = sut::proto::OK);
  sut::proto::Reply AskMaster(const std::string& request, sut::proto::Code expected = sut::proto::OK) {
    return Ask(session_->MasterTarget(), request, expected);
  }
  // Sends a CatalogueCommand.
  void Change(const std::string& command, sut::proto::Code expected = sut::proto::OK) {
    AskMaster("catalogue { " + command + " }", expected);
  }

  // One mistake in a command: the first occurrence of a text is replaced.
  struct Mistake {
    std::string right;
    std::string wrong;
  };
  // Sends the command once with each mistake, and never without one.
  void ChangeWrongly(const std::string& command, sut::proto::Code expected, const std::vector<Mistake>& mistakes);

  // `promise` is a sentence that must be true now, or within the cluster's time to recover.
  void Require(bool is_kept, const std::string& promise);
  void Await(const std::string& promise, const std::function<bool()>& is_kept);

  const std::optional<check::Violation>& violation() const { return violation_; }

 private:
  Cluster* const cluster_;
  sut::Session* const session_;
  std::vector<std::string> last_exchange_;
  std::optional<check::Violation> violation_;
};

}  // namespace holdfast::sim

#endif  // HARNESS_SIM_AUDIT_TOUR_CLIENT_H_
