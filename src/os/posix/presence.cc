#include "io/presence.h"

#include <fcntl.h>

#include "os/posix/descriptor.h"

namespace eventlog::inline v1::internal {
namespace {

static_assert(sizeof(off_t) == 8, "eventlog must be compiled with -D_FILE_OFFSET_BITS=64");

struct flock RangeOfBytes(short type, int64_t begin, int64_t end) {
  struct flock range = {};
  range.l_type = type;
  range.l_whence = SEEK_SET;
  range.l_start = begin;
  range.l_len = end - begin;
  return range;
}

}  // namespace

Presence::Presence(const std::string& directory)
    : file_(OpenDescriptor(AT_FDCWD, directory, O_RDONLY | O_DIRECTORY)) {}

Presence::~Presence() = default;

void Presence::Show(int64_t number) {
  struct flock range = RangeOfBytes(F_RDLCK, first_byte_ + number, first_byte_ + number + 1);
  fcntl(file_.get(), F_OFD_SETLK, &range);
}

bool Presence::HasOthersThan(const std::set<int64_t>& numbers) const {
  const auto has_any = [this](int64_t begin, int64_t end) {
    struct flock range = RangeOfBytes(F_WRLCK, first_byte_ + begin, first_byte_ + end);
    return begin < end && fcntl(file_.get(), F_OFD_GETLK, &range) == 0 && range.l_type != F_UNLCK;
  };
  int64_t begin = 0;
  for (const int64_t number : numbers) {
    if (has_any(begin, number)) return true;
    begin = number + 1;
  }
  return has_any(begin, kMaxNumber + 1);
}

}  // namespace eventlog::inline v1::internal
