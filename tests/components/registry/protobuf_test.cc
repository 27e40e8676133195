// Protobuf parsing and compatibility.
#include <string>
#include <tuple>
#include <utility>

#include "absl/strings/str_replace.h"
#include "fmt/format.h"
#include "support/catch.h"
#include "test_broker/registry/protobuf_compatibility.h"
#include "test_broker/registry/protobuf_parser.h"

namespace eventlog::kafka {
namespace {

// Each descriptor is the FileDescriptorProto that protoc generates for the text before it.
constexpr char kOrderProto[] = R"(
syntax = "proto3";
package shop;
import "google/protobuf/timestamp.proto";
enum State { NEW = 0; }
message Order {
  message Line { sint32 count = 1; }
  optional int32 id = 1;
  map<string, Line> lines = 2;
  oneof payment { string card = 3; fixed64 account = 4; }
  State state = 5;
  google.protobuf.Timestamp time = 6;
  repeated double prices = 7;
}
)";
constexpr char kOrderDescriptor[] =
    "CgdhLnByb3RvEgRzaG9wGh9nb29nbGUvcHJvdG9idWYvdGltZXN0YW1wLnByb3RvIrQCCgVPcmRlchIPCgJpZBgBIAEo"
    "BUgBiAEBEiUKBWxpbmVzGAIgAygLMhYuc2hvcC5PcmRlci5MaW5lc0VudHJ5Eg4KBGNhcmQYAyABKAlIABIRCgdhY2Nv"
    "dW50GAQgASgGSAASGgoFc3RhdGUYBSABKA4yCy5zaG9wLlN0YXRlEigKBHRpbWUYBiABKAsyGi5nb29nbGUucHJvdG9i"
    "dWYuVGltZXN0YW1wEg4KBnByaWNlcxgHIAMoARocCgRMaW5lEhQKBWNvdW50GAEgASgRUgVjb3VudBpKCgpMaW5lc0Vu"
    "dHJ5EhAKA2tleRgBIAEoCVIDa2V5EiYKBXZhbHVlGAIgASgLMhAuc2hvcC5PcmRlci5MaW5lUgV2YWx1ZToCOAFCCQoH"
    "cGF5bWVudEIFCgNfaWQqEAoFU3RhdGUSBwoDTkVXEABiBnByb3RvMw==";
constexpr char kScalarsProto[] = R"(
syntax = "proto2";
message All {
  required double a = 1; optional float b = 2; repeated int64 c = 3; optional uint64 d = 4;
  optional int32 e = 5; optional fixed64 f = 6; optional fixed32 g = 7; optional bool h = 8;
  optional string i = 9; optional bytes j = 10; optional uint32 k = 11; optional sfixed32 l = 12;
  optional sfixed64 m = 13; optional sint32 n = 14; optional sint64 o = 15;
}
)";
constexpr char kScalarsDescriptor[] =
    "CgdiLnByb3RvIqoBCgNBbGwSCQoBYRgBIAIoARIJCgFiGAIgASgCEgkKAWMYAyADKAMSCQoBZBgEIAEoBBIJCgFlGAUg"
    "ASgFEgkKAWYYBiABKAYSCQoBZxgHIAEoBxIJCgFoGAggASgIEgkKAWkYCSABKAkSCQoBahgKIAEoDBIJCgFrGAsgASgN"
    "EgkKAWwYDCABKA8SCQoBbRgNIAEoEBIJCgFuGA4gASgREgkKAW8YDyABKBI=";

absl::Status ProtoChange(const std::string& before, const std::string& after) {
  const auto writer = ParseProtobuf(before);
  const auto reader = ParseProtobuf(after);
  REQUIRE(writer.status() == absl::OkStatus());
  REQUIRE(reader.status() == absl::OkStatus());
  return CheckReads(*reader, *writer);
}

std::string MessageWith(const std::string& body) {
  return "message A {} message B {} enum E { X = 0; } message M { " + body + " }";
}

void CheckProtoRejects(const std::string& before, const std::string& after,
                       const std::string& difference) {
  INFO(before << "\n" << after);
  const absl::Status status = ProtoChange(before, after);
  CHECK(absl::IsFailedPrecondition(status));
  CHECK_THAT(std::string(status.message()), Catch::Contains(difference));
}

TEST_CASE("Protobuf scalars are interchangeable only within their group", "[kafka]") {
  const std::pair<std::string, int> scalars[] = {
      {"int32", 0},   {"int64", 0},    {"uint32", 0},  {"uint64", 0},
      {"bool", 0},    {"E", 0},        {"sint32", 1},  {"sint64", 1},
      {"string", 2},  {"bytes", 2},    {"fixed32", 3}, {"sfixed32", 3},
      {"fixed64", 4}, {"sfixed64", 4}, {"float", 5},   {"double", 6}};
  for (const auto& [before, old_group] : scalars) {
    for (const auto& [after, group] : scalars) {
      INFO(before << " " << after);
      CHECK(ProtoChange(MessageWith(before + " a = 1;"), MessageWith(after + " a = 1;")).code() ==
            (group == old_group ? absl::StatusCode::kOk : absl::StatusCode::kFailedPrecondition));
    }
  }
}

TEST_CASE("incompatible Protobuf changes are rejected with Confluent's name", "[kafka]") {
  const std::tuple<std::string, std::string, std::string> changes[] = {
      {"int32 a = 1;", "string b = 0x1;",
       "M.b: the type changed from int32 to string (FIELD_SCALAR_KIND_CHANGED)"},
      {"int32 a = 8;", "float a = 010;", "FIELD_SCALAR_KIND_CHANGED"},
      {"message N {}", "enum N { Y = 0; }", "M.N: the message was removed (MESSAGE_REMOVED)"},
      {"message N { bool a = 1; }", "message N { bytes a = 1; }", "M.N.a: "},
      {"bytes a = 1;", "A a = 1;", "FIELD_KIND_CHANGED"},
      {"int64 a = 1;", "google.protobuf.Timestamp a = 1;", "FIELD_KIND_CHANGED"},
      {"repeated A a = 1;", "map<string, A> a = 1;", "FIELD_KIND_CHANGED"},
      {"map<int32, A> a = 1;", "map<string, A> a = 1;", "FIELD_SCALAR_KIND_CHANGED"},
      {"map<int32, A> a = 1;", "map<int32, B> a = 1;", "FIELD_NAMED_TYPE_CHANGED"},
      {"A a = 1;", "B a = 1;", "FIELD_NAMED_TYPE_CHANGED"},
      {"A a = 1;", "message A {} A a = 1;", "FIELD_NAMED_TYPE_CHANGED"},
      {"", "required A a = 1;", "REQUIRED_FIELD_ADDED"},
      {"required A a = 1;", "", "REQUIRED_FIELD_REMOVED"},
      {"optional E a = 1;", "repeated E a = 1;", "FIELD_NUMERIC_LABEL_CHANGED"},
      {"oneof o { A a = 1; }", "oneof o { B a = 1; }", "FIELD_NAMED_TYPE_CHANGED"},
      {"oneof o { A a = 1; B b = 2; }", "oneof o { A a = 1; }", "ONEOF_FIELD_REMOVED"},
      {"oneof o { A a = 1; B b = 2; }", "oneof p { A a = 1; }", "ONEOF_FIELD_REMOVED"},
      {"oneof o { A a = 1; } oneof p { B b = 2; }", "oneof o { A a = 1; B b = 2; }",
       "FIELD_MOVED_TO_EXISTING_ONEOF"},
      {"int32 a = 1;", "oneof o { string a = 1; }", "FIELD_SCALAR_KIND_CHANGED"},
      {"A a = 1; B b = 2;", "oneof o { A a = 1; B b = 2; }", "MULTIPLE_FIELDS_MOVED_TO_ONEOF"},
      {"oneof o { A a = 1; } B b = 2;", "oneof o { A a = 1; B b = 2; }",
       "FIELD_MOVED_TO_EXISTING_ONEOF"},
      {"oneof o { A a = 1; } B b = 2;", "oneof p { A a = 1; B b = 2; }",
       "FIELD_MOVED_TO_EXISTING_ONEOF"}};
  for (const auto& [before, after, difference] : changes)
    CheckProtoRejects(MessageWith(before), MessageWith(after), difference);
  CheckProtoRejects("package a; message M {}", "package a; message N {}", "MESSAGE_REMOVED");
  CheckProtoRejects("package a; message M {}", "package b; message M {}", "PACKAGE_CHANGED");
}

TEST_CASE("compatible Protobuf changes are accepted", "[kafka]") {
  const std::pair<std::string, std::string> changes[] = {
      {"int32 a = 1;", "int32 b = 1; string c = 2;"},
      {"int32 a = 1;", "reserved 1; string a = 2;"},
      {"int32 a = 1;", "repeated int32 a = 1;"},
      {"optional string a = 1; optional A b = 2;", "repeated string a = 1; repeated A b = 2;"},
      {"A a = 1;", "message A {} .A a = 1;"},
      {"google.type.Date a = 1;", "google.type.Date a = 1; string b = 2;"},
      {"M next = 1; message N {}", "message O {} message N {} M next = 1;"},
      {"enum F { Y = 0; } F a = 1; enum G { Z = 0; }", "enum F { W = 1; } E a = 1;"},
      {"message AEntry { option map_entry = true; bool key = 1; A value = 2; } "
       "repeated AEntry a = 1;",
       "map<bool, A> a = 1;"},
      {"oneof o { A a = 1; }", "oneof o { A a = 1; B b = 2; }"},
      {"oneof o { A a = 1; B b = 2; }", ""},
      {"oneof o { A a = 1; B b = 2; }", "oneof o { A a = 1; } B b = 2;"},
      {"oneof o { A a = 1; B b = 2; }", "oneof p { A a = 1; B b = 2; }"},
      {"A a = 1;", "oneof o { A a = 1; B b = 2; }"}};
  for (const auto& [before, after] : changes) {
    INFO(before << " " << after);
    CHECK(ProtoChange(MessageWith(before), MessageWith(after)) == absl::OkStatus());
  }
}

TEST_CASE("the types that Confluent's registry predefines need no reference", "[kafka]") {
  const std::string money = MessageWith("google.type.Money a = 1;");
  CHECK(ProtoChange(money, MessageWith("optional .google.type.Money a = 1;")).ok());
  CHECK(ProtoChange(MessageWith("int32 a = 1;"), MessageWith("google.type.Month a = 1;")).ok());
  CheckProtoRejects(money, MessageWith("confluent.type.Decimal a = 1;"), "NAMED_TYPE_CHANGED");
}

TEST_CASE("a Protobuf change that cannot be decided is unchecked", "[kafka]") {
  const std::pair<std::string, std::string> changes[] = {
      {MessageWith("one.Type a = 1;"), MessageWith("other.Type a = 1;")},
      {MessageWith("int32 a = 1;"), MessageWith("other.Type a = 1;")}};
  for (const auto& [before, after] : changes) {
    INFO(before << " " << after);
    CHECK(absl::IsUnimplemented(ProtoChange(before, after)));
  }
}

TEST_CASE("the Protobuf parser skips comments, options, services and extensions", "[kafka]") {
  const std::string text = R"(
    edition = "2024";  // message Commented {
    import public 'a;b.proto';
    option (file) = { list: [1, 2]; text: "}\";" };;
    service S { rpc Call(M) returns (stream M) { option deprecated = true; } }
    extend M { int32 more = 100; }
    export message /* } */ M {
      option (a.b).c = -1.5e3;
      extensions 100 to max [verification = UNVERIFIED];
      local enum E { option allow_alias = true; X = 0 [(a) = "}"]; }
      oneof o { option (a) = true; string message = 2; }
      int32 last = 1 [default = -1, (a) = { b: [']'] }];
    };)";
  CHECK(ProtoChange(text, "message M { bool last = 1; }") == absl::OkStatus());
  CheckProtoRejects(text, "message M { string last = 1; }", "FIELD_SCALAR_KIND_CHANGED");
}

TEST_CASE("a Protobuf schema that cannot be parsed is unchecked unless it is blank", "[kafka]") {
  CHECK(absl::IsInvalidArgument(ParseProtobuf(" \n").status()));
  std::string deep;
  for (int i = 0; i < 50'000; ++i) deep += "message M {";
  const std::string texts[] = {"message M {",
                               "message M {} }",
                               "message M {} /*",
                               "message M {} 'a\\",
                               "message M {} message M {}",
                               "package " + std::string(600, 'a') + "; message M {}",
                               MessageWith("int32 a = 1; int32 b = 1;"),
                               MessageWith("int32 a = 1x;"),
                               MessageWith("optional group G = 1 {}"),
                               std::string(kOrderDescriptor).substr(0, 100),
                               deep + std::string(50'000, '}')};
  for (const std::string& text : texts) {
    INFO(text.substr(0, 100));
    CHECK(absl::IsUnimplemented(ParseProtobuf(text).status()));
  }
  CHECK(absl::IsUnimplemented(ParseProtobuf("message M {}", {{"a.proto", "{"}}).status()));
}

TEST_CASE("whitespace and comments do not change the identity of a Protobuf schema", "[kafka]") {
  CHECK(ProtobufIdentity("message M{int32 a=1;}") ==
        ProtobufIdentity("// M\nmessage M {\n  int32 a = 1; /* a */\n}\n"));
  const std::pair<const char*, const char*> different[] = {
      {"message M { a bc = 1; }", "message M { ab c = 1; }"},
      {"option a = '// b';", "option a = '//  b';"},
      {"message M {} /* a", "message M {} /* b"},
      {"Cg//AAAA", "Cg//AAAB"}};
  for (const auto& [one, other] : different)
    CHECK(ProtobufIdentity(one) != ProtobufIdentity(other));
}

TEST_CASE("a FileDescriptorProto is equivalent to its .proto text", "[kafka]") {
  CHECK(ProtoChange(kOrderProto, kOrderDescriptor) == absl::OkStatus());
  CHECK(ProtoChange(kOrderDescriptor, kOrderProto) == absl::OkStatus());
  CHECK(ProtoChange(kScalarsProto, kScalarsDescriptor) == absl::OkStatus());
  CHECK(ProtoChange(kScalarsDescriptor, kScalarsProto) == absl::OkStatus());
  const auto order = [](const char* from, const char* to) {
    return absl::StrReplaceAll(kOrderProto, {{from, to}});
  };
  CheckProtoRejects(kOrderDescriptor, order("sint32", "int32"), "Order.Line.count: ");
  CheckProtoRejects(kOrderDescriptor, order("<string", "<bool"), "FIELD_SCALAR_KIND_CHANGED");
  CheckProtoRejects(kOrderDescriptor, order("optional", "repeated"), "NUMERIC_LABEL_CHANGED");
  CheckProtoRejects(kOrderDescriptor, order("string card = 3;", ""), "ONEOF_FIELD_REMOVED");
  CheckProtoRejects(kOrderDescriptor, order("Timestamp", "Duration"), "NAMED_TYPE_CHANGED");
  CheckProtoRejects(kScalarsDescriptor, "message All {}", "REQUIRED_FIELD_REMOVED");
  CHECK(ProtoChange(kOrderDescriptor, order("State state", "repeated State state")).ok());
}

TEST_CASE("referenced Protobuf messages are compared recursively, without packages", "[kafka]") {
  const auto before =
      ParseProtobuf("message M { shop.Order order = 1; }", {{"order.proto", kOrderDescriptor}});
  const auto change = [&before](const char* type) {
    const auto after = ParseProtobuf(
        "message M { store.Order order = 1; }",
        {{"order.proto", absl::StrReplaceAll(kOrderProto, {{"shop", "store"}, {"sint32", type}})}});
    REQUIRE((before.ok() && after.ok()));
    return CheckReads(*after, *before);
  };
  CHECK(change("sint64") == absl::OkStatus());
  CHECK(absl::IsFailedPrecondition(change("string")));
}

TEST_CASE("a long chain of Protobuf messages is compared to its end", "[kafka]") {
  std::string chain;
  for (int i = 0; i < 5000; ++i) chain += fmt::format("message M{} {{ M{} m = 1; }}", i, i + 1);
  CheckProtoRejects(chain + "message M5000 { bool a = 1; }",
                    chain + "message M5000 { float a = 1; }", "M5000.a: ");
}

}  // namespace
}  // namespace eventlog::kafka
