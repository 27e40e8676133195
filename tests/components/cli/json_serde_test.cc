// JsonSerde. It is tested with the CLI, which also needs nlohmann json.
#include "eventlog/json_serde.h"

#include <cmath>
#include <map>
#include <set>

#include "components/event_store/stores.h"

namespace eventlog::test {
namespace {

template <typename T>
bool Fits(std::string_view json) {
  return JsonSerde<T>::Deserialize(json).ok();
}

TEST_CASE("JsonSerde rejects a number that does not fit") {
  CHECK(Fits<int32_t>("-2147483648"));
  CHECK(Fits<int32_t>("20.0"));
  CHECK(Fits<uint64_t>("18446744073709551615"));
  CHECK(Fits<float>("0.1"));
  CHECK(Fits<std::set<int>>("[3,1,2,1]"));
  CHECK_FALSE(Fits<int32_t>("5000000000"));
  CHECK_FALSE(Fits<int32_t>("19.99"));
  CHECK_FALSE(Fits<uint32_t>("-1"));
  CHECK_FALSE(Fits<uint64_t>("-1"));
  CHECK_FALSE(Fits<int64_t>("9223372036854775808"));
  CHECK_FALSE(Fits<int64_t>("-9223372036854775809"));
  CHECK_FALSE(Fits<float>("1e300"));
  CHECK_FALSE(Fits<std::set<uint8_t>>("[1,257]"));
  using Sizes = std::map<std::string, std::vector<int8_t>>;
  CHECK_THAT(JsonSerde<Sizes>::Deserialize(R"({"a":[1,200]})").status().ToString(),
             Catch::Contains("\"/a/1\""));
}

struct Sample {
  double value = 0;
  std::string unit = {};
  NLOHMANN_DEFINE_TYPE_INTRUSIVE(Sample, value)
};
struct Measured {
  static constexpr std::string_view kType = "Measured";
  std::vector<Sample> samples = {};
  std::optional<int> sensor = {};
  int64_t fee = 0;
  NLOHMANN_DEFINE_TYPE_INTRUSIVE(Measured, samples)
  using Serde = JsonSerde<Measured>;
};

TEST_CASE("an event that JSON cannot hold, or whose member is not listed, is not stored") {
  const OpenStore open;
  Must(open.store.Append({EncodeEvent("a", Measured{{{1.5}}})}));
  for (const Measured& event : {Measured{{{std::nan("")}}}, Measured{{{1.5, "m"}}},
                                Measured{.sensor = 0}, Measured{.fee = 7}}) {
    CHECK(absl::IsInvalidArgument(open.store.Append({EncodeEvent("a", event)}).status()));
  }
  CHECK(ReadAll(open.store).size() == 1);
}

}  // namespace
}  // namespace eventlog::test
