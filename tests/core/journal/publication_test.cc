#include "journal/publication.h"

#include <atomic>
#include <chrono>
#include <thread>

#include "support/catch.h"

namespace eventlog::internal {
namespace {

TEST_CASE("a reader that has seen a publication begin waits for its end", "[journal]") {
  Publication publication;
  publication.Await();
  std::atomic<int> step = 0;
  std::thread leader([&] {
    publication.Run([&] {
      step = 1;
      std::this_thread::sleep_for(std::chrono::milliseconds(20));
      step = 2;
    });
  });
  while (step == 0) std::this_thread::yield();
  publication.Await();
  CHECK(step == 2);
  leader.join();
}

}  // namespace
}  // namespace eventlog::internal
