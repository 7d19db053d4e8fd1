#include "harness/driver/host/start_gate.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <chrono>
#include <thread>

#include "harness/process/errno_status.h"

namespace holdfast::driver {

absl::StatusOr<std::unique_ptr<StartGate>> StartGate::Create(const std::string& path) {
  const int file = open(path.c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, 0600);
  if (file < 0) return process::ErrnoStatus(path);
  std::unique_ptr<StartGate> gate(new StartGate(file));
  gate->Close();
  return gate;
}

StartGate::~StartGate() { close(file_); }

void StartGate::Open() const { flock(file_, LOCK_UN); }

void StartGate::Close() const {
  const auto give_up = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  while (flock(file_, LOCK_EX | LOCK_NB) != 0 && std::chrono::steady_clock::now() < give_up) {
    std::this_thread::sleep_for(std::chrono::microseconds(200));
  }
}

}  // namespace holdfast::driver
