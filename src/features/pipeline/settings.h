// Reads the settings in one table of a pipeline file, and collects validation errors.
#pragma once

#include <toml++/toml.h>

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"

namespace eventlog::inline v1::pipeline {

class Settings {
 public:
  // The table must outlive this object.
  Settings(std::string name, const toml::table& table) : name_(std::move(name)), table_(table) {}

  const std::string& name() const { return name_; }
  // These overloads set `*to` if the table has the key.
  void Read(std::string_view key, std::string* to);
  void Read(std::string_view key, bool* to);
  void Read(std::string_view key, std::optional<bool>* to);
  void Read(std::string_view key, int32_t* to);
  void Read(std::string_view key, int64_t* to);
  void Read(std::string_view key, std::vector<std::string>* to);
  void Read(std::string_view key, absl::Duration* to);  // a string such as "10s"
  // Adds an error for this key, or for the whole table if the key is absent. Only the first error
  // of each key is kept.
  void Reject(std::string_view key, std::string_view why);
  // Returns all errors. If no error has occurred so far, first adds one for each unknown key, that
  // is, each key in the table that was never passed to Read.
  std::vector<std::string> Finish();

 private:
  const toml::node* Find(std::string_view key);

  const std::string name_;
  const toml::table& table_;
  std::set<std::string, std::less<>> known_;  // keys passed to Read
  std::set<std::string, std::less<>> rejected_;
  std::vector<std::string> errors_;
};

}  // namespace eventlog::inline v1::pipeline
