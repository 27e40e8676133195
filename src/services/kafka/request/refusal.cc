#include "kafka/request/refusal.h"

#include <utility>

#include "kafka/protocol/requests.h"

namespace eventlog::inline v1::kafka {
namespace {

// Returns a response with an error entry for each element of the request, and clears the request's
// lists.
template <typename Request, typename Response>
Response RefuseEach(Request* request, ErrorCode code) {
  Response refused;
  VisitLists(*request, [&]<typename Element>(std::vector<Element>& elements, AclResource /*type*/) {
    auto& answers = ResultsFor<Element>(refused);
    using Answer = typename std::remove_reference_t<decltype(answers)>::value_type;
    for (const Element& element : elements) {
      answers.push_back(RefusedPart<Answer>(element, code));
    }
    elements.clear();
  });
  return refused;
}

template <typename Request, typename Response>
bool RefuseAs(Exchange* exchange, ErrorCode code) {
  Request request;
  if (!exchange->Read(&request)) return true;
  if constexpr (requires { request.acks; }) {
    // With acks=0 there is no response, so closing the connection is the only way to signal an
    // error.
    if (request.acks == 0) return exchange->Close(), true;
  }
  Response refused = RefuseEach<Request, Response>(&request, code);
  if constexpr (requires { refused.api_keys; }) return false;
  if constexpr (requires { refused.brokers; }) {
    if constexpr (requires { refused.topics; }) {
      if (!request.topics.has_value()) request.topics.emplace();  // null would mean all topics
      exchange->Replace(request);
      exchange->ChangeResponse<Response>(
          [topics = refused.topics](Response* response) { response->topics = topics; });
    }
    return false;
  }
  exchange->Answer(std::move(refused));
  return true;
}

}  // namespace

bool RefuseWhole(Exchange* exchange, ErrorCode code) {
  exchange->SetError(code);
  bool is_answered = false;
  VisitServed(exchange->api().key,
              [&]<typename Request, typename Response>(Served<Request, Response>) {
                is_answered = RefuseAs<Request, Response>(exchange, code);
              });
  return is_answered;
}

}  // namespace eventlog::inline v1::kafka
