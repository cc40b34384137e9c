"""Prints the public names of the package as JSON, for `.ci/breaks`.

Each name is a path, such as `["janua", "JanuaClient", "users", "list", "limit"]`. The comparison of griffe itself would
miss most methods, because their classes are in private modules.
"""

import ast
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import griffe

# `.ci/breaks` compares the fields of these classes in the OpenAPI document.
GENERATED = {"janua.models", "janua.objects", "janua.params"}
KEYWORDS = {griffe.ParameterKind.positional_or_keyword, griffe.ParameterKind.keyword_only}


class AssignedAttributes(griffe.Extension):
    """Adds the attributes that any method assigns, such as the resources of a client. griffe reads only `__init__`."""

    def on_class_members(self, *, node: ast.AST | griffe.ObjectNode, cls: griffe.Class, **_: Any) -> None:
        assert isinstance(node, ast.AST)
        for statement in ast.walk(node):
            match statement:
                case ast.Assign([ast.Attribute(ast.Name("self"), name)], value) if name not in cls.members:
                    cls.set_member(name, griffe.Attribute(name, value=griffe.safe_get_expression(value, cls)))


package = griffe.load(
    "janua",
    search_paths=[Path(__file__).parent.parent / "src"],
    extensions=griffe.load_extensions(AssignedAttributes),
    allow_inspection=False,
)


def classes_in(expression: griffe.Expr | str | None) -> Iterator[griffe.Class]:
    """Yields the classes of this package that an annotation or a value names."""
    for part in expression.iterate(flat=True) if isinstance(expression, griffe.Expr) else []:
        if isinstance(part, griffe.ExprName) and part.canonical_path.startswith("janua."):
            try:
                found = package[part.canonical_path.removeprefix("janua.")]
            except KeyError:
                # A parameter of a function, or of a generic class.
                continue
            if found.is_class:
                yield found.final_target if found.is_alias else found


def names_in(item: griffe.Object | griffe.Alias, parents: tuple[str, ...] = ()) -> Iterator[list[str]]:
    """Yields the names that a program can write after it has reached an item."""
    if isinstance(item, griffe.Alias):
        item = item.final_target
    if item.path in parents or (not item.is_module and item.module.path in GENERATED):
        return
    parents = (*parents, item.path)
    types = []
    if isinstance(item, griffe.Function):
        types = [item.returns]
        for parameter in item.parameters:
            if parameter.kind == griffe.ParameterKind.var_keyword:
                types.append(parameter.annotation)
            elif parameter.kind in KEYWORDS and parameter.name not in ("self", "cls"):
                yield [parameter.name]
    elif isinstance(item, griffe.Attribute):
        types = [item.annotation or item.value]
    else:
        for name, member in item.all_members.items():
            if name == "__init__":
                yield from names_in(member, parents)
            elif not name.startswith("_") and (member.is_public or isinstance(member, griffe.Module)):
                yield [name]
                yield from ([name, *path] for path in names_in(member, parents))
    for expression in types:
        for found in classes_in(expression):
            yield from names_in(found, parents)


print(json.dumps([["janua", *path] for path in names_in(package)]))
