"""Every public method has a docstring."""

import ast
import re
from pathlib import Path

PACKAGE = Path(__file__).parent.parent / "src/janua"


def test_every_public_method_has_a_docstring_and_that_of_a_request_names_its_scope_and_errors() -> None:
    checked, incomplete = 0, []
    for file in [*PACKAGE.glob("[!_]*.py"), *PACKAGE.glob("_async/*.py")]:
        module = ast.parse(file.read_text())
        classes = [node for node in module.body if isinstance(node, ast.ClassDef) and node.name[0] != "_"]
        owners: list[ast.Module | ast.ClassDef] = [module, *classes]
        for owner in owners:
            is_group = isinstance(owner, ast.ClassDef) and "AsyncResource" in map(ast.unparse, owner.bases)
            for method in owner.body:
                if not isinstance(method, ast.FunctionDef | ast.AsyncFunctionDef) or method.name[0] == "_":
                    continue
                checked += 1
                is_request = is_group and "self._url(" not in ast.unparse(method)
                if not re.search("(?s)needs.*Raises" if is_request else r"\w", ast.get_docstring(method) or ""):
                    incomplete.append(f"{file.name}: {method.name}")
    assert checked > 300
    assert incomplete == []
