// Checks and records the errors that the public methods return.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "eventlog/errors.h"
#include "system/errors/documented_errors.h"

namespace eventlog::test {

class ObservedErrors {
 public:
  // CHECKs that `method` ("Consumer::Poll") returned this reason, and records the reason and code.
  void Expect(const std::string& method, ErrorReason reason, const absl::Status& status);
  // Like the above, for an error that has a code but no eventlog reason.
  void Expect(const std::string& method, absl::StatusCode code, const absl::Status& status);

  // Records an error that a child process has checked. `reason` may be empty.
  void Note(const std::string& method, const std::string& code, const std::string& reason);

  const DocumentedErrors& given() const { return given_; }

 private:
  DocumentedErrors given_;
};

// The scenarios, by subject. Each creates its own logs.
void ExpectOfClosedHandles(ObservedErrors* errors);
void ExpectInForkedChild(ObservedErrors* errors);
void ExpectWithoutThreads(ObservedErrors* errors);
void ExpectOfOpening(ObservedErrors* errors);
void ExpectOfNames(ObservedErrors* errors);
void ExpectOfOptions(ObservedErrors* errors);
void ExpectOfRecords(ObservedErrors* errors);
void ExpectOfKeys(ObservedErrors* errors);
void ExpectOfOffsets(ObservedErrors* errors);
void ExpectOfFailovers(ObservedErrors* errors);
void ExpectOfGroups(ObservedErrors* errors);
void ExpectOfQueues(ObservedErrors* errors);
void ExpectOfProducers(ObservedErrors* errors);
void ExpectOfCallbacks(ObservedErrors* errors);
void ExpectOfTimeouts(ObservedErrors* errors);
void ExpectOfPoisonedLog(ObservedErrors* errors);
void ExpectOfBrokenDevice(ObservedErrors* errors);
void ExpectOfFullDisk(ObservedErrors* errors);
void ExpectOfAcceptedRecords(ObservedErrors* errors);
void ExpectOfReopening(ObservedErrors* errors);
void ExpectOfCorruption(ObservedErrors* errors);
void ExpectOfBackups(ObservedErrors* errors);

}  // namespace eventlog::test
