"""Login of a web application: routes, session cookies and guards, independent of the framework."""

import ipaddress
import json
import re
from collections.abc import Sequence
from typing import Any
from urllib.parse import urlencode

from typing_extensions import Unpack

from .._web.cookies import NO_STORE, Cookie, Cookies
from .._web.messages import (
    HTML,
    Reply,
    RequestHead,
    elements,
    failure,
    forbidden_page,
    local_path,
    redirect,
    reject,
    reject_anonymous,
    reject_cross_origin,
)
from .._web.settings import AuthOptions, Settings
from .._web.values import LOGIN_LIFETIME, SESSION_LIFETIME, CookieSession, PendingLogin, SessionUser
from ..access_tokens import AccessToken, claims_of
from ..errors import APIError, InvalidTokenError, JanuaError, is_session_end
from ..models import Organization, OrganizationSummary, SessionOrganization, ValidAccessKey
from .client import JanuaClient
from .web_sessions import WebSessions

SESSION = "session"
LOGIN = "login-"
ARRIVAL = "janua_organization"
"""Parameter with which a hosted page sends a user to the application, for example after an invitation."""
MAX_LOGINS = 3
"""Logins that a browser can have open. More cookies could exceed a server's limit for headers."""
RULES = ("mfa_required", "sso_required", "reauthentication_required", "ip_not_allowed")
"""Codes with which a rule of an organization rejects a session. A hosted page repairs or explains each."""
METHODS = {
    "login": "GET",
    "callback": "GET",
    "logout": "POST",
    "switch": "POST",
    "session": "GET",
    "elements.js": "GET",
}


class Visitor:
    """The sender of one request."""

    user: SessionUser | None
    """The user, or `None` if nobody is signed in."""
    organization: SessionOrganization | None
    """The organization in which the session acts, or `None` if there is none."""
    access_token: str | None
    """Token for requests to your other servers."""
    claims: AccessToken | None
    """Claims of the access token, such as `organization_id` and `roles`."""
    _client: JanuaClient | None

    def __init__(
        self,
        auth: "WebAuth",
        request: RequestHead,
        cookies: Cookies,
        session: CookieSession | None = None,
        error: JanuaError | None = None,
        access_key: ValidAccessKey | None = None,
    ) -> None:
        self._auth = auth
        self._request = request
        self._cookies = cookies
        self._set_session(session)
        self.access_key = access_key
        """The valid access key in `Authorization`. The visitor then has neither `user` nor `claims`."""
        self.error = error
        """Failure of a necessary refresh or check. The visitor then has no `user`, but keeps the cookie."""

    @property
    def cookies(self) -> list[Cookie]:
        """Cookies for the response. A guard may change them. The middleware adds them."""
        return self._cookies.changes

    @property
    def client(self) -> JanuaClient:
        """Client that acts as the user during this request. It has no secret key."""
        self._client = self._client or self._auth._sessions.client_of(self.access_token)
        return self._client

    def cache_control(self, given: str | None) -> str | None:
        """Returns `Cache-Control` for the response, or `None` if the response is for everybody.

        No cache may give the page or the cookie of one visitor to others. The caller also sets `Vary: Cookie`.
        """
        if self.cookies or self.access_key:
            return NO_STORE
        return (given or NO_STORE) if self.user else None

    def has(self, permission: str, *, organization_id: str | None = None, resource_id: str | None = None) -> bool:
        """True if the user has a permission, by default in the organization of the session.

        Invariant: without `organization_id`, it is true only if the claims name an organization. The application
        selects its data by that claim.
        """
        if key := self.access_key:
            return organization_id in (None, key.organization_id) and permission in (key.permissions or [])
        organization_id = organization_id or (self.claims.organization_id if self.claims else None)
        if self.access_token is None or organization_id is None:
            return False
        return self._checker()._has(self.access_token, permission, organization_id, resource_id)

    def guard(self, permission: str | None = None) -> Reply | None:
        """Returns `None` for a user or access key with the permission, and else the response that rejects the request.

        That is a redirect to the login or to the step of an organization for a page, 401, 403 or 503. It also rejects
        changes that a page of another origin requests. Without a permission, it admits only users, unless
        `allow_access_keys` is set.

        The token may be older than a permission. The guard therefore refreshes it before a 403, which updates `claims`.
        """
        request, own_page = self._request, self._auth._settings.forbidden_page
        reply = self._guard_key(permission) if request.access_key else self._guard_session(permission)
        if reply and reply.status == 403 and request.accepts_page:
            reply.body = own_page(self) if own_page else forbidden_page(reply.message)
            reply.media_type = HTML
        return reply

    def _guard_session(self, permission: str | None) -> Reply | None:
        request, settings = self._request, self._auth._settings
        if rejection := reject_cross_origin(request, settings.origin):
            return rejection
        if self.error:
            return failure(request, self.error)
        if self.user is None:
            return self._to_login() or reject_anonymous(request)
        try:
            if permission is None or self.has(permission):
                return None
            if self._refresh() and self.has(permission):
                return None
            if self._session is None:
                return self._to_login() or reject_anonymous(request)
            step = self._to_open_step(self.user.id, permission)
        except JanuaError as error:
            has_ended = isinstance(error, APIError) and is_session_end(error)
            return (self._to_login() if has_ended else None) or failure(request, error)
        return step or reject(request, 403, "insufficient_permissions", f"You need the permission {permission}.")

    def _set_session(self, session: CookieSession | None) -> None:
        self._session = session
        self._client = None
        self.user = session.user if session else None
        self.organization = session.organization if session else None
        self.access_token = session.access_token if session else None
        # The cookie is authenticated, and its token came from Janua.
        self.claims = AccessToken.of(claims_of(session.access_token)) if session else None

    def _refresh(self) -> bool:
        """Refreshes the token before that is due, and updates the cookie. Returns true if the token has changed."""
        if (previous := self._session) is None:
            return False
        self._set_session(self._auth._sessions.refresh_early(previous, self._request.client_address))
        _store(self._cookies, previous, self._session)
        return self.access_token != previous.access_token

    def _view(self, account_url: str) -> dict[str, Any]:
        """Returns the session as the custom elements show it. It contains no token."""
        found = self._organizations()
        # The user has joined a first organization since the token was issued, so the next token will name it.
        if self.claims and not self.claims.organization_id and found and len(found) == 1:
            self._refresh()
        if self.user is None or self.claims is None:
            return {"user": None}
        current = next((one for one in found or [] if one.id == self.claims.organization_id), None)
        # A token omits a long list of permissions.
        listed = current.user_permissions if isinstance(current, OrganizationSummary) else None
        fields = {"id", "name", "slug"}
        return {
            "user": self.user.model_dump(by_alias=True, exclude=None if self.user.username else {"username"}),
            "organization": current.model_dump(include=fields) if current else None,
            "organizations": None if found is None else [one.model_dump(include=fields) for one in found],
            "permissions": (listed or []) if self.claims.permissions is None else self.claims.permissions,
            "invitationCount": 0 if self.claims.restricted else self._count_invitations(),
            "accountUrl": account_url,
        }

    def _count_invitations(self) -> int:
        """Returns the number of open invitations to the user, or 0 if Janua does not list them."""
        try:
            return (self.client.users.me.invitations(limit=1).page()).total_count
        except JanuaError:
            return 0

    def _organizations(self) -> Sequence[Organization | OrganizationSummary] | None:
        """Returns the organizations of the user, or `None` if Janua does not list them. The user stays signed in."""
        if self.claims is None:
            return None
        try:
            # A restricted session can read only its own organization.
            if self.claims.restricted:
                return [self.client.organizations.get(self.claims.organization_id or "")]
            # A user has at most 100 memberships.
            return (self.client.organizations.list(limit=100).page()).organizations
        except JanuaError:
            return None

    def _guard_key(self, permission: str | None) -> Reply | None:
        """A browser adds no key by itself, so other origins are no risk."""
        request = self._request
        if isinstance(self.error, APIError) and self.error.status == 429:
            reply = reject(request, 429, "rate_limit_exceeded", "Too many requests. Try again later.")
            reply.headers["Retry-After"] = str(getattr(self.error, "retry_after", None) or 1)
            return reply
        if self.error:
            return failure(request, self.error)
        if self.access_key is None:
            return reject(request, 401, "invalid_token", "The access key is invalid.")
        if permission is None:
            # Decision: a key in an organization is limited to its permissions, so a route that names none is closed.
            if self._auth._settings.allow_access_keys and not self.access_key.organization_id:
                return None
            return reject(request, 403, "insufficient_permissions", "This route needs a login.")
        if self.has(permission):
            return None
        return reject(request, 403, "insufficient_permissions", f"The access key needs the permission {permission}.")

    def _to_open_step(self, user_id: str, permission: str) -> Reply | None:
        """Returns a response if the visitor has yet to choose an organization, or to meet its rules."""
        claims = claims_of(self.access_token or "")
        if "permissions" in claims:
            return None
        if not (organization := claims.get("org")):
            found = (self.client.organizations.list(limit=2).page()).organizations
            if len(found) != 1:
                return self._to_login(page="continue") if found else None
            organization = found[0].id
        try:
            self._checker().users.check_permissions(
                user_id, permissions=[permission], context={"organization_id": organization}
            )
        except APIError as error:
            if error.status not in (403, 404):
                raise
            if error.code in RULES:
                return self._to_login(page="continue", organization=organization) or failure(self._request, error)
        return None

    def _checker(self) -> JanuaClient:
        """Returns the client for permission checks. With the secret key, Janua judges the visitor's IP address."""
        return self._auth._sessions.server_for(self._request.client_address).with_options(token=self.access_token)

    def _to_login(self, **query: str) -> Reply | None:
        """Returns the redirect to the hosted pages, if the request is for a page."""
        request, settings = self._request, self._auth._settings
        if not request.is_read or not request.accepts_page:
            return None
        encoded = urlencode({"returnTo": request.target, **query})
        return redirect(f"{settings.origin}{settings.base_path}/login?{encoded}")


class WebAuth:
    """Routes and session cookies of an application."""

    def __init__(self, **options: Unpack[AuthOptions]) -> None:
        self._settings = Settings(options)
        self._sessions = WebSessions(self._settings)

    def authenticate(self, request: RequestHead) -> Visitor:
        """Returns the visitor of a request, and refreshes the session if necessary."""
        cookies = Cookies(self._settings, request.headers.get("cookie", ""))
        if key := request.access_key:
            return self._verify(request, cookies, key)
        stored = cookies.get(SESSION, CookieSession)
        if stored is None:
            return Visitor(self, request, cookies)
        try:
            session = self._sessions.renew(stored, request.client_address)
        except JanuaError as error:
            return Visitor(self, request, cookies, error=error)
        _store(cookies, stored, session)
        return Visitor(self, request, cookies, session)

    def _verify(self, request: RequestHead, cookies: Cookies, key: str) -> Visitor:
        try:
            address = str(ipaddress.ip_address(request.client_address or ""))
        except ValueError:
            address = None
        try:
            result = self._sessions.server.access_keys.verify(key=key, ip_address=address)
        except JanuaError as error:
            return Visitor(self, request, cookies, error=error)
        return Visitor(self, request, cookies, access_key=result)

    def handle(self, request: RequestHead) -> Reply | None:
        """Serves the routes below `base_path`, and returns `None` for other requests.

        Login, logout and switch end at the page in their parameter `returnTo`.

        - `GET /auth/login`, with `page=sign-up` for the registration, and `organization=…` for an id, a slug or `none`
        - `GET /auth/callback`
        - `POST /auth/logout`
        - `POST /auth/switch?organizationId=…`
        - `GET /auth/session` and `GET /auth/elements.js`, for the custom elements

        A `GET` of any path with `janua_organization` starts a login for that organization.
        """
        # Invariant: anybody can write the parameter, so it only starts a login. It never changes the present session.
        if request.method == "GET" and (organization := request.parameter(ARRIVAL)):
            query = urlencode({"returnTo": request.without(ARRIVAL).target, "organization": organization})
            return redirect(f"{self._settings.origin}{self._settings.base_path}/login?{query}")
        directory, _, route = request.path.rpartition("/")
        if directory != self._settings.base_path or route not in METHODS:
            return None
        if request.method != METHODS[route]:
            reply = reject(request, 405, "method_not_allowed", f"This address needs a {METHODS[route]} request.")
            reply.headers["Allow"] = METHODS[route]
            return reply
        if rejection := reject_cross_origin(request, self._settings.origin):
            return rejection
        if route == "elements.js":
            return elements()
        if route == "session":
            return self._session(request)
        cookies = Cookies(self._settings, request.headers.get("cookie", ""))
        routes = {"login": self._login, "callback": self._callback, "logout": self._logout, "switch": self._switch}
        try:
            reply = routes[route](request, cookies)
        except InvalidTokenError as error:
            reply = reject(request, 401, "invalid_token", str(error))
        except JanuaError as error:
            reply = failure(request, error)
        reply.cookies = cookies.changes
        return reply

    @property
    def _callback_url(self) -> str:
        return f"{self._settings.origin}{self._settings.base_path}/callback"

    def _session(self, request: RequestHead) -> Reply:
        visitor = self.authenticate(request)
        if visitor.error:
            return failure(request, visitor.error)
        view = visitor._view(self._sessions.server.auth.page_url("account", application=self._callback_url))
        return Reply(200, {}, "", json.dumps(view), "application/json", visitor.cookies)

    def _return_to(self, request: RequestHead) -> str:
        path = local_path(request.parameter("returnTo"), self._settings.origin)
        # A return to the login would start the next one.
        return "/" if path.startswith(f"{self._settings.base_path}/") else path

    def _login(self, request: RequestHead, cookies: Cookies) -> Reply:
        for name in [name for name in cookies.names() if name.startswith(LOGIN)][: 1 - MAX_LOGINS]:
            cookies.delete(name)
        login = PendingLogin(return_to=self._return_to(request))
        cookies.set(LOGIN + login.state, login, LOGIN_LIFETIME)
        page = request.parameter("page") if request.parameter("page") in ("sign-up", "continue") else "sign-in"
        query = login.query()
        if organization := request.parameter("organization"):
            query["organization"] = organization
        return redirect(self._sessions.server.auth.page_url(page, redirect_uri=self._callback_url, **query))

    def _callback(self, request: RequestHead, cookies: Cookies) -> Reply:
        # An impersonation link sends a code without `state`. Anybody could send one, so a new login follows.
        if not request.parameter("state"):
            return redirect(f"{self._settings.origin}{self._settings.base_path}/login")
        name = LOGIN + request.parameter("state")
        login = cookies.get(name, PendingLogin)
        if login is None or not login.is_pending:
            reply = reject(request, 400, "invalid_state", "The login has expired, or was not started in this browser")
            # A link in an email can outlive its login. The browser then starts a new one.
            reply.headers["Refresh"] = "0; url=login"
            return reply
        cookies.delete(name)
        if not (code := request.parameter("code")):
            error = request.parameter("error")
            error = error if re.fullmatch("[a-z_]{1,64}", error) else "login_failed"
            return reject(request, 400, error, f"The login has failed: {error}")
        session = self._sessions.start(code, login.code_verifier, request.client_address)
        cookies.set(SESSION, session, SESSION_LIFETIME)
        return redirect(self._settings.origin + login.return_to)

    def _logout(self, request: RequestHead, cookies: Cookies) -> Reply:
        """Deletes the cookie also if Janua is unavailable. The response then reports the failure."""
        session = cookies.get(SESSION, CookieSession)
        cookies.delete(SESSION)
        if session:
            self._sessions.end(session, request.client_address)
        return redirect(self._settings.origin + self._return_to(request))

    def _switch(self, request: RequestHead, cookies: Cookies) -> Reply:
        organization_id = request.parameter("organizationId")
        if not re.fullmatch(r"\w+", organization_id, re.ASCII):
            return reject(request, 400, "validation_error", "The parameter organizationId must be an id")
        stored = cookies.get(SESSION, CookieSession)
        session = self._sessions.renew(stored, request.client_address) if stored else None
        if session is None:
            return reject_anonymous(request)
        session = self._sessions.switch(session, organization_id, request.client_address)
        cookies.set(SESSION, session, SESSION_LIFETIME)
        return redirect(self._settings.origin + self._return_to(request))


def _store(cookies: Cookies, previous: CookieSession, session: CookieSession | None) -> None:
    """Writes a session into its cookie if it has changed, and deletes the cookie if it has ended."""
    if session is None:
        cookies.delete(SESSION)
    elif session is not previous:
        cookies.set(SESSION, session, SESSION_LIFETIME)
