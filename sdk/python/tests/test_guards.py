"""Guards for groups, features and bearer tokens, and the slips that must not open a route."""

import asyncio
import secrets
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from typing import Annotated, Any

import httpx
import pytest
from conftest import PASSWORD, new_address
from django.http import HttpRequest, HttpResponse
from django.test import Client, override_settings
from django.urls import path
from django.utils.decorators import method_decorator
from django.views import View
from django.views.decorators.cache import cache_page
from fastapi import Depends, FastAPI, Request, Response, Security, WebSocket, WebSocketDisconnect
from fastapi.middleware.cors import CORSMiddleware
from fastapi.testclient import TestClient
from test_web import OPTIONS, SERVER, updated

import janua.django
import janua.fastapi
from janua._sync.web import WebAuth
from janua._sync.web_sessions import WebSessions
from janua._web.forbidden_page import ForbiddenPage
from janua._web.messages import Reply, RequestHead
from janua._web.session_cookies import SessionCookies
from janua._web.settings import AuthOptions, Settings
from janua.fastapi import Visitor, current_visitor, require_auth
from janua.models import SelectedTenant

API_OPTIONS: AuthOptions = {**OPTIONS, "allow_tokens_without_client": True}
STAFF = f"staff-{secrets.token_hex(4)}"
PAGE = {"Accept": "text/html"}
FOREIGN = {"Origin": "https://blog.example.com"}
ADDRESS = "127.0.0.1"

Current = Annotated[Visitor, Depends(current_visitor)]
NewClient = Callable[..., Any]

deletions: list[str] = []
"""The routes whose code has run past its guard."""


@dataclass(frozen=True)
class Member:
    id: str
    email: str
    organization_id: str
    cookie: dict[str, str]
    bearer: dict[str, str]


def new_member(role: str = "viewer", *, features: tuple[str, ...] = ()) -> Member:
    """Returns a verified member of a new organization, with the headers of a browser and of an API client."""
    email = new_address()
    user = SERVER.users.create(email=email, password=PASSWORD, email_verified=True).id
    organization = SERVER.organizations.create(name="Acme & Sons", features=list(features)).id
    SERVER.organizations.members.add(organization, user_id=user, role=role)
    tokens = SERVER.auth.login(email=email, password=PASSWORD).session
    assert tokens
    cookies = SessionCookies(Settings(OPTIONS), "")
    cookies.update(WebSessions(Settings(OPTIONS)).adopt(tokens, ADDRESS))
    cookie = {"Cookie": updated("", cookies.changes())}
    return Member(user, email, organization, cookie, {"Authorization": f"Bearer {tokens.access_token}"})


def new_key(member: Member) -> dict[str, str]:
    """Returns the headers for an access key of a member's organization."""
    SERVER.tenant.update(settings={"access_keys": {"enabled": True}})
    key = SERVER.access_keys.organizations.create(member.organization_id, name="CI", role="viewer").key
    return {"Authorization": f"Bearer {key}"}


def skip_time(monkeypatch: pytest.MonkeyPatch, seconds: int) -> None:
    now = time.time
    monkeypatch.setattr(time, "time", lambda: now() + seconds)


GUARDS: dict[str, Callable[[Any], Any]] = {
    "open": lambda guard: guard(),
    "billing": lambda guard: guard("billing:read"),
    "staff": lambda guard: guard(group=STAFF),
    "staff-content": lambda guard: guard("content:read", group=STAFF),
    "typo": lambda guard: guard(group="no-such-group"),
    "paid": lambda guard: guard(feature="app:reports"),
    "paid-content": lambda guard: guard("content:read", feature="app:reports"),
}
"""The guard of each route in both frameworks."""


def show(request: HttpRequest) -> HttpResponse:
    return HttpResponse("secret")


def statement(request: HttpRequest) -> HttpResponse:
    request.visitor.guard("billing:read")
    deletions.append("statement")
    return show(request)


def caught(request: HttpRequest) -> HttpResponse:
    with suppress(Exception):
        request.visitor.guard("billing:read")
    return show(request)


async def asynchronous(request: HttpRequest) -> HttpResponse:
    return statement(request)


@method_decorator(janua.django.require_auth("billing:read"), name="dispatch")
class Invoices(View):  # type: ignore[misc]
    def get(self, request: HttpRequest) -> HttpResponse:
        return show(request)


class Method(View):  # type: ignore[misc]
    @janua.django.require_auth("billing:read")
    def get(self, request: HttpRequest) -> HttpResponse:
        return show(request)


urlpatterns = [
    *(path(name, guard_of(janua.django.require_auth)(show)) for name, guard_of in GUARDS.items()),
    path("statement", statement),
    path("caught", cache_page(60)(caught)),
    path("asynchronous", asynchronous),
    path("class", Invoices.as_view()),
    path("method", Method.as_view()),
]


def new_app(options: AuthOptions) -> FastAPI:
    app = FastAPI()

    @app.middleware("http")
    async def guard_a_directory(request: Request, call_next: Any) -> Any:
        if request.url.path.startswith("/directory/"):
            await (await current_visitor(request)).guard("billing:read")
        return await call_next(request)

    app.add_middleware(CORSMiddleware, allow_origins=["*"])
    app.add_middleware(janua.fastapi.JanuaMiddleware, **options)

    def secret() -> str:
        return "secret"

    def inner(_: Annotated[object, Depends(require_auth())]) -> None: ...

    def returns_the_guard(visitor: Current) -> Any:
        return visitor.guard("billing:read")

    for name, guard_of in GUARDS.items():
        app.api_route(f"/{name}", methods=["GET", "POST"], dependencies=[Depends(guard_of(require_auth))])(secret)
    scoped: dict[str, Any] = {"guard": require_auth(), "visitor": current_visitor, "inner": inner}
    for name, dependency in scoped.items():
        # FastAPI must not take the result of the first dependency for that of the second.
        dependencies = [Depends(dependency), Security(dependency, scopes=["billing:read"])]
        app.get(f"/scopes/{name}", dependencies=dependencies)(secret)
    app.get("/directory/invoices")(secret)
    app.get("/returned", dependencies=[Depends(returns_the_guard)])(secret)

    @app.get("/statement")
    async def statement(visitor: Current) -> None:
        await visitor.guard("billing:read")
        deletions.append("statement")

    @app.get("/caught")
    async def caught(visitor: Current) -> str:
        with suppress(Exception):
            await visitor.guard("billing:read")
        return "secret"

    app.get("/factory", dependencies=[Depends(lambda: require_auth("billing:read"))])(secret)

    @app.get("/redirected")
    async def redirected(visitor: Current) -> Response:
        await caught(visitor)
        return Response(status_code=307, headers={"Location": "/secret"})

    @app.get("/invalid")
    async def invalid(visitor: Current) -> None:
        with suppress(Exception):
            await visitor.guard(group="")

    @app.get("/unawaited")
    def unawaited(visitor: Current) -> None:
        visitor.guard("billing:read")  # type: ignore[unused-coroutine]
        deletions.append("unawaited")

    @app.get("/gathered")
    async def gathered(visitor: Current) -> None:
        await asyncio.gather(visitor.guard("billing:read"), visitor.has("content:read"))

    @app.websocket("/socket")
    async def socket(connection: WebSocket, visitor: Current) -> None:
        await connection.accept()
        await visitor.guard("billing:read")
        await connection.send_text("secret")

    @app.websocket("/caught")
    async def caught_in_socket(connection: WebSocket, visitor: Current) -> None:
        await connection.accept()
        await connection.send_text(await caught(visitor))

    return app


def fastapi_client(**options: Any) -> TestClient:
    app = new_app({**API_OPTIONS, **options})  # type: ignore[typeddict-item]
    return TestClient(app, follow_redirects=False, raise_server_exceptions=False, client=(ADDRESS, 1))


@pytest.fixture
def django_client() -> Iterator[NewClient]:
    """Each client is a process of its own, with Django's check against CSRF."""
    middleware = ["django.middleware.csrf.CsrfViewMiddleware", "janua.django.JanuaMiddleware"]

    def new_client(**options: Any) -> Client:
        client = Client(enforce_csrf_checks=True, raise_request_exception=False)
        with override_settings(MIDDLEWARE=middleware, JANUA=API_OPTIONS | options):
            client.handler.load_middleware()
        return client

    with override_settings(ROOT_URLCONF=__name__):
        yield new_client


@pytest.fixture(params=["fastapi", "django"])
def new_client(request: pytest.FixtureRequest, django_client: NewClient) -> NewClient:
    return fastapi_client if request.param == "fastapi" else django_client


@pytest.fixture(scope="module")
def staff() -> str:
    """The id of the group."""
    return SERVER.groups.create(name=STAFF).id


@pytest.fixture
def calls(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """The paths of all requests to Janua."""
    paths: list[str] = []
    build = httpx.Request.__init__

    def record(request: httpx.Request, *arguments: Any, **named: Any) -> None:
        build(request, *arguments, **named)
        if request.url.host != "testserver":
            paths.append(request.url.path)

    monkeypatch.setattr(httpx.Request, "__init__", record)
    return paths


def status_of(client: Any, route: str, headers: dict[str, str]) -> int:
    return int(client.get(route, headers=headers).status_code)


def test_a_group_admits_only_its_members(new_client: NewClient, staff: str) -> None:
    client = new_client(check_interval=0)
    employee = new_member()
    customer = new_member("owner")
    SERVER.groups.members.add(staff, employee.id)
    for route in ("/staff", "/staff-content"):
        assert {status_of(client, route, headers) for headers in (employee.cookie, employee.bearer)} == {200}
        strangers = (customer.cookie, customer.bearer, new_key(employee))
        assert {status_of(client, route, headers) for headers in strangers} == {403}
        assert status_of(client, route, {}) == 401
    SERVER.organizations.members.remove(employee.organization_id, employee.id)
    assert [status_of(client, route, employee.cookie) for route in ("/staff", "/staff-content")] == [200, 403]
    SERVER.groups.members.remove(staff, employee.id)
    assert status_of(client, "/staff", employee.cookie | PAGE) == 403


def test_a_staff_page_costs_no_call_between_two_checks(
    new_client: NewClient, staff: str, calls: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    client = new_client()
    employee = new_member()
    SERVER.groups.members.add(staff, employee.id)
    # The early check of this rejection must not delay the first check of the group.
    assert status_of(client, "/billing", employee.cookie) == 403
    for _ in range(2):
        calls.clear()
        assert [status_of(client, "/staff", employee.cookie) for _ in range(3)] == [200] * 3
        assert calls == ["/sessions/check"]
        skip_time(monkeypatch, 60)


def test_an_unknown_group_admits_nobody_and_is_logged_once(
    new_client: NewClient, caplog: pytest.LogCaptureFixture
) -> None:
    client = new_client(check_interval=0)
    owner = new_member("owner")
    assert [status_of(client, "/typo", owner.cookie) for _ in range(2)] == [403, 403]
    assert caplog.text.count("no group 'no-such-group'") == 1


def test_a_feature_admits_the_users_and_keys_of_its_organization(new_client: NewClient) -> None:
    client = new_client(check_interval=0)
    member = new_member(features=("sso",))
    senders = (member.cookie, member.bearer, new_key(member))
    for headers in senders:
        response = client.get("/paid-content", headers=headers)
        assert (response.status_code, response.json()["error"]["code"]) == (403, "feature_not_enabled")
    SERVER.organizations.update(member.organization_id, features=["app:reports"])
    assert [status_of(client, "/paid-content", headers) for headers in senders] == [200, 200, 200]
    assert [status_of(client, "/paid", headers) for headers in senders] == [200, 200, 403]
    SERVER.organizations.members.remove(member.organization_id, member.id)
    assert "select_organization" in client.get("/paid", headers=member.cookie | PAGE).headers["Location"]


def test_a_removed_administrator_loses_the_api_within_the_check_interval(
    new_client: NewClient, calls: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    client = new_client()
    admin = new_member("admin")
    calls.clear()
    for _ in range(2):
        response = client.post("/billing", headers=admin.bearer | FOREIGN)
        assert (response.status_code, response.headers["Cache-Control"]) == (200, "private, no-store")
        assert not response.cookies
    assert calls == ["/sessions/check"]

    SERVER.organizations.members.remove(admin.organization_id, admin.id)
    skip_time(monkeypatch, 60)
    response = client.get("/billing", headers=admin.bearer | PAGE)
    assert (response.status_code, response.headers["WWW-Authenticate"]) == (403, 'Bearer error="insufficient_scope"')
    SERVER.users.revoke_sessions(admin.id)
    skip_time(monkeypatch, 60)
    assert status_of(client, "/open", admin.bearer) == 401


def test_an_invalid_token_never_falls_back_to_the_cookie(new_client: NewClient) -> None:
    client = new_client()
    member = new_member()
    assert status_of(client, "/open", member.bearer) == 200
    forged = member.bearer["Authorization"].rpartition(".")[0] + ".AAAA"
    for header in (forged, "Bearer", "bearer other", "BEARER\tother", "Bearer jak_1"):
        response = client.get("/open", headers={**member.cookie, **PAGE, "Authorization": header})
        assert (response.status_code, response.headers["WWW-Authenticate"]) == (401, 'Bearer error="invalid_token"')
    assert status_of(client, "/open", member.cookie | {"Authorization": "Basic c3RhZ2luZw=="}) == 200
    assert new_client().get("/open").headers["WWW-Authenticate"] == "Bearer"


def test_a_token_without_a_client_needs_the_consent_of_the_application(new_client: NewClient) -> None:
    response = new_client(allow_tokens_without_client=False).get("/open", headers=new_member().bearer)
    assert response.status_code == 401
    assert "allowTokensWithoutClient" in response.json()["error"]["message"]


def test_an_outage_keeps_a_checked_token_and_admits_nothing_new(
    django_client: NewClient, monkeypatch: pytest.MonkeyPatch
) -> None:
    client = django_client(max_retries=0)
    known, revoked, unknown = (new_member() for _ in range(3))
    assert {status_of(client, "/open", one.bearer) for one in (known, revoked)} == {200}
    SERVER.users.revoke_sessions(revoked.id)
    skip_time(monkeypatch, 60)
    assert status_of(client, "/open", revoked.bearer) == 401
    monkeypatch.setattr(httpx.HTTPTransport, "handle_request", lambda *_: httpx.Response(500))
    assert [status_of(client, "/open", one.bearer) for one in (known, revoked, unknown)] == [200, 503, 503]
    assert status_of(client, "/staff", known.bearer) == 503
    skip_time(monkeypatch, 86_400)
    assert status_of(client, "/open", known.bearer) == 503


def test_django_demands_a_csrf_token_only_where_a_cookie_counts(django_client: NewClient) -> None:
    member = new_member()
    with_session = member.bearer | {"Cookie": "sessionid=1"}
    senders = (member.bearer | FOREIGN, with_session, {"Authorization": "Bearer other"})
    assert [django_client().post("/open", headers=headers).status_code for headers in senders] == [200, 200, 401]
    for headers in (member.cookie, with_session | FOREIGN):
        assert b"CSRF" in django_client().post("/open", headers=headers).content


def test_the_page_for_403_says_who_is_signed_in_and_what_to_do(new_client: NewClient, staff: str) -> None:
    member = new_member()
    SERVER.tenant.update(settings={"branding": {"upgrade_url": "https://app.example.com/plans?a&b"}})
    client = new_client()
    advice = {
        "/billing": "Ask an administrator of Acme &amp; Sons for access.",
        "/staff": f"This page is for members of the group {STAFF}.",
        "/paid": '<a href="https://app.example.com/plans?a&amp;b">',
    }
    pages = {route: client.get(route, headers=member.cookie | PAGE).content.decode() for route in advice}
    SERVER.tenant.update(settings={"branding": {"upgrade_url": None}})
    for route, page in pages.items():
        assert [one for one in advice if advice[one] in page] == [route]
        assert f"Signed in as {member.email} in Acme &amp; Sons" in page
        assert f'action="https://app.example.com/auth/logout?returnTo=%2F{route[1:]}"' in page
        assert f'<p class="brand">{SERVER.auth.tenant().name}</p>' in page


def test_the_page_for_403_has_the_logo_and_colour_and_escapes_them() -> None:
    def render(**fields: Any) -> str:
        page = ForbiddenPage(branding=SelectedTenant.model_validate({"id": "default", **fields}))
        return page.render(Reply(403, {}, "<script>"))

    honest = render(name="Shop", logo_url="https://a/b", colors=dict.fromkeys(("accent", "onAccent", "link"), "#123"))
    assert 'src="https://a/b" alt="Shop"' in honest and "--accent: #123" in honest
    attack = '"></style><script>'
    texts = dict.fromkeys(("name", "logo_url", "dark_logo_url"), attack)
    assert "<script" not in render(**texts, colors=dict.fromkeys(("accent", "onAccent", "link"), attack))


def test_the_session_for_the_elements_costs_one_call_that_is_also_the_check(
    new_client: NewClient, calls: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    client = new_client()
    member = new_member()
    # The process loads the branding once.
    client.get("/auth/session")
    for seconds in (0, 60):
        skip_time(monkeypatch, seconds)
        calls.clear()
        view = client.get("/auth/session", headers=member.cookie).json()
        assert status_of(client, "/open", member.cookie) == 200
        assert calls == ["/sessions/check"]
        assert view["organization"]["id"] == member.organization_id
        assert view["organizations"] == [view["organization"]]


def test_a_guard_as_a_statement_ends_the_request(new_client: NewClient) -> None:
    admin = new_member("admin")
    viewer = new_member()
    deletions.clear()
    senders: list[dict[str, str]] = [{}, PAGE, viewer.cookie, viewer.bearer, admin.cookie]
    assert [status_of(new_client(), "/statement", headers) for headers in senders] == [401, 303, 403, 403, 200]
    assert deletions == ["statement"]
    assert b"secret" not in new_client().get("/caught").content
    # The second request would find the page of the first in Django's cache.
    senders = [{}, {}, viewer.cookie, admin.cookie]
    assert [status_of(new_client(), "/caught", headers) for headers in senders] == [401, 401, 403, 200]


def test_each_place_of_a_guard_in_fastapi_requires_the_permission() -> None:
    client = fastapi_client()
    senders: tuple[dict[str, str], ...] = ({}, new_member().bearer, new_member("admin").bearer)
    for route in ("/scopes/guard", "/scopes/visitor", "/scopes/inner", "/directory/invoices", "/gathered"):
        assert [status_of(client, route, headers) for headers in senders] == [401, 403, 200], route
    assert client.get("/statement", headers=FOREIGN).headers["Access-Control-Allow-Origin"] == "*"


def test_a_handler_of_the_application_for_a_status_takes_precedence() -> None:
    app = new_app(OPTIONS)
    app.add_exception_handler(401, lambda *_: Response("own", 401))
    assert {TestClient(app).get(route).text for route in ("/open", "/statement")} == {"own"}


@pytest.mark.parametrize("route", ["/socket", "/caught"])
def test_a_guard_ends_a_websocket(route: str) -> None:
    with fastapi_client().websocket_connect(route, headers=new_member("admin").bearer) as connection:
        assert connection.receive_text() == "secret"
    with fastapi_client().websocket_connect(route) as connection, pytest.raises(WebSocketDisconnect) as end:
        connection.receive_text()
    assert end.value.code == 1008


def test_a_guard_that_never_runs_or_is_caught_opens_no_route() -> None:
    senders: tuple[dict[str, str], ...] = ({}, new_member("admin").bearer)
    for route, statuses in (("/factory", [500, 500]), ("/invalid", [500, 500]), ("/redirected", [401, 307])):
        assert [status_of(fastapi_client(), route, headers) for headers in senders] == statuses, route
    with pytest.raises(TypeError, match="above the view"):
        bool(janua.django.require_auth(group="staff"))


def test_a_guard_without_await_fails_for_everybody() -> None:
    client = fastapi_client()
    deletions.clear()
    for headers in ({}, new_member("admin").bearer):
        assert [status_of(client, route, headers) for route in ("/unawaited", "/returned")] == [500, 500]
    assert deletions == []


def test_a_guard_protects_asynchronous_and_class_based_views(django_client: NewClient) -> None:
    client = django_client()
    senders: tuple[dict[str, str], ...] = ({}, new_member().bearer, new_member("admin").bearer)
    for route in ("/asynchronous", "/class"):
        assert [status_of(client, route, headers) for headers in senders] == [401, 403, 200], route
    assert {status_of(client, "/method", headers) for headers in senders} == {500}


@pytest.mark.parametrize("guard", [janua.django.require_auth, require_auth])
def test_a_guard_that_is_applied_to_nothing_raises(guard: Any) -> None:
    with pytest.raises(TypeError, match=r"visitor\.guard"):
        guard("billing:read")


def test_a_missing_or_impossible_group_or_feature_is_an_error() -> None:
    visitor = WebAuth(**OPTIONS).authenticate(RequestHead("GET", "/", "", {}))
    guards: list[Any] = [janua.django.require_auth, require_auth, visitor.guard]
    for guard in guards:
        for name in ("group", "feature"):
            for value in (None, "", ["staff"]):
                with pytest.raises(ValueError, match=name):
                    guard(**{name: value})
        with pytest.raises(ValueError, match="app:reports"):
            guard(feature="reports")
        with pytest.raises(TypeError, match="groups"):
            guard(groups="staff")
    with pytest.raises(ValueError, match="app:reports"):
        visitor.has_feature("reports")
    assert visitor.has_feature("app:reports") is False


def test_a_text_in_place_of_a_boolean_or_list_is_an_error() -> None:
    slips: dict[str, Any] = {"allow_tokens_without_client": "false", "allow_access_keys": "0", "accept_clients": "shop"}
    for name, value in slips.items():
        with pytest.raises(ValueError, match=name):
            Settings({**OPTIONS, name: value})  # type: ignore[misc]


def test_the_environment_sets_the_default_of_the_check_interval(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("JANUA_CHECK_INTERVAL", "0")
    assert (Settings(OPTIONS).check_interval, Settings({**OPTIONS, "check_interval": 5}).check_interval) == (0, 5)
    monkeypatch.setenv("JANUA_CHECK_INTERVAL", "inf")
    with pytest.raises(ValueError, match="JANUA_CHECK_INTERVAL"):
        Settings(OPTIONS)
