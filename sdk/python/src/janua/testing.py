"""Helpers for the tests of your application. They work only with a development server (`janua serve --dev`)."""

import html
import json
import os
import re
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from http.cookies import Morsel
from pathlib import Path
from typing import Any, Self, Unpack
from uuid import uuid4

import httpx

from . import ConflictError, JanuaClient, models, params

__all__ = ["DevServer", "DevServerError", "SignedInUser", "TestUser", "connect_dev_server", "start_dev_server"]

_APP_URL = "http://localhost:4000"
_PAGE_HEADERS = {"Accept": "text/html", "Accept-Language": "en"}
_SIGN_IN_FORM = re.compile(r'action="([^"]*/ui/sign-in(?:\?[^"]*)?)".*?"formToken" value="(.*?)"', re.DOTALL)
_MAX_REDIRECTS = 10
_REQUEST_TIMEOUT = 30
_START_TIMEOUT = 120
# Settings for a fast start, and for hundreds of logins.
_FAST_SETTINGS = {"JANUA_CLUSTER__SHARDS": "1", "JANUA_PASSWORDS__MEMORY_KIB": "8", "JANUA_PASSWORDS__ITERATIONS": "1"}


class DevServerError(RuntimeError):
    """A development server did not start, a login did not finish, or an email did not arrive."""


@dataclass(frozen=True)
class TestUser:
    """A user of one test."""

    __test__ = False  # pytest would collect a class with this name.

    id: str
    email: str
    password: str
    organization_id: str | None = None


@dataclass(frozen=True, kw_only=True)
class SignedInUser(TestUser):
    """A user with a session in the application."""

    client: Any
    """The HTTP client that has the session."""

    @property
    def cookies(self) -> dict[str, str]:
        """The application's cookies."""
        # Django keeps a deleted cookie with an empty value.
        values = {name: one.value if isinstance(one, Morsel) else one for name, one in self.client.cookies.items()}
        return {name: value for name, value in values.items() if value}

    @property
    def headers(self) -> dict[str, str]:
        """The same cookies as a header, for any HTTP client."""
        return {"Cookie": "; ".join(f"{name}={value}" for name, value in self.cookies.items())}


class DevServer:
    """A running development server and its application. `start_dev_server` and `connect_dev_server` return one."""

    def __init__(self, *, url: str, operator_token: str, tenant_id: str, app_url: str, base_path: str) -> None:
        self.url = url
        """URL of Janua."""
        self.app_url = app_url
        """Origin of the application."""
        self.env: dict[str, str] = {}
        """After `start_dev_server`: environment variables for the application, and for `connect_dev_server`."""
        self._resources = ExitStack()
        self.client = self._resources.enter_context(
            JanuaClient(base_url=url, token=operator_token, tenant_id=tenant_id)
        )
        """A client with all rights in the application's tenant."""
        # All users share these connections, so that hundreds of them need few sockets.
        self._transport = self._resources.enter_context(httpx.HTTPTransport())
        self._tenant_id = tenant_id
        self._login_path = f"{base_path}/login"

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def stop(self) -> None:
        """Closes the connections. After `start_dev_server`, it also stops the server and deletes its data."""
        self._resources.close()

    def create_user(
        self, *, role: str | None = None, organization_id: str | None = None, **fields: Unpack[params.CreateUserRequest]
    ) -> TestUser:
        """Creates a user with a password and a unique, verified email address.

        The user has `role` (`member` by default) in the organization `organization_id` (a new one by default). Without
        both, the user has no organization. Raises `JanuaError` if one is unknown, or if a field is invalid.
        """
        email = fields["email"] = fields.get("email") or f"user-{uuid4()}@example.com"
        password = fields["password"] = fields.get("password") or str(uuid4())
        fields.setdefault("email_verified", True)
        user, organizations = self.client.users.create(**fields), self.client.organizations
        if role is not None or organization_id is not None:
            organization_id = organization_id or organizations.create(name="Test company", slug=str(uuid4())).id
            organizations.members.add(organization_id, user_id=user.id, role="member" if role is None else role)
        return TestUser(user.id, email, password, organization_id)

    def sign_in(
        self,
        client: Any = None,
        *,
        role: str | None = None,
        organization_id: str | None = None,
        **fields: Unpack[params.CreateUserRequest],
    ) -> SignedInUser:
        """Creates a user like `create_user`, and signs the user in like `sign_in_as`."""
        return self.sign_in_as(self.create_user(role=role, organization_id=organization_id, **fields), client)

    def sign_in_as(self, user: TestUser, client: Any = None) -> SignedInUser:
        """Starts a new session in `user.organization_id`, through the routes of the application.

        `client` is a test client of FastAPI or Django, one for each user. Without it, the application must run at
        `app_url`. Raises `DevServerError` if it uses another server, or if the login needs more than a password.
        """
        client = client or self._new_browser(self.app_url)
        query = f"?organization={user.organization_id}" if user.organization_id else ""
        login = client.get(self._login_path + query, headers=_PAGE_HEADERS, follow_redirects=False)
        page_url = _redirect_target(login)
        if not page_url.startswith(f"{self.url}/"):
            found = f"leads to {page_url.partition('?')[0]}" if page_url else f"returns {login.status_code}"
            raise DevServerError(f"{self._login_path} must lead to the development server at {self.url}, but {found}")
        path = self._submit_sign_in(page_url, user).raw_path.decode()
        callback = client.get(path, headers=_PAGE_HEADERS, follow_redirects=False)
        target = _redirect_target(callback)
        # A callback that fails may start another login.
        if not target or httpx.URL(target).path == self._login_path:
            raise DevServerError(
                f"the application refused the login with {callback.status_code}: {_summarize(callback)}"
            )
        return SignedInUser(user.id, user.email, user.password, user.organization_id, client=client)

    def newest_mail(self, to: str, *, containing: str = "", timeout: float = 10) -> models.OutboxMail:
        """Returns the newest email to a recipient that has the text `containing` in its subject or body.

        Waits if there is none yet, and raises `DevServerError` after `timeout` seconds.
        """
        deadline = time.monotonic() + timeout
        while True:
            for mail in self.client.admin.outbox(tenant_id=self._tenant_id):
                if mail.to.lower() == to.lower() and (containing in mail.subject or containing in mail.text):
                    return mail
            if time.monotonic() >= deadline:
                raise DevServerError(f"the outbox has no such email to {to}")
            time.sleep(0.05)

    def _new_browser(self, url: str) -> httpx.Client:
        return httpx.Client(base_url=url, transport=self._transport, timeout=_REQUEST_TIMEOUT)

    def _submit_sign_in(self, url: str, user: TestUser) -> httpx.URL:
        """Submits the hosted sign-in page, and returns the application's callback with the login code."""
        browser = self._new_browser(self.url)
        browser.headers.update(_PAGE_HEADERS)
        page = browser.get(url)
        if form := _SIGN_IN_FORM.search(page.text):
            fields = {"formToken": form[2], "email": user.email, "password": user.password}
            page = browser.post(page.url.join(html.unescape(form[1])), data=fields)
        for _ in range(_MAX_REDIRECTS):
            if not (target := _redirect_target(page)):
                break
            next_url = page.url.join(target)
            if next_url.netloc != page.url.netloc:
                return next_url
            page = browser.get(next_url)
        raise DevServerError(f"the login of {user.email} stopped at this page of Janua: {_summarize(page)}")


def start_dev_server(
    *,
    app_url: str = _APP_URL,
    base_path: str = "/auth",
    configuration: str | Path | None = None,
    webhook_url: str | None = None,
    env: Mapping[str, str] | None = None,
    program: str | Path | None = None,
) -> DevServer:
    """Starts an empty development server at a free port, and registers the application in it.

    Give the `env` of the result to the application. Its middleware then checks the session at each request, so a test
    sees a removal at once.

    `configuration` is a file with your permissions, roles and settings. `webhook_url` replaces the URL of each of its
    webhooks, and may be a path of the application. `env` has further variables for Janua, that file and the
    application. `program` is `JANUA_PROGRAM` or `janua` by default.
    Raises `DevServerError` with the reason if Janua does not start, or if `webhook_url` finds no webhook.
    """
    app_url = app_url.rstrip("/")
    variables = {**(env or {}), "JANUA_APP_URL": app_url, "JANUA_APP_KEY": f"jsk_{uuid4()}"}
    with ExitStack() as resources:
        url, token = resources.enter_context(_run_janua(program, configuration, variables))
        with JanuaClient(base_url=url, token=token) as operator:
            # A configuration file may have created its own tenant.
            tenant_id = next((one.id for one in operator.admin.tenants.list() if one.id != "default"), "default")
        dev_server = DevServer(url=url, operator_token=token, tenant_id=tenant_id, app_url=app_url, base_path=base_path)
        if webhook_url is not None:
            _redirect_webhooks(dev_server.client, str(httpx.URL(app_url).join(webhook_url)))
        dev_server.env = {
            "JANUA_CHECK_INTERVAL": "0",
            **variables,
            "JANUA_URL": url,
            "JANUA_TENANT_ID": tenant_id,
            "JANUA_APP_KEY": _register_application(dev_server.client, app_url, f"{base_path}/callback"),
            "JANUA_COOKIE_SECRET": str(uuid4()),
            "JANUA_SECRET_KEY": dev_server.client.api_keys.create(name="Tests", type="secret", scopes=["*"]).key,
            "JANUA_OPERATOR_TOKEN": token,
        }
        dev_server._resources.push(resources.pop_all())
        return dev_server


def connect_dev_server(
    *,
    base_url: str | None = None,
    operator_token: str | None = None,
    data_dir: str | Path | None = None,
    tenant_id: str | None = None,
    app_url: str | None = None,
    base_path: str = "/auth",
) -> DevServer:
    """Uses a development server that already runs. The application must have its URL and key.

    Absent options come from `JANUA_URL`, `JANUA_OPERATOR_TOKEN`, `JANUA_TENANT_ID` and `JANUA_APP_URL`, or else are the
    defaults of `janua serve --dev`.

    Raises `DevServerError` if the server is not a development server, or if its operator token is missing.
    `JANUA_APP_KEY` selects the tenant too.
    """
    url = (base_url or os.environ.get("JANUA_URL") or "http://localhost:3000").rstrip("/")
    # Only a development server has this path. The check keeps test users out of production, and sends no credential.
    try:
        probe = httpx.get(f"{url}/console/dev-server", timeout=_REQUEST_TIMEOUT, trust_env=False)
    except httpx.TransportError as error:
        raise DevServerError(f"{url} does not answer. Start a development server with: janua serve --dev") from error
    if probe.status_code != 303:
        raise DevServerError(f"{url} is not a development server. Start one with: janua serve --dev")
    if not operator_token and not data_dir:
        operator_token = os.environ.get("JANUA_OPERATOR_TOKEN")
    with JanuaClient(base_url=url, api_key=os.environ.get("JANUA_APP_KEY")) as client:
        tenant_id = tenant_id or os.environ.get("JANUA_TENANT_ID") or client.auth.tenant().id
    return DevServer(
        url=url,
        operator_token=operator_token or _read_token(Path(data_dir or "data-dev")),
        tenant_id=tenant_id,
        app_url=app_url or os.environ.get("JANUA_APP_URL") or _APP_URL,
        base_path=base_path,
    )


def _read_token(directory: Path) -> str:
    try:
        return str(json.loads((directory / "dev-server.json").read_text())["operatorToken"])
    except OSError as error:
        raise DevServerError(
            f"{directory} has no development server. Set the option data_dir, or JANUA_OPERATOR_TOKEN"
        ) from error


@contextmanager
def _run_janua(
    program: str | Path | None, configuration: str | Path | None, env: dict[str, str]
) -> Iterator[tuple[str, str]]:
    """Yields the URL and operator token of a new server. It ends with its standard input, so also after a crash."""
    program = program or os.environ.get("JANUA_PROGRAM") or "janua"
    # Settings of another node, such as its mail server, must not reach the development server.
    inherited = {name: value for name, value in os.environ.items() if not re.match("JANUA_.*__", name)}
    with tempfile.TemporaryDirectory(prefix="janua-dev-server-") as directory, tempfile.TemporaryFile("w+") as log:
        command = [program, "serve", "--dev", "--empty", "--json", "--attached", "--port", "0", "--data-dir", directory]
        if configuration:
            command += ["--set", f"bootstrap.configuration={configuration}"]
        try:
            process = subprocess.Popen(
                command, env=inherited | _FAST_SETTINGS | env, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log
            )
        except OSError as error:
            raise DevServerError(f"Janua did not start: {error}. Is it installed, and in PATH?") from error
        with process:
            try:
                if not (printed := _wait_until_ready(process)):
                    log.seek(0)
                    raise DevServerError(f"Janua did not start: {log.read()}")
                yield printed["publicUrl"], printed["operatorToken"]
            finally:
                # A forked process may keep the standard input open.
                process.kill()


def _wait_until_ready(process: subprocess.Popen[bytes]) -> dict[str, str] | None:
    """Returns the fields of all printed events, or `None` if the process ends or hangs."""
    printed: dict[str, str] = {}
    timer = threading.Timer(_START_TIMEOUT, process.kill)
    timer.start()
    try:
        for line in process.stdout or ():
            printed |= json.loads(line)
            if printed.get("event") == "ready":
                return printed
        return None
    finally:
        timer.cancel()


def _redirect_webhooks(janua: JanuaClient, url: str) -> None:
    """Applies the configuration again with another URL. Only its document can change a managed webhook."""
    source = next((one.managed_by for one in janua.webhooks.list() if one.managed_by), None)
    if source is None:
        raise DevServerError("webhook_url needs a configuration file with an entry in webhooks")
    # The export has no secrets, so Janua keeps the stored ones.
    document = janua.tenant.get_configuration()
    for webhook in document["webhooks"].values():
        webhook["url"] = url
    try:
        janua.tenant.apply_configuration(document | {"source": source})
    except ConflictError as error:
        if error.code != "stale_revision":
            raise
        # The file has a revision, and the export does not show it.
        janua.tenant.apply_configuration(document | {"source": source, "revision": 2**53 - 1})


def _register_application(janua: JanuaClient, origin: str, callback_path: str) -> str:
    """Creates the application unless the configuration has it, and returns a key for it."""
    for client in janua.clients.list():
        if client.sdk and (client.sdk.origin, client.sdk.callback_path) == (origin, callback_path):
            return str(janua.clients.rotate_secret(client.id).secret_key)
    created = janua.clients.create(name="Test application", sdk={"origin": origin, "callback_path": callback_path})
    return str(created.secret_key)


def _redirect_target(response: Any) -> str:
    return str(response.headers.get("Location") or response.headers.get("Refresh", "").partition("url=")[2])


def _summarize(response: Any) -> str:
    """Returns the start of a page's visible text."""
    page = re.sub(r"(?s)^.*?(?=<h1)", "", response.content.decode(), count=1)
    return html.unescape(re.sub(r"(<[^>]*>|\s)+", " ", page)).strip()[:300]
