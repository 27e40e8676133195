#include "connect/mysql/statement.h"

#include <algorithm>
#include <cstddef>
#include <initializer_list>

#include "absl/strings/ascii.h"

namespace eventlog::inline v1::mysql {
namespace {

bool IsAnyOf(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::find(words.begin(), words.end(), word) != words.end();
}

bool IsOfName(char letter) {
  return absl::ascii_isalnum(static_cast<unsigned char>(letter)) || letter == '_' ||
         letter == '$' || static_cast<unsigned char>(letter) >= 0x80;
}

// Returns the length of the whitespace or comment at the start of `text`. The content of an
// executable comment is SQL that the server runs, so only its opening or closing delimiter is
// counted.
std::size_t SizeOfGap(std::string_view text) {
  const auto up_to = [text](std::string_view end) {
    const std::size_t at = text.find(end, 2);
    return at == std::string_view::npos ? text.size() : at + end.size();
  };
  if (text.starts_with("/*!") || text.starts_with("/*M!")) {
    return std::min(text.find_first_not_of("0123456789", text.find('!') + 1), text.size());
  }
  if (text.starts_with("/*")) return up_to("*/");
  if (text.starts_with("*/")) return 2;
  if (text.starts_with("#") || text.starts_with("-- ")) return up_to("\n");
  return !text.empty() && absl::ascii_isspace(static_cast<unsigned char>(text.front())) ? 1 : 0;
}

// Tokenizes a statement lazily, because it may end with megabytes of irrelevant row data.
class Tokenizer {
 public:
  Tokenizer(std::string_view text, std::string_view database) : rest_(text), database_(database) {}

  // Advances to the next token. Returns false at the end.
  bool Next() {
    keyword_.clear();
    table_.clear();
    SkipGaps();
    if (rest_.empty()) return false;
    const bool may_be_keyword = IsOfName(rest_.front());
    const std::string name = ReadName();
    if (name.empty()) return true;
    SkipGaps();
    if (rest_.starts_with('.') && !rest_.starts_with(".*")) {
      rest_.remove_prefix(1);
      SkipGaps();
      table_ = name + "." + ReadName();
    } else {
      table_ = std::string(database_) + "." + name;
      if (may_be_keyword) keyword_ = absl::AsciiStrToUpper(name);
    }
    return true;
  }
  bool SkipTo(std::string_view keyword) {
    while (Next()) {
      if (keyword_ == keyword) return true;
    }
    return false;
  }

  // The current token, as a keyword and as a table name. Both are empty if it is punctuation.
  const std::string& keyword() const { return keyword_; }  // "SELECT"; empty for an identifier
  const std::string& table() const { return table_; }      // "shop.orders", for an identifier

 private:
  void SkipGaps() {
    while (const std::size_t gap = SizeOfGap(rest_)) rest_.remove_prefix(gap);
  }

  // Reads the next token and returns it if it is an identifier, or else an empty string. Text in
  // double quotes counts as an identifier, although some sessions treat it as a string.
  std::string ReadName() {
    if (rest_.empty()) return "";
    const char quote = rest_.front();
    if (quote == '`' || quote == '"' || quote == '\'') return ReadQuoted(quote);
    const std::string name(rest_.begin(), std::find_if_not(rest_.begin(), rest_.end(), IsOfName));
    rest_.remove_prefix(std::max<std::size_t>(name.size(), 1));
    return name;
  }

  std::string ReadQuoted(char quote) {
    std::string text;
    for (rest_.remove_prefix(1); !rest_.empty(); rest_.remove_prefix(1)) {
      const bool is_escape = quote != '`' && rest_.front() == '\\';
      if (rest_.front() == quote && !rest_.substr(1).starts_with(quote)) break;
      if ((is_escape || rest_.front() == quote) && rest_.size() > 1) rest_.remove_prefix(1);
      text += rest_.front();
    }
    if (!rest_.empty()) rest_.remove_prefix(1);
    return quote == '\'' ? "" : text;
  }

  std::string_view rest_;
  const std::string_view database_;
  std::string keyword_;
  std::string table_;
};

// Reads the next table name or, if `has_several`, all names up to a clause such as SET or WHERE.
std::vector<std::string> ReadTables(Tokenizer* words, bool has_several) {
  std::vector<std::string> tables;
  while (words->Next() &&
         !IsAnyOf(words->keyword(), {"SET", "WHERE", "ORDER", "LIMIT", "RETURNING"})) {
    const bool is_between =
        words->table().empty() ||
        IsAnyOf(words->keyword(),
                {"LOW_PRIORITY", "HIGH_PRIORITY", "DELAYED", "QUICK", "IGNORE", "INTO", "FROM",
                 "USING", "JOIN", "INNER", "LEFT", "RIGHT", "ON", "AS", "IF", "NOT", "EXISTS"});
    if (is_between) continue;
    tables.push_back(words->table());
    if (!has_several) break;
  }
  return tables;
}

// Reads the next table name or, if `has_several`, all names, in a DDL statement.
std::vector<std::string> ReadDdlTables(Tokenizer* words, bool has_several) {
  std::vector<std::string> tables;
  while ((has_several || tables.empty()) && words->Next()) {
    const bool is_between =
        words->table().empty() ||
        IsAnyOf(words->keyword(), {"TABLE", "IF", "NOT", "EXISTS", "TO", "RESTRICT", "CASCADE"});
    if (!is_between) tables.push_back(words->table());
  }
  return tables;
}

void ReadDrop(Tokenizer* words, Statement* statement) {
  words->Next();
  if (IsAnyOf(words->keyword(), {"TABLE", "TABLES"})) {
    statement->emptied = ReadDdlTables(words, /*has_several=*/true);
  } else if (IsAnyOf(words->keyword(), {"DATABASE", "SCHEMA"})) {
    for (const std::string& name : ReadDdlTables(words, /*has_several=*/false)) {
      statement->rewritten.push_back(name.substr(name.find('.') + 1) + ".*");
    }
  }
}

// Reads the rest of a CREATE or an ALTER statement.
void ReadDefinition(Tokenizer* words, Statement* statement) {
  bool replaces = false;
  while (words->Next() && IsAnyOf(words->keyword(), {"OR", "REPLACE", "ONLINE", "IGNORE"})) {
    replaces = replaces || words->keyword() == "REPLACE";
  }
  if (words->keyword() != "TABLE") return;
  const std::vector<std::string> table = ReadDdlTables(words, /*has_several=*/false);
  if (replaces) statement->emptied = table;
  for (std::string before; words->Next(); before = words->keyword()) {
    const std::string& word = words->keyword();
    if (word == "SELECT" && statement->verb == "CREATE") {
      statement->tables = table;
      return;
    }
    if (IsAnyOf(before, {"DELETE", "UPDATE"}) && IsAnyOf(word, {"CASCADE", "SET"})) {
      statement->cascading = table;
    }
    if ((IsAnyOf(before, {"TRUNCATE", "DROP", "EXCHANGE", "CONVERT", "IMPORT", "DISCARD"}) &&
         IsAnyOf(word, {"PARTITION", "TABLESPACE", "TABLE"})) ||
        (before == "RENAME" && !IsAnyOf(word, {"COLUMN", "INDEX", "KEY"}))) {
      statement->rewritten = table;
    }
  }
}

}  // namespace

Statement ReadStatement(std::string_view text, std::string_view database) {
  Tokenizer words(text, database);
  if (!words.Next()) return {.has_known_tables = true};
  if (words.keyword() == "SET" && words.Next() && words.keyword() == "STATEMENT") {
    if (words.SkipTo("FOR")) words.Next();  // MariaDB's settings for one statement
  }
  Statement statement = {.verb = words.keyword(), .has_known_tables = true};
  const std::string& verb = statement.verb;
  if (IsAnyOf(verb, {"UPDATE", "DELETE"})) {
    statement.tables = ReadTables(&words, /*has_several=*/true);
  } else if (IsAnyOf(verb, {"INSERT", "REPLACE"})) {
    statement.tables = ReadTables(&words, /*has_several=*/false);
  } else if (verb == "LOAD") {
    if (words.SkipTo("TABLE")) statement.tables = ReadTables(&words, /*has_several=*/false);
  } else if (IsAnyOf(verb, {"CREATE", "ALTER"})) {
    ReadDefinition(&words, &statement);
  } else if (verb == "TRUNCATE") {
    statement.emptied = ReadDdlTables(&words, /*has_several=*/false);
  } else if (verb == "DROP") {
    ReadDrop(&words, &statement);
  } else if (verb == "RENAME" && words.Next() && words.keyword().starts_with("TABLE")) {
    statement.rewritten = ReadDdlTables(&words, /*has_several=*/true);
  } else {
    statement.has_known_tables = IsAnyOf(verb, {"COMMIT", "ROLLBACK", "SAVEPOINT", "XA"});
  }
  return statement;
}

}  // namespace eventlog::inline v1::mysql
