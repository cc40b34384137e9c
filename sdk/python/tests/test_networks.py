"""Proxies, lost responses, wrong clocks, servers that hang, and several event loops."""

import asyncio
import base64
import copy
import json
import pickle
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from threading import Event
from uuid import uuid4

import httpx
import pytest
from conftest import PASSWORD, URLS, asynchronous, new_address

from janua import (
    APIError,
    AsyncJanuaClient,
    AuthenticationError,
    InvalidRequestError,
    InvalidTokenError,
    JanuaClient,
    UnexpectedResponseError,
)
from janua.models import SessionTokens


class Network(httpx.HTTPTransport):
    """Records the paths of requests. It can replace the responses for a path, or hang."""

    def __init__(self) -> None:
        super().__init__()
        self.paths: list[str] = []
        self.responses: dict[str, httpx.Response] = {}
        self.is_open = Event()
        self.is_open.set()

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        self.paths.append(request.url.path)
        self.is_open.wait(60)
        return self.responses.get(request.url.path) or super().handle_request(request)


def new_tenant(operator: JanuaClient, lifetime: int = 3600) -> tuple[JanuaClient, Network, str]:
    tenant = operator.admin.tenants.create(slug=f"t-{uuid4().hex}", settings={"tokens": {"access_ttl": lifetime}})
    network = Network()
    http = httpx.Client(transport=network, follow_redirects=True)
    return JanuaClient(api_key=tenant.secret_key, base_url=URLS, http_client=http), network, tenant.id


def new_session(janua: JanuaClient) -> SessionTokens:
    session = janua.auth.register(email=new_address(), password=PASSWORD).session
    assert session
    return session


def test_the_response_of_a_proxy_is_an_error_and_the_session_stays(operator: JanuaClient) -> None:
    janua, network, tenant = new_tenant(operator)
    tokens = new_session(janua)
    user = janua.with_session(tokens)
    operator.admin.tenants.revoke_signing_keys(tenant)
    for response in (
        httpx.Response(308, headers={"Location": f"{URLS[0]}/health/live"}),
        httpx.Response(200, html="<h1>Sign in to the network</h1>"),
        httpx.Response(200, json={"message": "Blocked"}),
        httpx.Response(200, text="OK"),
        httpx.Response(200),
        httpx.Response(401, json={"error": "Unauthorized"}),
    ):
        network.responses = {"/users/usr_1": response, "/auth/refresh": response}
        expected = AuthenticationError if response.is_error else UnexpectedResponseError
        with pytest.raises(expected):
            janua.users.delete("usr_1")
        with pytest.raises(expected):
            user.users.me.get()
        assert user.session == tokens

    network.responses, network.paths = {}, []
    user.users.me.get()
    assert network.paths == ["/users/me", "/auth/refresh", "/users/me"], "an unpublished key causes one refresh"


def test_a_session_survives_a_failed_store_and_a_wrong_clock(
    operator: JanuaClient, monkeypatch: pytest.MonkeyPatch
) -> None:
    def fail(_: SessionTokens) -> None:
        raise OSError("The disk is full")

    janua, _, tenant = new_tenant(operator, lifetime=10)
    stored = new_session(janua)
    operator.admin.tenants.revoke_signing_keys(tenant)
    with pytest.raises(OSError, match="disk"):
        janua.with_session(stored, on_refresh=fail).users.me.get()
    # For 10 seconds, any key receives the same successor. The new access token expires too.
    time.sleep(11)
    now = time.time
    monkeypatch.setattr(time, "time", lambda: now() - 300)
    user = JanuaClient(base_url=URLS).with_session(SessionTokens.model_validate_json(stored.model_dump_json()))
    assert janua.with_options(token=user.access_token()).users.me.get()
    assert user.session
    janua.auth.refresh(refresh_token=user.session.refresh_token)
    with pytest.raises(AuthenticationError, match="token_used"):
        janua.auth.refresh(refresh_token=stored.refresh_token)


def test_a_clock_that_is_ahead_causes_no_refresh(janua: JanuaClient, monkeypatch: pytest.MonkeyPatch) -> None:
    tokens, now = new_session(janua), time.time
    monkeypatch.setattr(time, "time", lambda: now() + 86_400)
    assert JanuaClient(base_url=URLS).with_session(tokens).access_token() == tokens.access_token


def test_old_keys_are_used_while_the_server_hangs(operator: JanuaClient, monkeypatch: pytest.MonkeyPatch) -> None:
    janua, network, tenant = new_tenant(operator)
    token = new_session(janua).access_token
    janua.verify_access_token(token, allow_any_client=True)
    operator.admin.tenants.revoke_signing_keys(tenant)
    monkeypatch.setattr("janua._sync.keys.monotonic", lambda: time.monotonic() + 700)
    network.is_open.clear()
    start = time.monotonic()
    assert all(janua.verify_access_token(token, allow_any_client=True) for _ in range(20))
    assert time.monotonic() - start < 4
    network.is_open.set()
    # The running load replaces the keys.
    with suppress(InvalidTokenError):
        while janua.verify_access_token(token, allow_any_client=True):
            assert time.monotonic() - start < 60
            time.sleep(0.05)
    assert network.paths.count("/.well-known/jwks.json") <= 3


def test_forged_tokens_fail_at_once_share_one_load_and_delay_no_rotation(operator: JanuaClient) -> None:
    def forge(number: int) -> None:
        header = base64.urlsafe_b64encode(json.dumps({"kid": str(number)}).encode()).decode().rstrip("=")
        with pytest.raises(InvalidTokenError, match="no such key"):
            janua.verify_access_token(f"{header}.e30.AAAA", allow_any_client=True)

    janua, network, tenant = new_tenant(operator)
    janua.verify_access_token(new_session(janua).access_token, allow_any_client=True)
    with ThreadPoolExecutor(50) as threads:
        list(threads.map(forge, range(50)))
    forge(50)
    assert network.paths.count("/.well-known/jwks.json") == 2
    for _ in range(2):
        operator.admin.tenants.rotate_signing_key(tenant)
        janua.verify_access_token(new_session(janua).access_token, allow_any_client=True)


def test_a_token_with_a_critical_extension_is_rejected(janua: JanuaClient) -> None:
    header = base64.urlsafe_b64encode(b'{"kid":"1","crit":["b64"],"b64":true}').decode().rstrip("=")
    with pytest.raises(InvalidTokenError, match="critical"):
        janua.verify_access_token(f"{header}.e30.AAAA", allow_any_client=True)


def test_errors_can_be_pickled_and_copied(janua: JanuaClient) -> None:
    with pytest.raises(APIError) as raised:
        janua.auth.register(email="nobody", password=PASSWORD)
    for error in (pickle.loads(pickle.dumps(raised.value)), copy.deepcopy(raised.value)):
        assert type(error) is InvalidRequestError
        assert (str(error), error.args, vars(error)) == (str(raised.value), raised.value.args, vars(raised.value))


def test_a_derived_client_leaves_the_connections_open(janua: JanuaClient) -> None:
    http = janua._transport.http.get()
    with janua.with_options(timeout=5) as derived, janua.with_session(new_session(janua)) as user:
        assert derived.service.live() and user.users.me.get()
    assert not http.is_closed and janua.service.live()

    async def run() -> None:
        async with asynchronous() as parent:
            http = await parent._transport.http.get()
            async with parent.with_options(timeout=5) as derived:
                await derived.service.live()
            assert not http.is_closed
        assert http.is_closed

    asyncio.run(run())


def test_an_asynchronous_client_works_in_several_event_loops(operator: JanuaClient) -> None:
    janua, _, tenant = new_tenant(operator)
    refreshed: list[SessionTokens] = []

    async def store(tokens: SessionTokens) -> None:
        refreshed.append(tokens)

    async def work() -> httpx.AsyncClient:
        await asyncio.gather(*(user.users.me.get() for _ in range(5)))
        token = refreshed[-1].access_token
        await asyncio.gather(*(client.verify_access_token(token, allow_any_client=True) for _ in range(5)))
        return await client._transport.http.get()

    client = AsyncJanuaClient(base_url=URLS, tenant_id=tenant, max_retries=0)
    user = client.with_session(new_session(janua), on_refresh=store)
    for count in (1, 2):
        operator.admin.tenants.revoke_signing_keys(tenant)
        with ThreadPoolExecutor(4) as threads:
            connections = list(threads.map(lambda _: asyncio.run(work()), range(4)))
        assert len(refreshed) == count
        assert all(http.is_closed for http in connections)


def test_has_reads_the_token_or_requests_a_check(operator: JanuaClient) -> None:
    janua, network, _ = new_tenant(operator)
    user = janua.with_session(new_session(janua))
    first, second = user.organizations.create(name="First"), user.organizations.create(name="Second")
    assert not user.has("billing:read") and user.has("billing:read", organization_id=first.id)
    token = user.organizations.switch(second.id).access_token
    network.paths = []
    assert user.has("billing:read") and not user.has("nothing:read") and not network.paths
    with pytest.raises(InvalidTokenError):
        janua.with_options(token=token[:-8]).has("billing:read")
    with pytest.raises(InvalidTokenError):
        janua.with_options(token="")
