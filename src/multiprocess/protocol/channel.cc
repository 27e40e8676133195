#include "multiprocess/protocol/channel.h"

#include <algorithm>
#include <cstring>

#include "base/process.h"

namespace eventlog::inline v1::internal::multiprocess {
namespace {

constexpr std::size_t kKeptBytes = 256 << 10;  // larger buffers are freed after use

}  // namespace

std::size_t MaxLines() { return std::max<std::size_t>(DescriptorLimit() / 4, 1); }

void Channel::Flush() {
  while (is_sending()) {
    const auto sent = socket_.Send(std::string_view(out_).substr(sent_), to_send_);
    if (sent == 0) return;
    to_send_ = -1;
    // If sending failed, discard the output. Receive reports the disconnect once it has read the
    // peer's remaining messages.
    sent_ = sent.has_value() ? sent_ + *sent : out_.size();
  }
  out_.clear();
  if (out_.capacity() > kKeptBytes) out_.shrink_to_fit();
  sent_ = 0;
}

uint64_t Channel::Missing() {
  if (end_ - begin_ < kLengthBytes) return kLengthBytes - (end_ - begin_);
  const auto length = LoadLe<uint64_t>(&in_[begin_]);
  std::size_t there = end_ - begin_ - kLengthBytes;
  if (length > max_bytes_) {
    const auto drop = static_cast<std::size_t>(std::min<uint64_t>(there, length - dropped_));
    char* const body = in_.data() + begin_ + kLengthBytes;
    std::memmove(body, body + drop, there - drop);
    end_ -= drop;
    dropped_ += drop;
    return length - dropped_;
  }
  return length - std::min<uint64_t>(length, there);
}

void Channel::Receive() {
  std::memmove(in_.data(), in_.data() + begin_, end_ - begin_);
  end_ -= std::exchange(begin_, 0);
  if (end_ == 0 && in_.size() > kKeptBytes) in_ = std::vector<char>(kFirstBytes);
  // Limit the number of reads, so that a peer that sends an endless message cannot starve others.
  for (int reads = 0; reads < 64 && !has_ended_ && Missing() > 0; ++reads) {
    // Grow the buffer only as bytes are received. The length prefix is not trusted for allocation.
    if (end_ == in_.size()) in_.resize(2 * in_.size());
    const auto got = socket_.Receive({in_.data() + end_, in_.size() - end_},
                                     takes_descriptor_ ? &received_ : nullptr);
    has_ended_ = !got.has_value();
    if (got == 0) return;
    end_ += got.value_or(0);
  }
}

std::optional<std::string_view> Channel::Take() {
  if (Missing() > 0) return std::nullopt;
  last_bytes_ = LoadLe<uint64_t>(&in_[begin_]);
  const std::string_view message(in_.data() + begin_ + kLengthBytes,
                                 last_bytes_ - std::exchange(dropped_, 0));
  begin_ += kLengthBytes + message.size();
  return message;
}

std::optional<OwnedDescriptor> Channel::TakeDescriptor() {
  std::optional<OwnedDescriptor> taken = std::move(received_);
  received_.reset();
  return taken;
}

void Channel::RejectDescriptors() {
  takes_descriptor_ = false;
  received_.reset();
}

}  // namespace eventlog::inline v1::internal::multiprocess
