#include "system/errors/documented_errors.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <regex>
#include <string_view>
#include <utility>
#include <vector>

#include "checks/tidy/source.h"
#include "support/log_files.h"

namespace eventlog::test {
namespace {

constexpr std::array<const char*, 14> kCodes = {
    "InvalidArgument",    "NotFound",          "AlreadyExists",    "OutOfRange", "Aborted",
    "FailedPrecondition", "ResourceExhausted", "DeadlineExceeded", "Cancelled",  "Unavailable",
    "DataLoss",           "Unimplemented",     "PermissionDenied", "Internal"};

// Returns the ErrorReason names in errors.h, except kNone. Other enums also have names with a k.
std::set<std::string> ReasonNames(const std::string& header) {
  std::set<std::string> names;
  static const std::regex enumerator(R"(\n  (k\w+) = \d+,)");
  for (std::sregex_iterator at(header.begin(), header.end(), enumerator), end; at != end; ++at) {
    if ((*at)[1] != "kNone") names.insert((*at)[1]);
  }
  return names;
}

class Reader {
 public:
  explicit Reader(const std::string& root) : folder_(root + "/include/eventlog/") {
    reasons_ = ReasonNames(ReadFileText(folder_ + "errors.h"));
  }

  DocumentedErrors Read() {
    for (const char* header :
         {"log.h", "topic.h", "consumer.h", "producer.h", "share_consumer.h", "options.h"}) {
      ReadHeader(ReadFileText(folder_ + header));
    }
    while (ExpandReferences()) {
    }
    return std::move(errors_);
  }

 private:
  // Finds the public functions that return a status, by the layout that clang-format gives them.
  void ReadHeader(const std::string& text) {
    static const std::regex type(R"((?:class|struct) (\w+).*\{)");
    static const std::regex function(
        R"((?:  )?(?:\[\[nodiscard\]\] )?(static )?absl::Status[^(=;]*?(\w+)\(.*)");
    const std::vector<std::string_view> lines = tidy::Lines(text);
    std::string owner;
    std::string class_comment;
    bool is_public = true;
    for (std::size_t at = 0; at + 1 < lines.size(); ++at) {
      const std::string line(lines[at]);
      const std::string two_lines = line + " " + std::string(lines[at + 1]);
      const std::string comment = tidy::CommentAbove(lines, static_cast<int>(at) + 1);
      if (line == " private:" || line == "};") is_public = line == "};";
      if (line == "};") owner.clear();
      if (std::smatch found; std::regex_match(line, found, type)) {
        owner = found.str(1) + "::";
        class_comment = comment;
      } else if (is_public && !line.empty() && std::regex_match(two_lines, found, function)) {
        Note(owner + found.str(2), comment);
        NoteReferences(owner, found[2], comment);
        if (!owner.empty() && !found[1].matched) NoteClass(owner, found[2], class_comment);
      }
    }
  }

  void Note(const std::string& method, const std::string& text) {
    std::set<std::string>& found = errors_[method];
    // OpenMode::kReadOnly is one word, so that it does not count as the reason kReadOnly.
    static const std::regex any_word(R"((?:OpenMode::)?\w+)");
    for (std::sregex_iterator at(text.begin(), text.end(), any_word), end; at != end; ++at) {
      const std::string word = at->str();
      const bool code = std::find(kCodes.begin(), kCodes.end(), word) != kCodes.end();
      if (code || reasons_.contains(word)) found.insert(word);
    }
  }

  // A class comment lists errors of all its methods, and of some methods in separate sentences.
  void NoteClass(const std::string& owner, const std::string& name, const std::string& comment) {
    static const std::set<std::string> writers = {"OpenTopic",   "CreateTopic", "AlterTopic",
                                                  "DeleteTopic", "Write",       "AlterOffsets",
                                                  "DeleteGroup", "HoldRecords"};
    static const std::set<std::string> changers = {"OpenTopic", "CreateTopic", "AlterTopic",
                                                   "DeleteTopic"};
    static const std::set<std::string> in_partitions = {"Seek", "Position", "Pause", "Resume"};
    const std::size_t start = comment.find("Errors of every method");
    if (start == std::string::npos) return;
    static const std::regex any_sentence(R"([^.]*(?:\.(?! )[^.]*)*\. )");
    const std::string text = comment.substr(start);
    for (std::sregex_iterator at(text.begin(), text.end(), any_sentence), end; at != end; ++at) {
      const std::string sentence = at->str();
      const std::string_view view = tidy::Trim(sentence);
      if (view.starts_with("Errors of every method")) Note(owner + name, sentence);
      if (view.starts_with("Methods that write") && writers.contains(name)) {
        Note(owner + name, sentence);
      }
      if (view.starts_with("Methods that take a topic's name") &&
          (changers.contains(name) || name == "DescribeTopic")) {
        Note(owner + name, sentence);
      }
      if (view.starts_with("Methods that take a partition") && in_partitions.contains(name)) {
        Note(owner + name, sentence);
      }
      if (view.starts_with("Creating, altering or deleting") && changers.contains(name)) {
        Note(owner + name, sentence);
      }
    }
  }

  // Records references such as "Same errors as Topic::AppendAll" or "the errors of Commit".
  void NoteReferences(const std::string& owner, const std::string& name,
                      const std::string& comment) {
    static const std::regex reference(R"(rrors (?:and blocking )?(?:as|of) ((?:\w+::)?[A-Z]\w+))");
    for (std::sregex_iterator at(comment.begin(), comment.end(), reference), end; at != end; ++at) {
      const std::string target = (*at)[1];
      const bool qualified = target.find("::") != std::string::npos;
      references_[owner + name].insert(qualified ? target : owner + target);
    }
  }

  // Adds the errors of referenced methods. Returns true if anything was added.
  bool ExpandReferences() {
    bool added = false;
    for (const auto& [method, targets] : references_) {
      for (const std::string& target : targets) {
        const std::set<std::string> more = errors_[target];
        const std::size_t before = errors_[method].size();
        errors_[method].insert(more.begin(), more.end());
        added = added || errors_[method].size() != before;
      }
    }
    return added;
  }

  const std::string folder_;
  std::set<std::string> reasons_;
  DocumentedErrors errors_;
  std::map<std::string, std::set<std::string>> references_;
};

}  // namespace

DocumentedErrors ReadDocumentedErrors(const std::string& root) { return Reader(root).Read(); }

}  // namespace eventlog::test
