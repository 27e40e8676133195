// The workload of stream processing.
#include "eventlog/streams.h"

#include <optional>
#include <string>

#include "system/modes/workload.h"

namespace eventlog::test::modes {
namespace {

// The state of a lane is its last item, as long as every item has updated the state exactly once.
std::string FollowItem(const std::string& value, const std::string& state) {
  absl::StatusOr<Item> item = Item::Parse(state);
  if (!item.ok()) return state;
  ++item->number;
  return item->value() == value ? value : "the state is not the previous item";
}

class StreamProcessing final : public Workload {
 public:
  using Workload::Workload;

  absl::Status Open() override {
    Topic output;
    EVENTLOG_RETURN_IF_ERROR(OpenTopic("streams.in", &input_));
    EVENTLOG_RETURN_IF_ERROR(OpenTopic("streams.out", &output));
    EVENTLOG_RETURN_IF_ERROR(OpenTopic("streams.states", &output));
    EVENTLOG_ASSIGN_OR_RETURN(states_, log_.NewConsumer({.topics = {"streams.states"}}));
    return absl::OkStatus();
  }
  absl::Status Change() override {
    EVENTLOG_RETURN_IF_ERROR(Feed(&writer_, input_));
    if (!streams_.has_value()) {
      EVENTLOG_RETURN_IF_ERROR(YieldToGuests());
      StreamsBuilder builder;
      const auto items = builder.Stream<std::string, std::string>("streams.in");
      items.To("streams.out");
      items.GroupByKey().Reduce("last", FollowItem).ToStream().To("streams.states");
      EVENTLOG_ASSIGN_OR_RETURN(
          streams_, Streams::Start(log_, builder,
                                   {.application_id = "streams",
                                    .commit_interval = absl::Milliseconds(rng_.Below(2) * 20)}));
    }
    const StreamsDescription described = streams_->Describe();
    if (described.state == StreamsDescription::State::kStopped) streams_.reset();
    return described.error;
  }
  absl::StatusOr<int64_t> Check() override {
    EVENTLOG_RETURN_IF_ERROR(ReadToEnd(
        &states_, [](const RecordView& state) { return Item::Parse(state.value()).status(); }));
    return reader_.Read(log_, /*is_immediate=*/false);
  }

 private:
  Topic input_;
  Consumer states_;
  SeriesWriter writer_{&facts_.series[0]};
  SeriesReader reader_{&facts_.series[0], "streams.out"};
  std::optional<Streams> streams_;
};

}  // namespace

std::unique_ptr<Workload> NewStreamsWorkload(const WorkloadRequest& request) {
  return request.feature == "Streams" ? request.New<StreamProcessing>() : nullptr;
}

}  // namespace eventlog::test::modes
