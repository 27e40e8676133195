#include "text/text_decoder.h"

#include <utf8/unchecked.h>

#include <iterator>
#include <utility>

namespace eventlog::inline v1::text {
namespace {

constexpr std::string_view kUtf8Mark = "\xef\xbb\xbf";
constexpr std::string_view kUtf32LeMark("\xff\xfe\0\0", 4);  // starts with the UTF-16LE BOM
constexpr std::string_view kUtf32BeMark("\0\0\xfe\xff", 4);
constexpr std::string_view kUtf16LeMark = "\xff\xfe";
constexpr std::string_view kUtf16BeMark = "\xfe\xff";

bool IsHighSurrogate(char16_t unit) { return (unit & 0xfc00) == 0xd800; }
bool IsLowSurrogate(char16_t unit) { return (unit & 0xfc00) == 0xdc00; }

// utfcpp checks this only with exceptions, which WebAssembly lacks.
bool HasOnlyPairs(std::u16string_view units) {
  bool expects_low = false;
  for (const char16_t unit : units) {
    if (IsLowSurrogate(unit) != std::exchange(expects_low, IsHighSurrogate(unit))) return false;
  }
  return !expects_low;
}

}  // namespace

bool IsUtf8(std::string_view text) { return utf8::is_valid(text.begin(), text.end()); }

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
  return 0;
}

absl::Status TextDecoder::Decode(bool all, std::size_t from, std::string* input) {
  if (encoding_ == Encoding::kPassThrough) return absl::OkStatus();
  const std::string bytes = std::exchange(kept_, "") + input->substr(from);
  input->resize(from);
  const std::size_t at = encoding_ == Encoding::kUnknown ? FindMark(all, bytes) : 0;
  if (encoding_ == Encoding::kPassThrough) {
    input->append(bytes, at);
    return absl::OkStatus();
  }
  if (encoding_ == Encoding::kUtf32) {
    return absl::InvalidArgumentError(
        "UTF-32 is not supported; convert it first, for example with iconv -f UTF-32 -t UTF-8");
  }
  std::u16string units(encoding_ == Encoding::kUnknown ? 0 : (bytes.size() - at) / 2, u'\0');
  const std::size_t high = encoding_ == Encoding::kUtf16Le ? 1 : 0;
  for (std::size_t i = 0; i < units.size(); ++i) {
    units[i] = static_cast<char16_t>(static_cast<unsigned char>(bytes[at + 2 * i + high]) << 8 |
                                     static_cast<unsigned char>(bytes[at + 2 * i + 1 - high]));
  }
  if (!units.empty() && IsHighSurrogate(units.back())) units.pop_back();
  kept_ = bytes.substr(at + 2 * units.size());
  if (!HasOnlyPairs(units) || (all && !kept_.empty())) {
    return absl::InvalidArgumentError("invalid UTF-16: unpaired surrogate or truncated character");
  }
  utf8::unchecked::utf16to8(units.begin(), units.end(), std::back_inserter(*input));
  return absl::OkStatus();
}

}  // namespace eventlog::inline v1::text
