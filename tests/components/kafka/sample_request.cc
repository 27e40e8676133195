#include "components/kafka/sample_request.h"

#include "kafka/protocol/requests.h"

namespace eventlog::kafka {
namespace {

class SampleFiller final : public FieldVisitor {
 public:
  SampleFiller(int16_t version, const Sample& sample)
      : FieldVisitor(version, /*reads=*/true), sample_(sample) {}

 private:
  void OnNumber(int64_t*, std::size_t) override {}
  void OnUuid(Uuid* value) override { *value = sample_.topic_id; }
  void OnText(Text, bool, std::optional<std::string_view>* text) override { *text = sample_.name; }
  void OnArray(int64_t* count, bool) override { *count = 1; }

  const Sample& sample_;
};

class ErrorCollector final : public FieldVisitor {
 public:
  ErrorCollector(int16_t version, Errors* errors)
      : FieldVisitor(version, /*reads=*/false), errors_(errors) {}

 private:
  void OnNumber(int64_t*, std::size_t) override {}
  void OnUuid(Uuid*) override {}
  void OnText(Text, bool, std::optional<std::string_view>*) override {}
  void OnArray(int64_t*, bool) override {}
  void OnErrorCode(ErrorCode* code) override {
    if (*code != ErrorCode::kNone) errors_->insert(*code);
  }

  Errors* const errors_;
};

}  // namespace

std::vector<int16_t> VersionsOf(const Api& api) {
  std::vector<int16_t> versions;
  for (int16_t version = api.min_version; version <= api.max_version; ++version) {
    if (api.key != api::kProduce.key || version >= 3) versions.push_back(version);
  }
  return versions;
}

Errors CallWithSample(Client* client, const Api& api, int16_t version, const Sample& sample) {
  Errors errors;
  VisitServed(api.key, [&]<typename Request, typename Response>(Served<Request, Response>) {
    Request request;
    SampleFiller(version, sample).Field(request);
    if constexpr (requires { request.acks; }) request.acks = 1;
    if constexpr (requires { request.resources; }) request.resources[0].type = ResourceType::kTopic;
    auto response = client->Call<Response>(std::move(request), version);
    ErrorCollector(version, &errors).Field(response);
  });
  return errors;
}

}  // namespace eventlog::kafka
