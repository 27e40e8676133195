// The contents of a file, stored in copy-on-write pages.
//
// Only the PagedBytes that created a page may change it in place, and only until the page is
// shared. Share gives both copies a new ID, so both must copy a page before changing it. A shared
// page is therefore immutable, and copies can be used on different threads.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "absl/types/span.h"

namespace eventlog::test {

// Not thread-safe. Offsets must not be negative.
class PagedBytes {
 public:
  static constexpr int64_t kPageBytes = 4096;

  PagedBytes() : PagedBytes(std::make_shared<Table>(), 0) {}
  PagedBytes(PagedBytes&&) = default;
  PagedBytes& operator=(PagedBytes&&) = default;

  // Returns a copy that shares all pages, which is cheap.
  PagedBytes Share();

  int64_t size() const { return size_; }
  // Reads up to the end of the file and returns the number of bytes read.
  std::size_t Read(int64_t offset, absl::Span<char> to) const;
  // Does not change the size. Bytes beyond the end are kept and become visible when the file grows.
  void Store(int64_t offset, std::string_view bytes);
  // Sets the bytes beyond the new size to zero.
  void SetSize(int64_t bytes);
  // Copies a page from the same position in `other`.
  void TakePage(int64_t page, const PagedBytes& other);
  bool SamePage(int64_t page, const PagedBytes& other) const;

 private:
  struct Page {
    uint64_t owner;
    char bytes[kPageBytes];
  };
  struct Table {
    uint64_t owner = 0;                        // 0 if unowned
    std::vector<std::shared_ptr<Page>> pages;  // a null page is all zeros
  };

  PagedBytes(std::shared_ptr<Table> table, int64_t size);
  const char* PageOrZeros(std::size_t page) const;
  Table* OwnTable();
  char* OwnPage(std::size_t page);

  uint64_t id_;
  std::shared_ptr<Table> table_;
  int64_t size_;
};

}  // namespace eventlog::test
