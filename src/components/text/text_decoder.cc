#include "text/text_decoder.h"

#include <algorithm>
#include <utility>

#include "base/utf8.h"

namespace eventlog::inline v1::text {
namespace {

constexpr std::string_view kUtf8Mark = "\xef\xbb\xbf";
constexpr std::string_view kUtf32LeMark("\xff\xfe\0\0", 4);  // starts with the UTF-16LE BOM
constexpr std::string_view kUtf32BeMark("\0\0\xfe\xff", 4);
constexpr std::string_view kUtf16LeMark = "\xff\xfe";
constexpr std::string_view kUtf16BeMark = "\xfe\xff";

// Return whether a UTF-16 code unit is the high or the low half of a surrogate pair.
bool IsHighSurrogate(unsigned unit) { return unit >= 0xd800 && unit < 0xdc00; }
bool IsLowSurrogate(unsigned unit) { return unit >= 0xdc00 && unit < 0xe000; }

// Guesses the encoding from the positions of NUL bytes. In UTF-16, each ASCII character has one NUL
// byte, whose position depends on the byte order. In UTF-32, characters have two or three. Even
// UTF-16 text in a non-Latin script has NUL bytes in its line breaks.
std::string_view GuessEncoding(std::string_view bytes) {
  constexpr std::size_t kMaxBytes = 4096;
  const std::size_t fours = std::min(bytes.size(), kMaxBytes) / 4;
  std::size_t nulls[4] = {};
  bool ends_line[2] = {};  // indexed by the NUL's position in a code unit
  for (std::size_t i = 0; i < fours * 4; ++i) {
    if (bytes[i] != '\0') continue;
    ++nulls[i % 4];
    ends_line[i % 2] = ends_line[i % 2] || bytes[i ^ 1] == '\n';
  }
  if (fours == 0) return "";
  if (nulls[3] == fours && nulls[2] * 2 > fours && nulls[0] == 0) return "UTF-32LE";
  if (nulls[0] == fours && nulls[1] * 2 > fours && nulls[3] == 0) return "UTF-32BE";
  const std::size_t first = nulls[0] + nulls[2];
  const std::size_t second = nulls[1] + nulls[3];
  if (first == 0 && (second > fours || ends_line[1])) return "UTF-16LE";
  if (second == 0 && (first > fours || ends_line[0])) return "UTF-16BE";
  return "";
}

}  // namespace

std::size_t TextDecoder::FindMark(bool all, std::string_view bytes) {
  const std::pair<std::string_view, Encoding> marks[] = {{kUtf8Mark, Encoding::kPassThrough},
                                                         {kUtf32LeMark, Encoding::kUtf32},
                                                         {kUtf32BeMark, Encoding::kUtf32},
                                                         {kUtf16LeMark, Encoding::kUtf16Le},
                                                         {kUtf16BeMark, Encoding::kUtf16Be}};
  for (const auto& [mark, encoding] : marks) {
    if (bytes.starts_with(mark)) {
      encoding_ = encoding;
      return mark.size();
    }
    if (!all && mark.starts_with(bytes)) return 0;
  }
  encoding_ = Encoding::kPassThrough;
  guess_ = GuessEncoding(bytes);
  return 0;
}

unsigned TextDecoder::UnitAt(std::string_view bytes, std::size_t at) const {
  const auto first = static_cast<unsigned char>(bytes[at]);
  const auto second = static_cast<unsigned char>(bytes[at + 1]);
  return encoding_ == Encoding::kUtf16Be ? first * 256u + second : second * 256u + first;
}

absl::Status TextDecoder::Decode(bool all, std::size_t from, std::string* input) {
  if (encoding_ == Encoding::kPassThrough) return absl::OkStatus();
  const std::string bytes = std::exchange(kept_, "") + input->substr(from);
  input->resize(from);
  std::size_t at = encoding_ == Encoding::kUnknown ? FindMark(all, bytes) : 0;
  if (encoding_ == Encoding::kPassThrough) {
    input->append(bytes, at);
    return absl::OkStatus();
  }
  if (encoding_ == Encoding::kUtf32) {
    return absl::InvalidArgumentError(
        "UTF-32 is not supported; convert it first, for example with iconv -f UTF-32 -t UTF-8");
  }
  while (encoding_ != Encoding::kUnknown && bytes.size() - at >= 2) {
    unsigned point = UnitAt(bytes, at);
    std::size_t letter_bytes = 2;
    if (IsHighSurrogate(point)) {
      letter_bytes = 4;
      if (bytes.size() - at < letter_bytes) break;
      const unsigned second = UnitAt(bytes, at + 2);
      if (!IsLowSurrogate(second)) break;
      point = 0x10000 + ((point - 0xd800) << 10) + (second - 0xdc00);
    } else if (IsLowSurrogate(point)) {
      break;
    }
    internal::AppendUtf8(point, input);
    at += letter_bytes;
  }
  kept_ = bytes.substr(at);
  if (kept_.size() >= 4 || (all && !kept_.empty())) {
    return absl::InvalidArgumentError("invalid UTF-16: unpaired surrogate or truncated character");
  }
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::text
