"""Event sourcing: an account is its history of events. Two withdrawals cannot both see the old balance."""

import json
import sys

import eventlog


def balance(events: list[eventlog.Record]) -> int:
    return sum(json.loads(event.value)["amount"] for event in events)


def withdraw(accounts: eventlog.Topic, name: str, amount: int) -> int:
    while True:
        events = accounts.history(name)
        if balance(events) < amount:
            raise ValueError(f"{name} has only {balance(events)}")
        version = events[-1].offset if events else eventlog.NO_RECORD
        try:
            return accounts.append(json.dumps({"amount": -amount}), key=name, expected_version=version)
        except eventlog.Conflict:
            pass  # another writer came first: reread and retry


with eventlog.open(sys.argv[1]) as log:
    accounts = log.topic("accounts", key_index=True)
    accounts.append(json.dumps({"amount": 100}), key="ann")
    withdraw(accounts, "ann", 30)
    print("ann has", balance(accounts.history("ann")))
