// A private network cuts directed links, and no stream that goes on ever loses bytes.

#include "harness/driver/host/private_network.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>
#include <sched.h>
#include <sys/socket.h>
#include <unistd.h>

#include <numeric>
#include <string>

namespace holdfast::driver {
namespace {

constexpr uint16_t kPort = 9'000;
constexpr int kPatienceMs = 60'000;
constexpr int kMomentMs = 300;  // in which nothing must arrive

sockaddr_in AddressOf(uint32_t end) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(kPort);
  inet_pton(AF_INET, PrivateNetwork::HostOf(end).c_str(), &address.sin_addr);
  return address;
}

class PrivateNetworkTest : public ::testing::Test {
 protected:
  void SetUp() override {
    absl::StatusOr<std::unique_ptr<PrivateNetwork>> network = PrivateNetwork::Create(3);
    if (!network.ok()) GTEST_SKIP() << network.status();
    network_ = *std::move(network);
    home_ = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
  }
  void TearDown() override { close(home_); }

  int SocketOf(uint32_t end) const {
    EXPECT_EQ(setns(network_->NamespaceOf(end), CLONE_NEWNET), 0);
    const int made = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    EXPECT_EQ(setns(home_, CLONE_NEWNET), 0);
    return made;
  }
  int Listen(uint32_t end) const {
    const int listener = SocketOf(end);
    const sockaddr_in address = AddressOf(end);
    EXPECT_EQ(bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
    EXPECT_EQ(listen(listener, 8), 0);
    return listener;
  }
  // False if the connection is not made within a moment.
  bool Connect(uint32_t from, uint32_t to, int patience_ms, int* made) const {
    *made = SocketOf(from);
    fcntl(*made, F_SETFL, O_NONBLOCK);
    const sockaddr_in address = AddressOf(to);
    connect(*made, reinterpret_cast<const sockaddr*>(&address), sizeof address);
    pollfd writable{*made, POLLOUT, 0};
    const bool connected = poll(&writable, 1, patience_ms) == 1 && (writable.revents & (POLLERR | POLLHUP)) == 0;
    fcntl(*made, F_SETFL, 0);
    return connected;
  }
  static bool HasInput(int file, int patience_ms) {
    pollfd readable{file, POLLIN, 0};
    return poll(&readable, 1, patience_ms) == 1;
  }
  static std::string Read(int file, size_t count) {
    std::string text(count, '\0');
    size_t got = 0;
    while (got < count && HasInput(file, kPatienceMs)) {
      const ssize_t part = recv(file, text.data() + got, count - got, 0);
      if (part <= 0) break;
      got += static_cast<size_t>(part);
    }
    return text.substr(0, got);
  }
  static void Write(int file, const std::string& text) {
    EXPECT_EQ(send(file, text.data(), text.size(), MSG_NOSIGNAL), static_cast<ssize_t>(text.size()));
  }

  std::unique_ptr<PrivateNetwork> network_;
  int home_ = -1;
};

TEST_F(PrivateNetworkTest, ALinkThatIsCutInOneDirectionCarriesDataInTheOtherOnly) {
  const int listener = Listen(1);
  int client = -1;
  ASSERT_TRUE(Connect(2, 1, kPatienceMs, &client));
  const int server = accept(listener, nullptr, nullptr);
  ASSERT_TRUE(network_->SetCuts({{2, 1}}).ok());
  Write(client, "from two");
  // More than any window holds, so that it arrives only if its acknowledgements do.
  std::string much(4 << 20, '\0');
  std::iota(much.begin(), much.end(), 0);
  size_t sent = 0;
  std::string received;
  while (received.size() < much.size()) {
    const ssize_t count = send(server, much.data() + sent, much.size() - sent, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (count > 0) sent += static_cast<size_t>(count);
    const std::string part = Read(client, std::min<size_t>(sent - received.size(), 1 << 16));
    ASSERT_FALSE(part.empty()) << "after " << received.size() << " bytes";
    received += part;
  }
  EXPECT_TRUE(received == much);
  EXPECT_FALSE(HasInput(server, kMomentMs));
  ASSERT_TRUE(network_->SetCuts({}).ok());
  EXPECT_EQ(Read(server, 8), "from two") << "what was sent meanwhile is late, not lost";
  for (const int file : {listener, client, server}) close(file);
}

TEST_F(PrivateNetworkTest, NoConnectionIsOpenedAcrossACutLink) {
  const int one = Listen(1);
  const int two = Listen(2);
  ASSERT_TRUE(network_->SetCuts({{2, 1}}).ok());
  int refused = -1, opened = -1;
  EXPECT_FALSE(Connect(2, 1, kMomentMs, &refused));
  EXPECT_TRUE(Connect(1, 2, kPatienceMs, &opened)) << "the other direction is open";
  for (const int file : {one, two, refused, opened}) close(file);
}

TEST_F(PrivateNetworkTest, ACutStrikesNobodyElse) {
  const int listener = Listen(1);
  ASSERT_TRUE(network_->SetCuts({{2, 1}, {1, 2}, {PrivateNetwork::kClients, 1}, {1, PrivateNetwork::kClients}}).ok());
  int two = -1, three = -1, client = -1;
  EXPECT_FALSE(Connect(2, 1, kMomentMs, &two));
  EXPECT_FALSE(Connect(PrivateNetwork::kClients, 1, kMomentMs, &client));
  EXPECT_TRUE(Connect(3, 1, kPatienceMs, &three));
  // Holdfast's own line is never cut.
  const int own = network_->OpenSocket();
  const sockaddr_in address = AddressOf(1);
  connect(own, reinterpret_cast<const sockaddr*>(&address), sizeof address);
  pollfd writable{own, POLLOUT, 0};
  EXPECT_EQ(poll(&writable, 1, kPatienceMs), 1);
  EXPECT_EQ(writable.revents, POLLOUT);
  for (const int file : {listener, two, three, client, own}) close(file);
}

TEST_F(PrivateNetworkTest, NetworksOfTwoRunsDoNotMeet) {
  const absl::StatusOr<std::unique_ptr<PrivateNetwork>> other = PrivateNetwork::Create(3);
  ASSERT_TRUE(other.ok()) << other.status();
  const int listener = Listen(1);
  const sockaddr_in address = AddressOf(1);
  const int stranger = (*other)->OpenSocket();
  connect(stranger, reinterpret_cast<const sockaddr*>(&address), sizeof address);
  pollfd writable{stranger, POLLOUT, 0};
  poll(&writable, 1, kPatienceMs);
  EXPECT_NE(writable.revents & POLLERR, 0) << "the same address of another run has no listener";
  close(listener);
  close(stranger);
}

}  // namespace
}  // namespace holdfast::driver
