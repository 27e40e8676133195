#include "test_broker/registry/avro_resolution.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"
#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::kafka {
namespace {

// Type promotions, as pairs of writer type and reader type.
constexpr std::pair<std::string_view, std::string_view> kPromotions[] = {
    {"int", "long"},    {"int", "float"},    {"int", "double"},   {"long", "float"},
    {"long", "double"}, {"float", "double"}, {"string", "bytes"}, {"bytes", "string"}};

std::string_view WithoutNamespace(std::string_view name) {
  return name.substr(name.rfind('.') + 1);
}

const std::string& NameOf(const AvroType& type) {
  return type.name.empty() ? type.kind : type.name;
}

// Whether the two types match by kind and name, ignoring their contents.
bool Matches(const AvroType& reader, const AvroType& writer) {
  const std::pair<std::string_view, std::string_view> kinds = {writer.kind, reader.kind};
  if (std::count(std::begin(kPromotions), std::end(kPromotions), kinds) > 0) return true;
  return reader.kind == writer.kind &&
         (WithoutNamespace(reader.name) == WithoutNamespace(writer.name) ||
          std::count(reader.aliases.begin(), reader.aliases.end(), writer.name) > 0);
}

absl::Status CheckSymbols(const AvroType& reader, const AvroType& writer) {
  const std::set<std::string_view> known(reader.symbols.begin(), reader.symbols.end());
  for (const std::string& symbol : writer.symbols) {
    if (reader.has_default || known.contains(symbol)) continue;
    return absl::FailedPreconditionError(
        fmt::format("the reader's enum {} lacks the writer's symbol {}, and has no default",
                    reader.name, symbol));
  }
  return absl::OkStatus();
}

class Resolution {
 public:
  Resolution(const AvroSchema& reader, const AvroSchema& writer)
      : readers_(reader.types), writers_(writer.types) {}

  absl::Status Check(std::size_t reader, std::size_t writer) {
    // A schema can nest deeply through references to named types, even if its JSON is flat.
    constexpr int kMaxDepth = 500;
    if (depth_ == kMaxDepth) return absl::UnimplementedError("the types are nested too deeply");
    // To terminate on recursive types, treat a reader and writer type as compatible while they are
    // already being checked.
    const auto [known, is_new] = results_.try_emplace({reader, writer});
    if (!is_new) return known->second;
    ++depth_;
    known->second = CheckUncached(reader, writer);
    --depth_;
    return known->second;
  }

 private:
  absl::Status CheckUncached(std::size_t reader_at, std::size_t writer_at) {
    const AvroType& reader = readers_[reader_at];
    const AvroType& writer = writers_[writer_at];
    if (writer.kind == "union") {
      for (const std::size_t branch : writer.parts) {
        EVENTLOG_RETURN_IF_ERROR(Check(reader_at, branch));
      }
      return absl::OkStatus();
    }
    if (reader.kind == "union") return CheckBranches(reader, writer_at);
    if (!Matches(reader, writer)) {
      return absl::FailedPreconditionError(
          fmt::format("{} cannot be read as {}", NameOf(writer), NameOf(reader)));
    }
    if (reader.size != writer.size) {
      return absl::FailedPreconditionError(
          fmt::format("the fixed type {} has {} bytes in the reader's schema, but {} in the "
                      "writer's",
                      reader.name, reader.size, writer.size));
    }
    if (!reader.parts.empty()) return Check(reader.parts.front(), writer.parts.front());
    return reader.kind == "enum" ? CheckSymbols(reader, writer) : CheckFields(reader, writer);
  }

  absl::Status CheckBranches(const AvroType& reader, std::size_t writer) {
    absl::Status status = absl::FailedPreconditionError("the reader's union has no branch for " +
                                                        NameOf(writers_[writer]));
    for (const std::size_t branch : reader.parts) {
      if (!status.ok() && Matches(readers_[branch], writers_[writer]))
        status = Check(branch, writer);
    }
    return status;
  }

  absl::Status CheckFields(const AvroType& reader, const AvroType& writer) {
    std::map<std::string_view, std::size_t> written;
    for (const AvroType::Field& field : writer.fields) written.emplace(field.name, field.type);
    for (const AvroType::Field& field : reader.fields) {
      auto found = written.find(field.name);
      for (const std::string& alias : field.aliases) {
        const auto other = written.find(alias);
        if (other == written.end() || other == found) continue;
        if (found != written.end()) {
          return absl::FailedPreconditionError(
              fmt::format("field {}: it matches both {} and {} in the writer's schema", field.name,
                          found->first, alias));
        }
        found = other;
      }
      if (found == written.end() && field.has_default) continue;
      const absl::Status status =
          found != written.end()
              ? Check(field.type, found->second)
              : absl::FailedPreconditionError(
                    "it is missing from the writer's schema, and has no default");
      if (!status.ok()) return internal::Annotate(status, "field " + field.name);
    }
    return absl::OkStatus();
  }

  const std::vector<AvroType>& readers_;
  const std::vector<AvroType>& writers_;
  std::map<std::pair<std::size_t, std::size_t>, absl::Status> results_;
  int depth_ = 0;
};

}  // namespace

absl::Status CheckReads(const AvroSchema& reader, const AvroSchema& writer) {
  return Resolution(reader, writer).Check(reader.root, writer.root);
}

}  // namespace eventlog::inline v1::kafka
