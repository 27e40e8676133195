// The users that may log in, and their SCRAM credentials.
//
// They are stored in an internal topic. Keys and values are little-endian and start with a version:
//
//   key:   u16 version 1 | mechanism i8 | name (u32 length, bytes)
//   value: u16 version 1 | iterations i32 | salt | stored key | server key (each: u32 length,
//   bytes)
//
// One special entry, with mechanism 0 and an empty name, stores the server's 32-byte secret in its
// salt field. Its stored key and server key are empty.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "base/mutex.h"
#include "kafka/protocol/security_messages.h"
#include "kafka/request/state_topic.h"
#include "kafka/security/scram.h"

namespace eventlog::inline v1::kafka {

using ScramKey = std::pair<std::string, ScramMechanism>;  // user name and mechanism

std::string EncodeScramKey(const ScramKey& key);
std::string EncodeScramCredential(const ScramCredential& credential);
// Decode a stored key or value. Both fail with DataLoss (kCorruptData) or Unimplemented
// (kNewerFormat).
absl::StatusOr<ScramKey> DecodeScramKey(std::string_view bytes);
absl::StatusOr<ScramCredential> DecodeScramCredential(std::string_view bytes);

// Thread-safe.
class Users {
 public:
  explicit Users(internal::Engine* engine) : state_topic_(engine, kUsersTopic) {}

  // Loads the users from the log. Errors as for StateTopic::Load.
  absl::Status Load();
  bool HasChanged() const { return state_topic_.HasChanged(); }
  // Adds users that are not persisted. They take precedence over stored users of the same name.
  // Blocks on disk I/O, and takes milliseconds per user.
  absl::Status Add(const std::map<std::string, std::string>& passwords);

  // Returns the user's credential. For an unknown user, returns a fake one that looks real but
  // matches no password.
  ScramCredential Find(const std::string& user, ScramMechanism mechanism) const;
  // Verifies a password. Takes milliseconds, even for an unknown user.
  bool IsPassword(const std::string& user, std::string_view password) const;

  DescribeUserScramCredentialsResponse Describe(
      const DescribeUserScramCredentialsRequest& request) const;
  // Returns an empty result, because quotas are not supported.
  DescribeClientQuotasResponse DescribeQuotas(const DescribeClientQuotasRequest& request) const;
  // Creates, changes or deletes credentials. Blocks on disk I/O.
  AlterUserScramCredentialsResponse Alter(const AlterUserScramCredentialsRequest& request);
  // Deletes the users that clients have created, when a test resets the broker.
  void Reset();

 private:
  using Credentials = std::map<ScramKey, ScramCredential>;

  const ScramCredential* Known(const ScramKey& key) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Validates a change. Returns nullopt if it is allowed.
  std::optional<std::pair<ErrorCode, std::string>> Check(
      const AlterUserScramCredentialsRequest::Deletion& change) const EVENTLOG_LOCKS(mutex_);
  std::optional<std::pair<ErrorCode, std::string>> Check(
      const AlterUserScramCredentialsRequest::Upsertion& change) const EVENTLOG_LOCKS(mutex_);
  absl::Status Make(const AlterUserScramCredentialsRequest::Deletion& change)
      EVENTLOG_LOCKS(mutex_);
  absl::Status Make(const AlterUserScramCredentialsRequest::Upsertion& change)
      EVENTLOG_LOCKS(mutex_);

  StateTopic state_topic_;
  internal::Mutex change_mutex_;  // held while writing changes; acquired before mutex_
  mutable internal::Mutex mutex_;
  Credentials stored_ ABSL_GUARDED_BY(mutex_);
  Credentials added_ ABSL_GUARDED_BY(mutex_);
  // Used to derive the salts of the users passed to Add, and the fake salts of unknown users.
  std::string secret_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace eventlog::inline v1::kafka
