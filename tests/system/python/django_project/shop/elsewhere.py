"""A module that only the option `imports` loads in a worker."""

from django.db import connection

from shop.framework import tasks
from shop.tasks import calls

connection.close_pool = lambda: calls.append("pool closed")  # PostgreSQL's connections have this method


@tasks.task
def imported() -> str:
    return "found"
