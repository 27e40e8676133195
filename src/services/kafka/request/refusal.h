// Builds error responses that reject a whole request or parts of it. If the request lists topics,
// groups or other elements, the response has an error entry for each of them.
#pragma once

#include <optional>
#include <type_traits>
#include <vector>

#include "kafka/protocol/acl_messages.h"
#include "kafka/protocol/error_code.h"
#include "kafka/protocol/group_messages.h"
#include "kafka/request/exchange.h"

namespace eventlog::inline v1::kafka {

// Responds with `code` in every error field, and returns true. If the response must also list the
// brokers or API versions, returns false without responding. The caller must then handle the
// request normally, and the error is added to that response.
bool RefuseWhole(Exchange* exchange, ErrorCode code);

inline AclResource TypeOfKey(const FindCoordinatorRequest& request) {
  return request.key_type == CoordinatorType::kGroup ? AclResource::kGroup
                                                     : AclResource::kTransactionalId;
}

// Calls `visit_list` with each list in a request that is not null, and the resource type of its
// elements.
template <typename Request, typename Visit>
void VisitLists(Request& request, const Visit& visit_list) {
  [[maybe_unused]] const auto visit = [&visit_list](auto& list, AclResource type) {
    if constexpr (requires { list.has_value(); }) {
      if (list.has_value()) visit_list(*list, type);
    } else {
      visit_list(list, type);
    }
  };
  constexpr AclResource kNone = {};
  if constexpr (requires { request.topics; }) visit(request.topics, AclResource::kTopic);
  if constexpr (requires { request.topic_names; }) visit(request.topic_names, AclResource::kTopic);
  if constexpr (requires { request.groups; }) visit(request.groups, AclResource::kGroup);
  if constexpr (requires { request.group_ids; }) visit(request.group_ids, AclResource::kGroup);
  if constexpr (requires { request.coordinator_keys; }) {
    visit(request.coordinator_keys, TypeOfKey(request));
  }
  if constexpr (requires { request.resources; })
    visit(request.resources, kNone);  // each element has its own type
  if constexpr (requires { request.election_type; }) visit(request.topic_partitions, kNone);
  if constexpr (requires { request.creations; }) visit(request.creations, kNone);
  if constexpr (requires { request.filters; }) visit(request.filters, kNone);
  if constexpr (requires { request.transactional_ids; }) {
    visit(request.transactional_ids, AclResource::kTransactionalId);
  }
  if constexpr (requires { request.markers; }) visit(request.markers, kNone);
  if constexpr (requires { request.deletions; }) visit(request.deletions, kNone);
  if constexpr (requires { request.upsertions; }) visit(request.upsertions, kNone);
  if constexpr (requires { request.dirs; }) {
    for (auto& directory : request.dirs) visit(directory.topics, kNone);
  }
}

template <typename Response>
auto& ResultsIn(Response& response) {
  if constexpr (requires { response.results; }) {
    return response.results;
  } else if constexpr (requires { response.filter_results; }) {
    return response.filter_results;
  } else if constexpr (requires { response.replica_election_results; }) {
    return response.replica_election_results;
  } else if constexpr (requires { response.responses; }) {
    return response.responses;
  } else if constexpr (requires { response.coordinators; }) {
    return response.coordinators;
  } else if constexpr (requires { response.topics; }) {
    return response.topics;
  } else if constexpr (requires { response.markers; }) {
    return response.markers;
  } else if constexpr (requires { response.transactions; }) {
    return response.transactions;
  } else {
    return response.groups;
  }
}

// Returns the response list that has one entry per request element of type Element.
template <typename Element, typename Response>
auto& ResultsFor(Response& response) {
  constexpr bool kIsGroup = requires(Element element) { element.group_id, response.groups; };
  if constexpr (kIsGroup) {
    return response.groups;
  } else {
    return ResultsIn(response);
  }
}

// Builds the error entry for one request element, such as a topic or group. Copies the element's
// identifying fields, such as its name or id, into the entry.
template <typename Answer, typename Element>
Answer RefusedPart(const Element& element, ErrorCode code) {
  Answer answer;
  if constexpr (requires { answer.error_code; }) answer.error_code = code;
  if constexpr (requires { answer.name = element; }) answer.name = element;
  if constexpr (requires { answer.group_id = element; }) answer.group_id = element;
  if constexpr (requires { answer.group_id = element.group_id; }) {
    answer.group_id = element.group_id;
  }
  if constexpr (requires { answer.key = element; }) answer.key = element;
  if constexpr (requires { answer.transactional_id = element; }) answer.transactional_id = element;
  if constexpr (requires { answer.producer_id = element.producer_id; }) {
    answer.producer_id = element.producer_id;
  }
  if constexpr (requires { answer.topic_name = element.name; }) answer.topic_name = element.name;
  if constexpr (requires { answer.name = element.name; }) answer.name = element.name;
  if constexpr (requires { answer.user = element.name; }) answer.user = element.name;
  if constexpr (requires { answer.type = element.type; }) answer.type = element.type;
  if constexpr (requires { answer.topic_id = element.topic_id; }) {
    answer.topic_id = element.topic_id;
  }
  if constexpr (requires {
                  answer.partitions[0].error_code;
                  element.partitions;
                }) {
    for (const auto& partition : element.partitions) {
      auto& refused = answer.partitions.emplace_back();
      refused.error_code = code;
      if constexpr (requires { partition.index; }) {
        refused.index = partition.index;
      } else {
        refused.index = partition;
      }
    }
  }
  if constexpr (requires {
                  answer.topics[0].partitions[0].error_code;
                  element.topics[0].partitions;
                }) {
    using Topic = typename std::remove_reference_t<decltype(answer.topics)>::value_type;
    for (const auto& topic : element.topics)
      answer.topics.push_back(RefusedPart<Topic>(topic, code));
  }
  return answer;
}

}  // namespace eventlog::inline v1::kafka
