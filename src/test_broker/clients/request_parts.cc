#include "test_broker/clients/request_parts.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "absl/functional/function_ref.h"
#include "kafka/protocol/requests.h"
#include "kafka/request/refusal.h"

namespace eventlog::inline v1::kafka {
namespace {

template <typename Request>
concept MayHaveParts = requires(Request request) { request.topics; } ||
                       requires(Request request) { request.topic_names; } ||
                       requires(Request request) { request.resources; } ||
                       requires(Request request) { request.groups[0].topics; };
template <typename Element>
concept HasPartitions = requires(Element element) { element.partitions; };
template <typename Element>
concept IsGroupOfTopics = requires(Element element) { element.group_id, element.topics; };

// Adds an entry to a list of a response. Some clients ignore the first of two with the same topic.
template <typename Answer>
void MergeAnswer(Answer answer, TopicFinder* topics, std::vector<Answer>* list) {
  if constexpr (IsGroupOfTopics<Answer>) {
    const auto same = std::ranges::find(*list, answer.group_id, &Answer::group_id);
    if (same != list->end()) {
      for (auto& topic : answer.topics) MergeAnswer(std::move(topic), topics, &same->topics);
      return;
    }
  } else if constexpr (HasPartitions<Answer>) {
    const std::optional<std::string> name = topics->NameOf(answer);
    for (Answer& other : *list) {
      if (topics->NameOf(other) != name) continue;
      std::ranges::move(answer.partitions, std::back_inserter(other.partitions));
      return;
    }
  }
  list->push_back(std::move(answer));
}

// Moves the parts for which `decide` returns a code from a request to a response.
class PartFilter {
 public:
  using Decide = absl::FunctionRef<std::optional<ErrorCode>(const TopicPartition&)>;

  PartFilter(TopicFinder* topics, int16_t version, Decide decide)
      : topics_(topics), version_(version), decide_(decide) {}

  template <typename Request, typename Response>
  void Filter(Request* request, Response* refused) const {
    VisitLists(*request, [&]<typename Element>(std::vector<Element>& elements, AclResource type) {
      auto& answers = ResultsFor<Element>(*refused);
      if constexpr (IsGroupOfTopics<Element>) {
        for (Element& group : elements) {
          auto& answer = answers.emplace_back();
          answer.group_id = group.group_id;
          if (group.topics.has_value()) FilterTopics(&*group.topics, &answer.topics);
        }
      } else if (type == AclResource::kTopic || requires { request->resources; }) {
        FilterTopics(&elements, &answers);
      }
    });
  }

 private:
  template <typename Topic, typename Answer>
  void FilterTopics(std::vector<Topic>* topics, std::vector<Answer>* refused) const {
    for (Topic& topic : std::exchange(*topics, {})) {
      if (Keeps(&topic, refused)) topics->push_back(std::move(topic));
    }
  }

  template <typename Topic, typename Answer>
  bool Keeps(Topic* topic, std::vector<Answer>* refused) const {
    if constexpr (requires { topic->type; }) {
      if (topic->type != ResourceType::kTopic) return true;
    }
    TopicPartition part = {topics_->NameOf(*topic).value_or(""), kWholeTopic};
    if constexpr (!HasPartitions<Topic>) {
      const std::optional<ErrorCode> code = decide_(part);
      if (code.has_value()) Refuse(*topic, *code, refused);
      return !code.has_value();
    } else if constexpr (requires(Answer answer) { answer.partitions[0].error_code; }) {
      auto all = std::exchange(topic->partitions, {});
      Topic one = *topic;
      for (auto& partition : all) {
        part.partition = IndexOf(partition);
        if (const std::optional<ErrorCode> code = decide_(part)) {
          one.partitions = {std::move(partition)};
          Refuse(one, *code, refused);
        } else {
          topic->partitions.push_back(std::move(partition));
        }
      }
      return all.empty() || !topic->partitions.empty();
    } else {
      return true;
    }
  }

  template <typename Partition>
  static int32_t IndexOf(const Partition& partition) {
    if constexpr (std::is_integral_v<Partition>) {
      return partition;
    } else {
      return partition.index;
    }
  }

  template <typename Topic, typename Answer>
  void Refuse(const Topic& topic, ErrorCode code, std::vector<Answer>* refused) const {
    auto answer = RefusedPart<Answer>(topic, code);
    ErrorSetter(version_, code).Field(answer);
    MergeAnswer(std::move(answer), topics_, refused);
  }

  TopicFinder* const topics_;
  const int16_t version_;
  const Decide decide_;
};

template <typename Request, typename Response>
void RefusePartsAs(const PartFilter& filter, absl::Duration max_wait, TopicFinder* topics,
                   Exchange* exchange) {
  Request request;
  Response refused;
  if (!exchange->Decode(&request)) return;
  filter.Filter(&request, &refused);
  if constexpr (requires { request.max_wait_ms; }) {
    const absl::Duration wait = std::min(max_wait, absl::Milliseconds(request.max_wait_ms));
    request.max_wait_ms = static_cast<int32_t>(absl::ToInt64Milliseconds(wait));
  }
  if constexpr (requires { request.acks; }) {
    if (request.acks == 0) exchange->CloseInsteadOfAnswer();  // the only way to signal an error
  }
  exchange->Replace(request);
  exchange->ChangeResponse<Response>([request, refused, topics](Response* response) mutable {
    VisitLists(request, [&]<typename Element>(const std::vector<Element>&, AclResource) {
      for (auto& answer : std::exchange(ResultsFor<Element>(refused), {})) {
        MergeAnswer(std::move(answer), topics, &ResultsFor<Element>(*response));
      }
    });
  });
}

}  // namespace

std::vector<TopicPartition> PartsOf(const Exchange& exchange, TopicFinder* topics) {
  std::vector<TopicPartition> parts;
  const auto add = [&parts](const TopicPartition& part) -> std::optional<ErrorCode> {
    parts.push_back(part);
    return std::nullopt;
  };
  const PartFilter filter(topics, exchange.version(), add);
  VisitServed(exchange.api().key,
              [&]<typename Request, typename Response>(Served<Request, Response>) {
                Request request;
                if (!exchange.Decode(&request)) return;
                if constexpr (MayHaveParts<Request>) {
                  Response unused;
                  filter.Filter(&request, &unused);
                }
                if (parts.empty()) parts.push_back({"", kWholeTopic});
              });
  return parts;
}

void RefuseParts(const PartErrors& errors, absl::Duration max_wait, TopicFinder* topics,
                 Exchange* exchange) {
  const auto find = [&errors](const TopicPartition& part) -> std::optional<ErrorCode> {
    const auto found = errors.find(part);
    return found == errors.end() ? std::nullopt : std::optional(found->second);
  };
  const PartFilter filter(topics, exchange->version(), find);
  VisitServed(exchange->api().key,
              [&]<typename Request, typename Response>(Served<Request, Response>) {
                if constexpr (MayHaveParts<Request>) {
                  RefusePartsAs<Request, Response>(filter, max_wait, topics, exchange);
                }
              });
}

}  // namespace eventlog::inline v1::kafka
