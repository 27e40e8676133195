"""A module that only the option `imports` loads in a worker."""

from shop.framework import tasks


@tasks.task
def imported() -> str:
    return "found"
