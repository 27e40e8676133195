#include "connect/http/aws_session.h"

#include <algorithm>

#include "eventlog/status_macros.h"
#include "fmt/format.h"

namespace eventlog::inline v1::internal {

absl::StatusOr<AwsSession::Access> AwsSession::Get(absl::Time now) {
  constexpr absl::Duration kRenewalMargin = absl::Minutes(5);
  constexpr absl::Duration kFetchInterval = absl::Seconds(10);
  EVENTLOG_ASSIGN_OR_RETURN(const AwsConfig config,
                            AwsConfig::Load(options_.credentials_file, options_.profile));
  EVENTLOG_ASSIGN_OR_RETURN(const AwsIdentity identity, ChooseAwsIdentity(options_, config));
  MutexLock lock(&mutex_);
  if (!identity_.has_value()) {
    EVENTLOG_ASSIGN_OR_RETURN(endpoints_, ChooseAwsEndpoints(options_, config));
  } else if (identity.is_machine && !identity_->is_machine) {  // a file is being replaced
    return absl::UnauthenticatedError(
        fmt::format("the AWS profile \"{}\" no longer has credentials in {}", config.profile(),
                    config.files()));
  }
  const bool is_same = identity_ == identity;
  if (is_same && now < next_fetch_) return Access{issued_.credentials, endpoints_};
  const absl::StatusOr<IssuedCredentials> fetched = IssueCredentials(identity, endpoints_, &clock_);
  // While the metadata service is impaired, AWS accepts an instance's expired credentials.
  const bool is_instance =
      identity.source == AwsIdentity::Source::kInstance && identity.roles.empty();
  if (fetched.ok()) {
    identity_ = identity;
    issued_ = *fetched;
  } else if (!is_same || (now >= issued_.expires && !is_instance)) {
    return fetched.status();
  }
  next_fetch_ = now + kFetchInterval;
  if (fetched.ok()) next_fetch_ = std::max(next_fetch_, issued_.expires - kRenewalMargin);
  return Access{issued_.credentials, endpoints_};
}

void AwsSession::NoteRejection() {
  MutexLock lock(&mutex_);
  next_fetch_ = absl::InfinitePast();
}

}  // namespace eventlog::inline v1::internal
