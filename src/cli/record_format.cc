#include "cli/record_format.h"

#include <utility>

#include "absl/status/status.h"
#include "fmt/format.h"
#include "text/escape.h"
#include "text/time_text.h"

namespace eventlog::inline v1::cli {
namespace {

constexpr std::string_view kFields = "tpoksTRhSKJ";

void AppendHeaders(const HeadersView& headers, std::string* to) {
  bool first = true;
  for (const Header& header : headers) {
    if (!first) to->push_back(',');
    first = false;
    to->append(header.key);
    to->push_back('=');
    to->append(header.value.is_null() ? "NULL" : header.value.view());
  }
}

int64_t SizeOf(const BytesView& bytes) {
  return bytes.is_null() ? -1 : static_cast<int64_t>(bytes.view().size());
}

void AppendField(char field, const text::RecordFields& record, std::string* to) {
  switch (field) {
    case 't':
      to->append(record.topic);
      break;
    case 'p':
      to->append(std::to_string(record.partition));
      break;
    case 'o':
      to->append(std::to_string(record.offset));
      break;
    case 'k':
      to->append(record.key.view());
      break;
    case 's':
      to->append(record.value.view());
      break;
    case 'T':
      to->append(std::to_string(record.timestamp_ms));
      break;
    case 'R':
      to->append(text::TimeText(record.timestamp_ms));
      break;
    case 'h':
      AppendHeaders(record.headers, to);
      break;
    case 'S':
      to->append(std::to_string(SizeOf(record.value)));
      break;
    case 'K':
      to->append(std::to_string(SizeOf(record.key)));
      break;
    case 'J':
      text::AppendJson(record, to);
      break;
    default:
      break;
  }
}

}  // namespace

char Unescaped(char letter) {
  switch (letter) {
    case 'n':
      return '\n';
    case 't':
      return '\t';
    case '\\':
      return '\\';
    default:
      return '\0';
  }
}

absl::StatusOr<RecordFormat> RecordFormat::Parse(std::string_view text) {
  if (text == "json") return Parse("%J\\n");
  RecordFormat format;
  std::string plain;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%' && text[i] != '\\') {
      plain.push_back(text[i]);
      continue;
    }
    const char kind = text[i];
    const char letter = ++i < text.size() ? text[i] : '\0';
    if (kind == '%' && letter != '\0' && kFields.find(letter) != std::string_view::npos) {
      if (!plain.empty()) format.pieces_.push_back({'\0', std::move(plain)});
      plain.clear();
      format.pieces_.push_back({letter});
    } else if (kind == '%' && letter == '%') {
      plain.push_back('%');
    } else if (kind == '\\' && Unescaped(letter) != '\0') {
      plain.push_back(Unescaped(letter));
    } else {
      return absl::InvalidArgumentError(
          fmt::format("invalid format \"{}\": unknown specifier \"{}\" (fields: %t %p %o %k %s %T "
                      "%R %h %S %K %J %%; escapes: \\n \\t \\\\)",
                      text, text.substr(i - 1, 2)));
    }
  }
  if (!plain.empty()) format.pieces_.push_back({'\0', std::move(plain)});
  return format;
}

void RecordFormat::Append(const text::RecordFields& record, bool for_terminal,
                          std::string* to) const {
  for (const Piece& piece : pieces_) {
    if (piece.field == '\0') {
      to->append(piece.text);
      continue;
    }
    const std::size_t from = to->size();
    AppendField(piece.field, record, to);
    if (for_terminal) text::ShowControls(from, to);
  }
}

}  // namespace eventlog::inline v1::cli
