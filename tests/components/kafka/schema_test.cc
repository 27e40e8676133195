// Compares our field lists with those of Kafka's released client library, in every version.
#include <fstream>
#include <functional>
#include <map>
#include <sstream>

#include "kafka/protocol/requests.h"
#include "support/catch.h"
#include "support/paths.h"

namespace eventlog::kafka {
namespace {

// Prints the types of a message's fields in the format of schemas.txt, with one element per list.
class Describer final : public FieldVisitor {
 public:
  explicit Describer(int16_t version) : FieldVisitor(version, /*reads=*/true) {}

  template <typename T>
  static std::string Describe(int16_t version) {
    Describer describer(version);
    T message;
    describer.Field(message);
    return describer.text_;
  }

 private:
  void OnNumber(int64_t*, std::size_t bytes) override { Add(std::to_string(8 * bytes)); }
  void OnUuid(Uuid*) override { Add("U"); }
  void OnText(Text kind, bool, std::optional<std::string_view>*) override {
    Add(kind == Text::kString ? "S" : "B");
  }
  void OnArray(int64_t* count, bool) override {
    *count = 1;
    Add("[");
  }
  void OnArrayEnd() override { text_ += ']'; }
  void OnStruct() override { Add("{"); }
  void OnStructEnd() override { text_ += '}'; }
  bool OnPresence(bool) override { return true; }

  void Add(const std::string& text) {
    const bool is_first = text_.empty() || text_.back() == '{' || text_.back() == '[';
    text_ += (is_first ? "" : " ") + text;
  }

  std::string text_;
};

using Describe = std::function<std::string(int16_t)>;

template <typename... Each>
std::map<std::string, Describe> MessagesOf(ServedList<Each...> /*requests*/) {
  std::map<std::string, Describe> all;
  const auto add = [&all]<typename Pair>(Pair) {
    const std::string name(Pair::Request::kApi.name);
    all[name + " request"] = &Describer::Describe<typename Pair::Request>;
    all[name + " response"] = &Describer::Describe<typename Pair::Response>;
  };
  (add(Each()), ...);
  return all;
}

}  // namespace

TEST_CASE("every version of each protocol message has the same fields as in Apache Kafka",
          "[kafka]") {
  const std::map<std::string, Describe> messages = MessagesOf(Requests());
  std::ifstream file(test::SourcePath("tests/components/kafka/schemas.txt"));
  std::size_t checked = 0;
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with('#')) continue;
    std::istringstream words(line);
    std::string name, what, first, last, fields;
    std::getline(words, name, '|');
    std::getline(words, what, '|');
    std::getline(words, first, '|');
    std::getline(words, last, '|');
    std::getline(words, fields);
    const auto message = messages.find(name + " " + what);
    REQUIRE(message != messages.end());
    for (int version = std::stoi(first); version <= std::stoi(last); ++version, ++checked) {
      INFO(name << " " << what << ", version " << version);
      CHECK(message->second(static_cast<int16_t>(version)) == fields);
    }
  }
  std::size_t served = 0;
  for (const Api& api : kApis) {
    // versions 0 to 2 are only advertised
    const int first = api.key == api::kProduce.key ? 3 : api.min_version;
    served += 2 * static_cast<std::size_t>(api.max_version - first + 1);
  }
  CHECK(checked == served);
}

}  // namespace eventlog::kafka
