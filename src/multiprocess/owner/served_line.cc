#include "multiprocess/owner/served_line.h"

#include <utility>

#include "base/error.h"
#include "base/monotonic.h"
#include "engine/offsets/offset_records.h"

namespace eventlog::inline v1::internal::multiprocess {

ServedLine::ServedLine(PolledChannel channel, const LineHello& hello,
                       std::shared_ptr<SharedMemory> memory, const LogOptions& options)
    : channel_(std::move(channel)),
      guest_(hello.guest),
      max_write_bytes_(options.max_write_bytes),
      mailboxes_(hello.has_mailboxes ? Mailboxes::In(*memory) : nullptr),
      page_(std::move(memory), mailboxes_ == nullptr ? 0 : sizeof(Mailboxes)),
      last_used_ns_(MonotonicNs()) {
  // A request contains more than its records, such as a topic name for each element of a write.
  channel_->set_max_bytes(2 * static_cast<uint64_t>(max_write_bytes_) + (uint64_t{16} << 20));
  Respond({});
}

bool ServedLine::is_idle() const {
  constexpr int64_t kFirstRequestNs = 1'000'000'000;  // the guest may have been stopped
  return !request_.has_value() && (is_used_ || MonotonicNs() - last_used_ns_ >= kFirstRequestNs);
}

bool ServedLine::Read() {
  channel_.NoteReady();
  if (request_.has_value() || has_ended_) return false;  // Respond arms the channel again
  channel_.Transfer();
  if (const std::optional<std::string_view> message = channel_->Take()) {
    return Accept(*message, channel_->last_bytes() > message->size());
  }
  has_ended_ = channel_->has_ended() || !channel_.Arm();
  return false;
}

bool ServedLine::Accept(std::string_view message, bool is_too_large) {
  is_used_ = true;
  if (Decode(message, &request_.emplace())) return true;
  // Respond with an error. If the connection were closed instead, the guest would resend the
  // request.
  Respond({is_too_large
               ? TooLarge("the call", channel_->last_bytes(), "the owner's max_write_bytes",
                          max_write_bytes_)
               : absl::InvalidArgumentError("the owner of the log cannot decode this request")});
  return false;
}

void ServedLine::Respond(const Response& response) {
  // kClosed means that the owner is closing its own Log, which is not an error for the guest.
  // Disconnect instead of responding, so that the guest retries with the next owner as it would
  // after a crash.
  if (!response.status.ok() && ReasonOf(response.status) == ErrorReason::kClosed) {
    has_ended_ = true;
  } else {
    channel_->PostOrSend(response, mailboxes_ == nullptr ? nullptr : &mailboxes_->responses);
    has_ended_ = has_ended_ || !channel_.Arm();
  }
  request_.reset();
  last_used_ns_ = MonotonicNs();
}

bool ServedLine::OpenMailbox() {
  if (mailboxes_ == nullptr || is_mailbox_open_ || !backoff_.ShouldSpin()) return false;
  mailboxes_->requests.Open();
  is_mailbox_open_ = true;
  return true;
}

bool ServedLine::CloseMailbox(bool has_expired) {
  is_mailbox_open_ = false;
  std::string unexpected;
  const bool is_expected = !request_.has_value() && !has_ended_;
  const bool has_message = mailboxes_->requests.Close(is_expected ? &mail_ : &unexpected);
  if (has_message || has_expired) backoff_.NoteSpin(has_message);
  if (has_message && !is_expected) has_ended_ = true;
  return has_message && is_expected && Accept(mail_, /*is_too_large=*/false);
}

}  // namespace eventlog::inline v1::internal::multiprocess
