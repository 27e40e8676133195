"""Reads stored pydantic models whose validators now reject or change them.

It derives validators from the model's core schema, which keep the types and drop the rules for input.
"""

from collections.abc import Callable
from contextlib import suppress
from copy import deepcopy
from functools import partial
from typing import Any

from pydantic_core import SchemaValidator

from eventlog._serialization.defaults import may_be_unstable, stable_default

_CHANGES = frozenset({
    "strip_whitespace", "to_lower", "to_upper", "str_strip_whitespace", "str_to_lower", "str_to_upper", "post_init",
    "custom_init", "validation_alias", "serialization_alias",
})  # fmt: skip
_RULES = _CHANGES | {
    "gt", "ge", "lt", "le", "multiple_of", "min_length", "max_length", "pattern", "max_digits", "decimal_places",
    "allow_inf_nan", "now_op", "tz_constraint", "version", "allowed_schemes", "host_required", "strict",
    "str_min_length", "str_max_length", "validate_default", "validate_by_alias",
}  # fmt: skip
_OPAQUE = frozenset({"metadata", "serialization", "default", "expected", "members", "function"})
_FUNCTIONS = ("function-before", "function-after", "function-wrap")


def may_change_input(kind: Any) -> bool:
    """Whether a validation that succeeds may return something else than was stored."""
    relaxer = _Relaxer(runs_validators=True)
    relaxer.relax(kind.__pydantic_core_schema__)
    return relaxer.has_found_change


def lenient_decoders(kind: Any) -> list[Callable[[bytes | str], Any]]:
    """The first ignores the failures of validators, which may parse a custom format. The second does not call them."""
    decoders: list[Callable[[bytes | str], Any]] = []
    for runs_validators in (True, False):
        relaxer = _Relaxer(runs_validators=runs_validators)
        schema = relaxer.relax(kind.__pydantic_core_schema__)
        decoders.append(SchemaValidator(schema, relaxer.configs.get(kind)).validate_json)
    return decoders


class _Relaxer:
    def __init__(self, *, runs_validators: bool) -> None:
        self._runs_validators = runs_validators
        self.has_found_change = False
        self.configs: dict[type, Any] = {}

    def relax(self, part: Any) -> Any:
        if isinstance(part, list | tuple):
            return type(part)(map(self.relax, part))
        if not isinstance(part, dict):
            return part
        if not isinstance(part.get("type"), str):  # fields or choices, by name
            return {name: self.relax(each) for name, each in part.items()}
        schema = self._without_rules(part)
        schema |= {key: self.relax(each) for key, each in schema.items() if key not in (*_OPAQUE, "config")}
        if schema["type"] in _FUNCTIONS:
            return self._relax_function(schema)
        if schema["type"] in ("model", "dataclass"):
            return self._relax_class(schema)
        if schema["type"] in ("model-fields", "typed-dict"):
            for name, field in schema["fields"].items():
                _relax_field(name, field, part["fields"][name])
        if schema["type"] == "dataclass-field":
            _relax_field(schema["name"], schema, part)
        if may_be_unstable(schema.get("default_factory")):
            self.has_found_change = True
        return schema

    def _without_rules(self, settings: dict[str, Any]) -> dict[str, Any]:
        self.has_found_change |= any(settings.get(key) for key in _CHANGES)
        kept = {key: value for key, value in settings.items() if key not in _RULES}
        extras = ("extra_behavior", "extra_fields_behavior")
        return kept | {key: "ignore" for key in extras if kept.get(key) == "forbid"}

    def _relax_function(self, schema: dict[str, Any]) -> dict[str, Any]:
        function = schema["function"]["function"]
        owner = getattr(function.func if isinstance(function, partial) else function, "__module__", None) or ""
        if owner.partition(".")[0] != "pydantic":
            self.has_found_change = True
            if not self._runs_validators:
                return {"type": "function-after", "function": _plain(lambda value: value), **_inner(schema)}
        elif schema["type"] != "function-after":  # it implements a type
            return schema

        def tolerant(value: Any, *more: Any) -> Any:
            try:
                return function(value, *more)
            except Exception:
                return more[0](value) if schema["type"] == "function-wrap" else value

        return schema | {"function": schema["function"] | {"function": tolerant}}

    def _relax_class(self, schema: dict[str, Any]) -> dict[str, Any]:
        """Replaces the class's schema, for which pydantic would reuse the original validator."""
        kind = schema["cls"]
        config = self.configs[kind] = self._without_rules(schema.get("config", {}))
        if "extra_fields_behavior" in config and schema["schema"]["type"] == "model-fields":
            schema["schema"].setdefault("extra_behavior", config["extra_fields_behavior"])
        build = _build_dataclass if schema["type"] == "dataclass" else _build_model
        return {"type": "function-after", "function": _plain(partial(build, kind)), **_inner(schema)}


def _relax_field(name: str, field: dict[str, Any], original: dict[str, Any]) -> None:
    """Makes the field accept the key under which it is written, and reject a default that would vary."""
    alias = original.get("validation_alias", [])
    paths = [[alias]] if isinstance(alias, str) else [alias] if alias and isinstance(alias[0], str) else alias
    field["validation_alias"] = [[original.get("serialization_alias", name)], *paths, [name]]
    if may_be_unstable(factory := field["schema"].get("default_factory")):
        field["schema"]["default_factory"] = partial(stable_default, factory, name)


def _plain(function: Callable[[Any], Any]) -> dict[str, Any]:
    return {"type": "no-info", "function": function}


def _inner(schema: dict[str, Any]) -> dict[str, Any]:
    return {key: schema[key] for key in ("schema", "ref") if key in schema}


def _build_model(kind: Any, validated: Any) -> Any:
    is_root = kind.__pydantic_root_model__
    fields, extra, names = ({"root": validated}, None, {"root"}) if is_root else validated
    model = kind.__new__(kind)
    state = {"__pydantic_fields_set__": names, "__dict__": deepcopy(fields) if kind.__pydantic_post_init__ else fields}
    if not is_root:
        state |= {"__pydantic_extra__": extra, "__pydantic_private__": None}
    for name, value in state.items():
        object.__setattr__(model, name, value)
    if kind.__pydantic_post_init__:  # it initializes the private attributes
        with suppress(Exception):
            model.model_post_init(None)
        vars(model).update(fields)
    return model


def _build_dataclass(kind: Any, validated: Any) -> Any:
    instance = object.__new__(kind)
    for name, value in deepcopy(validated[0]).items():
        object.__setattr__(instance, name, value)
    with suppress(Exception):  # also if there is none
        instance.__post_init__()
    for name, value in validated[0].items():
        object.__setattr__(instance, name, value)
    return instance
