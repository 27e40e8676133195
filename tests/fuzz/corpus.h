// What the fuzz targets start from, and fuzz_tests replays.
#pragma once

#include <map>
#include <string>

namespace eventlog::test {

// Inputs by name.
using Corpus = std::map<std::string, std::string>;

// Those that the project's own encoders make, by target.
std::map<std::string, Corpus> Seeds();

// Adds the messages of a shared log.
void AddSharedSeeds(std::map<std::string, Corpus>* corpora);
// Adds those of eventlog::kafka, where it is built.
void AddKafkaSeeds(std::map<std::string, Corpus>* corpora);
// The same for eventlog::mqtt.
void AddMqttSeeds(std::map<std::string, Corpus>* corpora);
// The same for eventlog::http_sinks.
void AddArchiveSeeds(std::map<std::string, Corpus>* corpora);
// The same for eventlog::streams.
void AddStreamsSeeds(std::map<std::string, Corpus>* corpora);

// Seeds, and what stands under corpus/: <target>.txt is what fuzzing found, one input a line in
// hexadecimal, which `./dev fuzz --pack` writes; each file in <target>/ is the input of a bug that
// was fixed, under a name that says which.
std::map<std::string, Corpus> Corpora();

}  // namespace eventlog::test
