"""Histories of a group with the classic protocol: static, slow and silent members, and requests in every state."""

import struct
from dataclasses import dataclass

from history import History, errors_in, until


@dataclass
class Member:
    name: str
    instance: str | None = None
    id: str = ""
    generation: int = -1
    leads: bool = False
    is_joined: bool = False
    version: int = 0  # of its subscription
    session_ms: int = 600_000

    def fields(self):
        return {"MemberId": self.id, "GroupInstanceId": self.instance}


class ClassicGroup(History):
    def prepare(self):
        super().prepare()
        self.members = [Member("a"), Member("b"), Member("c"), Member("s", instance="static")]
        self.replaced = Member("replaced", instance="static", id="never-joined")
        self.has_slow = self.random.random() < 0.2

    def steps(self):
        return {
            self.join: 8,
            self.rejoin: 3,
            self.leave: 3,
            self.fall_silent: 0.3,
            self.recreate_topic: 0.3,
        } | self.quick()

    def quick(self):
        """Returns the steps that also run during a rebalance."""
        return {
            self.heartbeat: 3,
            self.commit_as_member: 4,
            self.commit: 1,
            self.fetch_offsets: 2,
            self.describe: 2,
            self.list_group: 1,
            self.delete_offset: 1,
            self.delete_group: 1,
        }

    def before_restart(self):
        """Listed: only Kafka remembers an empty group."""
        if not self.joined():
            self.delete_group()

    def joined(self):
        return [member for member in self.members if member.is_joined]

    def described(self):
        return self.call("DescribeGroups", 5, Groups=[self.group])["Groups"][0]

    def send_join(self, member):
        subscription = struct.pack(
            f">hih{len(self.topic)}sib", 0, 1, len(self.topic), self.topic.encode(), 1, member.version
        )
        self.connection(member.name).send(
            "JoinGroup",
            9,
            GroupId=self.group,
            SessionTimeoutMs=member.session_ms,
            RebalanceTimeoutMs=3000 if self.has_slow else 600_000,
            ProtocolType="consumer",
            Protocols=[{"Name": "range", "Metadata": subscription}],
            **member.fields(),
        )

    def start_joining(self, member):
        if member.is_joined and member.instance:
            self.replaced = Member("replaced", member.instance, member.id, member.generation)
        if not member.is_joined or member.instance:
            self.described()  # waits for the coordinator
            member.id = ""
        self.send_join(member)
        if not member.id and not member.instance:
            response = self.connection(member.name).receive()
            self.note("ask for an ID", member.name, response["ErrorCode"])
            member.id = response["MemberId"]
            self.send_join(member)
        connection = self.connection(member.name)
        until(lambda: connection.has_response() or self.described()["GroupState"] == "PreparingRebalance")

    def join(self):
        member = self.random.choice(self.members)
        member.version += 1
        self.note("join", member.name)
        self.start_joining(member)
        self.settle([member])

    def rejoin(self):
        """Only the leader's request starts a rebalance. Which member leads is up to the broker."""
        leads = self.random.random() < 0.5
        if self.has_slow or any(member.instance for member in self.joined()):
            return
        for member in [each for each in self.joined() if each.leads == leads][:1]:
            self.note("rejoin", "leader" if leads else "follower")
            self.start_joining(member)
            self.settle([member], is_anonymous=True)

    def leave(self):
        member = self.random.choice([*self.members, self.replaced])
        response = self.call("LeaveGroup", 5, GroupId=self.group, Members=[member.fields()])
        self.note("leave", member.name, errors_in(response))
        if not errors_in(response):
            member.is_joined = False
        self.settle([])

    def fall_silent(self):
        if self.has_slow:
            return
        ghost = Member("ghost", session_ms=3000)
        self.members.append(ghost)
        self.start_joining(ghost)
        self.settle([ghost], is_quiet=True)
        self.members.pop()
        self.note("expired", until(lambda: ghost.id not in [each["MemberId"] for each in self.described()["Members"]]))
        self.heartbeat(ghost)
        self.settle([])

    def settle(self, joining, is_anonymous=False, is_quiet=False):
        """Completes the rebalance, if there is one, with other requests in each phase."""
        is_preparing = self.described()["GroupState"] == "PreparingRebalance"
        if is_preparing:
            self.interleave(is_quiet)
            slow = self.random.choice(self.members[:3]) if self.has_slow and self.random.random() < 0.3 else None
            others = [member for member in self.joined() if member not in joining]
            if slow in others:
                self.note("slow", slow.name)
                others.remove(slow)
                slow.is_joined = False
            for member in others:
                self.send_join(member)
            joining += others
        results = [self.finish_joining(member) for member in joining]
        self.note("joined", sorted(results) if is_anonymous else results, sum(each.leads for each in self.joined()))
        until(lambda: self.described()["GroupState"] != "PreparingRebalance")
        self.interleave(is_quiet)
        assignments = [{"MemberId": each.id, "Assignment": each.name.encode()} for each in self.joined()]
        synced = {}
        for member in sorted(self.joined(), key=lambda each: not each.leads):
            fields = {"GenerationId": member.generation, "Assignments": assignments if member.leads else []}
            fields |= {"ProtocolType": "consumer", "ProtocolName": "range"}
            response = self.call("SyncGroup", 5, GroupId=self.group, **fields, **member.fields())
            synced[member.name] = response["ErrorCode"] or response["Assignment"]
        self.note("synced", sorted(synced.items()))

    def finish_joining(self, member):
        response = self.connection(member.name).receive()
        member.is_joined = response["ErrorCode"] == 0
        if member.is_joined:
            member.id, member.generation = response["MemberId"], response["GenerationId"]
            member.leads = response["Leader"] == member.id
        return response["ErrorCode"], response["GenerationId"]

    def interleave(self, is_quiet):
        for _ in range(0 if is_quiet else self.random.randrange(3)):
            self.any_step(self.quick())

    def any_member(self):
        member = self.random.choice([*self.members, self.replaced])
        return member, member.generation - (self.random.random() < 0.2)

    def heartbeat(self, member=None):
        member, generation = (member, member.generation) if member else self.any_member()
        response = self.call("Heartbeat", 4, GroupId=self.group, GenerationId=generation, **member.fields())
        self.note("heartbeat", member.name, generation, response["ErrorCode"])

    def commit_as_member(self):
        member, generation = self.any_member()
        self.commit((member.name, generation), GenerationIdOrMemberEpoch=generation, **member.fields())

    def describe(self):
        group = self.described()
        if self.may_be_gone and not group["ProtocolType"]:
            group["GroupState"] = "Dead"
        assignments = sorted(each["MemberAssignment"] for each in group["Members"])
        self.note(
            "describe",
            *(group[name] for name in ("ErrorCode", "GroupState", "ProtocolType", "ProtocolData")),
            assignments,
        )
