#include "kafka/protocol/wire.h"

#include "kafka/protocol/admin_messages.h"
#include "kafka/protocol/cluster_messages.h"
#include "kafka/protocol/group_messages.h"
#include "support/catch.h"

namespace eventlog::kafka {
namespace {

struct Tagged {
  std::string name = {};
  std::vector<int32_t> numbers = {};
  std::optional<int64_t> leader = {};
  void Fields(FieldVisitor& fields) {
    fields(name, numbers);
    fields.Tag(1, leader);
  }
};

// An older version of Tagged, without the tagged field.
struct Older {
  std::string name = {};
  std::vector<int32_t> numbers = {};
  void Fields(FieldVisitor& fields) { fields(name, numbers); }
};

template <typename T>
std::string Encode(T message, int16_t version, bool flexible) {
  std::string bytes;
  Encoder encoder(&bytes, version, flexible);
  encoder.Field(message);
  return bytes;
}

}  // namespace

TEST_CASE("Encoder writes numbers and lengths as the Kafka protocol specifies", "[kafka]") {
  const Tagged message = {"ab", {1, -1}, 5};
  CHECK(Encode(message, 0, false) == std::string("\0\2ab\0\0\0\2\0\0\0\1\xff\xff\xff\xff", 16));
  // Each length is a varint of the length plus one. Then comes one tag, with its number and size.
  CHECK(Encode(message, 0, true) ==
        std::string("\3ab\3\0\0\0\1\xff\xff\xff\xff\1\1\x8\0\0\0\0\0\0\0\5", 23));
}

TEST_CASE("Decoder reads back what Encoder writes", "[kafka]") {
  const bool flexible = GENERATE(false, true);
  const std::string bytes = Encode(Tagged{"name", {7, 8, 9}, 42}, 0, flexible);
  Decoder decoder(bytes, 0, flexible);
  Tagged read;
  decoder.Field(read);
  REQUIRE(decoder.ok());
  CHECK(decoder.left().empty());
  CHECK(read.name == "name");
  CHECK(read.numbers == std::vector<int32_t>{7, 8, 9});
  CHECK(read.leader == (flexible ? std::optional<int64_t>(42) : std::nullopt));
}

TEST_CASE("Decoder skips unknown tagged fields", "[kafka]") {
  const std::string bytes = Encode(Tagged{"name", {1}, 42}, 0, true);
  Decoder decoder(bytes, 0, true);
  Older read;
  decoder.Field(read);
  CHECK(decoder.ok());
  CHECK(decoder.left().empty());
}

TEST_CASE("Decoder rejects a message that is truncated at any byte", "[kafka]") {
  JoinGroupRequest request;
  request.group_id = "group";
  request.protocols = {{"range", {"abc"}}, {"sticky", {""}}};
  const auto version = static_cast<int16_t>(GENERATE(0, 5, 9));
  const bool flexible = version >= api::kJoinGroup.flexible_from;
  const std::string whole = Encode(request, version, flexible);
  for (std::size_t size = 0; size < whole.size(); ++size) {
    Decoder decoder(std::string_view(whole).substr(0, size), version, flexible);
    JoinGroupRequest read;
    decoder.Field(read);
    CHECK_FALSE(decoder.ok());
  }
}

TEST_CASE("strings are limited to 32,767 bytes in flexible versions too", "[kafka]") {
  for (const std::size_t size : {32'767U, 32'768U}) {
    std::string bytes;
    std::string text(size, 'a');
    Encoder(&bytes, 0, /*flexible=*/true)(text);
    Decoder decoder(bytes, 0, /*flexible=*/true);
    decoder(text);
    CHECK(decoder.ok() == (size == 32'767));
  }
}

TEST_CASE("Decoder allocates no memory for an array length that exceeds the input", "[kafka]") {
  const std::string huge = "\x7f\xff\xff\xff";
  Decoder decoder(huge, 0, false);
  std::vector<int32_t> numbers;
  decoder(numbers);
  CHECK_FALSE(decoder.ok());
  CHECK(numbers.capacity() == 0);
}

TEST_CASE("tagged fields count against the element limit of a message", "[kafka]") {
  const std::string message = "\1\1";  // no name, no numbers
  constexpr std::size_t kTags = std::size_t{1} << 18;
  const std::string two = message + std::string("\2\5\0\6\0", 5);
  Decoder few(two, 0, true);
  Tagged read;
  few.Field(read);
  CHECK(few.ok());
  // One tag more than the limit.
  const std::string more = message + "\x81\x80\x10" + std::string(2 * (kTags + 1), '\0');
  Decoder many(more, 0, true);
  many.Field(read);
  CHECK_FALSE(many.ok());
}

}  // namespace eventlog::kafka
