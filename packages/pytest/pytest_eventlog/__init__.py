"""An in-memory Kafka broker for tests, with fault injection.

In pytest, use the fixture `kafka`; elsewhere use start_broker.
"""

from .broker import Broker, Fault, Record, RecordMetadata, Request, start_broker
from .container import KafkaContainer

__all__ = ["Broker", "Fault", "KafkaContainer", "Record", "RecordMetadata", "Request", "start_broker"]
