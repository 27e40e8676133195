#include "test_broker/clients/subscriptions.h"

#include <re2/re2.h>

#include <vector>

#include "format/catalog_file.h"

namespace eventlog::inline v1::kafka {

void Subscriptions::Note(const Exchange& exchange) {
  omitted_topics_.Note(exchange);
  const int16_t key = exchange.api().key;
  const uint64_t connection = exchange.peer().connection;
  if (OffsetCommitRequest commit; key == api::kOffsetCommit.key && exchange.Decode(&commit)) {
    if (commit.member_id.empty()) offset_uses_[commit.group_id][connection].has_committed = true;
  }
  OffsetFetchRequest fetch;
  if (key != api::kOffsetFetch.key || !exchange.Decode(&fetch)) return;
  // Old versions have one group, and new ones a list.
  fetch.groups.push_back({.group_id = fetch.group_id, .topics = fetch.topics});
  for (const OffsetFetchRequest::Group& group : fetch.groups) {
    if (!group.topics.has_value()) continue;
    for (const OffsetFetchRequest::Topic& topic : *group.topics) {
      const auto found = topics_->Find(topic).topic;
      offset_uses_[group.group_id][connection].fetched.insert(found ? *found->name() : topic.name);
    }
  }
}

void Subscriptions::Update(const Member& member, const ClientIdentity& client,
                           const JoinGroupRequest& request) {
  Subscription& subscription = members_[member];
  subscription.names.clear();
  for (const JoinGroupRequest::Protocol& protocol : request.protocols) {
    ConsumerProtocolSubscription decoded;
    if (request.protocol_type != kConsumerProtocol ||
        !DecodeConsumerProtocol(protocol.metadata.bytes, &decoded)) {
      continue;
    }
    subscription.names.insert(decoded.topics.begin(), decoded.topics.end());
  }
  subscription.omitted = omitted_topics_.Of(client, subscription.names);
}

void Subscriptions::Update(const Member& member, const ClientIdentity& /*client*/,
                           const ConsumerGroupHeartbeatRequest& request) {
  Subscription& subscription = members_[member];
  const auto& names = request.subscribed_topic_names;
  if (names.has_value()) subscription.names = {names->begin(), names->end()};
  subscription.regex = request.subscribed_topic_regex.value_or(subscription.regex);
}

void Subscriptions::Update(const Member& member, const ClientIdentity& /*client*/,
                           const ShareGroupHeartbeatRequest& request) {
  const auto& names = request.subscribed_topic_names;
  if (names.has_value()) members_[member].names = {names->begin(), names->end()};
}

bool Subscriptions::AreEqual(const Member& one, const Member& other) const {
  return TopicsOf(one) == TopicsOf(other);
}

void Subscriptions::Replace(const Member& former, const Member& member) {
  if (former == member) return;
  auto old = members_.extract(former);
  if (old.empty()) return;
  const auto [entry, is_new] = members_.try_emplace(member, old.mapped());
  if (!is_new) entry->second.unsubscribed = std::move(old.mapped().unsubscribed);
}

void Subscriptions::Reset(MemberFilter keep) {
  std::erase_if(members_, [&keep](const auto& each) { return !keep(each.first); });
  offset_uses_.clear();
  const std::vector<std::string> existing = topics_->Names();
  for (auto& [member, subscription] : members_) {
    const std::set<std::string> subscribed = TopicsOf(member);
    for (const std::string& name : existing) {
      if (subscribed.contains(name)) {
        subscription.unsubscribed.erase(name);
      } else {
        subscription.unsubscribed.insert(name);
      }
    }
  }
}

std::set<std::string> Subscriptions::TopicsOf(const Member& member) const {
  const auto found = members_.find(member);
  if (found == members_.end()) return {};
  const Subscription& subscription = found->second;
  std::set<std::string> topics = subscription.names;
  for (const std::string& name : subscription.omitted) {
    if (!subscription.unsubscribed.contains(name)) topics.insert(name);
  }
  if (subscription.regex.empty()) return topics;
  const re2::RE2 pattern(subscription.regex, re2::RE2::Quiet);
  for (const std::string& name : topics_->Names()) {
    if (!internal::IsReservedTopic(name) && re2::RE2::FullMatch(name, pattern)) topics.insert(name);
  }
  return topics;
}

std::set<std::string> Subscriptions::TopicsOf(const std::string& group,
                                              MemberFilter include) const {
  std::set<std::string> topics;
  for (auto each = members_.lower_bound({group, ""});
       each != members_.end() && each->first.first == group; ++each) {
    if (include(each->first)) topics.merge(TopicsOf(each->first));
  }
  return topics;
}

std::set<std::string> Subscriptions::SelfAssignedTopicsOf(const std::string& group) const {
  std::set<std::string> topics;
  const auto uses = offset_uses_.find(group);
  if (uses == offset_uses_.end()) return topics;
  // An administrator also requests offsets, but does not commit.
  for (const auto& [connection, use] : uses->second) {
    if (use.has_committed) topics.insert(use.fetched.begin(), use.fetched.end());
  }
  return topics;
}

}  // namespace eventlog::inline v1::kafka
