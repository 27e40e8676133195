#include "test_broker/clients/omitted_topics.h"

#include <utility>

#include "kafka/protocol/cluster_messages.h"

namespace eventlog::inline v1::kafka {

void OmittedTopics::Note(const Exchange& exchange) {
  MetadataRequest request;
  if (exchange.api().key != api::kMetadata.key || !exchange.Decode(&request)) return;
  if (!request.topics.has_value() || request.allow_auto_topic_creation) return;
  Lookup lookup = {exchange.client()};
  for (const MetadataRequest::Topic& topic : *request.topics) {
    if (topic.name.value_or("").empty()) continue;  // identified by id
    const bool exists = topics_->ByName(*topic.name).topic != nullptr;
    (exists ? lookup.found : lookup.missing).insert(*topic.name);
  }
  if (!lookup.missing.empty()) lookups_[exchange.peer().connection] = std::move(lookup);
}

std::set<std::string> OmittedTopics::Of(const ClientIdentity& client,
                                        const std::set<std::string>& joined) const {
  std::set<std::string> omitted;
  for (const auto& [connection, lookup] : lookups_) {
    if (lookup.client != client || lookup.found != joined || joined.empty()) continue;
    omitted.insert(lookup.missing.begin(), lookup.missing.end());
  }
  return omitted;
}

}  // namespace eventlog::inline v1::kafka
