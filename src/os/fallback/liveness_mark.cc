// Without robust futexes the word stays 0, so guests check the files for changes.
#include "io/liveness_mark.h"

namespace eventlog::inline v1::internal {

LivenessMark::LivenessMark(std::atomic<uint32_t>* word, std::array<uint64_t, 4>* /*list*/)
    : word_(word) {}

LivenessMark::~LivenessMark() { word_->store(0); }

}  // namespace eventlog::inline v1::internal
