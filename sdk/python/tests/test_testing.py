"""The helpers for the tests of an application."""

import json
import os
import socket
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import httpx
import pytest
from conftest import URLS

from janua import APIError
from janua.testing import TestUser, Trial, TrialError, connect_trial, start_trial

EXAMPLES = Path(__file__).parent.parent / "examples"
CONFIGURATION = """
tenant: shop
roles:
  accountant: {name: Accountant, permissions: [billing:read]}
clients:
  shop: {name: Shop, secretKey: {env: JANUA_APP_KEY}, sdk: {origin: {env: JANUA_APP_URL}}}
"""


@pytest.fixture(scope="module")
def trial(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Trial]:
    """A trial whose application runs in another process."""
    configuration = tmp_path_factory.mktemp("trial") / "janua.yaml"
    configuration.write_text(CONFIGURATION)
    with (
        socket.create_server(("127.0.0.1", 0)) as listener,
        start_trial(app_url=f"http://localhost:{listener.getsockname()[1]}", configuration=configuration) as trial,
    ):
        command = [sys.executable, "-m", "uvicorn", "fastapi_app:app", "--fd", str(listener.fileno())]
        with subprocess.Popen(command, cwd=EXAMPLES, env=os.environ | trial.env, pass_fds=[listener.fileno()]) as app:
            yield trial
            app.kill()


def test_the_examples_pass_their_own_tests() -> None:
    environment = os.environ | {"DJANGO_SETTINGS_MODULE": "mysite.settings"}
    subprocess.run([sys.executable, "-m", "pytest", "tests"], cwd=EXAMPLES, env=environment, check=True)


def test_the_cookies_have_the_role_in_the_named_organization(trial: Trial) -> None:
    accountant = trial.sign_in(role="accountant")
    assert httpx.get(f"{trial.app_url}/billing", headers=accountant.headers).status_code == 200
    assert trial.sign_in().client.get("/auth/session").json()["organization"] is None
    viewer = trial.sign_in(role="viewer", organization_id=accountant.organization_id)
    assert viewer.client.get("/billing").status_code == 403
    own = trial.client.organizations.create(name="Own", owner_id=viewer.id)
    assert trial.sign_in_as(replace(viewer, organization_id=own.id)).client.get("/billing").status_code == 200


def test_the_newest_mail_is_that_of_its_recipient(trial: Trial) -> None:
    organizations = trial.client.organizations
    for name, email in [("First", "ada@example.com"), ("Second", "ada@example.com"), ("Third", "bob@example.com")]:
        organizations.invites.create(organizations.create(name=name).id, email=email, role="member")
        trial.newest_mail(email, containing=name)
    assert "Second" in trial.newest_mail("Ada@example.com").text
    assert "First" in trial.newest_mail("ada@example.com", containing="First").text
    with pytest.raises(TrialError, match="no such email"):
        trial.newest_mail("eve@example.com", timeout=0)


def test_the_helpers_use_a_running_trial_and_no_other_server(trial: Trial, tmp_path: Path) -> None:
    (tmp_path / "trial.json").write_text(json.dumps({"operatorToken": trial.env["JANUA_OPERATOR_TOKEN"]}))
    with connect_trial(base_url=trial.url, data_dir=tmp_path, tenant_id="shop", app_url=trial.app_url) as running:
        assert running.sign_in().client.get("/dashboard").status_code == 200
    with pytest.raises(TrialError, match="is no trial"):
        connect_trial(base_url=URLS[0])
    with start_trial(app_url=trial.app_url) as other, pytest.raises(TrialError, match="must lead to the trial"):
        other.sign_in()
    with pytest.raises(TrialError, match="does not answer"):
        connect_trial(base_url=other.url)


def test_a_failure_names_its_reason(trial: Trial) -> None:
    with pytest.raises(APIError, match="; role "):
        trial.sign_in(role="nope")
    with pytest.raises(TrialError, match="janua-missing"):
        start_trial(program="janua-missing")
    with pytest.raises(TrialError, match=r"missing\.yaml"):
        start_trial(configuration="missing.yaml")
    with pytest.raises(TrialError, match=r"stopped at .* Sign in"):
        trial.sign_in_as(TestUser("", "eve@example.com", "wrong"))
