"""The parameters of a task, and the annotations from which its arguments and its result are restored."""

from collections.abc import Callable, Mapping
from types import SimpleNamespace
from typing import Any, get_type_hints

type Place = int | str  # the index or the keyword of an argument, or RESULT

RESULT = -1


class Signature:
    def __init__(self, function: Callable[..., object]) -> None:
        import inspect  # slow to import, and only tasks need it
        from annotationlib import Format

        self._signature = inspect.signature(function, annotation_format=Format.FORWARDREF)
        self._globals = getattr(inspect.unwrap(function), "__globals__", {})
        self._valid_shape: tuple[object, ...] | None = None  # of the last call that fitted
        self._hints: dict[str, Any] = {}

    def check(self, args: tuple[object, ...], kwargs: Mapping[str, object]) -> None:
        """Raises `TypeError` if the arguments do not fit the parameters."""
        if (shape := (len(args), *kwargs)) != self._valid_shape:
            self._signature.bind(*args, **kwargs)
            self._valid_shape = shape

    def hint(self, place: Place) -> tuple[str, Any]:
        """Returns the name of the parameter, and its annotation or `Any`. Raises `TypeError`."""
        name, annotation = self._find(place)
        if name not in self._hints:  # one at a time, because another may be imported only for type checkers
            owner = SimpleNamespace(__annotations__={name: Any if annotation is self._signature.empty else annotation})
            try:
                self._hints[name] = get_type_hints(owner, self._globals)[name]
            except (NameError, AttributeError, SyntaxError) as error:
                raise TypeError(f"the annotation of {name} cannot be evaluated in its module: {error}") from None
        return name, self._hints[name]

    def _find(self, place: Place) -> tuple[str, object]:
        if place == RESULT:
            return "the result", self._signature.return_annotation
        for index, each in enumerate(self._signature.parameters.values()):
            if isinstance(place, int):
                fits = each.kind is each.VAR_POSITIONAL or (index == place and each.kind < each.VAR_POSITIONAL)
            else:
                is_named = each.kind in (each.POSITIONAL_OR_KEYWORD, each.KEYWORD_ONLY)
                fits = each.kind is each.VAR_KEYWORD or (each.name == place and is_named)
            if fits:
                return each.name, each.annotation
        raise TypeError(f"the task has no parameter for the argument {place!r}")
