// Seeds for the objects of an S3 archive.
#include <string>

#include "connect/http/gzip_text.h"
#include "system/fuzz/corpus.h"
#include "text/record_json.h"

namespace eventlog::test {

void AddArchiveSeeds(std::map<std::string, Corpus>* corpora) {
  (*corpora)["aws_settings"] = {
      {"seed-profile", "[DEFAULT]\na: b\n[profile 'c']\ns3 =\n  d = \"e\\\" f\"\n# g\n"},
      {"seed-indented", "[a]\n b = c\n   d = e\n"},
      {"seed-repeated", "[a]\r\nb = c\r\nB = d\r\n"},
      {"seed-command", "'a b' \"c\\\"\" d\\ e 'f"},
      {"seed-no-section", "a = b\n"}};
  std::string lines;
  for (const std::string_view value : {" {\"a\":\t[1,\r\n2]}\n", "text", "\xff"}) {
    text::AppendJson({.value = value}, &lines, text::JsonValue::kAsJson);
    lines += '\n';
  }
  internal::GzipText gzip;
  gzip.Append(lines);
  const std::string object = gzip.Finish();
  Corpus& seeds = (*corpora)["archive_object"];
  seeds["seed-text"] = lines;
  seeds["seed-incomplete-line"] = lines + "{";
  seeds["seed-object"] = object;
  seeds["seed-truncated"] = object.substr(0, object.size() - 5);
  seeds["seed-trailing-bytes"] = object + "x";
}

}  // namespace eventlog::test
