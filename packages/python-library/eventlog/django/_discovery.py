"""Finds the project's tasks."""

import sys
from importlib import import_module
from typing import Any

from django.core.exceptions import ImproperlyConfigured
from django.utils.module_loading import autodiscover_modules, import_string

from eventlog.django._framework import Task
from eventlog.django._options import Options


def import_task(path: str, *, may_be_alias: bool = False) -> Task[..., Any]:
    try:
        task = import_string(path)
    except ImportError as error:
        raise ImproperlyConfigured(f"cannot import the task {path}: {error}") from error
    if not isinstance(task, Task):
        raise ImproperlyConfigured(f"{path} is not a task: decorate it with @task")
    if task.module_path != path and not may_be_alias:
        raise ImproperlyConfigured(f"{path} must be named by the module that defines it: {task.module_path}")
    return task


def discover_tasks(options: Options) -> list[Task[..., Any]]:
    """Imports the modules with tasks, and returns the tasks of all loaded modules.

    That includes the tasks of other backends, because `Task.using` can change the backend of a call.
    """
    autodiscover_modules("tasks")
    for name in options.imports:
        import_module(name)
    configured = [import_task(path) for path in options.tasks]
    # This bypasses the attribute hooks of lazy modules and objects, which `vars` and `isinstance` would trigger.
    modules = [module for module in sys.modules.copy().values() if issubclass(type(module), type(sys))]
    values = (value for module in modules for value in object.__getattribute__(module, "__dict__").copy().values())
    return configured + [value for value in values if issubclass(type(value), Task)]
