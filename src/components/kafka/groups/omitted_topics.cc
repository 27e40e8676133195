#include "kafka/groups/omitted_topics.h"

#include <utility>

#include "absl/strings/match.h"
#include "kafka/protocol/cluster_messages.h"

namespace eventlog::inline v1::kafka {
namespace {

// Confluent's bindings of librdkafka report their own names.
bool IsLibrdkafka(const ApiVersionsRequest& request) {
  return absl::StrContains(request.client_software_name, "rdkafka") ||
         absl::StartsWith(request.client_software_name, "confluent-kafka");
}

}  // namespace

void OmittedTopics::Note(const Exchange& exchange) {
  const int16_t key = exchange.api().key;
  if (ApiVersionsRequest versions;
      key == api::kApiVersions.key && exchange.Decode(&versions) && IsLibrdkafka(versions)) {
    lookups_.try_emplace(exchange.peer().connection);
  }
  const auto last = lookups_.find(exchange.peer().connection);
  MetadataRequest request;
  if (key != api::kMetadata.key || last == lookups_.end() || !exchange.Decode(&request)) return;
  if (!request.topics.has_value() || request.allow_auto_topic_creation) return;
  Lookup lookup = {exchange.client()};
  for (const MetadataRequest::Topic& topic : *request.topics) {
    if (topic.name.value_or("").empty()) continue;  // identified by id
    const bool exists = topics_->ByName(*topic.name).topic != nullptr;
    (exists ? lookup.found : lookup.missing).insert(*topic.name);
  }
  if (!lookup.missing.empty()) last->second = std::move(lookup);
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
