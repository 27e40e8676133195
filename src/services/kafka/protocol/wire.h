// Encodes and decodes Kafka messages from a single field list per message.
//
// A message is a struct whose Fields method lists its fields in wire order, with the versions that
// contain them. `fields` is the visitor:
//
//   void Fields(FieldVisitor& fields) {
//     KAFKA_FIELDS(name, partitions);                  // in every version
//     if (fields.Since(5)) KAFKA_FIELDS(log_start);    // from version 5 on
//     if (fields.UpTo(2)) KAFKA_FIELDS(retention_ms);  // up to version 2
//     fields.Tag(0, leader);                           // a tagged field, which may be missing
//   }
//
// Decoder and Encoder are both FieldVisitors, so they cannot disagree about the layout. They are
// dispatched at run time, because instantiating every message for each visitor takes minutes to
// compile. Integers are big-endian. From some version on, a message is "flexible": lengths are
// varints plus one, and each struct ends with its tagged fields.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/uuid.h"
#include "kafka/protocol/error_code.h"
#include "net/pinned_bytes.h"

namespace eventlog::inline v1::kafka {

using internal::Uuid;

// Visits the fields, and passes their names to visitors that print messages.
#define KAFKA_FIELDS(...) fields.Named(#__VA_ARGS__, __VA_ARGS__)

// A byte array, which is encoded with a 32-bit length prefix. Strings, in contrast, have a 16-bit
// prefix.
template <typename String>
struct BytesOf {
  String bytes = {};
  friend bool operator==(const BytesOf&, const BytesOf&) = default;
};
using Bytes = BytesOf<std::string>;
using BytesInFrame = BytesOf<std::string_view>;  // a view into the request's network frame
// Like Bytes, for large data that consists of several buffers. The response takes ownership of the
// buffers without copying them.
struct BytesInPieces {
  std::vector<net::PinnedBytes> pieces = {};

  std::size_t size() const {
    std::size_t size = 0;
    for (const net::PinnedBytes& piece : pieces) size += piece.bytes.size();
    return size;
  }
  std::string Join() const {
    std::string joined;
    for (const net::PinnedBytes& piece : pieces) joined += piece.bytes;
    return joined;
  }
};

template <typename T>
concept Number = std::is_integral_v<T> || std::is_enum_v<T>;

class FieldVisitor;
template <typename T>
concept HasFields = requires(T& value, FieldVisitor& fields) { value.Fields(fields); };

// Visits the fields of one version of a message. The templates reduce each field to a few virtual
// calls, which subclasses implement.
class FieldVisitor {
 public:
  // `reads` is true for a visitor that decodes, and so sets the fields. Lists are then resized to
  // the element count that the visitor reports.
  FieldVisitor(int16_t version, bool reads) : version_(version), reads_(reads) {}
  virtual ~FieldVisitor() = default;
  FieldVisitor(const FieldVisitor&) = delete;
  FieldVisitor& operator=(const FieldVisitor&) = delete;

  int16_t version() const { return version_; }
  bool Since(int16_t first) const { return version_ >= first; }
  bool UpTo(int16_t last) const { return version_ <= last; }

  template <typename... T>
  void operator()(T&... fields) {
    (Field(fields), ...);
  }
  // Called by KAFKA_FIELDS. `names` lists the names of the fields, such as "group_id, member_id".
  template <typename... T>
  void Named(std::string_view names, T&... fields) {
    names_ = names;
    (Field(fields), ...);
  }

  template <Number T>
  void Field(T& value) {
    auto number = static_cast<int64_t>(value);  // NOLINT(bugprone-signed-char-misuse): a number
    OnNumber(&number, sizeof(T));
    value = static_cast<T>(number);
  }
  void Field(bool& value) { OnBool(&value); }
  void Field(ErrorCode& value) { OnErrorCode(&value); }
  void Field(Uuid& value) { OnUuid(&value); }
  void Field(std::string& value) { Required(Text::kString, &value); }
  void Field(std::string_view& value) { Required(Text::kString, &value); }
  void Field(std::optional<std::string>& value);
  void Field(Bytes& value) { Required(Text::kBytes, &value.bytes); }
  void Field(BytesInFrame& value) { Required(Text::kRecords, &value.bytes); }
  void Field(BytesInPieces& value) { OnPieces(&value); }
  void Field(std::optional<BytesInFrame>& value);
  template <typename T>
  void Field(std::vector<T>& values) {
    int64_t count = std::ssize(values);
    OnArray(&count, /*nullable=*/false);
    Elements(count, &values);
  }
  template <typename T>
  void Field(std::optional<std::vector<T>>& values) {
    int64_t count = values.has_value() ? std::ssize(*values) : -1;
    OnArray(&count, /*nullable=*/true);
    if (reads_) values.reset();
    if (count >= 0) Elements(count, reads_ ? &values.emplace() : &*values);
  }
  template <HasFields T>
  [[gnu::noinline]] void Field(T& value) {
    OnStruct();
    value.Fields(*this);
    OnStructEnd();
  }
  // A struct that may be null.
  template <HasFields T>
  void Field(std::optional<T>& value) {
    const bool is_present = OnPresence(value.has_value());
    if (reads_) value.reset();
    if (!is_present) return;
    if (reads_) value = T{};  // clang 14 rejects emplace() for a nested struct
    Field(*value);
  }
  template <typename T>
  void Tag(uint32_t number, std::optional<T>& value) {
    if (!OnTag(number, value.has_value())) return;
    if (reads_) value.emplace();
    Field(*value);
    OnTagEnd();
  }

 protected:
  enum class Text { kString, kBytes, kRecords };  // kRecords: a producer's record batch

  virtual void OnNumber(int64_t* value, std::size_t bytes) = 0;
  virtual void OnBool(bool* value);
  virtual void OnErrorCode(ErrorCode* code);
  virtual void OnUuid(Uuid* value) = 0;
  // Visits a string or byte array. nullopt represents null, which is valid only if `nullable` is
  // set.
  virtual void OnText(Text kind, bool nullable, std::optional<std::string_view>* text) = 0;
  virtual void OnPieces(BytesInPieces* value);
  // Starts an array. `count` is -1 for a null array. Otherwise the elements are visited next, and
  // then OnArrayEnd is called.
  virtual void OnArray(int64_t* count, bool nullable) = 0;
  virtual void OnArrayEnd() {}
  virtual void OnStruct() {}
  virtual void OnStructEnd() {}
  // Returns whether a nullable struct is present.
  virtual bool OnPresence(bool is_present) { return is_present; }
  // Returns whether the tagged field is present. If so, its value is visited next, and then
  // OnTagEnd is called.
  virtual bool OnTag(uint32_t /*number*/, bool /*has_value*/) { return false; }
  virtual void OnTagEnd() {}

  std::string_view names_;  // comma-separated names of the fields that are visited next

 private:
  template <typename String>
  void Required(Text kind, String* value) {
    std::optional<std::string_view> text = *value;
    OnText(kind, /*nullable=*/false, &text);
    if (reads_ && text.has_value()) *value = String(*text);
  }
  template <typename T>
  void Elements(int64_t count, std::vector<T>* values) {
    if (reads_) {
      values->clear();
      values->resize(static_cast<std::size_t>(count));
    }
    for (T& value : *values) Field(value);
    OnArrayEnd();
  }

  const int16_t version_;
  const bool reads_;
};

// Decodes a message from untrusted bytes. After a failed read, ok() is false, and all later reads
// fail and leave their fields unchanged.
class Decoder final : public FieldVisitor {
 public:
  Decoder(std::string_view bytes, int16_t version, bool flexible)
      : FieldVisitor(version, /*reads=*/true), left_(bytes), flexible_(flexible) {}

  bool ok() const { return ok_; }
  std::string_view left() const { return left_; }

 private:
  using Tags = std::vector<std::pair<uint32_t, std::string_view>>;

  void OnNumber(int64_t* value, std::size_t bytes) override;
  void OnUuid(Uuid* value) override;
  void OnText(Text kind, bool nullable, std::optional<std::string_view>* text) override;
  void OnArray(int64_t* count, bool nullable) override;
  void OnStruct() override { tags_.emplace_back(); }
  void OnStructEnd() override;
  bool OnPresence(bool is_present) override;
  bool OnTag(uint32_t number, bool has_value) override;
  void OnTagEnd() override;

  void Fail();
  std::string_view Take(std::size_t size);
  uint32_t Varint();
  std::optional<std::size_t> Length(std::size_t bytes);
  bool TakeElements(std::size_t count);
  void ReadTags();

  std::string_view left_;
  const bool flexible_;
  bool ok_ = true;
  // How many more list elements may be decoded, over all lists of the message.
  std::size_t elements_left_ = std::size_t{1} << 18;
  // Tagged fields of each struct being decoded; nullopt until they have been read.
  std::vector<std::optional<Tags>> tags_;
  // where decoding resumes after the current tagged field
  std::vector<std::string_view> after_tags_;
};

// Appends an encoded message to a string or to a response.
class Encoder final : public FieldVisitor {
 public:
  Encoder(std::string* to, int16_t version, bool flexible)
      : FieldVisitor(version, /*reads=*/false), to_(to), flexible_(flexible) {}
  Encoder(net::Answer* to, int16_t version, bool flexible) : Encoder(&to->own, version, flexible) {
    inserts_ = &to->inserts;
  }

 private:
  using Tags = std::vector<std::pair<uint32_t, std::string>>;

  void OnNumber(int64_t* value, std::size_t bytes) override;
  void OnUuid(Uuid* value) override;
  void OnText(Text kind, bool nullable, std::optional<std::string_view>* text) override;
  void OnPieces(BytesInPieces* value) override;
  void OnArray(int64_t* count, bool nullable) override;
  void OnStruct() override { tags_.emplace_back(); }
  void OnStructEnd() override;
  bool OnPresence(bool is_present) override;
  bool OnTag(uint32_t number, bool has_value) override;
  void OnTagEnd() override;

  void Varint(uint64_t value);
  void Length(int64_t length, std::size_t bytes);

  std::string* to_;
  // if null, BytesInPieces fields are copied into the output
  std::vector<net::Answer::Insert>* inserts_ = nullptr;
  const bool flexible_;
  std::vector<Tags> tags_;           // tagged fields of each struct being encoded
  std::vector<std::string*> outer_;  // where encoding resumes after the current tagged field
};

// Overwrites the number at byte position `at`.
template <Number T>
void SetNumber(std::size_t at, T value, std::string* bytes) {
  std::string encoded;
  Encoder(&encoded, 0, false)(value);
  bytes->replace(at, encoded.size(), encoded);
}

}  // namespace eventlog::inline v1::kafka
