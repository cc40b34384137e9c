"""Writes scope and errors of an operation into the docstring of the method that calls it.

The end of such a docstring is generated, from the name of the operation on. The text before it stays.
"""

import ast
import re
import textwrap
from pathlib import Path
from typing import Any

GENERATED = re.compile(r"\n\n`[A-Z]+ /\S*`\sneeds\s.*", re.DOTALL)
CODE = re.compile(r"`\w+`")
PARAMETER = re.compile(r"\{.*?\}")
INDENT = " " * 8
WIDTH = 120 - len(INDENT)

Method = ast.FunctionDef | ast.AsyncFunctionDef


def generate_docstrings(document: dict[str, Any], package: Path) -> None:
    """Updates the public methods of the asynchronous client."""
    listed = (package / "errors.py").read_text().partition("The common codes")[2].partition('"""')[0]
    common = set(CODE.findall(listed))
    paths = {PARAMETER.sub("{}", path): path for path in document["paths"]}
    for file in (package / "_async").glob("*.py"):
        source = file.read_text()
        lines = source.splitlines(keepends=True)
        for method in reversed(methods_in(source)):
            verb, template = request_of(method)
            if (path := paths.get(template)) and (written := ast.get_docstring(method)):
                text = f'"""{GENERATED.sub("", written)}\n\n{describe(document, verb, path, common)}\n"""\n'
                lines[method.body[0].lineno - 1 : method.body[0].end_lineno] = [textwrap.indent(text, INDENT)]
        if "".join(lines) != source:
            file.write_text("".join(lines))


def methods_in(source: str) -> list[Method]:
    """Returns the public methods of the groups of endpoints in a module."""
    classes = [node for node in ast.parse(source).body if isinstance(node, ast.ClassDef)]
    groups = [node for node in classes if "AsyncResource" in map(ast.unparse, node.bases)]
    return [node for group in groups for node in group.body if isinstance(node, Method) and node.name[0] != "_"]


def request_of(method: Method) -> tuple[str, str]:
    """Returns the HTTP method, and the path with `{}` for each parameter. The path is empty without a request."""
    code = "\n".join(map(ast.unparse, method.body[1:]))
    verb, path = re.search("'(POST|PUT|PATCH|DELETE)'", code), re.search("'(/.*?)'", code)
    return verb[1] if verb else "GET", PARAMETER.sub("{}", path[1]) if path and "self._url(" not in code else ""


def describe(document: dict[str, Any], verb: str, path: str, common: set[str]) -> str:
    """Returns the generated part of a docstring."""
    operation = document["paths"][path][verb.lower()]
    scope = operation["description"].partition("Needs ")[2].partition(" Counts in")[0]
    codes = []
    for status, response in sorted(operation["responses"].items()):
        if status >= "400":
            shared = document["components"]["responses"].get(response.get("$ref", "").rpartition("/")[2])
            codes += CODE.findall((shared or response)["description"])
    own = [code for code in codes if code not in common or (code == "`resource_not_found`" and "{" in path)]
    errors = f"{', '.join(own)} or a common code" if own else "a common code"
    if path.startswith("/scim/v2/"):
        errors = "the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`"
    sentences = [f"`{verb} {path}` needs {scope}", f"Raises `APIError` with {errors}."]
    return "\n".join(textwrap.fill(sentence, WIDTH, break_on_hyphens=False) for sentence in sentences)
