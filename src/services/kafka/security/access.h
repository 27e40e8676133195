// Authorizes client requests against the ACLs.
#pragma once

#include <string>

#include "engine/engine.h"
#include "kafka/request/exchange.h"
#include "kafka/request/topic_finder.h"
#include "kafka/security/acls.h"

namespace eventlog::inline v1::kafka {

// Thread-safe.
class Access {
 public:
  Access(const internal::Engine* engine, const Acls* acls, TopicFinder* topics)
      : engine_(engine), acls_(acls), topics_(topics) {}

  // Removes the parts of the request that this user is not authorized for; the response reports
  // them as errors. Returns false if nothing is left, in which case the response has been sent.
  bool Admit(const std::string& user, Exchange* exchange) const;

 private:
  const internal::Engine* const engine_;
  const Acls* const acls_;
  TopicFinder* const topics_;
};

}  // namespace eventlog::inline v1::kafka
