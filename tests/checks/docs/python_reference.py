#!/usr/bin/env python3
"""Prints docs/reference/python.md from the signatures and docstrings of the package. `./dev docs` runs it."""

import ast
import html
import re
import textwrap
from collections.abc import Iterator
from pathlib import Path

PACKAGE = Path(__file__).resolve().parents[3] / "packages/python-library"
MODULES = ["", ".testing", ".django", ".django.backend", ".alembic", ".eventsourcing", ".opentelemetry"]
HIDDEN_BASES = {"Background", "ClosableReader", "Connector", "Reader"}  # their members appear in each subclass
PROTOCOLS = {"__call__", "__iter__", "__aiter__", "__getitem__", "__len__"}


def parse(module: str) -> ast.Module:
    path = PACKAGE / module.replace(".", "/")
    found = next(filter(Path.exists, [path / "__init__.py", path.with_suffix(".py"), path.with_suffix(".pyi")]))
    return ast.parse(found.read_text("utf-8"))


def name_of(node: ast.stmt) -> str:
    match node:
        case ast.ClassDef(name=name) | ast.FunctionDef(name=name) | ast.AsyncFunctionDef(name=name):
            return name
        case ast.TypeAlias(name=ast.Name(name)) | ast.AnnAssign(ast.Name(name)) | ast.Assign([ast.Name(name)]):
            return name
    return ""


def scope_of(body: list[ast.stmt], name: str) -> list[ast.stmt]:
    """Returns the module or class body that defines a name. Follows imports within the package."""
    for node in body:
        match node:
            case ast.ImportFrom(module=str(module), names=aliases) if module.startswith("eventlog"):
                if name in (alias.name for alias in aliases):
                    return scope_of(parse(module).body, name)
            case ast.If(test=ast.Name("TYPE_CHECKING"), body=imports):
                if (scope := scope_of(imports, name)) is not imports:
                    return scope
    return body


def definitions(body: list[ast.stmt], name: str) -> tuple[list[ast.stmt], str]:
    """Returns the definitions of a name (several for overloads) and its docstring."""
    nodes, docstring = [], ""
    for node, following in zip(body, [*body[1:], None], strict=True):
        if name_of(node) != name:
            continue
        nodes.append(node)
        if isinstance(node, ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef):
            docstring = docstring or ast.get_docstring(node) or ""
        elif isinstance(following, ast.Expr):
            docstring = ast.get_docstring(ast.Module([following], [])) or ""
    return [node for node in nodes if "overload" in decorators(node)] or nodes[:1], docstring


def decorators(node: ast.stmt) -> list[str]:
    return [ast.unparse(decorator) for decorator in getattr(node, "decorator_list", [])]


def bases_of(definition: ast.ClassDef) -> list[str]:
    return [ast.unparse(base).removeprefix("_core.").partition("[")[0] for base in definition.bases]


def signature(node: ast.stmt) -> str:
    match node:
        case ast.ClassDef():
            bases = ", ".join(base for base in bases_of(node) if base not in HIDDEN_BASES)
            return f"class {node.name}({bases})".removesuffix("()")
        case ast.FunctionDef(returns=ast.expr() as returns) | ast.AsyncFunctionDef(returns=ast.expr() as returns):
            if "property" in decorators(node):
                return f"{node.name}: {ast.unparse(returns)}"
            keyword = "async def" if isinstance(node, ast.AsyncFunctionDef) else "def"
            parameters = re.sub(r"^(self|cls)\b(, /)?(, )?", "", ast.unparse(node.args))
            text = f"{keyword} {node.name}({parameters}) -> {ast.unparse(returns)}"
            text = re.sub(r"\beventlog\.(?=[A-Z])", "", text)  # a class that is imported on first use
        case _:
            text = ast.unparse(node)
    text = textwrap.fill(text, 110, subsequent_indent="    ", break_long_words=False, break_on_hyphens=False)
    return "@contextmanager\n" * ("contextmanager" in decorators(node)) + text


def prose(docstring: str) -> str:
    """Escapes "<" outside of code, where Markdown would take it for HTML."""
    parts = re.split(r"(`[^`]*`|^    .*)", docstring, flags=re.MULTILINE)
    return "".join(part if i % 2 else html.escape(part, quote=False) for i, part in enumerate(parts))


def members(module: list[ast.stmt], definition: ast.ClassDef) -> dict[str, list[ast.stmt]]:
    """Returns the class body that defines each public member."""
    names = map(name_of, definition.body)
    own = {name: definition.body for name in names if name in PROTOCOLS or name[:1].isalpha()}
    for base in HIDDEN_BASES.intersection(bases_of(definition)):
        scope = scope_of(module, base)
        [parent], _ = definitions(scope, base)
        assert isinstance(parent, ast.ClassDef)
        own |= {name: body for name, body in members(scope, parent).items() if name not in own}
    return own


def entry(body: list[ast.stmt], name: str, owner: str, level: int) -> Iterator[str]:
    body = scope_of(body, name)
    nodes, docstring = definitions(body, name)
    yield f"{'#' * level} `{owner}.{name}`"
    yield "```python\n" + "\n".join(map(signature, nodes)) + "\n```"
    yield prose(docstring)
    if isinstance(nodes[0], ast.ClassDef):
        for member, scope in members(body, nodes[0]).items():
            yield from entry(scope, member, name, level + 1)


def exports(module: ast.Module) -> list[str]:
    for node in module.body:
        if isinstance(node, ast.Assign) and name_of(node) == "__all__":
            return list(ast.literal_eval(node.value))
    names = (name_of(node) for node in module.body if isinstance(node, ast.ClassDef | ast.FunctionDef))
    return [name for name in dict.fromkeys(names) if not name.startswith("_")]


def page() -> Iterator[str]:
    yield "# Python API"
    yield "This page is generated from the signatures and docstrings of the package, which `help` also shows."
    for suffix in MODULES:
        name = "eventlog" + suffix
        module = parse(name)
        yield f"## `{name}`"
        yield prose(ast.get_docstring(module) or "")
        for export in exports(module):
            yield from entry(module.body, export, name, 3)


print("\n\n".join(filter(None, page())))
