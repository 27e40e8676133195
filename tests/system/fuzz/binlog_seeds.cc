// Seeds with the events, values and positions of a binlog.
#include <string>

#include "system/fuzz/corpus.h"

namespace eventlog::test {

void AddBinlogSeeds(std::map<std::string, Corpus>* corpora) {
  using std::string_literals::operator""s;
  const auto event = [](int type, const std::string& body) {
    return "\0\0\0\0"s + static_cast<char>(type) + "\0\0\0\0"s +
           static_cast<char>(19 + body.size()) + std::string(9, '\0') + body;
  };
  const std::string uuid = "3e11fa47-71ca-11e1-9e33-c80aa9429562";
  Corpus& seeds = (*corpora)["binlog_event"];
  seeds["seed-gtid"] = event(33, std::string(60, '\1'));
  seeds["seed-tagged-gtid"] = event(42, "\2\0\0\4\4\6\2a\x10\x40"s);
  seeds["seed-mariadb-gtid"] = event(162, std::string(13, '\1'));
  seeds["seed-query"] = event(2, std::string(14, '\0') + "TRUNCATE a");
  seeds["seed-rows"] = event(31, std::string(8, '\0') + "\2\0\1\1\1\0\7\0\x08"s);
  // A zstd frame with one uncompressed block.
  seeds["seed-payload"] = event(40, "\2\1\0\0\x28\xb5\x2f\xfd\x20\x13\x99\0\0"s + event(16, ""));
  seeds["seed-cut"] = event(33, "\1");
  seeds["seed-json"] = "\0\1\0\x0e\0\x0b\0\1\0\x0c\x0c\0a\1b"s;
  seeds["seed-statement"] = "ALTER TABLE `a`.b /* c */ ADD FOREIGN KEY (d) ON DELETE SET NULL";
  seeds["seed-set"] = "gtids:" + uuid + ":1-5:7:tag:2,\n" + uuid + ":6";
  seeds["seed-position"] = R"({"state":"file:)" + uuid + R"(:b.1:4","gtid":"b.1:9","time":1})";
}

}  // namespace eventlog::test
