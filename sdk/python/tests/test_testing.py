"""The helpers for the tests of an application."""

import json
import os
import socket
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import replace
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import httpx
import pytest
from conftest import URLS

from janua import APIError, verify_webhook
from janua.testing import DevServer, DevServerError, TestUser, connect_dev_server, start_dev_server

EXAMPLES = Path(__file__).parent.parent / "examples"
CONFIGURATION = """
tenant: shop
roles:
  accountant: {name: Accountant, permissions: [billing:read]}
clients:
  shop: {name: Shop, secretKey: {env: JANUA_APP_KEY}, sdk: {origin: {env: JANUA_APP_URL}}}
"""


@pytest.fixture(scope="module")
def dev_server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[DevServer]:
    """A development server whose application runs in another process."""
    configuration = tmp_path_factory.mktemp("dev-server") / "janua.yaml"
    configuration.write_text(CONFIGURATION)
    with (
        socket.create_server(("127.0.0.1", 0)) as listener,
        start_dev_server(
            app_url=f"http://localhost:{listener.getsockname()[1]}", configuration=configuration
        ) as dev_server,
    ):
        command = [sys.executable, "-m", "uvicorn", "fastapi_app:app", "--fd", str(listener.fileno())]
        with subprocess.Popen(
            command, cwd=EXAMPLES, env=os.environ | dev_server.env, pass_fds=[listener.fileno()]
        ) as app:
            yield dev_server
            app.kill()


def test_the_examples_pass_their_own_tests() -> None:
    environment = os.environ | {"DJANGO_SETTINGS_MODULE": "mysite.settings"}
    subprocess.run([sys.executable, "-m", "pytest", "tests"], cwd=EXAMPLES, env=environment, check=True)


def test_the_cookies_have_the_role_in_the_named_organization(dev_server: DevServer) -> None:
    accountant = dev_server.sign_in(role="accountant")
    assert httpx.get(f"{dev_server.app_url}/billing", headers=accountant.headers).status_code == 200
    assert dev_server.sign_in().client.get("/auth/session").json()["organization"] is None
    viewer = dev_server.sign_in(role="viewer", organization_id=accountant.organization_id)
    assert viewer.client.get("/billing").status_code == 403
    own = dev_server.client.organizations.create(name="Own", owner_id=viewer.id)
    assert dev_server.sign_in_as(replace(viewer, organization_id=own.id)).client.get("/billing").status_code == 200


def test_the_example_has_a_staff_page_an_api_route_and_a_paid_feature(dev_server: DevServer) -> None:
    admin = dev_server.sign_in(role="admin")

    def statuses() -> list[int]:
        return [admin.client.get(route).status_code for route in ("/staff", "/reports", "/api/invoices")]

    assert statuses() == [403, 403, 200]
    dev_server.client.groups.members.add(dev_server.client.groups.create(name="staff").id, admin.id)
    dev_server.client.organizations.update(str(admin.organization_id), features=["app:reports"])
    assert statuses() == [200, 200, 200]
    assert httpx.get(f"{dev_server.app_url}/api/invoices").status_code == 401


def test_a_removal_shows_at_the_next_request(dev_server: DevServer) -> None:
    admin = dev_server.sign_in(role="admin")
    assert admin.client.get("/billing").status_code == 200
    dev_server.client.organizations.members.remove(str(admin.organization_id), admin.id)
    assert admin.client.get("/billing").status_code == 403


def test_the_webhook_of_the_configuration_goes_to_the_url_of_the_test(tmp_path: Path) -> None:
    secret = "whsec_c2VjcmV0IG9mIHRoZSBleGFtcGxlIHdlYmhvb2s="
    webhook = {"url": "http://localhost:4000/webhooks", "events": ["user.created"], "secret": secret}
    configuration = tmp_path / "janua.yaml"
    configuration.write_text(f"{CONFIGURATION}source: git\nrevision: 2\nwebhooks: {json.dumps({'shop': webhook})}\n")
    received = []

    class Receiver(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            body = self.rfile.read(int(self.headers["Content-Length"]))
            received.append(verify_webhook(body, dict(self.headers), secret).type)
            self.send_response(204)
            self.end_headers()

    with (
        HTTPServer(("127.0.0.1", 0), Receiver) as receiver,
        start_dev_server(configuration=configuration, webhook_url=f"http://127.0.0.1:{receiver.server_port}") as own,
    ):
        own.create_user(role="accountant")
        receiver.timeout = 60
        receiver.handle_request()
    assert received == ["user.created"]
    with pytest.raises(DevServerError, match="webhook_url needs"):
        start_dev_server(webhook_url="http://127.0.0.1:1")


def test_the_newest_mail_is_that_of_its_recipient(dev_server: DevServer) -> None:
    organizations = dev_server.client.organizations
    for name, email in [("First", "ada@example.com"), ("Second", "ada@example.com"), ("Third", "bob@example.com")]:
        organizations.invites.create(organizations.create(name=name).id, email=email, role="member")
        dev_server.newest_mail(email, containing=name)
    assert "Second" in dev_server.newest_mail("Ada@example.com").text
    assert "First" in dev_server.newest_mail("ada@example.com", containing="First").text
    with pytest.raises(DevServerError, match="no such email"):
        dev_server.newest_mail("eve@example.com", timeout=0)


def test_the_helpers_use_a_running_dev_server_and_no_other_server(dev_server: DevServer, tmp_path: Path) -> None:
    (tmp_path / "dev-server.json").write_text(json.dumps({"operatorToken": dev_server.env["JANUA_OPERATOR_TOKEN"]}))
    with connect_dev_server(
        base_url=dev_server.url, data_dir=tmp_path, tenant_id="shop", app_url=dev_server.app_url
    ) as running:
        assert running.sign_in().client.get("/dashboard").status_code == 200
    with pytest.raises(DevServerError, match="is not a development server"):
        connect_dev_server(base_url=URLS[0])
    with (
        start_dev_server(app_url=dev_server.app_url) as other,
        pytest.raises(DevServerError, match="must lead to the development server"),
    ):
        other.sign_in()
    with pytest.raises(DevServerError, match="does not answer"):
        connect_dev_server(base_url=other.url)


def test_a_failure_names_its_reason(dev_server: DevServer) -> None:
    with pytest.raises(APIError, match="; role "):
        dev_server.sign_in(role="nope")
    with pytest.raises(DevServerError, match="janua-missing"):
        start_dev_server(program="janua-missing")
    with pytest.raises(DevServerError, match=r"missing\.yaml"):
        start_dev_server(configuration="missing.yaml")
    with pytest.raises(DevServerError, match=r"stopped at .* Sign in"):
        dev_server.sign_in_as(TestUser("", "eve@example.com", "wrong"))
