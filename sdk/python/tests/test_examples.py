"""The example of the API reference, the code blocks of the README and the application run without a change."""

import importlib
import re
import sys
from pathlib import Path
from typing import Any
from uuid import uuid4

import pytest
from conftest import API_KEY, URLS, new_address
from fastapi.testclient import TestClient
from test_applications import sign_up_at

from janua import JanuaClient

PROJECT = Path(__file__).parent.parent
REFERENCE = PROJECT.parent.parent / "tests" / "contract" / "reference.md"


def python_blocks(text: str) -> list[str]:
    return re.findall(r"^```python\n(.*?)^```$", text, re.DOTALL | re.MULTILINE)


@pytest.fixture
def without_examples(operator: JanuaClient) -> None:
    """Removes the users of earlier runs. The addresses of examples are fixed."""
    server = JanuaClient(api_key=API_KEY, base_url=URLS)
    for address in ("user@example.com", "ada@example.com", "alan@example.com"):
        for user in server.users.list(email=address):
            server.users.delete(user.id)


@pytest.mark.usefixtures("production", "without_examples")
def test_the_example_of_the_reference_runs() -> None:
    (example,) = python_blocks(REFERENCE.read_text())
    names: dict[str, Any] = {}
    exec(example, names)
    assert names["user"].user.first_name == "John"
    assert names["session"].session.access_token


@pytest.mark.usefixtures("production", "without_examples")
def test_every_code_block_of_the_readme_runs(capsys: pytest.CaptureFixture[str]) -> None:
    names: dict[str, Any] = {"__name__": "readme"}
    blocks = python_blocks((PROJECT / "README.md").read_text())
    for block in blocks:
        exec(block, names)
    output = capsys.readouterr().out
    assert output.startswith("Ada\n")
    assert "validation_error" in output
    assert "/ui/sign-in?redirect_uri=" in output
    assert names["receive"](b"{}", {}) == 400


def test_the_api_protects_its_routes(janua: JanuaClient, monkeypatch: pytest.MonkeyPatch) -> None:
    origin = f"https://{uuid4().hex}.example.com"
    key = str(janua.clients.create(name="Shop", sdk={"origin": origin}).secret_key)
    monkeypatch.setenv("JANUA_URL", URLS[0])
    monkeypatch.setenv("JANUA_APP_URL", origin)
    monkeypatch.setenv("JANUA_APP_KEY", key)
    monkeypatch.setenv("JANUA_COOKIE_SECRET", str(uuid4()))
    source = PROJECT / "examples" / "api.py"
    assert len(source.read_text().splitlines()) < 60
    monkeypatch.syspath_prepend(str(source.parent))
    application = importlib.import_module(source.stem)
    monkeypatch.delitem(sys.modules, source.stem)

    code = sign_up_at(janua.auth.page_url("sign-up", redirect_uri=f"{origin}/auth/callback"), new_address())
    user = janua.with_session(janua.with_options(api_key=key).auth.oauth.exchange(code=code).session)
    with TestClient(application.app) as browser:

        def status(path: str) -> int:
            assert user.session
            response = browser.get(path, headers={"Authorization": f"Bearer {user.session.access_token}"})
            return int(response.status_code)

        assert browser.get("/orders").status_code == 401
        for path in ("/orders", "/invoices"):
            assert browser.get(path, headers={"Authorization": "Bearer forged"}).status_code == 401
        assert status("/orders") == 200
        assert status("/invoices") == 403
        user.organizations.switch(user.organizations.create(name="Acme").id)
        assert status("/invoices") == 200
