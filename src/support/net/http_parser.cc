#include "net/http_parser.h"

#include <algorithm>
#include <charconv>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "base/text.h"

namespace eventlog::inline v1::net {
namespace {

constexpr int kOk = 200;
constexpr int kBadRequest = 400;
constexpr std::size_t kMaxChunkLineBytes = 1 << 10;
constexpr std::size_t kMaxTrailerBytes = 8 << 10;

// Returns whether `text` is a valid method or header name.
bool IsToken(std::string_view text) {
  constexpr std::string_view kMarks = "!#$%&'*+-.^_`|~";
  return !text.empty() && std::all_of(text.begin(), text.end(), [&](char each) {
    return absl::ascii_isalnum(static_cast<unsigned char>(each)) ||
           kMarks.find(each) != std::string_view::npos;
  });
}

bool IsControl(char each) { return absl::ascii_iscntrl(static_cast<unsigned char>(each)); }

bool IsText(std::string_view text) {
  return std::none_of(text.begin(), text.end(),
                      [](char each) { return each != '\t' && IsControl(each); });
}

std::string_view Trim(std::string_view text) {
  constexpr std::string_view kBlanks = " \t";
  const std::size_t begin = std::min(text.find_first_not_of(kBlanks), text.size());
  return text.substr(begin, text.find_last_not_of(kBlanks) + 1 - begin);
}

// Returns the name of a header line. Rejects obsolete line folding, in which a line that starts
// with a space continues the previous one.
std::optional<std::string_view> NameOf(std::string_view line) {
  const std::size_t colon = line.find(':');
  if (colon == std::string_view::npos || !IsToken(line.substr(0, colon))) return std::nullopt;
  return line.substr(0, colon);
}

// Parses `text`, which must consist only of digits.
std::optional<uint64_t> ParseNumber(std::string_view text, int base) {
  uint64_t number = 0;
  const char* const end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data(), end, number, base);
  if (parsed.ec != std::errc() || parsed.ptr != end) return std::nullopt;
  return number;
}

bool EqualsIgnoringCase(std::string_view a, std::string_view b) {
  return absl::EqualsIgnoreCase(internal::ToAbsl(a), internal::ToAbsl(b));
}

// Parses a query string such as "a=1&b=2".
std::optional<HttpRequest::Fields> ParseParameters(std::string_view text) {
  HttpRequest::Fields parameters;
  while (!text.empty()) {
    const std::string_view each = text.substr(0, text.find('&'));
    text.remove_prefix(std::min(each.size() + 1, text.size()));
    if (each.empty()) continue;
    const std::size_t equals = std::min(each.find('='), each.size());
    auto name = DecodePercent(each.substr(0, equals));
    auto value = DecodePercent(each.substr(std::min(equals + 1, each.size())));
    if (!name.has_value() || !value.has_value()) return std::nullopt;
    parameters.emplace_back(*std::move(name), *std::move(value));
  }
  return parameters;
}

int ParseFirstLine(std::string_view line, HttpHead* to) {
  const std::size_t target_at = line.find(' ') + 1;
  const std::size_t version_at = line.find(' ', target_at) + 1;
  if (target_at == 0 || version_at == 0) return kBadRequest;
  const std::string_view method = line.substr(0, target_at - 1);
  const std::string_view target = line.substr(target_at, version_at - 1 - target_at);
  const std::string_view version = line.substr(version_at);
  constexpr int kVersionNotSupported = 505;
  if (version == "HTTP/2.0") return kVersionNotSupported;
  to->is_old = version == "HTTP/1.0";
  if (!to->is_old && version != "HTTP/1.1") return kBadRequest;
  if (!IsToken(method) || !target.starts_with('/') || target.find('\t') != std::string_view::npos) {
    return kBadRequest;
  }
  const std::size_t question = std::min(target.find('?'), target.size());
  auto parameters = ParseParameters(target.substr(std::min(question + 1, target.size())));
  if (!parameters.has_value()) return kBadRequest;
  to->request.method = method;
  to->request.path = target.substr(0, question);
  to->request.parameters = *std::move(parameters);
  return kOk;
}

// Determines the body length from the headers. Rejects a request that repeats Host, Content-Length
// or Transfer-Encoding.
int ReadLength(HttpHead* head) {
  const HttpRequest& request = head->request;
  for (const std::string_view once : {"host", "content-length", "transfer-encoding"}) {
    const auto times = std::count_if(request.headers.begin(), request.headers.end(),
                                     [once](const auto& header) { return header.first == once; });
    if (times > 1) return kBadRequest;
  }
  const std::string* const length = request.Header("content-length");
  const std::string* const encoding = request.Header("transfer-encoding");
  if (encoding != nullptr) {
    constexpr int kNotImplemented = 501;
    if (length != nullptr || head->is_old) return kBadRequest;
    if (!EqualsIgnoringCase(*encoding, "chunked")) return kNotImplemented;
    head->is_chunked = true;
  }
  if (length == nullptr) return kOk;
  const std::optional<uint64_t> bytes = ParseNumber(*length, 10);
  if (!bytes.has_value()) return kBadRequest;
  head->body_bytes = *bytes;
  return kOk;
}

int ReadConnectionOptions(HttpHead* head) {
  constexpr int kExpectationFailed = 417;
  const std::string* const expected = head->request.Header("expect");
  if (expected != nullptr && !EqualsIgnoringCase(*expected, "100-continue")) {
    return kExpectationFailed;
  }
  head->wants_continue = expected != nullptr && !head->is_old;
  head->keeps_connection = !head->is_old;
  for (const auto& [name, value] : head->request.headers) {
    if (name != "connection") continue;
    for (std::string_view left = value; !left.empty();) {
      const std::string_view option = left.substr(0, left.find(','));
      left.remove_prefix(std::min(option.size() + 1, left.size()));
      if (EqualsIgnoringCase(Trim(option), "close")) head->keeps_connection = false;
    }
  }
  return kOk;
}

}  // namespace

std::optional<std::string> DecodePercent(std::string_view text) {
  std::string decoded;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      decoded += text[i];
      continue;
    }
    const std::string_view digits = text.substr(i + 1, 2);
    const std::optional<uint64_t> byte = ParseNumber(digits, 16);
    if (digits.size() < 2 || !byte.has_value()) return std::nullopt;
    decoded += static_cast<char>(*byte);
    i += 2;
  }
  return decoded;
}

std::optional<std::size_t> HttpHeadEnd::Find(std::string_view bytes) {
  for (; seen_ < bytes.size(); ++seen_) {
    if (!IsControl(bytes[seen_]) || bytes[seen_] == '\t') continue;
    if (bytes[seen_] != '\r') return std::nullopt;
    if (seen_ + 1 == bytes.size()) return 0;
    if (bytes[seen_ + 1] != '\n') return std::nullopt;
    if (line_ == seen_) return seen_ + 2;
    line_ = ++seen_ + 1;
  }
  return 0;
}

int ParseHttpHead(std::string_view head, HttpHead* to) {
  constexpr std::string_view kLineEnd = "\r\n";
  const auto take_line = [&head, kLineEnd] {
    const std::string_view line = head.substr(0, head.find(kLineEnd));
    head.remove_prefix(std::min(line.size() + kLineEnd.size(), head.size()));
    return line;
  };
  const int status = ParseFirstLine(take_line(), to);
  if (status != kOk) return status;
  for (std::string_view line = take_line(); !line.empty(); line = take_line()) {
    const std::optional<std::string_view> name = NameOf(line);
    if (!name.has_value()) return kBadRequest;
    to->request.headers.emplace_back(*name, Trim(line.substr(name->size() + 1)));
    absl::AsciiStrToLower(&to->request.headers.back().first);
  }
  const int of_length = ReadLength(to);
  return of_length == kOk ? ReadConnectionOptions(to) : of_length;
}

HttpChunks::State HttpChunks::Read(std::string_view* bytes, std::string* body) {
  while (!bytes->empty()) {
    if (part_ == Part::kData) {
      const std::string_view data = bytes->substr(0, left_);
      body->append(data);
      bytes->remove_prefix(data.size());
      left_ -= data.size();
      if (left_ == 0) part_ = Part::kDataEnd;
      continue;
    }
    line_ += bytes->front();
    bytes->remove_prefix(1);
    if (line_.size() > kMaxChunkLineBytes) return State::kDamaged;
    if (line_.back() != '\n') continue;
    const State state = EndLine();
    if (state != State::kIncomplete) return state;
    line_.clear();
  }
  return State::kIncomplete;
}

HttpChunks::State HttpChunks::EndLine() {
  std::string_view line = line_;
  if (!line.ends_with("\r\n")) return State::kDamaged;
  line.remove_suffix(2);
  if (!IsText(line)) return State::kDamaged;
  if (part_ == Part::kDataEnd) {
    part_ = Part::kSize;
    return line.empty() ? State::kIncomplete : State::kDamaged;
  }
  if (part_ == Part::kSize) {  // chunk extensions, after a semicolon, are ignored
    const std::optional<uint64_t> size = ParseNumber(line.substr(0, line.find(';')), 16);
    if (!size.has_value()) return State::kDamaged;
    left_ = *size;
    part_ = left_ > 0 ? Part::kData : Part::kTrailer;
    return State::kIncomplete;
  }
  if (line.empty()) return State::kDone;
  trailer_bytes_ += line.size();
  const bool is_good = NameOf(line).has_value() && trailer_bytes_ <= kMaxTrailerBytes;
  return is_good ? State::kIncomplete : State::kDamaged;
}

}  // namespace eventlog::inline v1::net
