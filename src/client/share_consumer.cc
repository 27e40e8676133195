// Implements ShareConsumer. Each method forwards to its ShareConsumerState.
#include "eventlog/share_consumer.h"

#include <utility>

#include "base/must_leak.h"
#include "client/share_consumer_state.h"
#include "engine/call.h"

namespace eventlog::inline v1 {
namespace {

absl::Status NoShareConsumer() { return internal::Call(nullptr).status(); }

}  // namespace

int32_t RecordView::delivery_count() const {
  const internal::ShareHold* const hold = internal::ShareHold::Of(*this);
  return hold == nullptr ? 0 : hold->DeliveriesOf(offset_);
}

ShareConsumer::ShareConsumer() = default;
ShareConsumer::~ShareConsumer() {
  if (state_ == nullptr) return;
  if (state_->IsInCall()) {
    internal::Leak(std::move(state_));
  } else {
    state_->Dispose();
  }
}
ShareConsumer::ShareConsumer(ShareConsumer&&) noexcept = default;
ShareConsumer& ShareConsumer::operator=(ShareConsumer&& other) noexcept {
  const ShareConsumer old(std::move(*this));
  state_ = std::move(other.state_);
  return *this;
}

absl::Status ShareConsumer::Poll(absl::Duration timeout, ConsumerRecords* records) {
  if (state_ != nullptr) return state_->Poll(timeout, records);
  records->Clear();
  return internal::ClosedError("the consumer");
}

absl::StatusOr<int> ShareConsumer::ReadyFd() {
  if (state_ == nullptr) return NoShareConsumer();
  return state_->ReadyFd();
}

absl::Status ShareConsumer::Accept(const RecordView& record) {
  if (state_ == nullptr) return NoShareConsumer();
  return state_->Accept(record);
}

absl::Status ShareConsumer::Release(const RecordView& record, absl::Duration delay) {
  if (state_ == nullptr) return NoShareConsumer();
  return state_->Release(record, delay);
}

absl::Status ShareConsumer::Reject(const RecordView& record, std::string_view reason) {
  return Reject(record, reason, /*details=*/"");
}

absl::Status ShareConsumer::Reject(const RecordView& record, std::string_view reason,
                                   std::string_view details) {
  if (state_ == nullptr) return NoShareConsumer();
  return state_->Reject(record, {reason, details});
}

absl::Status ShareConsumer::GiveBack(const RecordView& record) {
  return GiveBack(record, absl::ZeroDuration());
}

absl::Status ShareConsumer::GiveBack(const RecordView& record, absl::Duration delay) {
  if (state_ == nullptr) return NoShareConsumer();
  return state_->GiveBack(record, delay);
}

absl::Status ShareConsumer::ExemptFromIsolation(const RecordView& record) {
  if (state_ == nullptr) return NoShareConsumer();
  return state_->Exempt(record);
}

void ShareConsumer::Close() {
  if (state_ != nullptr) state_->Close();
}

}  // namespace eventlog::inline v1
