"""The generated files match the OpenAPI document of the node and the asynchronous client."""

import shutil
import sys
from pathlib import Path

from janua import JanuaClient

PROJECT = Path(__file__).parent.parent
sys.path.insert(0, str(PROJECT / "tools"))

from generate import PACKAGE, generate  # noqa: E402


def test_generated_files_are_current(janua: JanuaClient, tmp_path: Path) -> None:
    shutil.copytree(PROJECT / PACKAGE, tmp_path / PACKAGE)
    shutil.copy(PROJECT / "pyproject.toml", tmp_path)
    generate(janua.service.openapi(), tmp_path)
    files = {path.relative_to(tmp_path) for path in tmp_path.rglob("*.py")}
    changed = [str(file) for file in files if (tmp_path / file).read_text() != (PROJECT / file).read_text()]
    assert not changed, "run tools/generate.py"
