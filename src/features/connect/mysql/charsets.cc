#include "connect/mysql/charsets.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "base/text.h"
#include "connect/mysql/session.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::mysql {
namespace {

std::string Conversion(std::string_view charset, std::string_view text) {
  return fmt::format("CONVERT(_{} x'{}' USING utf8mb4)", charset,
                     absl::BytesToHexString(internal::ToAbsl(text)));
}

}  // namespace

absl::StatusOr<std::string> Charsets::ToUtf8(uint32_t collation, std::string_view text) {
  EVENTLOG_ASSIGN_OR_RETURN(const Charset* const charset, Find(collation));
  if (charset->is_utf8) return std::string(text);
  std::string utf8;
  if (!charset->letters.empty()) {
    for (const char byte : text) utf8 += charset->letters[static_cast<unsigned char>(byte)];
    return utf8;
  }
  EVENTLOG_ASSIGN_OR_RETURN(const TextRows rows,
                            Query(session_, "SELECT " + Conversion(charset->name, text)));
  return rows[0][0].value_or("");
}

absl::StatusOr<const Charsets::Charset*> Charsets::Find(uint32_t collation) {
  const auto known = charsets_.find(collation);
  if (known != charsets_.end()) return &known->second;
  // information_schema.COLLATIONS does not list the IDs of the UCA 14.0.0 collations, which start
  // here.
  constexpr uint32_t kFirstOfUca1400 = 2048;
  EVENTLOG_ASSIGN_OR_RETURN(
      const TextRows rows,
      Query(session_,
            fmt::format("SELECT CHARACTER_SET_NAME, MAXLEN FROM information_schema.{} "
                        "JOIN information_schema.CHARACTER_SETS "
                        "USING (CHARACTER_SET_NAME) WHERE ID = {}",
                        collation < kFirstOfUca1400 ? "COLLATIONS"
                                                    : "COLLATION_CHARACTER_SET_APPLICABILITY",
                        collation)));
  if (rows.empty()) return absl::DataLossError(fmt::format("unknown collation ID {}", collation));
  Charset charset = {.name = rows[0][0].value_or("")};
  charset.is_utf8 = charset.name.starts_with("utf8") || charset.name == "ascii";
  if (!charset.is_utf8 && rows[0][1] == "1") {
    std::string statement = "SELECT ";
    for (int byte = 0; byte < 256; ++byte) {
      if (byte > 0) statement += ',';
      statement += Conversion(charset.name, std::string(1, static_cast<char>(byte)));
    }
    EVENTLOG_ASSIGN_OR_RETURN(const TextRows letters, Query(session_, statement));
    for (const auto& letter : letters[0]) charset.letters.push_back(letter.value_or(""));
  }
  return &charsets_.emplace(collation, std::move(charset)).first->second;
}

}  // namespace eventlog::inline v1::mysql
