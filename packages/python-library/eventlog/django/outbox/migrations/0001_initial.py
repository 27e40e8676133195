"""Creates the outbox table, for a project that opens an outbox itself."""

from django.db import migrations

from eventlog.django._schema import create_outbox_table


class Migration(migrations.Migration):
    initial = True
    atomic = False
    operations = [migrations.RunPython(create_outbox_table, migrations.RunPython.noop)]  # it may hold unrelayed rows
