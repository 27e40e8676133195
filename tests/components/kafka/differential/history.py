"""What all histories have in common: a topic, a group and its offsets.

A history runs once on each broker. It draws the same random numbers both times, and notes what clients can observe.
The notes must be equal. They omit what either broker may choose freely, such as IDs and who leads a group,
and the differences that docs/reference/compatibility.md lists. Comments that begin with "Listed" mark those.
"""

import random
import time

from wire import Connection

PARTITIONS = 3
NO_SUCH_TOPIC, UNKNOWN_MEMBER, NO_SUCH_GROUP = 3, 25, 69
EMPTY = [("classic", "", "Empty")], [("share", "share", "Empty")]
NOT_READY = {6, 14, 15, 16, 51}  # no leader or coordinator yet, or the previous transaction is still ending


def until(condition, seconds=30):
    """Polls for something that a broker does asynchronously. Returns the last result."""
    deadline = time.monotonic() + seconds
    while not (result := condition()) and time.monotonic() < deadline:
        time.sleep(0.02)
    return result


def errors_in(response):
    if isinstance(response, list):
        return {code for each in response for code in errors_in(each)}
    if not isinstance(response, dict):
        return set()
    own = {value for name, value in response.items() if name.endswith("ErrorCode") and value}
    return own | errors_in(list(response.values()))


class History:
    def __init__(self, name, seed, port, restart):
        self.topic = self.group = name
        self.random = random.Random(seed)
        self.port, self._restart = port, restart
        self.notes = []
        self._connections = {}
        # Listed: only Kafka keeps a share group, or one that never had members, after its last offset is gone.
        self.may_be_gone = False

    def steps(self):
        """Returns the methods to choose from, with their weights."""
        raise NotImplementedError

    def prepare(self):
        self.create_topic()

    def before_restart(self):
        pass

    def run(self):
        """Half of the steps precede the restart, which the histories of a round share."""
        try:
            self.prepare()
            for half in range(2):
                for _ in range(12):
                    self.any_step(self.steps())
                if half == 0 and self._restart is not None:
                    self.before_restart()
                    self.disconnect()
                    self._restart()
                    self.note("restart")
                    until(lambda: not self.topic_id or not self.topic_errors())
            self.fetch_offsets()
            self.call("DeleteTopics", 5, TopicNames=[self.topic], TimeoutMs=30000)
        finally:
            self.disconnect()

    def any_step(self, steps):
        self.random.choices(list(steps), list(steps.values()))[0]()

    def note(self, *what):
        self.notes.append(what)

    def connection(self, owner=None):
        if owner not in self._connections:
            self._connections[owner] = Connection(self.port)
        return self._connections[owner]

    def disconnect(self):
        while self._connections:
            self._connections.popitem()[1].close()

    def call(self, api, version, /, **fields):
        """Retries like a client, while the broker is not ready."""
        deadline = time.monotonic() + 60
        while errors_in(response := self.connection().call(api, version, **fields)) & NOT_READY:
            if time.monotonic() > deadline:
                break
            time.sleep(0.02)
        return response

    def topic_errors(self):
        partitions = [{"PartitionIndex": each, "Timestamp": -1} for each in range(PARTITIONS)]
        topics = [{"Name": self.topic, "Partitions": partitions}]
        return errors_in(self.connection().call("ListOffsets", 7, ReplicaId=-1, Topics=topics))

    def create_topic(self):
        topics = [{"Name": self.topic, "NumPartitions": PARTITIONS, "ReplicationFactor": 1}]
        self.topic_id = self.call("CreateTopics", 7, Topics=topics)["Topics"][0]["TopicId"]
        until(lambda: not self.topic_errors())

    def recreate_topic(self):
        self.note("recreate topic", errors_in(self.call("DeleteTopics", 5, TopicNames=[self.topic], TimeoutMs=30000)))
        self.may_be_gone = True
        until(lambda: self.topic_errors() == {NO_SUCH_TOPIC})
        self.create_topic()

    def member_errors(self, response):
        """Listed: the member of an unknown group is told to join again."""
        return {UNKNOWN_MEMBER if code == NO_SUCH_GROUP else code for code in errors_in(response)}

    def deletion_errors(self, response):
        return errors_in(response) - ({NO_SUCH_GROUP} if self.may_be_gone else set())

    def any_offset(self):
        partition = {"PartitionIndex": self.random.randrange(2), "CommittedOffset": self.random.randrange(1, 1000)}
        return [{"Name": self.topic, "Partitions": [partition]}]

    def commit(self, who="nobody", **member):
        topics = self.any_offset()
        response = self.call("OffsetCommit", 9, GroupId=self.group, Topics=topics, **member)
        self.note("commit", who, topics[0]["Partitions"], self.member_errors(response))

    def fetch_offsets(self, who="nobody", **member):
        is_stable = self.random.random() < 0.5
        groups = [{"GroupId": self.group, "Topics": [{"Name": self.topic, "PartitionIndexes": [0, 1]}], **member}]
        group = self.call("OffsetFetch", 9, Groups=groups, RequireStable=is_stable)["Groups"][0]
        # Listed: a running group starts a recreated topic at offset 0, where Kafka has none.
        offsets = [
            (p["CommittedOffset"] or -1, p["ErrorCode"]) for topic in group["Topics"] for p in topic["Partitions"]
        ]
        self.note("fetch offsets", who, is_stable, group["ErrorCode"] or offsets)

    def delete_offset(self):
        partition = self.random.randrange(2)
        topics = [{"Name": self.topic, "Partitions": [{"PartitionIndex": partition}]}]
        response = self.call("OffsetDelete", 0, GroupId=self.group, Topics=topics)
        self.note("delete offset", partition, self.deletion_errors(response))

    def delete_group(self):
        self.note("delete group", self.deletion_errors(self.call("DeleteGroups", 2, GroupsNames=[self.group])))

    def list_group(self):
        groups = [each for each in self.call("ListGroups", 5)["Groups"] if each["GroupId"] == self.group]
        listed = [(each["GroupType"], each["ProtocolType"], each["GroupState"]) for each in groups]
        self.note("list", [] if self.may_be_gone and listed in EMPTY else listed)
