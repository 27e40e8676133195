"""Histories of a share group (KIP-932) on one partition: deliveries, acknowledgements, sessions and offsets."""

import time
from dataclasses import dataclass, field

from history import History, errors_in, until
from wire import batch

ACCEPT, RELEASE, REJECT = 1, 2, 3
CLOSES = -1
GROUP_CONFIG = 32


@dataclass
class Member:
    name: str
    id: str
    is_joined: bool = False
    session: int = 0  # the epoch of its next request
    acquired: list = field(default_factory=list)


class ShareGroup(History):
    def prepare(self):
        super().prepare()
        self.members = [Member(name, f"{self.group}-{name}".rjust(21, "A")[-21:] + "A") for name in "ab"]
        self.end = 0
        self.has_released = False
        self.has_offset = False  # Listed: Kafka reports none before the first acknowledgement.
        self.configure()
        self.produce()

    def configure(self):
        configs = [{"Name": "share.auto.offset.reset", "Value": "earliest"}]
        resource = {"ResourceType": GROUP_CONFIG, "ResourceName": self.group}
        self.call("IncrementalAlterConfigs", 1, Resources=[resource | {"Configs": configs}])
        request = {"Resources": [resource | {"ConfigurationKeys": ["share.auto.offset.reset"]}]}
        until(lambda: "earliest" in str(self.call("DescribeConfigs", 4, **request)["Results"][0]["Configs"]))
        self.is_configured = True

    def steps(self):
        return {
            self.produce: 4,
            self.fetch: 10,
            self.acknowledge: 10,
            self.acknowledge_wrongly: 1,
            self.leave: 2,
            self.describe_offsets: 2,
            self.alter_offsets: 1,
            self.delete_offsets: 0.5,
            self.delete_group: 0.5,
            self.list_group: 1,
            self.commit: 0.5,
        }

    def before_restart(self):
        """Only Kafka remembers members and group configs."""
        for member in self.members:
            self.leave(member)
        self.is_configured = False

    def produce(self):
        for _ in range(self.random.randint(1, 3)):
            data = [{"Name": self.topic, "PartitionData": [{"Index": 0, "Records": batch(0)}]}]
            self.call("Produce", 11, Acks=-1, TimeoutMs=30000, TopicData=data)
            self.end += 1
        self.note("produced up to", self.end)

    def heartbeat(self, member, epoch):
        fields = {"MemberId": member.id, "MemberEpoch": epoch, "SubscribedTopicNames": [self.topic]}
        return self.call("ShareGroupHeartbeat", 1, GroupId=self.group, **fields)

    def join(self, member):
        if not self.is_configured:
            self.configure()
        responses = [self.heartbeat(member, 0)]

        def is_assigned():
            responses.append(self.heartbeat(member, responses[-1]["MemberEpoch"]))
            return (responses[-1]["Assignment"] or {}).get("TopicPartitions")

        self.note("join", member.name, responses[0]["ErrorCode"])
        member.is_joined = responses[0]["ErrorCode"] == 0 and bool(until(is_assigned))

    def in_session(self, api, member, acknowledged=(), **fields):
        batches = [{"FirstOffset": each, "LastOffset": each, "AcknowledgeTypes": [how]} for each, how in acknowledged]
        topics = [{"TopicId": self.topic_id, "Partitions": [{"PartitionIndex": 0, "AcknowledgementBatches": batches}]}]
        fields = {"MemberId": member.id, "ShareSessionEpoch": member.session, "Topics": topics} | fields
        member.session += 1
        return self.connection(member.name).call(api, 2, GroupId=self.group, **fields)

    def fetch(self):
        member, most = self.random.choice(self.members), self.random.randint(1, 3)
        if not member.is_joined:
            self.join(member)
        if not member.is_joined:
            return
        errors, acquired = self.acquire(member, most)
        # Listed: redeliveries take turns with first deliveries. So take all records, whose order is then irrelevant.
        while self.has_released and (more := self.acquire(member, 100)[1]):
            acquired += more
        self.has_released = False
        member.acquired += sorted(offset for offset, _ in acquired)
        self.note("fetch", member.name, most, errors, sorted(acquired))

    def acquire(self, member, most):
        limits = {"MaxWaitMs": 500, "MinBytes": 1, "MaxRecords": most, "BatchSize": most, "ShareAcquireMode": 1}
        response = self.in_session("ShareFetch", member, **limits)
        ranges = [each for t in response["Responses"] for p in t["Partitions"] for each in p["AcquiredRecords"]]
        offsets = [(at, r["DeliveryCount"]) for r in ranges for at in range(r["FirstOffset"], r["LastOffset"] + 1)]
        return errors_in(response), offsets

    def acknowledge(self):
        member, how = self.random.choice(self.members), self.random.choice([ACCEPT, RELEASE, RELEASE, REJECT])
        if member.acquired:
            offset = member.acquired.pop(self.random.randrange(len(member.acquired)))
            response = self.in_session("ShareAcknowledge", member, [(offset, how)])
            self.has_offset = True
            self.has_released |= how == RELEASE
            self.note("acknowledge", member.name, offset, how, errors_in(response))

    def acknowledge_wrongly(self):
        member, other = self.random.sample(self.members, 2)
        if member.session > 0 and other.acquired:
            response = self.in_session("ShareAcknowledge", member, [(other.acquired[0], ACCEPT)])
            self.note("acknowledge another's", member.name, other.acquired[0], errors_in(response))

    def leave(self, member=None):
        member = member or self.random.choice(self.members)
        if member.session > 0:
            response = self.in_session("ShareAcknowledge", member, ShareSessionEpoch=CLOSES, Topics=[])
            self.note("close the session", member.name, errors_in(response))
            time.sleep(0.3)  # Kafka releases the records after it has responded
        if member.is_joined:
            self.note("leave", member.name, self.heartbeat(member, -1)["ErrorCode"])
        self.has_released |= bool(member.acquired)
        member.is_joined, member.session, member.acquired = False, 0, []

    def describe_offsets(self):
        groups = [{"GroupId": self.group, "Topics": [{"TopicName": self.topic, "Partitions": [0]}]}]
        group = self.call("DescribeShareGroupOffsets", 1, Groups=groups)["Groups"][0]
        lags = [each["Lag"] for topic in group["Topics"] for each in topic["Partitions"]]
        self.note("offsets", errors_in(group), lags if self.has_offset else None)

    def has_stale_state(self):
        """Listed: Kafka can keep the state of released records after a reset or a deletion."""
        return self.has_released and not any(member.is_joined for member in self.members)

    def alter_offsets(self):
        if self.has_stale_state():
            return
        offset = self.random.randint(0, self.end)
        topics = [{"TopicName": self.topic, "Partitions": [{"PartitionIndex": 0, "StartOffset": offset}]}]
        self.note("alter", offset, errors_in(self.call("AlterShareGroupOffsets", 0, GroupId=self.group, Topics=topics)))

    def delete_offsets(self):
        if self.has_stale_state():
            return
        response = self.call("DeleteShareGroupOffsets", 0, GroupId=self.group, Topics=[{"TopicName": self.topic}])
        self.has_offset &= bool(errors_in(response))
        self.note("delete offsets", self.deletion_errors(response))
        self.may_be_gone |= not errors_in(response)

    def delete_group(self):
        if self.has_stale_state():
            return
        self.has_offset = False
        super().delete_group()
