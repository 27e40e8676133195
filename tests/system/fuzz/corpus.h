// The corpora that the fuzz targets start from and that fuzz_tests replays.
#pragma once

#include <map>
#include <string>

namespace eventlog::test {

// Inputs by name.
using Corpus = std::map<std::string, std::string>;

// Returns the seeds that the project's own encoders generate, by target.
std::map<std::string, Corpus> Seeds();

// These add seeds for the messages of a remote log and of a shared log.
void AddRemoteSeeds(std::map<std::string, Corpus>* corpora);
void AddSharedSeeds(std::map<std::string, Corpus>* corpora);
// Adds seeds for the objects of a continuous backup.
void AddBackupSeeds(std::map<std::string, Corpus>* corpora);
// Adds the seeds for eventlog::kafka, if it is built.
void AddKafkaSeeds(std::map<std::string, Corpus>* corpora);
// The same for eventlog::mqtt.
void AddMqttSeeds(std::map<std::string, Corpus>* corpora);
// The same for eventlog::mysql.
void AddBinlogSeeds(std::map<std::string, Corpus>* corpora);
// The same for eventlog::http_sinks.
void AddArchiveSeeds(std::map<std::string, Corpus>* corpora);
// The same for eventlog::streams.
void AddStreamsSeeds(std::map<std::string, Corpus>* corpora);

// Returns the seeds and the inputs under corpus/. <target>.txt has the inputs that fuzzing found,
// one per line in hexadecimal, as written by `./dev fuzz --pack`. Each file in <target>/ reproduces
// a fixed bug and is named after it.
std::map<std::string, Corpus> Corpora();

}  // namespace eventlog::test
