"""Creates the outbox table in a database whose transactions include jobs."""

from typing import Any

from django.db import migrations

from eventlog.django._options import options_by_backend
from eventlog.django._schema import create_outbox_table


def create_table(apps: object, editor: Any) -> None:
    if any(editor.connection.alias in options.outbox_aliases() for options in options_by_backend().values()):
        create_outbox_table(apps, editor)


class Migration(migrations.Migration):
    initial = True
    atomic = False
    operations = [migrations.RunPython(create_table, migrations.RunPython.noop)]  # it may hold unrelayed rows
