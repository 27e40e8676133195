// What the other replicas have last told this one about themselves.
#pragma once

#include <map>
#include <vector>

#include "absl/time/time.h"
#include "replication/messages.h"

namespace eventlog::inline v1::internal {

// Not thread-safe. All times are monotonic.
class Peers {
 public:
  void OnHello(Hello hello, absl::Duration now);
  // Returns the replica's last Hello, or null if it has sent none since `since`.
  const Hello* Find(ReplicaId replica, absl::Duration since = -absl::InfiniteDuration()) const;
  std::vector<const Hello*> HeardSince(absl::Duration since) const;

 private:
  struct Peer {
    Hello hello = {};
    absl::Duration heard = {};
  };

  std::map<ReplicaId, Peer> peers_;
};

}  // namespace eventlog::inline v1::internal
