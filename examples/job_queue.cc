// A work queue: several workers mail invitations. Each invitation is delivered to one worker, no
// earlier than its due time. If the mail server is busy, the job is retried with exponential
// backoff; an invalid address is dead-lettered. A receipt and the acknowledgement of its job are
// one atomic write, so each job completes exactly once even if the process is killed. The next run
// resumes.
//
//   job_queue DIRECTORY FILE     mails to the addresses of FILE, and prints the outcome of each
#include <atomic>
#include <fstream>
#include <iostream>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "absl/time/clock.h"
#include "eventlog/eventlog.h"
#include "eventlog/status_macros.h"

namespace {

constexpr std::size_t kWorkers = 4;

// Simulates a mail server, and returns its receipt. InvalidArgument: there is no such address.
absl::StatusOr<std::string> Mail(std::string_view address) {
  static std::atomic<int> requests{0};
  if (address.find('@') == std::string_view::npos) {
    return absl::InvalidArgumentError("there is no such address");
  }
  if (++requests % 5 == 0) return absl::UnavailableError("busy");
  return "invited " + std::string(address);
}

// Appends the jobs that earlier runs have not appended. A job's timestamp is its due time.
absl::Status Enqueue(const eventlog::Topic& jobs, const std::string& file) {
  std::ifstream lines(file);
  if (!lines) return absl::NotFoundError("cannot read " + file);
  EVENTLOG_ASSIGN_OR_RETURN(const auto marks, jobs.GetWatermarks(0));
  std::string address;
  for (int64_t number = 0; std::getline(lines, address); ++number) {
    if (number < marks.high_watermark) continue;
    EVENTLOG_RETURN_IF_ERROR(
        jobs.Append({.value = address, .timestamp = absl::Now() + absl::Milliseconds(20)}));
  }
  return absl::OkStatus();
}

// Runs one worker, until Close interrupts its Poll.
absl::Status Work(eventlog::Log& log, eventlog::ShareConsumer& due,
                  const eventlog::Topic& receipts) {
  eventlog::ConsumerRecords jobs;
  while (true) {
    const absl::Status polled = due.Poll(absl::InfiniteDuration(), &jobs);
    if (eventlog::ReasonOf(polled) == eventlog::ErrorReason::kClosed) return absl::OkStatus();
    EVENTLOG_RETURN_IF_ERROR(polled);
    for (const auto& job : jobs) {
      const absl::StatusOr<std::string> receipt = Mail(job.value());
      if (receipt.ok()) {
        eventlog::WriteBatch batch;
        batch.Append(receipts, {.value = *receipt}).Accept(job);
        EVENTLOG_RETURN_IF_ERROR(log.Write(batch));
      } else if (absl::IsInvalidArgument(receipt.status())) {
        EVENTLOG_RETURN_IF_ERROR(due.Reject(job, "there is no such address"));
      } else {
        EVENTLOG_RETURN_IF_ERROR(due.Release(job));
      }
    }
  }
}

// Prints receipts and dead letters until there is one for each job.
absl::Status Report(eventlog::Log& log, int64_t jobs) {
  EVENTLOG_ASSIGN_OR_RETURN(auto ends, log.NewConsumer({.topics = {"receipts", "mailer.*"}}));
  eventlog::ConsumerRecords records;
  while (jobs > 0) {
    EVENTLOG_RETURN_IF_ERROR(ends.Poll(absl::InfiniteDuration(), &records));
    for (const auto& record : records) {
      const auto reason = record.headers().Last("__dlq.errors.message");
      std::cout << record.value() << (reason ? ": " + std::string(*reason) : "") << "\n";
      --jobs;
    }
  }
  return absl::OkStatus();
}

absl::Status Run(const std::string& directory, const std::string& file) {
  EVENTLOG_ASSIGN_OR_RETURN(auto log, eventlog::Log::Open({.directory = directory}));
  EVENTLOG_ASSIGN_OR_RETURN(auto jobs, log.OpenTopic("invitations"));
  EVENTLOG_ASSIGN_OR_RETURN(auto receipts, log.OpenTopic("receipts"));
  EVENTLOG_ASSIGN_OR_RETURN(auto due, log.NewShareConsumer({.group = "mailer",
                                                            .topics = {"invitations"},
                                                            .retry_backoff = absl::Milliseconds(10),
                                                            .wait_for_timestamp = true}));
  std::vector<absl::Status> results(kWorkers);
  std::vector<std::thread> workers;
  for (absl::Status& result : results) {
    workers.emplace_back([&] { result = Work(log, due, receipts); });
  }
  std::cout << "at work" << std::endl;
  absl::Status status = Enqueue(jobs, file);
  if (status.ok()) status = Report(log, jobs.GetWatermarks(0)->high_watermark);
  due.Close();
  for (std::thread& worker : workers) worker.join();
  for (const absl::Status& result : results) status.Update(result);
  return status;
}

}  // namespace

int main(int argc, char** argv) {
  const absl::Status status = argc == 3
                                  ? Run(argv[1], argv[2])
                                  : absl::InvalidArgumentError("usage: job_queue DIRECTORY FILE");
  if (!status.ok()) std::cerr << status << "\n";
  return status.ok() ? 0 : 1;
}
