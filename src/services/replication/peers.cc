#include "replication/peers.h"

#include <algorithm>
#include <utility>

namespace eventlog::inline v1::internal {

void Peers::OnHello(Hello hello, absl::Duration now) {
  std::erase_if(peers_,
                [now](const auto& each) { return now - each.second.heard > absl::Hours(24); });
  Peer& peer = peers_[hello.replica];
  hello.erased = std::max(hello.erased, peer.hello.erased);  // messages may be reordered
  peer = {std::move(hello), now};
}

const Hello* Peers::Find(ReplicaId replica, absl::Duration since) const {
  const auto found = peers_.find(replica);
  return found == peers_.end() || found->second.heard < since ? nullptr : &found->second.hello;
}

std::vector<const Hello*> Peers::HeardSince(absl::Duration since) const {
  std::vector<const Hello*> heard;
  for (const auto& [replica, peer] : peers_) {
    if (peer.heard >= since) heard.push_back(&peer.hello);
  }
  return heard;
}

}  // namespace eventlog::inline v1::internal
