// Input: two Protobuf schemas, separated by "@@". Each is parsed as text or, if it starts with
// 0x0a (the tag of a descriptor's name), as a serialized FileDescriptorProto. A schema must not be
// incompatible with itself.
#include <string>

#include "absl/strings/escaping.h"
#include "system/fuzz/target.h"
#include "test_broker/registry/protobuf_compatibility.h"
#include "test_broker/registry/protobuf_parser.h"

namespace eventlog::test {
namespace {

absl::StatusOr<kafka::ProtobufSchema> ParseTextOrDescriptor(std::string_view input) {
  if (!input.starts_with('\x0a')) return kafka::ParseProtobuf(input);
  return kafka::ParseProtobuf(absl::Base64Escape(std::string(input)));
}

}  // namespace

FUZZ_TARGET(protobuf_schema) {
  EVENTLOG_ASSERT(kafka::ProtobufIdentity(input).size() <= 2 * input.size());
  const std::size_t middle = input.find("@@");
  const auto reader = ParseTextOrDescriptor(input.substr(0, middle));
  const auto writer =
      ParseTextOrDescriptor(middle == std::string_view::npos ? input : input.substr(middle + 2));
  if (!reader.ok() || !writer.ok()) return Outcome::kRejected;
  kafka::CheckReads(*reader, *writer).IgnoreError();
  EVENTLOG_ASSERT(!absl::IsFailedPrecondition(kafka::CheckReads(*reader, *reader)));
  return Outcome::kDecoded;
}

}  // namespace eventlog::test
