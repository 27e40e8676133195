#include "net/standby_thread.h"

#include <atomic>
#include <chrono>
#include <future>
#include <thread>

#include "support/catch.h"

namespace eventlog::net {

TEST_CASE("the standby thread runs the event loop while a task blocks the loop thread", "[net]") {
  Loop loop;
  StandbyThread standby(&loop);
  std::thread thread([&loop] { loop.Run(); });
  for (int i = 0; i < 3; ++i) {
    bool went_on = false;
    bool covers_twice = true;
    std::promise<std::thread::id> during;
    std::promise<std::thread::id> after;
    std::future<std::thread::id> during_id = during.get_future();
    loop.Post([&] {
      const bool was_run = standby.RunWithStandby([&] {
        loop.Post([&] {
          covers_twice = standby.RunWithStandby([] {});
          during.set_value(std::this_thread::get_id());
        });
        went_on = during_id.wait_for(std::chrono::seconds(10)) == std::future_status::ready;
      });
      CHECK(was_run);
      loop.Post([&] { after.set_value(std::this_thread::get_id()); });
    });
    CHECK(after.get_future().get() == thread.get_id());
    REQUIRE(went_on);
    CHECK(during_id.get() != thread.get_id());
    CHECK_FALSE(covers_twice);
  }
  loop.Stop();
  thread.join();
}

TEST_CASE("every loop task runs exactly once across handoffs to the standby thread", "[net]") {
  Loop loop;
  StandbyThread standby(&loop);
  std::atomic<int> run = 0;
  const auto count = [&run] {
    if (++run % 100 == 0) std::this_thread::sleep_for(std::chrono::milliseconds(5));
  };
  for (int i = 0; i < 1000; ++i) {
    loop.Post([&] {
      if (!standby.RunWithStandby(count)) count();
    });
  }
  loop.Post([&loop] { loop.Stop(); });
  loop.Run();
  CHECK(run == 1000);
}

}  // namespace eventlog::net
