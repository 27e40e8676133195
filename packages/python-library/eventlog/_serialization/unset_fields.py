"""pydantic remembers which fields of a model were set, for `model_dump(exclude_unset=True)`. Its JSON does not."""

import sys
from collections.abc import Iterator, Mapping
from typing import Any

from eventlog._serialization.comparison import parts_of


def find_unset(value: object) -> dict[str, list[str]]:
    """Returns the fields that were not set, by the path of their model."""
    if "pydantic" not in sys.modules:
        return {}
    unset = {path: type(model).model_fields.keys() - model.model_fields_set for path, model in _models(value)}
    return {path: sorted(names) for path, names in unset.items() if names}


def restore_unset(value: object, unset: Mapping[str, list[str]]) -> None:
    for path, model in _models(value):
        model.model_fields_set.difference_update(unset.get(path, ()))


def _models(value: object) -> Iterator[tuple[str, Any]]:
    return ((path, part) for path, part in parts_of(value) if hasattr(type(part), "model_fields_set"))
