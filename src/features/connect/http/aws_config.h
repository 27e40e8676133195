// The settings of the AWS tools: environment variables, ~/.aws/config and ~/.aws/credentials.
#pragma once

#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "connect/http/ini_file.h"

namespace eventlog::inline v1::internal {

// Returns the value of an environment variable, or "".
std::string FromEnvironment(const char* name);
// Replaces a leading "~" by the home directory.
std::string WithHome(const std::string& path);

// Returns "" for a setting that is absent.
std::string ValueIn(const IniSection& section, const std::string& name);

// The files as they were at one moment, and the profile that is selected.
class AwsConfig {
 public:
  // The arguments are the options of S3SinkOptions, and may be empty. Unauthenticated: a file is
  // malformed, or a profile is selected that does not exist.
  static absl::StatusOr<AwsConfig> Load(const std::string& credentials_file,
                                        const std::string& profile);

  const std::string& profile() const { return profile_; }
  bool HasProfile(const std::string& name) const;
  // These return a profile's settings in one file, and in both.
  IniSection InCredentialsFile(const std::string& name) const;
  IniSection InConfigFile(const std::string& name) const;
  IniSection InBothFiles(const std::string& name) const;
  // Returns the section [services NAME] that the selected profile refers to. Unauthenticated: it
  // does not exist.
  absl::StatusOr<IniSection> Services() const;

  // Returns the environment variable, or else the setting of the selected profile.
  std::string Get(const char* variable, const std::string& setting) const;
  bool IsTrue(const char* variable, const std::string& setting) const;
  // Names both files, with the reason if one was not read.
  const std::string& files() const { return files_; }

 private:
  using Sections = std::map<std::string, IniSection>;

  absl::StatusOr<Sections> ReadFile(const std::string& path);

  std::string profile_;
  std::string files_;
  Sections credentials_;
  Sections profiles_;
  Sections services_;
};

}  // namespace eventlog::inline v1::internal
