// Classifies the requests. A new type of request does not compile until it is listed here.
#pragma once

#include <variant>

#include "multiprocess/protocol/messages.h"

namespace eventlog::inline v1::internal::multiprocess {

// Where the owner executes a request.
enum class Execution {
  kImmediate,    // on the thread that has read it. It must not wait for an fsync or another call
  kGroupCommit,  // together with the other such requests, which share one fsync
  kOwnThread,    // it may block for any time
};

struct RequestTraits {
  Execution execution;
  // Whether it relies on the partitions or jobs of its guest, which the guest must keep until it
  // ends.
  bool uses_session = false;
};

struct TraitsOfRequest {
  // An append that needs no fsync is immediate.
  RequestTraits operator()(const AppendRecords&) const { return {Execution::kGroupCommit}; }
  RequestTraits operator()(const WriteElements&) const { return {Execution::kGroupCommit, true}; }
  // It moves to its own thread if it must write a dead letter.
  RequestTraits operator()(const TakeJobs&) const { return {Execution::kImmediate, true}; }
  RequestTraits operator()(const ReleaseJob&) const { return {Execution::kImmediate}; }
  RequestTraits operator()(const GiveBackJob&) const { return {Execution::kImmediate}; }
  RequestTraits operator()(const ExemptJob&) const { return {Execution::kImmediate}; }
  RequestTraits operator()(const RejectJob&) const { return {Execution::kOwnThread}; }
  RequestTraits operator()(const ListJobs&) const { return {Execution::kOwnThread}; }
  RequestTraits operator()(const CancelJobs&) const { return {Execution::kOwnThread}; }
  RequestTraits operator()(const EraseRecords&) const { return {Execution::kOwnThread}; }
  RequestTraits operator()(const CountStored&) const { return {Execution::kOwnThread}; }
  RequestTraits operator()(const OpenTopic&) const { return {Execution::kOwnThread}; }
  RequestTraits operator()(const AlterTopic&) const { return {Execution::kOwnThread}; }
  RequestTraits operator()(const DeleteTopic&) const { return {Execution::kOwnThread}; }
  RequestTraits operator()(const DeleteRecords&) const { return {Execution::kOwnThread}; }
  RequestTraits operator()(const CompactTopic&) const { return {Execution::kOwnThread}; }
  RequestTraits operator()(const AlterOffsets&) const { return {Execution::kOwnThread}; }
  RequestTraits operator()(const DeleteGroup&) const { return {Execution::kOwnThread}; }
  RequestTraits operator()(const ChangeNotes&) const { return {Execution::kOwnThread}; }
  RequestTraits operator()(const DescribeGroup&) const { return {Execution::kOwnThread}; }
  RequestTraits operator()(const RunMaintenance&) const { return {Execution::kOwnThread}; }
  RequestTraits operator()(const ReopenLog&) const { return {Execution::kOwnThread}; }
  RequestTraits operator()(const TakeOver&) const { return {Execution::kOwnThread}; }
};

inline RequestTraits TraitsOf(const Request& request) {
  return std::visit(TraitsOfRequest(), request);
}

}  // namespace eventlog::inline v1::internal::multiprocess
