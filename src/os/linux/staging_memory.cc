#include "io/staging_memory.h"

#include <sys/uio.h>

#include <array>
#include <utility>

#include "base/assert.h"
#include "base/process.h"
#include "eventlog/status_macros.h"
#include "os/posix/retry_on_eintr.h"

namespace eventlog::inline v1::internal {
namespace {

class Vectors {
 public:
  template <typename Piece>
  explicit Vectors(absl::Span<const Piece> pieces) : count_(static_cast<int>(pieces.size())) {
    EVENTLOG_ASSERT(pieces.size() <= vectors_.size());
    for (std::size_t i = 0; i < pieces.size(); ++i) {
      vectors_[i] = {const_cast<char*>(pieces[i].data()), pieces[i].size()};
      bytes_ += pieces[i].size();
    }
  }

  std::size_t bytes() const { return bytes_; }
  // Returns whether `call`, which is preadv or pwritev, has copied all bytes.
  template <typename Call>
  bool Copy(Call call, int fd, std::size_t position) const {
    const auto copy = [&] {
      return call(fd, vectors_.data(), count_, static_cast<off_t>(position));
    };
    return std::cmp_equal(RetryOnEintr(copy), bytes_);
  }

 private:
  std::array<iovec, StagingMemory::kMaxPieces> vectors_;
  const int count_;
  std::size_t bytes_ = 0;
};

}  // namespace

absl::StatusOr<std::unique_ptr<StagingMemory>> StagingMemory::Create(std::size_t bytes) {
  std::unique_ptr<StagingMemory> staging(new StagingMemory);
  EVENTLOG_ASSIGN_OR_RETURN(staging->memory_, SharedMemory::Create(bytes, &staging->descriptor_));
  return staging;
}

bool StagingMemory::Gather(absl::Span<const std::string_view> pieces) const {
  const Vectors vectors(pieces);
  return std::cmp_less_equal(vectors.bytes(), FileSizeLimit()) &&
         vectors.Copy(pwritev, descriptor_->get(), /*position=*/0);
}

bool StagingMemory::Scatter(std::size_t position, absl::Span<const absl::Span<char>> pieces) const {
  return Vectors(pieces).Copy(preadv, descriptor_->get(), position);
}

}  // namespace eventlog::inline v1::internal
