// Seeds of the messages and calls of a remote log.
#include <string>

#include "remote/client/session_keeper.h"
#include "system/fuzz/corpus.h"

namespace eventlog::test {
namespace {

template <auto kCall, typename... Arguments>
std::string CallWith(const Arguments&... arguments) {
  std::string call = remote::BeginCall({});
  remote::CallTraits<kCall>::Encode(&call, arguments...);
  return call;
}

// With empty arguments.
template <auto... kCalls>
std::vector<std::string> EveryCall(remote::calls::List<kCalls...>) {
  return {std::apply([](const auto&... each) { return CallWith<kCalls>(each...); },
                     typename remote::CallTraits<kCalls>::Arguments())...};
}

}  // namespace

void AddRemoteSeeds(std::map<std::string, Corpus>* corpora) {
  namespace calls = remote::calls;
  using Elements = remote::WriteElements;
  const remote::TopicRef topic = {"t", 0};
  const ProducerRecord record = {.key = "k", .value = "v"};
  const Elements write = {{topic},
                          {Elements::Append{0, record}, Elements::Commit{{"g"}, {"t", 0, 1}},
                           Elements::Version{0, "k", 0}}};
  const remote::ConsumerImage reader = {3, {.topics = {"t"}}, {}, {{{"t", 0}, 0, 1}}};
  const remote::ClientImage image = {
      {reader}, {{4, {"x", {"t"}}}}, {{7, "x", topic, 0, {}, {{0, 1}}}}, {{"g", 1}}};
  std::vector<std::string> seeds = EveryCall(remote::AllCalls());
  seeds.insert(seeds.end(),
               {CallWith<calls::Write>(write), CallWith<calls::SendAll>(write),
                CallWith<calls::Append>(topic, record), CallWith<calls::Resume>(image),
                CallWith<calls::NewConsumer>(reader), CallWith<calls::Poll>(1),
                CallWith<calls::SeekAll>(1, OffsetSpec::Last(1)), CallWith<calls::TakeJobs>(2),
                CallWith<calls::History>(topic, "k", 0), CallWith<calls::PurgeJobs>(topic, "w")});
  for (const remote::Request& request : std::vector<remote::Request>{
           remote::Open{1, 1, absl::Seconds(1)}, remote::Piece{0, 1, 1, 5, 0, "abc"},
           remote::Watch{0, 1, true, 0, {{7}, {1, 2}}, {3}}, remote::Leave{0, true}}) {
    seeds.push_back(remote::EncodeMessage(request));
  }
  Corpus& corpus = (*corpora)["remote_message"];
  for (const std::string& seed : seeds) corpus["seed-" + std::to_string(corpus.size())] = seed;
}

}  // namespace eventlog::test
