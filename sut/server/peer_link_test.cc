// Properties of a link to a peer: it comes to be connected again whatever has ended it, and talks to nobody else.

#include "sut/server/peer_link.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "sut/server/testing/test_peer.h"
#include "sut/server/testing/test_servers.h"

namespace sut {
namespace {

// Where nothing is to run out.
constexpr int64_t kLongUs = 600'000'000;

TEST(PeerLinkTest, WhatIsSentOnAnAcceptedStreamArrives) {
  TestPeer peer({});
  TestLink link(peer.port(), kLongUs);
  ASSERT_TRUE(Await([&] { return link.connected(); }));
  for (int i = 0; i < 100; ++i) link.Send("envelope");
  EXPECT_TRUE(Await([&] { return peer.received() == 100; }));
  EXPECT_EQ(peer.streams(), 1);
}

// The connection is sound, and pings are answered on it: nothing but the hello tells that the stream is of no use.
TEST(PeerLinkTest, AStreamWithoutAHelloIsOpenedAnew) {
  TestPeer peer({.silent_streams = 2});
  TestLink link(peer.port(), 100'000);
  ASSERT_TRUE(Await([&] { return link.connected(); }));
  EXPECT_GE(peer.streams(), 3);
  EXPECT_THAT(link.last_error(), testing::HasSubstr("has not said hello in time"));
  link.Send("envelope");
  EXPECT_TRUE(Await([&] { return peer.received() == 1; }));
}

TEST(PeerLinkTest, APeerThatComesBackIsFoundAgain) {
  const int port = FreePort();
  auto peer = std::make_unique<TestPeer>(TestPeer::Options{.port = port});
  TestLink link(port, kLongUs);
  ASSERT_TRUE(Await([&] { return link.connected(); }));
  peer.reset();
  ASSERT_TRUE(Await([&] { return !link.connected(); }));
  peer = std::make_unique<TestPeer>(TestPeer::Options{.port = port});
  ASSERT_EQ(peer->port(), port);
  EXPECT_TRUE(Await([&] { return link.connected(); }));
}

// Sends an envelope after a stream has ended, and waits until one that was opened later has ended too.
void SendBetweenStreams(TestLink& link, const TestPeer& peer) {
  ASSERT_TRUE(Await([&] { return peer.streams() >= 2; }));
  link.Send("envelope");
  const int streams = peer.streams();
  ASSERT_TRUE(Await([&] { return peer.streams() >= streams + 2; }));
}

TEST(PeerLinkTest, AnotherNodeAtThePeersAddressIsNotTalkedTo) {
  TestPeer peer({.says_node = 3});
  TestLink link(peer.port(), kLongUs);
  SendBetweenStreams(link, peer);
  EXPECT_THAT(link.last_error(), testing::ContainsRegex("node 3 of cluster .* answers at the address of node 2"));
  EXPECT_EQ(peer.received(), 0);
}

TEST(PeerLinkTest, ANodeOfAnotherClusterIsNotTalkedTo) {
  const ClusterId other{2, 2};
  TestPeer peer({.says_cluster = other});
  TestLink link(peer.port(), kLongUs);
  SendBetweenStreams(link, peer);
  EXPECT_THAT(link.last_error(), testing::AllOf(testing::HasSubstr(Hex(other)), testing::HasSubstr(Hex(kTestCluster))));
  EXPECT_EQ(peer.received(), 0);
}

}  // namespace
}  // namespace sut
