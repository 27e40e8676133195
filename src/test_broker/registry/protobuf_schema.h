// The parts of a Protobuf schema that determine its compatibility.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace eventlog::inline v1::kafka {

// Limits that bound the stack and the work. A schema that exceeds one is unchecked.
inline constexpr int kMaxProtobufNesting = 32;  // of messages, including the parts of the package
inline constexpr std::size_t kMaxProtobufNameBytes = 512;
inline constexpr std::size_t kMaxProtobufMessages = 100'000;

struct ProtobufType {
  // The scalar types of one kind are interchangeable.
  enum class Kind {
    kUnresolved,
    kMessage,
    kVarint,  // int32, int64, uint32, uint64, bool and enums
    kZigZag,  // sint32 and sint64
    kBytes,   // string and bytes
    kFixed32,
    kFixed64,
    kFloat,
    kDouble,
  };

  std::string name = {};  // as written
  Kind kind = Kind::kUnresolved;
  std::size_t message = 0;  // for kMessage, an index into ProtobufSchema::messages
};

struct ProtobufField {
  enum class Label { kImplicit, kOptional, kRequired, kRepeated };

  std::string name = {};
  Label label = Label::kImplicit;
  ProtobufType type = {};                 // of the values, for a map
  std::optional<ProtobufType> key = {};   // of a map
  std::optional<std::size_t> oneof = {};  // an index into ProtobufMessage::oneofs
};

// A message, or a file. A file has no fields, and its top-level types are its nested types.
struct ProtobufMessage {
  std::string name = {};     // includes enclosing messages, but not the package; empty for a file
  std::string package = {};  // set only for a file
  bool is_map_entry = false;
  bool is_well_known = false;                     // predefined without its fields
  std::map<uint64_t, ProtobufField> fields = {};  // by number
  std::vector<std::string> oneofs = {};
  std::map<std::string, std::size_t> nested = {};  // indexes into ProtobufSchema::messages
  std::vector<std::string> enums = {};
};

struct ProtobufSchema {
  // The first is the schema's own file. Every message follows the file or message that declares it.
  std::vector<ProtobufMessage> messages = {};
};

}  // namespace eventlog::inline v1::kafka
