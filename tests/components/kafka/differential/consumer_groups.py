"""Histories of a group with the consumer protocol (KIP-848). The broker chooses epochs and partitions freely."""

import itertools
from dataclasses import dataclass, field

from history import PARTITIONS, History, errors_in, until

LEAVES, LEAVES_TEMPORARILY = -1, -2


@dataclass
class Member:
    name: str
    instance: str | None = None
    id: str = "never-joined"
    epoch: int = 1
    is_joined: bool = False
    assignment: list = field(default_factory=list)

    def partitions(self):
        return [each for topic in self.assignment for each in topic["Partitions"]]


class ConsumerGroup(History):
    def prepare(self):
        super().prepare()
        self.members = [Member("a"), Member("b"), Member("s", "static"), Member("t", "static")]
        self.away = None  # the static member that has left temporarily
        self.numbers = itertools.count()

    def steps(self):
        return {
            self.join: 8,
            self.leave: 3,
            self.heartbeat_wrongly: 2,
            self.keep_revoked: 0.4,
            self.commit_as_member: 4,
            self.commit: 1,
            self.fetch_as_member: 2,
            self.fetch_offsets: 1,
            self.describe: 2,
            self.list_group: 1,
            self.delete_offset: 1,
            self.delete_group: 1,
            self.recreate_topic: 0.3,
        }

    def before_restart(self):
        """Listed: only Kafka remembers an empty group."""
        if not self.joined() and self.away is None:
            self.delete_group()

    def joined(self):
        return [member for member in self.members if member.is_joined]

    def described(self):
        return self.call("ConsumerGroupDescribe", 1, GroupIds=[self.group])["Groups"][0]

    def heartbeat(self, member, epoch, **fields):
        fields = {"MemberId": member.id, "InstanceId": member.instance, "TopicPartitions": member.assignment} | fields
        response = self.call("ConsumerGroupHeartbeat", 1, GroupId=self.group, MemberEpoch=epoch, **fields)
        if response["ErrorCode"] == 0:
            member.is_joined = epoch >= 0
            member.epoch = response["MemberEpoch"] if epoch >= 0 else member.epoch
            if response["Assignment"] is not None:
                member.assignment = response["Assignment"]["TopicPartitions"]
        return max(self.member_errors(response), default=0)

    def enter(self, member, rebalance_ms=600_000):
        if not member.is_joined:
            member.id = f"{member.name}-{next(self.numbers)}"
        member.assignment = []
        error = self.heartbeat(member, 0, RebalanceTimeoutMs=rebalance_ms, SubscribedTopicNames=[self.topic])
        self.note("join", member.name, error)
        if member.instance and not error:
            self.away = None

    def end_absence(self):
        if self.away is not None:
            away = self.away
            self.enter(away)
            self.heartbeat(away, LEAVES)

    def settle(self):
        """While a static member is away, the others may wait for its partitions."""

        def is_settled():
            errors = {self.heartbeat(member, member.epoch) for member in self.joined()}
            has_new_topic = all(t["TopicId"] == self.topic_id for m in self.joined() for t in m.assignment)
            owned = sum(len(member.partitions()) for member in self.joined())
            return errors - {0} or (
                owned == PARTITIONS and has_new_topic and self.described()["GroupState"] == "Stable"
            )

        if self.joined() and self.away is None:
            outcome = until(is_settled, seconds=10)
            owned = [member.partitions() for member in self.joined()]
            self.note("settled", outcome, sorted(map(len, owned)), sorted(itertools.chain(*owned)))

    def join(self):
        member = self.random.choice(self.members)
        if member.instance and member.is_joined:
            return  # Listed: only Kafka fails a static member that repeats its join.
        if not member.instance:
            self.end_absence()
        self.enter(member)
        self.settle()

    def leave(self):
        member = self.random.choice(self.members)
        epoch = LEAVES_TEMPORARILY if member.instance and self.random.random() < 0.5 else LEAVES
        self.end_absence()
        error = self.heartbeat(member, epoch)
        self.note("leave", member.name, epoch, error)
        if epoch == LEAVES_TEMPORARILY and not error:
            self.away = member
            self.commit("away", GenerationIdOrMemberEpoch=member.epoch, MemberId=member.id)
            self.fetch_offsets("away", MemberId=member.id, MemberEpoch=member.epoch)
        self.settle()

    def recreate_topic(self):
        self.end_absence()
        super().recreate_topic()
        self.settle()

    def keep_revoked(self):
        """A member that does not release its partitions in time is removed."""
        self.end_absence()
        for member in self.joined():
            self.heartbeat(member, LEAVES)
        slow = Member("slow")
        self.members.append(slow)
        self.enter(slow, rebalance_ms=1000)
        self.settle()
        self.members.pop()
        self.enter(self.members[0])
        owned = slow.assignment
        self.note("removed", until(lambda: self.heartbeat(slow, slow.epoch, TopicPartitions=owned)))
        self.settle()

    def any_member(self):
        member, is_ahead = self.random.choice(self.members), self.random.random() < 0.3
        return member, member.epoch + 1000 * is_ahead, (member.name, "ahead" * is_ahead)

    def heartbeat_wrongly(self):
        member = self.random.choice(self.members)
        self.note("heartbeat ahead", member.name, self.heartbeat(member, member.epoch + 1000))

    def commit_as_member(self):
        member, epoch, who = self.any_member()
        self.commit(who, GenerationIdOrMemberEpoch=epoch, MemberId=member.id, GroupInstanceId=member.instance)

    def fetch_as_member(self):
        member, epoch, who = self.any_member()
        self.fetch_offsets(who, MemberId=member.id, MemberEpoch=epoch)

    def describe(self):
        group = self.described()
        state = group["GroupState"] if self.away is None else None
        self.note("describe", errors_in(group), state, sorted(each["MemberId"] for each in group["Members"]))

    def list_group(self):
        if self.away is None:
            super().list_group()
