#include "eventlog/serde.h"

#include <deque>
#include <map>
#include <set>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "absl/strings/escaping.h"
#include "core/client/own_serdes.h"
#include "support/catch.h"

namespace eventlog::test {
namespace {

enum class Color : uint16_t { kRed = 258 };

struct Line {
  std::string sku;
  std::optional<uint8_t> count;
  using Serde = MembersSerde<&Line::sku, &Line::count>;
  bool operator==(const Line&) const = default;
};
struct LongerLine : Line {
  int more = 0;
};
struct PricedLine : Line {
  int cents = 0;
  using Serde = MembersSerde<&PricedLine::sku, &PricedLine::cents, &PricedLine::count>;
};
struct Unit {
  struct Serde {
    static void Serialize(const Unit& /*value*/, std::string* out) { out->append("()"); }
    static absl::StatusOr<Unit> Deserialize(std::string_view /*bytes*/) { return Unit(); }
  };
  bool operator==(const Unit&) const = default;
};
static_assert(!Serializable<LongerLine> && !Serializable<std::vector<LongerLine>>);
static_assert(!Serializable<std::string_view> && !Serializable<int*>);

// Returns the encoding in hexadecimal, after checking that it decodes to the value.
template <typename T>
std::string RoundTrip(const T& value) {
  const absl::StatusOr<T> decoded = SerdeFor<T>::Deserialize(ToBytes(value));
  CHECK((decoded.ok() && *decoded == value));
  return absl::BytesToHexString(ToBytes(value));
}

template <typename T>
bool Rejects(std::string_view bytes) {
  return absl::IsInvalidArgument(SerdeFor<T>::Deserialize(bytes).status());
}

TEST_CASE("standard types have the documented encodings") {
  CHECK(RoundTrip(int32_t{-2}) == "fffffffe");
  CHECK(RoundTrip(uint64_t{258}) == "0000000000000102");
  CHECK(RoundTrip(int16_t{-2}) == "fffe");
  CHECK(RoundTrip(Color::kRed) == "0102");
  CHECK(RoundTrip(std::optional<std::string>()) == "00");
  CHECK(RoundTrip(std::optional<std::string>("")) == "01");
  CHECK(RoundTrip(std::variant<std::monostate, bool, std::string>(std::string("a"))) == "0261");
  CHECK(RoundTrip(std::vector<uint8_t>{1, 2}) == "0102");
  CHECK(RoundTrip(std::vector<bool>{true}) == "0000000101");
  CHECK(RoundTrip(std::vector<std::string>{"", "a"}) == "000000000000000161");
  CHECK(RoundTrip(std::set<std::string>{"a"}) == "0000000161");
  CHECK(RoundTrip(std::tuple('a', true)) == "00000001610000000101");
  CHECK(RoundTrip(std::array{'a', 'b'}) == "00000001610000000162");
  CHECK(RoundTrip(std::map<char, bool>{{'a', true}}) == "0000000a00000001610000000101");
  CHECK(RoundTrip(Line{"a", 2}) == "0000000161000000020102");
  CHECK(RoundTrip(absl::FromUnixNanos(1'000'000'002)) == "000000000000000100000002");
  CHECK(RoundTrip(absl::Nanoseconds(-1)) == "0000000000000000ffffffff");
  CHECK(RoundTrip(absl::InfiniteFuture()) == "7fffffffffffffff00000000");
  CHECK(RoundTrip(absl::InfinitePast()) == "800000000000000000000000");
  CHECK(RoundTrip(std::chrono::sys_seconds(std::chrono::seconds(3))) == "0000000000000003");
  CHECK(RoundTrip(std::unordered_set<char>{'a', 'b'}) == "6162");
  CHECK(RoundTrip(std::unordered_set<char>{'b', 'a'}) == "6162");
  RoundTrip(std::unordered_map<std::string, std::vector<Line>>{{"a", {{"b", {}}}}, {"c", {}}});
}

TEST_CASE("malformed encodings of standard types are rejected") {
  CHECK(Rejects<uint16_t>("x"));
  CHECK(Rejects<absl::Time>("12345678"));
  CHECK(Rejects<std::optional<bool>>(""));
  CHECK(Rejects<std::variant<bool, char>>("\2x"));
  CHECK(Rejects<std::vector<std::string>>("\x7f\xff\xff\xff"));
  CHECK(Rejects<std::pair<char, char>>(ToBytes(std::tuple('a'))));
  CHECK(Rejects<std::pair<char, char>>(ToBytes(std::tuple('a', 'b', 'c'))));
}

TEST_CASE("an application's own Serde for a standard type takes precedence") {
  CHECK(ToBytes(std::deque<bool>(3)) == "3");
}

TEST_CASE("a nested Serde may be handwritten, or list inherited members") {
  CHECK(RoundTrip(Unit()) == "2829");
  CHECK(RoundTrip(PricedLine{{"a"}, 7}) == "000000016100000004000000070000000100");
}

}  // namespace
}  // namespace eventlog::test
