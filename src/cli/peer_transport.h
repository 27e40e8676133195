// The network on which `serve` reaches replicas or remote clients, which have full access.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "cli/commands.h"
#include "eventlog/transport.h"

namespace eventlog::inline v1::cli {

struct Peers {
  std::string listen_flag;
  std::string address;
  std::string ca_flag;
  std::string ca_file;
};

// The errors name the flags.
absl::StatusOr<std::unique_ptr<Transport>> OpenPeerTransport(const ServeCommand& command,
                                                             const Peers& peers);

}  // namespace eventlog::inline v1::cli
