"""Requests of the synchronous and the asynchronous client to a node."""

import asyncio
import base64
import json
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from threading import Event
from unittest.mock import Mock
from uuid import uuid4

import httpx
import pytest
from conftest import API_KEY, OPERATOR_TOKEN, PASSWORD, URLS, asynchronous, new_address
from pydantic import ValidationError

from janua import (
    APIConnectionError,
    APIError,
    AuthenticationError,
    ConflictError,
    InvalidRequestError,
    InvalidTokenError,
    JanuaClient,
    NotFoundError,
    RateLimitError,
)
from janua.models import SessionTokens


def registered(janua: JanuaClient) -> JanuaClient:
    """Returns a client that acts as a new user."""
    return janua.with_session(janua.auth.register(email=new_address(), password=PASSWORD).session)


def test_the_client_of_a_user_has_none_of_the_rights_of_the_secret_key(janua: JanuaClient) -> None:
    ada, bob = registered(janua), registered(janua).users.me.get()
    for user in (ada, janua.with_options(token=ada.access_token())):
        with pytest.raises(APIError, match="insufficient_permissions"):
            user.users.update(bob.id, first_name="Eve")
        assert user.users.me.update(first_name="Ada").first_name == "Ada"


def test_errors_have_code_request_id_and_fields(janua: JanuaClient) -> None:
    with pytest.raises(InvalidRequestError) as raised:
        janua.auth.register(email="nobody", password=PASSWORD)
    assert (raised.value.status, raised.value.code) == (400, "validation_error")
    assert [detail.field for detail in raised.value.details] == ["email"]
    assert raised.value.request_id and raised.value.request_id.startswith("req_")

    address = new_address()
    janua.auth.register(email=address, password=PASSWORD)
    with pytest.raises(ConflictError, match="email_already_exists"):
        janua.auth.register(email=address, password=PASSWORD)
    with pytest.raises(NotFoundError) as unknown:
        janua.scim.users.get("usr_unknown")
    assert unknown.value.message


def test_unknown_arguments_are_rejected_before_the_request(janua: JanuaClient) -> None:
    with pytest.raises(ValidationError):
        janua.auth.login(email=new_address(), pasword=PASSWORD)  # type: ignore[call-arg]
    with pytest.raises(ValueError, match="not an id"):
        janua.organizations.members.remove("org_1", "..")


def test_absent_fields_stay_and_none_clears_them(janua: JanuaClient) -> None:
    user = registered(janua)
    user.users.me.update(first_name="Ada", last_name="Lovelace", metadata={"utm_campaign": {"first_seen": 1}})
    user.users.me.update(last_name=None)
    profile = user.users.me.get()
    assert (profile.first_name, profile.last_name) == ("Ada", None)
    assert profile.metadata == {"utm_campaign": {"first_seen": 1}}


def test_logs_contain_no_secrets(janua: JanuaClient) -> None:
    tokens = janua.auth.register(email=new_address(), password=PASSWORD).session
    assert tokens
    assert tokens.access_token not in repr(tokens) and tokens.refresh_token not in str(tokens)


def test_lists_continue_over_all_pages(janua: JanuaClient) -> None:
    name = uuid4().hex[:12]
    addresses = [f"{name}-{number}@example.com" for number in range(7)]
    for address in addresses:
        janua.users.create(email=address)
    found = janua.users.list(search=name, limit=3)
    assert [user.email for user in found] == addresses
    assert found.page().total_count == 7

    created = [event for event in janua.audit.list(event_type="user.created", limit=3)]
    assert len(created) == janua.audit.list(event_type="user.created").page().total_count
    events = list(janua.events.list(types="user.created", limit=3))
    assert len({event.id for event in events}) == len(events) >= 7


def test_asynchronous_lists_continue_over_all_pages() -> None:
    async def run() -> None:
        async with asynchronous() as janua:
            user = janua.with_session((await janua.auth.register(email=new_address(), password=PASSWORD)).session)
            names = [f"Organization {number}" for number in range(5)]
            for name in names:
                await user.organizations.create(name=name)
            found = [one.name async for one in user.organizations.list(limit=2)]
            assert sorted(found) == names

    asyncio.run(run())


@pytest.fixture(scope="module")
def expired_sessions() -> list[SessionTokens]:
    """Sessions whose access tokens have expired. The shortest lifetime is 10 seconds."""
    operator = JanuaClient(token=OPERATOR_TOKEN, base_url=URLS)
    operator.admin.tenants.update("default", settings={"tokens": {"access_ttl": 10}})
    server = JanuaClient(api_key=API_KEY, base_url=URLS)
    sessions = [server.auth.register(email=new_address(), password=PASSWORD).session for _ in range(5)]
    operator.admin.tenants.update("default", settings={"tokens": {"access_ttl": 3600}})
    issued = [session for session in sessions if session]
    while is_accepted(server, issued[-1]):
        time.sleep(0.2)
    return issued


def is_accepted(janua: JanuaClient, session: SessionTokens) -> bool:
    try:
        janua.with_options(token=session.access_token).users.me.get()
    except AuthenticationError as error:
        assert error.code == "session_expired"
        return False
    return True


@pytest.fixture
def expired(expired_sessions: list[SessionTokens]) -> SessionTokens:
    return expired_sessions.pop()


@pytest.mark.parametrize(("address", "is_admitted"), [(None, False), ("198.51.100.5", False), ("203.0.113.5", True)])
def test_a_refresh_is_judged_by_the_address_of_the_user(
    janua: JanuaClient, address: str | None, is_admitted: bool
) -> None:
    ada = registered(janua)
    id = ada.organizations.create(name="Acme").id
    ada.organizations.switch(id)
    janua.organizations.update(id, settings={"allowed_ip_ranges": ["203.0.113.0/24", "127.0.0.0/8"]})
    assert ada.session
    user = janua.with_session(ada.session.model_copy(update={"access_token": "e30.e30.e30"}))
    user.with_options(client_address=address).users.me.get()
    assert user.session
    claims = json.loads(base64.urlsafe_b64decode(user.session.access_token.split(".")[1] + "=="))
    assert ("org" in claims) == is_admitted


def test_parallel_threads_refresh_an_expired_token_once(janua: JanuaClient, expired: SessionTokens) -> None:
    refreshed: list[SessionTokens] = []
    user = janua.with_session(expired, on_refresh=refreshed.append)
    with ThreadPoolExecutor(50) as threads:
        profiles = list(threads.map(lambda _: user.users.me.get(), range(50)))
    assert len({profile.id for profile in profiles}) == 1
    assert refreshed == [user.session]


def test_parallel_tasks_refresh_an_expired_token_once(expired: SessionTokens) -> None:
    refreshed: list[SessionTokens] = []

    async def store(tokens: SessionTokens) -> None:
        refreshed.append(tokens)

    async def run() -> None:
        async with asynchronous() as janua:
            user = janua.with_session(expired, on_refresh=store)
            # A cancelled request does not lose the new tokens.
            cancelled = asyncio.create_task(user.users.me.get())
            requests = [user.users.me.get() for _ in range(50)]
            profiles = asyncio.gather(*requests)
            await asyncio.sleep(0.01)
            cancelled.cancel()
            assert len({profile.id for profile in await profiles}) == 1
            assert refreshed == [user.session]

    asyncio.run(run())


def test_a_refresh_whose_response_was_lost_succeeds_after_the_grace_period(
    janua: JanuaClient, expired: SessionTokens
) -> None:
    def lose(response: httpx.Response) -> None:
        if response.url.path == "/auth/refresh":
            raise httpx.ReadError("reset")

    stored = expired.model_dump_json()
    http = httpx.Client(event_hooks={"response": [lose]})
    losing = JanuaClient(api_key=API_KEY, base_url=URLS, max_retries=0, http_client=http)
    with pytest.raises(APIConnectionError):
        losing.with_session(expired).users.me.get()
    # For 10 seconds, any key receives the same successor.
    time.sleep(10.5)
    user = janua.with_session(SessionTokens.model_validate_json(stored))
    user.users.me.get()
    assert user.session and user.session.refresh_key != expired.refresh_key


def test_a_verification_link_works_with_a_session_whose_access_token_has_expired(
    janua: JanuaClient, operator: JanuaClient, expired: SessionTokens
) -> None:
    user_id = json.loads(base64.urlsafe_b64decode(expired.access_token.split(".")[1] + "=="))["sub"]
    email = janua.users.get(user_id).email
    mail = next(mail for mail in operator.admin.outbox() if mail.to == email)
    token = httpx.URL(mail.links[0]).params["token"]
    with pytest.raises(AuthenticationError):
        janua.auth.verify_email(token=token)
    janua.with_session(expired).auth.verify_email(token=token)
    assert janua.users.get(user_id).email_verified


def test_a_reset_ends_the_session_and_the_password(janua: JanuaClient) -> None:
    async def reset(user_id: str) -> bool:
        async with asynchronous() as server:
            return (await server.users.reset(user_id)).has_password

    first, second = registered(janua), registered(janua)
    assert not janua.users.reset(first.users.me.get().id).has_password
    assert not asyncio.run(reset(second.users.me.get().id))
    for user in (first, second):
        with pytest.raises(AuthenticationError):
            user.users.me.get()


def test_a_watcher_receives_the_end_of_its_session(janua: JanuaClient) -> None:
    user, connected = registered(janua), Event()
    http = httpx.Client(event_hooks={"response": [lambda _: connected.set()]})
    with ThreadPoolExecutor() as threads:
        reason = threads.submit(JanuaClient(base_url=URLS, http_client=http).with_session(user.session).sessions.watch)
        assert connected.wait(30)
        user.auth.logout()
        assert reason.result() == "logout"
    assert user.sessions.watch() == "unknown"


def test_the_end_of_a_session_is_reported(janua: JanuaClient, expired: SessionTokens) -> None:
    user = janua.with_session(expired)
    janua.auth.logout(refresh_token=expired.refresh_token)
    for _ in range(2):
        with pytest.raises(AuthenticationError):
            user.users.me.get()


def test_access_tokens_are_verified_with_cached_keys(janua: JanuaClient, operator: JanuaClient) -> None:
    user = registered(janua)
    organization = user.organizations.create(name="Acme")
    user.organizations.switch(organization.id)
    assert user.session
    claims = janua.verify_access_token(user.session.access_token, allow_any_client=True)
    assert (claims.user_id, claims.organization_id) == (user.users.me.get().id, organization.id)
    assert claims.permissions and "members:write" in claims.permissions

    header, payload, signature = user.session.access_token.split(".")
    for forged in ("", "forged", f"{header}.{payload}.{signature[::-1]}", f"{header}.{payload}."):
        with pytest.raises(InvalidTokenError):
            janua.verify_access_token(forged, allow_any_client=True)
    with pytest.raises(InvalidTokenError):
        janua.verify_access_token(user.session.access_token, audience="https://other.example", allow_any_client=True)

    other = operator.admin.tenants.create(slug=f"other-{uuid4().hex[:8]}")
    with pytest.raises(InvalidTokenError):
        janua.with_options(api_key=other.secret_key).verify_access_token(
            user.session.access_token, allow_any_client=True
        )


def test_access_tokens_are_accepted_if_the_clock_of_the_server_is_ahead(
    janua: JanuaClient, monkeypatch: pytest.MonkeyPatch
) -> None:
    session = janua.auth.register(email=new_address(), password=PASSWORD).session
    assert session
    clock = Mock()
    monkeypatch.setattr("jwt.api_jwt.datetime", clock)
    clock.now.return_value = datetime.now(UTC) - timedelta(seconds=3)
    janua.verify_access_token(session.access_token, allow_any_client=True)
    clock.now.return_value -= timedelta(minutes=1)
    with pytest.raises(InvalidTokenError):
        janua.verify_access_token(session.access_token, allow_any_client=True)


def success() -> httpx.Response:
    return httpx.Response(200, json={"success": True})


def responding(*responses: httpx.Response | Exception) -> tuple[JanuaClient, list[httpx.Request]]:
    """Returns a client that receives these responses, and its requests."""
    requests: list[httpx.Request] = []
    remaining = iter(responses)

    def respond(request: httpx.Request) -> httpx.Response:
        requests.append(request)
        response = next(remaining)
        if isinstance(response, Exception):
            raise response
        return response

    nodes = ["http://a", "http://b"]
    return JanuaClient(base_url=nodes, http_client=httpx.Client(transport=httpx.MockTransport(respond))), requests


def test_a_retried_request_has_the_same_idempotency_key_at_the_next_node() -> None:
    client, requests = responding(httpx.ConnectError("refused"), httpx.Response(503), success())
    client.auth.forgot_password(email="ada@example.com")
    assert [request.url.host for request in requests] == ["a", "b", "a"]
    assert len({request.headers["Idempotency-Key"] for request in requests}) == 1


def test_a_watcher_continues_after_an_interruption(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("janua._sync.me.sleep", Mock())
    ended = httpx.Response(200, text='event: session.ended\ndata: {"reason":"expired"}\n\n')
    client, _ = responding(httpx.Response(200, text=": open\n\n"), ended)
    assert client.sessions.watch() == "expired"


def test_a_request_waits_as_long_as_the_server_demands(monkeypatch: pytest.MonkeyPatch) -> None:
    delays: list[float] = []
    monkeypatch.setattr("janua._sync.transport.sleep", delays.append)
    client, _ = responding(httpx.Response(429, headers={"Retry-After": "7"}), success())
    client.auth.forgot_password(email="ada@example.com")
    assert delays == [7]

    client, requests = responding(httpx.Response(429, headers={"Retry-After": "3600"}))
    with pytest.raises(RateLimitError) as raised:
        client.auth.forgot_password(email="ada@example.com")
    assert (raised.value.retry_after, len(requests)) == (3600, 1)


def test_a_deletion_whose_response_was_lost_succeeds() -> None:
    client, _ = responding(httpx.ReadError("reset"), httpx.Response(404))
    client.users.delete("usr_1")
    client, _ = responding(httpx.Response(404))
    with pytest.raises(NotFoundError):
        client.users.delete("usr_1")


def test_an_unreachable_server_is_reported() -> None:
    with pytest.raises(APIConnectionError), JanuaClient(base_url="http://127.0.0.1:1", max_retries=1) as client:
        client.service.live()
    with pytest.raises(ValueError, match="base_url"):
        JanuaClient(base_url="localhost:3000")


def test_users_are_imported_and_the_audit_log_exported(janua: JanuaClient, operator: JanuaClient) -> None:
    imported = janua.users.import_users([{"email": new_address(), "first_name": "Ada"}, {"email": "nobody"}])
    assert (imported.imported, imported.failed) == (1, 1)
    assert sum(1 for line in janua.audit.export() if line.startswith("{")) > 1
    assert operator.admin.cluster.get().nodes
    assert "# HELP" in operator.service.metrics()
