#include "kafka/security/users.h"

#include <algorithm>
#include <iterator>

#include "base/bytes.h"
#include "base/error.h"
#include "eventlog/random.h"
#include "format/preamble.h"

namespace eventlog::inline v1::kafka {
namespace {

using Refusal = std::pair<ErrorCode, std::string>;
using Change = AlterUserScramCredentialsRequest;

constexpr uint16_t kUsersVersion = 1;
constexpr char kCredential[] = "user's credential";
constexpr ScramMechanism kNoMechanism = {};
constexpr ScramMechanism kMechanisms[] = {ScramMechanism::kSha256, ScramMechanism::kSha512};
constexpr std::size_t kSecretBytes = 32;
constexpr std::size_t kMaxSaltBytes = 1024;

bool IsKnown(ScramMechanism mechanism) {
  return std::find(std::begin(kMechanisms), std::end(kMechanisms), mechanism) !=
         std::end(kMechanisms);
}

std::string RandomBytes(std::size_t size) {
  std::string bytes(size, '\0');
  Random::System()->Fill(absl::MakeSpan(bytes));
  return bytes;
}

}  // namespace

std::string EncodeScramKey(const ScramKey& key) {
  std::string bytes;
  internal::AppendLe(&bytes, kUsersVersion);
  internal::AppendLe(&bytes, static_cast<int8_t>(key.second));
  internal::AppendString(&bytes, key.first);
  return bytes;
}

std::string EncodeScramCredential(const ScramCredential& credential) {
  std::string bytes;
  internal::AppendLe(&bytes, kUsersVersion);
  internal::AppendLe(&bytes, credential.iterations);
  internal::AppendString(&bytes, credential.salt);
  internal::AppendString(&bytes, credential.stored_key);
  internal::AppendString(&bytes, credential.server_key);
  return bytes;
}

absl::StatusOr<ScramKey> DecodeScramKey(std::string_view bytes) {
  internal::ByteReader reader(bytes);
  EVENTLOG_RETURN_IF_ERROR(internal::ReadVersion(&reader, kCredential, kUsersVersion));
  const auto mechanism = static_cast<ScramMechanism>(reader.Read<int8_t>());
  const std::string_view name = reader.ReadString();
  const bool is_secret = mechanism == kNoMechanism;
  if (!reader.ok() || reader.remaining() != 0 || name.empty() != is_secret ||
      (!is_secret && !IsKnown(mechanism))) {
    return internal::Corrupt(kCredential,
                             "the stored key (user name and SCRAM mechanism) is malformed");
  }
  return ScramKey(name, mechanism);
}

absl::StatusOr<ScramCredential> DecodeScramCredential(std::string_view bytes) {
  internal::ByteReader reader(bytes);
  EVENTLOG_RETURN_IF_ERROR(internal::ReadVersion(&reader, kCredential, kUsersVersion));
  ScramCredential credential;
  credential.iterations = reader.Read<int32_t>();
  credential.salt = reader.ReadString();
  credential.stored_key = reader.ReadString();
  credential.server_key = reader.ReadString();
  if (!reader.ok() || reader.remaining() != 0 || credential.iterations < 0 ||
      credential.iterations > kMaxScramIterations) {
    return internal::Corrupt(kCredential,
                             "the stored value (iteration count, salt and keys) is malformed");
  }
  return credential;
}

absl::Status Users::Load() {
  Credentials stored;
  std::string secret;
  const auto note = [&](std::string_view key, std::string_view value) -> absl::Status {
    EVENTLOG_ASSIGN_OR_RETURN(ScramKey of, DecodeScramKey(key));
    EVENTLOG_ASSIGN_OR_RETURN(ScramCredential credential, DecodeScramCredential(value));
    if (of.second == kNoMechanism) {
      secret = std::move(credential.salt);
    } else {
      stored.insert_or_assign(std::move(of), std::move(credential));
    }
    return absl::OkStatus();
  };
  internal::MutexLock changing(&change_mutex_);
  EVENTLOG_RETURN_IF_ERROR(state_topic_.Load(note));
  internal::MutexLock lock(&mutex_);
  stored_ = std::move(stored);
  if (!secret.empty()) secret_ = std::move(secret);
  return absl::OkStatus();
}

void Users::Reset() {
  internal::MutexLock changing(&change_mutex_);
  Credentials forgotten;
  {
    internal::MutexLock lock(&mutex_);
    forgotten.swap(stored_);
  }
  for (const auto& [key, credential] : forgotten)
    state_topic_.Remove(EncodeScramKey(key)).IgnoreError();
}

absl::Status Users::Add(const std::map<std::string, std::string>& passwords) {
  internal::MutexLock lock(&mutex_);
  if (secret_.empty()) {
    // Persist the secret from which fake salts are derived. If an unknown user's salt changed on
    // restart, an attacker could tell which users do not exist. A follower cannot write, and
    // receives the leader's secret later by replication.
    std::string secret = RandomBytes(kSecretBytes);
    const absl::Status kept = state_topic_.Put(EncodeScramKey({"", kNoMechanism}),
                                               EncodeScramCredential({0, secret, "", ""}));
    if (ReasonOf(kept) != ErrorReason::kNotLeader) EVENTLOG_RETURN_IF_ERROR(kept);
    secret_ = std::move(secret);
  }
  for (const auto& [name, password] : passwords) {
    for (const ScramMechanism mechanism : kMechanisms) {
      added_[{name, mechanism}] =
          MakeScramCredential(mechanism, password, SaltFor(secret_, name), kMinScramIterations);
    }
  }
  return absl::OkStatus();
}

const ScramCredential* Users::Known(const ScramKey& key) const {
  for (const Credentials* const known : {&added_, &stored_}) {
    const auto found = known->find(key);
    if (found != known->end()) return &found->second;
  }
  return nullptr;
}

ScramCredential Users::Find(const std::string& user, ScramMechanism mechanism) const {
  internal::MutexLock lock(&mutex_);
  const ScramCredential* const known = Known({user, mechanism});
  if (known != nullptr) return *known;
  const std::size_t bytes = ScramKeyBytes(mechanism);
  return {kMinScramIterations, SaltFor(secret_, user), RandomBytes(bytes), RandomBytes(bytes)};
}

bool Users::IsPassword(const std::string& user, std::string_view password) const {
  ScramMechanism mechanism = ScramMechanism::kSha256;
  {
    internal::MutexLock lock(&mutex_);
    const bool has_other = Known({user, ScramMechanism::kSha512}) != nullptr;
    if (has_other && Known({user, mechanism}) == nullptr) mechanism = ScramMechanism::kSha512;
  }
  return kafka::IsPassword(mechanism, Find(user, mechanism), password);
}

DescribeUserScramCredentialsResponse Users::Describe(
    const DescribeUserScramCredentialsRequest& request) const {
  DescribeUserScramCredentialsResponse response;
  internal::MutexLock lock(&mutex_);
  std::map<std::string, int> names;  // how often the request lists each user name
  if (request.users.has_value()) {
    for (const auto& user : *request.users) ++names[user.name];
  }
  if (names.empty()) {
    for (const Credentials* const known : {&added_, &stored_}) {
      for (const auto& [key, credential] : *known) names[key.first] = 1;
    }
  }
  for (const auto& [name, times] : names) {
    auto& result = response.results.emplace_back();
    result.user = name;
    for (const ScramMechanism mechanism : kMechanisms) {
      const ScramCredential* const known = Known({name, mechanism});
      if (known != nullptr && times == 1) {
        result.credential_infos.push_back({mechanism, known->iterations});
      }
    }
    if (times > 1) {
      result.error_code = ErrorCode::kDuplicateResource;
      result.error_message =
          "Cannot describe SCRAM credentials for the same user twice in a single request: " + name;
    } else if (result.credential_infos.empty()) {
      result.error_code = ErrorCode::kResourceNotFound;
      result.error_message = "Attempt to describe a user credential that does not exist: " + name;
    }
  }
  return response;
}

DescribeClientQuotasResponse Users::DescribeQuotas(
    const DescribeClientQuotasRequest& /*request*/) const {
  return {};
}

std::optional<Refusal> Users::Check(const Change::Deletion& change) const {
  internal::MutexLock lock(&mutex_);
  if (stored_.contains({change.name, change.mechanism})) return std::nullopt;
  return Refusal(ErrorCode::kResourceNotFound,
                 "Attempt to delete a user credential that does not exist");
}

std::optional<Refusal> Users::Check(const Change::Upsertion& change) const {
  const auto unacceptable = [](std::string_view why) {
    return Refusal(ErrorCode::kUnacceptableCredential, why);
  };
  if (change.name.empty()) return unacceptable("Username must not be empty");
  if (!IsKnown(change.mechanism)) {
    return Refusal(ErrorCode::kUnsupportedSaslMechanism, "Unknown SCRAM mechanism");
  }
  if (change.iterations < kMinScramIterations) return unacceptable("Too few iterations");
  if (change.iterations > kMaxScramIterations) return unacceptable("Too many iterations");
  if (change.salt.bytes.empty() || change.salt.bytes.size() > kMaxSaltBytes ||
      change.salted_password.bytes.size() != ScramKeyBytes(change.mechanism)) {
    return unacceptable("The salt or the salted password has an invalid length");
  }
  internal::MutexLock lock(&mutex_);
  if (!added_.contains({change.name, change.mechanism})) return std::nullopt;
  return unacceptable(
      "This user's password is set in the server's options and cannot be changed by a client");
}

absl::Status Users::Make(const Change::Deletion& change) {
  const ScramKey key(change.name, change.mechanism);
  EVENTLOG_RETURN_IF_ERROR(state_topic_.Remove(EncodeScramKey(key)));
  internal::MutexLock lock(&mutex_);
  stored_.erase(key);
  return absl::OkStatus();
}

absl::Status Users::Make(const Change::Upsertion& change) {
  const ScramKey key(change.name, change.mechanism);
  ScramCredential credential = ScramCredentialFrom(change.mechanism, change.salted_password.bytes,
                                                   change.salt.bytes, change.iterations);
  EVENTLOG_RETURN_IF_ERROR(
      state_topic_.Put(EncodeScramKey(key), EncodeScramCredential(credential)));
  internal::MutexLock lock(&mutex_);
  stored_.insert_or_assign(key, std::move(credential));
  return absl::OkStatus();
}

AlterUserScramCredentialsResponse Users::Alter(const Change& request) {
  std::map<std::string, Refusal> results;  // one for each user, as in Kafka
  std::map<std::string, int> times;
  internal::MutexLock changing(&change_mutex_);
  for (const auto& change : request.deletions) ++times[change.name];
  for (const auto& change : request.upsertions) ++times[change.name];
  const auto make = [&](const auto& changes) {
    for (const auto& change : changes) {
      Refusal& result = results[change.name];
      if (result.first != ErrorCode::kNone) continue;
      if (times[change.name] > 1) {
        result = {ErrorCode::kDuplicateResource,
                  "A user credential cannot be altered twice in the same request"};
        continue;
      }
      result = Check(change).value_or(Refusal());
      if (result.first != ErrorCode::kNone) continue;
      const absl::Status status = Make(change);
      if (!status.ok()) result = {CodeOf(status), std::string(status.message())};
    }
  };
  make(request.deletions);
  make(request.upsertions);
  AlterUserScramCredentialsResponse response;
  for (auto& [user, result] : results) {
    auto& answer = response.results.emplace_back();
    answer.user = user;
    answer.error_code = result.first;
    if (result.first != ErrorCode::kNone) answer.error_message = std::move(result.second);
  }
  return response;
}

}  // namespace eventlog::inline v1::kafka
