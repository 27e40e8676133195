#include "kafka/protocol/wire.h"

#include <algorithm>
#include <limits>

namespace eventlog::inline v1::kafka {
namespace {

// Sizes of the length prefixes in non-flexible versions.
constexpr std::size_t kStringLengthBytes = 2;
constexpr std::size_t kLengthBytes = 4;

int64_t MaxLength(std::size_t bytes) {
  return bytes == kStringLengthBytes ? std::numeric_limits<int16_t>::max()
                                     : std::numeric_limits<int32_t>::max();
}

}  // namespace

void FieldVisitor::Field(std::optional<std::string>& value) {
  std::optional<std::string_view> text = value;
  OnText(Text::kString, /*nullable=*/true, &text);
  if (reads_) value = text.has_value() ? std::optional<std::string>(*text) : std::nullopt;
}

void FieldVisitor::Field(std::optional<BytesInFrame>& value) {
  std::optional<std::string_view> text;
  if (value.has_value()) text = value->bytes;
  OnText(Text::kRecords, /*nullable=*/true, &text);
  if (!reads_) return;
  value.reset();
  if (text.has_value()) value = BytesInFrame{*text};
}

void FieldVisitor::OnPieces(BytesInPieces* value) {
  std::optional<std::string_view> text;
  OnText(Text::kBytes, /*nullable=*/false, &text);
  if (reads_ && text.has_value()) value->pieces = {net::Pinned(std::string(*text))};
}

void FieldVisitor::OnBool(bool* value) {
  int64_t number = *value ? 1 : 0;
  OnNumber(&number, 1);
  *value = number != 0;
}

void FieldVisitor::OnErrorCode(ErrorCode* code) {
  auto number = static_cast<int64_t>(*code);
  OnNumber(&number, sizeof *code);
  *code = static_cast<ErrorCode>(number);
}

// --- Decoder

void Decoder::Fail() {
  ok_ = false;
  left_ = {};
}

std::string_view Decoder::Take(std::size_t size) {
  if (left_.size() < size) return Fail(), std::string_view();
  const std::string_view taken = left_.substr(0, size);
  left_.remove_prefix(size);
  return taken;
}

void Decoder::OnNumber(int64_t* value, std::size_t bytes) {
  if (left_.size() < bytes) return Fail();
  uint64_t number = 0;
  for (const char byte : left_.substr(0, bytes)) {
    number = number << 8 | static_cast<unsigned char>(byte);
  }
  const std::size_t unused = 8 * (sizeof number - bytes);
  *value = static_cast<int64_t>(number << unused) >> unused;  // sign-extend
  left_.remove_prefix(bytes);
}

void Decoder::OnUuid(Uuid* value) {
  const std::string_view bytes = Take(value->bytes.size());
  if (ok_) std::copy(bytes.begin(), bytes.end(), value->bytes.begin());
}

uint32_t Decoder::Varint() {
  uint32_t value = 0;
  for (int shift = 0; shift < 35; shift += 7) {
    const std::string_view byte = Take(1);
    if (!ok_) return 0;
    value |= (static_cast<unsigned char>(byte[0]) & 0x7fU) << shift;
    if ((static_cast<unsigned char>(byte[0]) & 0x80) == 0) return value;
  }
  return Fail(), 0;
}

// Reads a length prefix. Returns nullopt if it encodes null, or if decoding fails.
std::optional<std::size_t> Decoder::Length(std::size_t bytes) {
  int64_t length = -1;
  if (flexible_) {
    length = int64_t{Varint()} - 1;
  } else {
    OnNumber(&length, bytes);
  }
  if (length < -1 || length > MaxLength(bytes)) Fail();
  if (length < 0 || !ok_) return std::nullopt;
  return static_cast<std::size_t>(length);
}

void Decoder::OnText(Text kind, bool nullable, std::optional<std::string_view>* text) {
  text->reset();
  const auto size = Length(kind == Text::kString ? kStringLengthBytes : kLengthBytes);
  if (size.has_value()) {
    const std::string_view taken = Take(*size);
    if (ok_) *text = taken;
  } else if (!nullable) {
    Fail();
  }
}

// Fails if a list's element count exceeds the remaining input bytes or the message's element limit.
// This bounds memory use: an element may take one byte in the input, but many times that in memory.
bool Decoder::TakeElements(std::size_t count) {
  if (count > left_.size() || count > elements_left_) return Fail(), false;
  elements_left_ -= count;
  return true;
}

void Decoder::OnArray(int64_t* count, bool nullable) {
  const std::optional<std::size_t> length = Length(kLengthBytes);
  *count = nullable ? -1 : 0;
  if (length.has_value()) {
    if (TakeElements(*length)) *count = static_cast<int64_t>(*length);
  } else if (!nullable) {
    Fail();
  }
}

void Decoder::OnStructEnd() {
  if (flexible_ && !tags_.back().has_value()) ReadTags();
  tags_.pop_back();
}

bool Decoder::OnPresence(bool /*is_present*/) {
  int64_t presence = -1;
  OnNumber(&presence, 1);
  return presence >= 0;
}

void Decoder::ReadTags() {
  Tags& tags = tags_.back().emplace();
  const uint32_t count = Varint();
  if (!TakeElements(count)) return;
  for (uint32_t i = 0; i < count && ok_; ++i) {
    const uint32_t number = Varint();
    tags.emplace_back(number, Take(Varint()));
  }
}

bool Decoder::OnTag(uint32_t number, bool /*has_value*/) {
  if (!flexible_) return false;
  if (!tags_.back().has_value()) ReadTags();
  const Tags& tags = *tags_.back();
  const auto found = std::find_if(tags.begin(), tags.end(),
                                  [number](const auto& tag) { return tag.first == number; });
  if (found == tags.end()) return false;
  after_tags_.push_back(std::exchange(left_, found->second));
  return true;
}

void Decoder::OnTagEnd() {
  left_ = after_tags_.back();
  after_tags_.pop_back();
}

// --- Encoder

void Encoder::OnNumber(int64_t* value, std::size_t bytes) {
  for (std::size_t left = bytes; left > 0; --left) {
    to_->push_back(static_cast<char>(*value >> 8 * (left - 1)));
  }
}

void Encoder::OnUuid(Uuid* value) { to_->append(value->view()); }

void Encoder::Varint(uint64_t value) {
  for (; value >= 0x80; value >>= 7) to_->push_back(static_cast<char>(value | 0x80));
  to_->push_back(static_cast<char>(value));
}

// A length of -1 encodes null.
void Encoder::Length(int64_t length, std::size_t bytes) {
  flexible_ ? Varint(static_cast<uint64_t>(length + 1)) : OnNumber(&length, bytes);
}

void Encoder::OnText(Text kind, bool /*nullable*/, std::optional<std::string_view>* text) {
  Length(text->has_value() ? std::ssize(**text) : -1,
         kind == Text::kString ? kStringLengthBytes : kLengthBytes);
  if (text->has_value()) to_->append(**text);
}

void Encoder::OnPieces(BytesInPieces* value) {
  Length(static_cast<int64_t>(value->size()), kLengthBytes);
  for (net::PinnedBytes& piece : value->pieces) {
    if (inserts_ == nullptr) {
      to_->append(piece.bytes);
    } else {
      inserts_->push_back({to_->size(), std::move(piece)});
    }
  }
}

void Encoder::OnArray(int64_t* count, bool /*nullable*/) { Length(*count, kLengthBytes); }

void Encoder::OnStructEnd() {
  if (flexible_) {
    Varint(tags_.back().size());
    for (const auto& [number, bytes] : tags_.back()) {
      Varint(number);
      Varint(bytes.size());
      to_->append(bytes);
    }
  }
  tags_.pop_back();
}

bool Encoder::OnPresence(bool is_present) {
  to_->push_back(static_cast<char>(is_present ? 1 : -1));
  return is_present;
}

bool Encoder::OnTag(uint32_t number, bool has_value) {
  if (!flexible_ || !has_value) return false;
  std::string& bytes = tags_.back().emplace_back(number, std::string()).second;
  outer_.push_back(std::exchange(to_, &bytes));
  return true;
}

void Encoder::OnTagEnd() {
  to_ = outer_.back();
  outer_.pop_back();
}

}  // namespace eventlog::inline v1::kafka
