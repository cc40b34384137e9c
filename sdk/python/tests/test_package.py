"""The package builds offline, is valid for PyPI and installs into an empty environment."""

import os
import subprocess
import sys
from pathlib import Path

PROJECT = Path(__file__).parent.parent
# `tests/peers/install` downloads the dependencies of the package into this directory.
WHEELS = Path(sys.prefix) / "wheels"

PROGRAM = """
import importlib.metadata, pathlib, janua
assert importlib.metadata.version("janua") == janua.__version__
assert (pathlib.Path(janua.__file__).parent / "py.typed").exists()
assert (pathlib.Path(janua.__file__).parent / "_web" / "elements.js").exists()
janua.JanuaClient(base_url="https://id.example.com")
"""


def run(python: str | Path, *arguments: str | Path, offline: bool = True) -> None:
    environment = {name: value for name, value in os.environ.items() if name != "PYTHONPATH"}
    if offline:
        environment |= {"PIP_NO_INDEX": "1", "PIP_FIND_LINKS": str(WHEELS)}
    finished = subprocess.run(
        [python, *arguments], cwd=PROJECT, env=environment, capture_output=True, text=True, check=False
    )
    assert finished.returncode == 0, finished.stdout + finished.stderr


def test_the_wheel_builds_offline_and_installs(tmp_path: Path) -> None:
    run(sys.executable, "-m", "pip", "wheel", "--no-deps", "--no-build-isolation", "--wheel-dir", tmp_path, ".")
    (wheel,) = tmp_path.glob("janua-*.whl")
    run(sys.executable, "-m", "twine", "check", "--strict", wheel)

    environment = tmp_path / "environment"
    run(sys.executable, "-m", "venv", "--without-pip", environment)
    python = environment / "bin" / "python"
    run(sys.executable, "-m", "pip", "--python", python, "install", wheel, offline=WHEELS.exists())
    run(python, "-c", PROGRAM)
