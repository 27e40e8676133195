"""Histories of overlapping transactions, with records and offsets, in both versions of the protocol (KIP-890)."""

from dataclasses import dataclass, field

from history import History, errors_in, until
from wire import batch, committed_values


@dataclass
class Producer:
    name: str
    identity: tuple = (-1, -1)
    previous: tuple = (-1, -1)  # of an earlier instance or transaction
    sequences: dict = field(default_factory=dict)


class Transactions(History):
    def prepare(self):
        super().prepare()
        self.has_lost_records = False
        self.is_new = self.random.random() < 0.5
        self.may_be_gone = True  # an abort or a deletion may drop the pending offsets
        self.note("transaction version", 1 + self.is_new)
        self.producers = [Producer(name) for name in "abc"]
        for producer in self.producers:
            self.init(producer)
            self.init(producer)

    def steps(self):
        return {
            self.produce: 8,
            self.send_offset: 10,
            self.end: 10,
            self.init: 2,
            self.time_out: 0.4,
            self.commit: 2,
            self.fetch_offsets: 8,
            self.read: 4,
            self.describe: 2,
            self.list_group: 1,
            self.delete_offset: 1,
            self.delete_group: 1,
            self.recreate_topic: 0.7,
        }

    def recreate_topic(self):
        super().recreate_topic()
        self.has_lost_records = True
        for producer in self.producers:
            producer.sequences.clear()

    def before_restart(self):
        """Listed: a restart forgets a transaction that has neither records nor offsets."""
        for producer in self.producers if self.has_lost_records else []:
            self.init(producer)

    def any_producer(self):
        """Returns a producer, whether it is a zombie, and the fields that identify it."""
        producer, is_zombie = self.random.choice(self.producers), self.random.random() < 0.1
        return producer, is_zombie, self.fields_of(producer, producer.previous if is_zombie else producer.identity)

    def fields_of(self, producer, identity):
        return {
            "TransactionalId": f"{self.group}-{producer.name}",
            "ProducerId": identity[0],
            "ProducerEpoch": identity[1],
        }

    def adopt(self, producer, response):
        identity = (response["ProducerId"], response["ProducerEpoch"])
        if response["ErrorCode"] == 0 and identity > producer.identity:
            producer.previous, producer.identity, producer.sequences = producer.identity, identity, {}

    def state_of(self, producer):
        ids = [f"{self.group}-{producer.name}"]
        return self.call("DescribeTransactions", 0, TransactionalIds=ids)["TransactionStates"][0]["TransactionState"]

    def init(self, producer=None, timeout_ms=600_000):
        resumes = producer is None and self.random.random() < 0.5
        producer = producer or self.random.choice(self.producers)
        fields = self.fields_of(producer, producer.identity if resumes else (-1, -1))
        response = self.call("InitProducerId", 4, TransactionTimeoutMs=timeout_ms, **fields)
        self.adopt(producer, response)
        self.note("init", producer.name, "resumes" * resumes, response["ErrorCode"])

    def produce(self, chosen=None):
        producer, is_zombie, fields = chosen or self.any_producer()
        partition, value = self.random.randrange(2), self.random.randrange(100)
        added = set()
        if not self.is_new:
            older = {"V3AndBelow" + name: each for name, each in fields.items()}
            topics = [{"Name": self.topic, "Partitions": [partition]}]
            added = errors_in(self.call("AddPartitionsToTxn", 3, V3AndBelowTopics=topics, **older))
        sequence = 0 if is_zombie else producer.sequences.get(partition, 0)
        records = batch(value, (fields["ProducerId"], fields["ProducerEpoch"]), sequence)
        data = [{"Name": self.topic, "PartitionData": [{"Index": partition, "Records": records}]}]
        request = {"TransactionalId": fields["TransactionalId"], "Acks": -1, "TimeoutMs": 30000, "TopicData": data}
        errors = added or errors_in(self.call("Produce", 12 if self.is_new else 11, **request))
        if not errors and not is_zombie:
            producer.sequences[partition] = sequence + 1
        self.note("produce", producer.name, "zombie" * is_zombie, partition, value, errors)

    def send_offset(self):
        producer, is_zombie, fields = self.any_producer()
        topics = self.any_offset()
        errors = set() if self.is_new else errors_in(self.call("AddOffsetsToTxn", 3, GroupId=self.group, **fields))
        errors = errors or errors_in(
            self.call("TxnOffsetCommit", 5 if self.is_new else 4, GroupId=self.group, Topics=topics, **fields)
        )
        self.note("send offset", producer.name, "zombie" * is_zombie, topics[0]["Partitions"], errors)

    def end(self, chosen=None):
        producer, is_zombie, fields = chosen or self.any_producer()
        commits = self.random.random() < 0.7
        response = self.call("EndTxn", 5 if self.is_new else 4, Committed=commits, **fields)
        if self.is_new and not is_zombie:
            self.adopt(producer, response)
        until(lambda: not self.state_of(producer).startswith("Prepare"))
        self.note("commit" if commits else "abort", producer.name, "zombie" * is_zombie, response["ErrorCode"])

    def time_out(self):
        producer = self.random.choice(self.producers)
        self.init(producer, timeout_ms=2000)
        chosen = producer, False, self.fields_of(producer, producer.identity)
        self.produce(chosen)
        self.note("time out", producer.name, until(lambda: self.state_of(producer) == "CompleteAbort"))
        self.random.choice([self.produce, self.end])(chosen)
        self.init(producer)

    def read(self):
        partitions = [{"Partition": each, "PartitionMaxBytes": 1 << 20} for each in range(2)]
        response = self.call("Fetch", 12, IsolationLevel=1, Topics=[{"Topic": self.topic, "Partitions": partitions}])
        found = sorted(response["Responses"][0]["Partitions"], key=lambda each: each["PartitionIndex"])
        self.note("read", [each["ErrorCode"] or committed_values(each) for each in found])

    def describe(self):
        producer = self.random.choice(self.producers)
        self.note("describe", producer.name, self.state_of(producer))
