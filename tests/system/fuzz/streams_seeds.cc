// Seeds with the state that streams applications store in a log.
#include <string>

#include "eventlog/serde.h"
#include "eventlog/streams/internal/grouped_table.h"
#include "eventlog/streams/windows.h"
#include "streams/changelog_key.h"
#include "streams/commit_metadata.h"
#include "streams/operator_state.h"
#include "streams/staged_block.h"
#include "system/fuzz/corpus.h"

namespace eventlog::test {

void AddStreamsSeeds(std::map<std::string, Corpus>* corpora) {
  Corpus& state = (*corpora)["streams_state"];
  const Windowed<std::string> window = {"page", absl::FromUnixSeconds(10)};
  const Session<std::string> session = {"user", absl::FromUnixSeconds(10),
                                        absl::FromUnixSeconds(12)};
  state["seed-key"] = std::string(1, '\1') + "key";
  state["seed-window"] = '\2' + ToBytes(window) + ToBytes(int32_t{0});
  state["seed-session"] = '\3' + ToBytes(session);
  state["seed-join"] =
      std::string(1, '\4') + "key" + ToBytes(int64_t{10'000}) + ToBytes(int32_t{1});
  state["seed-short"] = std::string(1, '\3') + "key";
  state["seed-metadata"] =
      '\5' + streams_internal::EncodeCommitMetadata({10'000, {{"windows.time", 9'000}}});
  state["seed-metadata-shapes"] =
      '\5' + streams_internal::EncodeCommitMetadata({10'000, {}, {{"counts", "1m windows"}}});
  std::string sale(1, '\6');
  serde_internal::AppendMember("shop", &sale);
  serde_internal::AppendMember(ToBytes(int64_t{99}), &sale);
  state["seed-sale"] = sale;
  state["seed-sale-cut"] = sale.substr(0, sale.size() - 1);
  state["seed-held"] =
      '\7' + streams_internal::EncodeHeld({.key = "key", .value = "value"}, {{"trace", "1"}});
  state["seed-unjoined"] = '\10' + streams_internal::EncodeUnjoined(true, {"one", "two"});
  state["seed-change"] = '\11' + ToBytes(streams_internal::Change<std::string>{"new", "old"});
  state["seed-held-key"] = std::string("\12key") + ToBytes(int32_t{1});
  std::string block = '\13' + streams_internal::BeginStagedBlock("out", "id");
  streams_internal::AppendToStagedBlock({.key = "key", .headers = {{"trace", "1"}}}, &block);
  state["seed-staged-block"] = block;
}

}  // namespace eventlog::test
