"""Parts of the login that the examples do not use. `sdk/typescript/test/applications` runs and attacks those."""

import asyncio
import secrets
import time
import zlib
from collections.abc import Callable
from dataclasses import replace
from typing import Annotated, Any

import django
import httpx
import pytest
from conftest import API_KEY, PASSWORD, URLS, asynchronous, new_address
from django.conf import settings
from django.http import HttpRequest, HttpResponse
from django.test import Client
from django.urls import path
from django.views import View
from django.views.decorators.cache import cache_page
from fastapi import Depends, FastAPI, Response, WebSocket, WebSocketDisconnect
from fastapi.testclient import TestClient

import janua.django
import janua.fastapi
from janua import JanuaClient
from janua._sync.web import WebAuth
from janua._sync.web_sessions import WebSessions
from janua._web.cookies import Cookie
from janua._web.messages import RejectionError, Reply, RequestHead
from janua._web.session_cookies import SessionCookies
from janua._web.settings import AuthOptions, Settings
from janua._web.values import to_base64

OPTIONS: AuthOptions = {
    "base_url": URLS,
    "api_key": API_KEY,
    "app_url": "https://app.example.com",
    "cookie_secret": secrets.token_urlsafe(32),
}
SERVER = JanuaClient(api_key=API_KEY, base_url=URLS)

settings.configure(
    ROOT_URLCONF=__name__, ALLOWED_HOSTS=["*"], MIDDLEWARE=["janua.django.JanuaMiddleware"], JANUA=OPTIONS
)
django.setup()


def signed_in(address: str | None = None) -> tuple[str, dict[str, str]]:
    """Returns the id of a new user, and the headers of the user's browser."""
    registered, cookies = (
        SERVER.auth.register(email=new_address(), password=PASSWORD),
        SessionCookies(Settings(OPTIONS), ""),
    )
    assert registered.session and registered.user
    cookies.update(WebSessions(Settings(OPTIONS)).adopt(registered.session, address))
    return registered.user.id, {"Cookie": updated("", cookies.changes())}


def signed_in_viewer() -> tuple[str, dict[str, str]]:
    """Does the same for a viewer of a new organization."""
    user, headers = signed_in()
    SERVER.organizations.members.add(SERVER.organizations.create(name="Acme").id, user_id=user, role="viewer")
    return user, headers


def updated(header: str, changes: list[Cookie]) -> str:
    """Returns the header `Cookie` after a response."""
    values = dict(pair.split("=") for pair in header.split("; ") if pair) | {one.name: one.value for one in changes}
    return "; ".join(f"{name}={value}" for name, value in values.items() if value)


def rejection_of(visitor: janua.django.Visitor, *permissions: str) -> Reply | None:
    """Returns the response with which a guard rejects a visitor."""
    try:
        visitor.guard(*permissions)
    except RejectionError as rejection:
        return rejection.reply
    return None


@cache_page(60)  # type: ignore[untyped-decorator]
@janua.django.require_auth()
def cached(request: HttpRequest) -> HttpResponse:
    return HttpResponse(request.visitor.user.id)


@janua.django.require_auth()
async def public(request: HttpRequest) -> HttpResponse:
    return HttpResponse(request.visitor.user.id, headers={"Cache-Control": "public"})


@janua.django.require_auth("content:write")
def articles(request: HttpRequest) -> HttpResponse:
    return HttpResponse(request.visitor.access_key.organization_id)


@cache_page(60)  # type: ignore[untyped-decorator]
def greeting(request: HttpRequest) -> HttpResponse:
    return HttpResponse(request.visitor.user.id if request.visitor.user else secrets.token_hex())


@janua.django.require_auth("content:read")
def pay(request: HttpRequest) -> HttpResponse:
    return HttpResponse(request.visitor.record_event("invoice.paid", target={"id": "42"}, details={"netAmount": 12}))


urlpatterns = [
    path("greeting", greeting),
    path("inner", janua.django.require_auth()(greeting)),
    path("cached", cached),
    path("public", public),
    path("articles", articles),
    path("pay", pay),
]

app = FastAPI()
app.add_middleware(janua.fastapi.JanuaMiddleware, **OPTIONS)


@app.api_route("/public", methods=["GET", "POST"])
async def page(user: Annotated[janua.fastapi.SessionUser, Depends(janua.fastapi.require_auth())]) -> Response:
    return Response(user.id, headers={"Cache-Control": "public"})


@app.get("/articles")
async def list_articles(key: Annotated[Any, Depends(janua.fastapi.require_auth("content:write"))]) -> Response:
    return Response(key.organization_id)


@app.websocket("/socket")
async def socket(connection: WebSocket, user: Annotated[Any, Depends(janua.fastapi.require_auth())]) -> None:
    await connection.accept()
    await connection.send_text(user.id)


def test_a_websocket_needs_a_user_and_the_own_origin() -> None:
    user, headers = signed_in()
    with TestClient(app).websocket_connect("/socket", headers={**headers, "Origin": OPTIONS["app_url"]}) as connection:
        assert connection.receive_text() == user
    for rejected in ({}, {**headers, "Origin": "https://blog.example.com"}):
        with pytest.raises(WebSocketDisconnect) as end, TestClient(app).websocket_connect("/socket", headers=rejected):
            pass
        assert end.value.code == 1008


@pytest.mark.parametrize("new_client", [Client, lambda: TestClient(app)])
def test_an_access_key_is_accepted_as_a_bearer_token(new_client: Callable[[], Any]) -> None:
    SERVER.tenant.update(settings={"access_keys": {"enabled": True}})
    organization, keys = SERVER.organizations.create(name="Acme").id, SERVER.access_keys.organizations
    member, viewer = (keys.create(organization, name="CI", role=role) for role in ("member", "viewer"))

    def get(key: str | None, route: str = "/articles") -> Any:
        return new_client().get(route, headers={"Authorization": f"Bearer {key}", "Accept": "text/html"})

    response = get(member.key)
    assert (response.content.decode(), response.headers["Cache-Control"]) == (organization, "private, no-store")
    assert get(member.key, "/public").status_code == 403
    keys.revoke(organization, member.id)
    assert [get(key).status_code for key in (viewer.key, member.key)] == [403, 401]
    assert JanuaClient(base_url="http://janua.invalid").access_keys.verify(key="jak_1_" + "0" * 51) is None


def test_a_personal_key_without_an_organization_passes_a_guard_with_consent() -> None:
    SERVER.tenant.update(settings={"access_keys": {"enabled": True}})
    user = SERVER.users.create(email=new_address(), email_verified=True).id
    personal = SERVER.access_keys.users.create(user, name="Script").key
    organization = SERVER.organizations.create(name="Acme").id
    of_organization = SERVER.access_keys.organizations.create(organization, name="CI", role="viewer").key

    def status(key: str | None, allows: bool, *permissions: str) -> int:
        options: AuthOptions = {**OPTIONS, "allow_access_keys": allows}
        visitor = WebAuth(**options).authenticate(RequestHead("GET", "/", "", {"authorization": f"Bearer {key}"}))
        reply = rejection_of(visitor, *permissions)
        return reply.status if reply else 200

    assert status(personal, True) == 200
    assert {status(personal, False), status(personal, True, "content:read"), status(of_organization, True)} == {403}


def test_a_guard_checks_at_most_every_ten_seconds_and_updates_the_claims(monkeypatch: pytest.MonkeyPatch) -> None:
    (user, headers), auth = signed_in(), WebAuth(**OPTIONS)
    rejected = auth.authenticate(RequestHead("GET", "/", "", {"cookie": headers["Cookie"]}))
    assert rejection_of(rejected, "billing:read")
    request = RequestHead("GET", "/", "", {"cookie": updated(headers["Cookie"], rejected.prepare_response({}))})
    organization = SERVER.organizations.create(name="Acme", owner_id=user).id
    assert rejection_of(auth.authenticate(request), "billing:read")

    now = time.time
    monkeypatch.setattr(time, "time", lambda: now() + 10)
    visitor = auth.authenticate(request)
    assert rejection_of(visitor, "billing:read") is None
    assert visitor.claims
    assert visitor.claims.organization_id == organization


@pytest.mark.parametrize("new_browser", [Client, lambda: TestClient(app)])
def test_a_session_is_checked_and_its_cookie_is_never_cached(
    new_browser: Callable[[], Any], monkeypatch: pytest.MonkeyPatch
) -> None:
    user, headers = signed_in("127.0.0.1" if new_browser is Client else "0.0.0.0")
    response = new_browser().get("/public", headers=headers)
    assert (response.content.decode(), response.headers["Cache-Control"]) == (user, "public")
    assert response.headers["Vary"] == "Cookie"
    assert new_browser().post("/public", headers={**headers, "Origin": "https://blog.example.com"}).status_code == 403

    now = time.time
    monkeypatch.setattr(time, "time", lambda: now() + 60)
    assert new_browser().get("/public", headers=headers).headers["Cache-Control"] == "private, no-store"
    SERVER.users.revoke_sessions(user)
    monkeypatch.setattr(time, "time", lambda: now() + 120)
    assert new_browser().get("/public", headers=headers).status_code == 401


def test_a_member_keeps_a_right_at_most_for_the_check_interval(monkeypatch: pytest.MonkeyPatch) -> None:
    (user, headers), auth, now = signed_in(), WebAuth(**OPTIONS), time.time
    organization = SERVER.organizations.create(name="Acme", settings={"allowed_ip_ranges": ["203.0.113.0/24"]})
    SERVER.organizations.members.add(organization.id, user_id=user, role="admin")

    def visit(seconds: int, cookie: str, address: str = "203.0.113.7") -> janua.django.Visitor:
        monkeypatch.setattr(time, "time", lambda: now() + seconds)
        return auth.authenticate(RequestHead("GET", "/", "", {"cookie": cookie}, address))

    admin = visit(60, headers["Cookie"])
    assert admin.has("members:write") and admin.organization
    shown = {"id": organization.id, "name": "Acme", "slug": organization.slug, "features": organization.features}
    assert admin.organization.model_dump() == shown
    cookie = updated(headers["Cookie"], admin.prepare_response({}))
    assert visit(60, cookie, "198.51.100.7").organization is None
    assert admin.has("members:write", resource_id="a")
    assert not visit(60, cookie, "198.51.100.7").has("members:write", organization_id=organization.id)
    assert visit(60, cookie).has("members:write")
    SERVER.organizations.members.update_role(organization.id, user, role="viewer")
    assert [visit(seconds, cookie).has("members:write") for seconds in (60, 120)] == [True, False]
    SERVER.organizations.members.remove(organization.id, user)
    removed = visit(180, cookie)
    assert removed.claims and (removed.organization, removed.claims.organization_id) == (None, None)


@pytest.mark.parametrize("new_browser", [Client, lambda: TestClient(app)])
def test_the_403_of_a_page_leads_home(new_browser: Callable[[], Any]) -> None:
    _, headers = signed_in_viewer()
    response = new_browser().get("/articles", headers={**headers, "Accept": "text/html"})
    assert (response.status_code, response.headers["Content-Type"]) == (403, "text/html; charset=utf-8")
    assert b'<a href="/">' in response.content
    assert new_browser().get("/articles", headers=headers).headers["Content-Type"] == "application/json"


def test_the_application_replaces_the_page_for_403() -> None:
    user, headers = signed_in_viewer()
    options: AuthOptions = {**OPTIONS, "forbidden_page": lambda visitor: f"<p>{visitor.user.id}"}
    request = RequestHead("GET", "/", "", {"cookie": headers["Cookie"], "accept": "text/html"})
    reply = rejection_of(WebAuth(**options).authenticate(request), "billing:read")
    assert reply and (reply.status, reply.body) == (403, f"<p>{user}")


def test_a_visitor_at_a_rate_limit_occupies_no_worker(monkeypatch: pytest.MonkeyPatch) -> None:
    (_, headers), requests = signed_in(), []

    def reject(_: object, request: httpx.Request) -> httpx.Response:
        requests.append(request)
        return httpx.Response(429, headers={"Retry-After": "4"})

    monkeypatch.setattr(httpx.HTTPTransport, "handle_request", reject)
    assert Client().post("/auth/switch?organizationId=org_none", headers=headers).status_code == 503
    assert len(requests) == 1


def test_the_cache_of_django_stores_no_page_of_a_user() -> None:
    for user, headers in (signed_in(), signed_in()):
        for route in ("/cached", "/inner", "/greeting"):
            assert Client().get(route, headers=headers).content.decode() == user
    assert {Client().get(route).status_code for route in ("/cached", "/inner")} == {401}
    assert Client().get("/greeting").content == Client().get("/greeting").content


def test_a_check_without_await_raises() -> None:
    for check in (asynchronous().has("billing:read"), asynchronous().access_keys.verify(key="jak_invalid")):
        with pytest.raises(TypeError, match="needs await"):
            bool(check)
        assert not asyncio.run(check)
    client = asynchronous()
    oauth = client.verify_oauth_token("a", issuer="b", audience="c")
    for pending in (client.load_permissions(), client.verify_access_token("a"), oauth):
        with pytest.raises(TypeError, match="needs await"):
            bool(pending)
        pending.close()
    with pytest.raises(TypeError, match="call has"):
        bool(SERVER.load_permissions())


@pytest.mark.parametrize("missing", [None, ""])
def test_a_missing_permission_token_or_organization_is_an_error(missing: Any) -> None:
    visitor = WebAuth(**OPTIONS).authenticate(RequestHead("GET", "/", "", {}))
    for check in (janua.django.require_auth, janua.fastapi.require_auth, visitor.guard, visitor.has, SERVER.has):
        with pytest.raises(ValueError, match="permission"):
            check(missing)
    for has in (visitor.has, SERVER.has):
        with pytest.raises(ValueError, match="organization_id"):
            has("billing:read", organization_id=missing)
    with pytest.raises(ValueError, match="organization_id"):
        SERVER.with_options(organization_id=missing)
    with pytest.raises(janua.InvalidTokenError):
        SERVER.with_options(token=missing)
    with pytest.raises(janua.InvalidTokenError):
        SERVER.verify_access_token(missing, allow_any_client=True)


def test_a_deeply_nested_token_is_invalid() -> None:
    nested, empty = to_base64(b"[" * 3000), to_base64(b"{}")
    for token in (f"{nested}.{empty}.AA", f"{empty}.{nested}.AA"):
        with pytest.raises(janua.InvalidTokenError):
            SERVER.verify_access_token(token, allow_any_client=True)


def test_the_client_of_a_visitor_has_no_right_of_the_key() -> None:
    user, headers = signed_in()
    requests = (RequestHead("GET", "/", "", {"cookie": cookie}, "fe80::1%eth0") for cookie in (headers["Cookie"], ""))
    own, anonymous = (WebAuth(**OPTIONS).authenticate(request) for request in requests)
    assert own.client.users.me.get().id == user
    for visitor in (own, anonymous):
        with pytest.raises((janua.PermissionDeniedError, janua.AuthenticationError)):
            visitor.client.users.list().page()
        assert API_KEY not in repr(visitor.client._transport.options)
        with pytest.raises(ValueError, match="resource_ids"):
            visitor.load_permissions(resource_ids=["a"]).has("content:read", "b")


def test_a_late_switch_undoes_no_logout_even_with_a_refresh(monkeypatch: pytest.MonkeyPatch) -> None:
    (user, headers), auth, now = signed_in(), WebAuth(**OPTIONS), time.time
    query = f"organizationId={SERVER.organizations.create(name='Acme', owner_id=user).id}"
    monkeypatch.setattr(time, "time", lambda: now() + 86_400)
    switched = auth.handle(RequestHead("POST", "/auth/switch", query, {"cookie": headers["Cookie"]}))
    assert switched and switched.status == 303
    late = updated("", switched.cookies)
    assert late.count("=") == 2
    auth.handle(RequestHead("POST", "/auth/logout", "", {"cookie": headers["Cookie"]}))
    assert auth.authenticate(RequestHead("GET", "/", "", {"cookie": late})).user is None


@pytest.mark.parametrize("is_member", [True, False])
def test_an_outage_extends_no_right_to_another_address(is_member: bool, monkeypatch: pytest.MonkeyPatch) -> None:
    (user, headers), now = signed_in(), time.time
    options: AuthOptions = {**OPTIONS, "max_retries": 0}
    auth, office = WebAuth(**options), RequestHead("GET", "/", "", {"cookie": headers["Cookie"]}, "10.1.2.3")
    if is_member:
        SERVER.organizations.create(name="Acme", owner_id=user)
    cookie = updated(headers["Cookie"], auth.authenticate(office).prepare_response({}))
    office = replace(office, headers={"cookie": cookie})
    monkeypatch.setattr(httpx.HTTPTransport, "handle_request", lambda *_: httpx.Response(503))
    monkeypatch.setattr(time, "time", lambda: now() + 60)
    visitor = auth.authenticate(office)
    assert visitor.user and bool(visitor.organization) == is_member
    assert auth.authenticate(replace(office, client_address="10.2.2.3")).error


def test_a_guard_without_parentheses_admits_nobody() -> None:
    app.get("/mistake", dependencies=[Depends(janua.fastapi.require_auth)])(lambda: "secret")
    assert TestClient(app, raise_server_exceptions=False).get("/mistake").status_code == 500


def test_a_guard_in_the_wrong_place_raises() -> None:
    guard: Any = janua.fastapi.require_auth("billing:read")

    @app.get("/default")
    def default(user: Any = guard) -> None: ...

    @app.get("/annotation")
    def annotation(user: Annotated[object, guard]) -> None: ...

    for route in ("/default", "/default?user=1", "/annotation?user=1"):
        with pytest.raises(TypeError, match="Depends"):
            TestClient(app).get(route)
    with pytest.raises(TypeError, match="positional"):
        guard(default)
    with pytest.raises(TypeError, match="as_view"):
        janua.django.require_auth()(View)


def test_each_guard_of_a_route_runs() -> None:
    guards = [Depends(janua.fastapi.require_auth()), Depends(janua.fastapi.require_auth("billing:read"))]
    app.get("/both", dependencies=guards)(lambda: "secret")
    assert TestClient(app).get("/both", headers=signed_in()[1]).status_code == 403


def test_an_outer_middleware_of_django_cannot_make_a_cookie_cacheable() -> None:
    for route in ("/public", "/auth/login"):
        response = Client().get(route, headers=signed_in()[1])
        del response["Cache-Control"]
        for name in ("Cache-Control", "CDN-Cache-Control", "X-Other"):
            response[name] = "public"
        assert response["Cache-Control"] == "private, no-store"
        assert [name for name, value in response.items() if value == "public"] == ["X-Other"]


def test_a_late_response_does_not_restore_a_replaced_refresh_token(monkeypatch: pytest.MonkeyPatch) -> None:
    cookie, auth, now = signed_in()[1]["Cookie"], WebAuth(**OPTIONS), time.time
    responses = []
    for days in (1, 2):
        monkeypatch.setattr(time, "time", lambda days=days: now() + days * 86_400)
        responses.append(auth.authenticate(RequestHead("GET", "/", "", {"cookie": cookie})).prepare_response({}))
        cookie = updated(cookie, responses[-1])
    session = SessionCookies(Settings(OPTIONS), updated(cookie, responses[0])).read()
    assert session and session.credentials.generation == 2


def test_a_check_from_another_address_replaces_an_older_one() -> None:
    (user, headers), auth = signed_in("10.1.2.3"), WebAuth(**OPTIONS)
    SERVER.organizations.create(name="Acme", owner_id=user)
    for address in ("10.2.2.3", "10.1.2.3"):
        assert auth.authenticate(RequestHead("GET", "/", "", {"cookie": headers["Cookie"]}, address)).organization


def test_an_invalid_option_is_named() -> None:
    with pytest.raises(ValueError, match="32 characters"):
        Settings({**OPTIONS, "cookie_secret": "short"})
    with pytest.raises(ValueError, match="secret key"):
        Settings({**OPTIONS, "api_key": "jpk_1_key"})
    with pytest.raises(ValueError, match="JANUA_APP_URL"):
        Settings({**OPTIONS, "app_url": ""})


def test_a_restricted_session_needs_the_consent_of_the_application(monkeypatch: pytest.MonkeyPatch) -> None:
    strict, permissive = WebSessions(Settings(OPTIONS)), WebSessions(Settings({**OPTIONS, "allow_restricted": True}))
    tokens = SERVER.auth.register(email=new_address(), password=PASSWORD).session
    assert tokens
    unchecked = replace(permissive.adopt(tokens, None), rights=None)
    due = replace(unchecked, credentials=unchecked.credentials.model_copy(update={"refresh_at": 0}))
    monkeypatch.setattr("janua.access_tokens.claims_of", lambda _: {"restricted": True, "exp": time.time() + 60})
    assert strict.renew(due, None) is None
    assert strict.renew(unchecked, None) is None
    assert permissive.renew(due, None)
    with pytest.raises(janua.InvalidTokenError, match="restricted"):
        SERVER.verify_access_token(tokens.access_token, allow_any_client=True)
    SERVER.verify_access_token(tokens.access_token, allow_restricted=True, allow_any_client=True)


def test_the_key_selects_its_tenant(operator: JanuaClient, monkeypatch: pytest.MonkeyPatch) -> None:
    def visit() -> tuple[str, int]:
        """Returns the tenant of a login, and the status of a guarded page for a user of the default tenant."""
        options: AuthOptions = {**OPTIONS, "api_key": ""}
        app = FastAPI()
        app.add_middleware(janua.fastapi.JanuaMiddleware, **options)
        app.get("/", dependencies=[Depends(janua.fastapi.require_auth())])(lambda: "private")
        with TestClient(app, base_url=OPTIONS["app_url"], follow_redirects=False) as client:
            login = httpx.URL(client.get("/auth/login").headers["Location"])
            return login.params["tenant"], client.get("/", headers=headers).status_code

    _, headers = signed_in()
    assert visit() == ("default", 200)
    monkeypatch.setenv("JANUA_APP_KEY", SERVER.api_keys.create(name="Next", type="secret").key)
    assert visit() == ("default", 200)
    staging = operator.admin.tenants.create(slug=f"staging-{secrets.token_hex(4)}")
    monkeypatch.setenv("JANUA_APP_KEY", staging.secret_key)
    assert visit() == (staging.id, 401)


def test_a_rejected_key_admits_nobody_and_loses_no_session(caplog: pytest.LogCaptureFixture) -> None:
    options: AuthOptions = {**OPTIONS, "api_key": f"jsk_{secrets.token_hex(32)}"}
    wrong, right, headers = WebAuth(**options), WebAuth(**OPTIONS), {"cookie": signed_in()[1]["Cookie"]}

    def status_of(auth: WebAuth, method: str, route: str) -> int:
        reply = auth.handle(RequestHead(method, f"/auth/{route}", "", headers, None))
        assert reply
        headers["cookie"] = updated(headers["cookie"], reply.cookies)
        return reply.status

    visitor = wrong.authenticate(RequestHead("GET", "/", "", headers, None))
    assert (visitor.user, visitor.error) == (None, None)
    assert "JANUA_APP_KEY" in caplog.text
    kept = RequestHead("GET", "/", "", {"cookie": updated(headers["cookie"], visitor.prepare_response({}))}, None)
    assert right.authenticate(kept).user
    assert status_of(wrong, "GET", "login") == 503
    assert status_of(wrong, "POST", "logout") == 503
    assert status_of(right, "POST", "logout") == 303
    assert WebAuth(**OPTIONS).authenticate(kept).user is None


def test_a_rejected_key_is_not_reported_as_an_invalid_access_key(caplog: pytest.LogCaptureFixture) -> None:
    key = "jak_1_" + "a" * 43
    request = RequestHead("GET", "/", "", {"authorization": f"Bearer {key}{zlib.crc32(key.encode()):08x}"})
    for api_key, status in ((API_KEY, 401), (f"jsk_{secrets.token_hex(32)}", 503)):
        options: AuthOptions = {**OPTIONS, "api_key": api_key}
        reply = rejection_of(WebAuth(**options).authenticate(request), "content:write")
        assert reply and reply.status == status
    assert "JANUA_APP_KEY" in caplog.text


def test_only_the_last_cookies_of_a_request_count() -> None:
    user, headers = signed_in()
    forged = "".join(f"__Host-janua-app.session-{number}=AA; " for number in range(400))
    visitor = WebAuth(**OPTIONS).authenticate(RequestHead("GET", "/", "", {"cookie": forged + headers["Cookie"]}))
    assert visitor.user and visitor.user.id == user
    assert len(visitor.prepare_response({})) <= 16


def test_a_login_deletes_an_unreadable_logout() -> None:
    cookie = "__Host-janua-app.logout-12345678=AA"
    reply = WebAuth(**OPTIONS).handle(RequestHead("GET", "/auth/login", "", {"cookie": cookie}))
    assert reply and reply.status == 303 and cookie not in updated(cookie, reply.cookies)


def test_a_guard_tells_a_user_without_an_organization_to_choose_one() -> None:
    request = RequestHead("POST", "/", "", {"cookie": signed_in()[1]["Cookie"]}, None)
    reply = rejection_of(WebAuth(**OPTIONS).authenticate(request), "content:write")
    assert reply and reply.status == 403 and "Choose an organization" in reply.message


def test_a_visitor_records_an_event_in_one_call() -> None:
    user, headers = signed_in_viewer()
    client = Client(headers={**headers, "User-Agent": "x" * 5000})
    recorded = client.get("/pay").content.decode()
    (event,) = SERVER.audit.list(event_type="app.invoice.paid", user_id=user)
    assert (event.id, event.details) == (recorded, {"target": {"id": "42"}, "netAmount": 12})
