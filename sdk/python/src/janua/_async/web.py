"""Login of a web application: routes and session cookies, independent of the framework."""

import json
import logging
import re
from dataclasses import replace
from typing import Unpack
from urllib.parse import urlencode

from .._web.messages import (
    Reply,
    RequestHead,
    elements,
    failure,
    local_path,
    redirect,
    reject,
    reject_anonymous,
    reject_cross_origin,
)
from .._web.session_cookies import SessionCookies
from .._web.settings import AuthOptions, Settings
from .._web.values import CookieSession, PendingLogin
from ..errors import InvalidTokenError, JanuaError
from .visitor import AsyncVisitor
from .web_sessions import AsyncWebSessions, UnconfirmedEndError

ARRIVAL = "janua_organization"
"""Parameter with which a hosted page sends a user to the application, for example after an invitation."""
METHODS = {
    "login": "GET",
    "callback": "GET",
    "logout": "POST",
    "switch": "POST",
    "session": "GET",
    "elements.js": "GET",
}


class AsyncWebAuth:
    """Routes and session cookies of an application."""

    def __init__(self, **options: Unpack[AuthOptions]) -> None:
        self._settings = Settings(options)
        self._sessions = AsyncWebSessions(self._settings)

    async def authenticate(self, request: RequestHead) -> AsyncVisitor:
        """Returns the visitor of a request, after a check or refresh that is due. A failure sets `visitor.error`."""
        return await self._authenticate(request, overview=False)

    async def handle(self, request: RequestHead) -> Reply | None:
        """Serves the routes below `base_path`, and returns `None` for other requests.

        Login, logout and switch end at the page in their parameter `returnTo`.

        - `GET /auth/login`, with `page=sign-up` for the registration, and `organization=…` for an id, a slug or `none`.
          `page=continue&prompt=select_organization` shows the choice of organizations
        - `GET /auth/login?login_hint=…`, which fills the email field
        - `GET /auth/callback`
        - `POST /auth/logout`
        - `POST /auth/switch?organizationId=…`
        - `GET /auth/session` and `GET /auth/elements.js`, for the custom elements

        A `GET` of any path with `janua_organization` starts a login for that organization.

        Failures are responses:
        - 400 `invalid_state` or the error of a failed login, and `validation_error` for a malformed `organizationId`
        - 401 `invalid_token` for a rejected login code, and `authentication_required` for a switch without a user
        - 403 `cross_origin_request` and `navigation_required`, and 405 `method_not_allowed`
        - Janua's rejection of a switch, such as 403 `mfa_required`
        - 503 `service_unavailable` if Janua is unavailable, or rejects the application's key
        """
        # Invariant: the parameter only starts a login, and never changes the present session. Otherwise a link on any
        # site could switch the user to an attacker's organization.
        if request.method == "GET" and request.may_start_login and (organization := request.parameter(ARRIVAL)):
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
            return await self._session(request)
        cookies = self._cookies_of(request)
        routes = {"login": self._login, "callback": self._callback, "logout": self._logout, "switch": self._switch}
        try:
            reply = await routes[route](request, cookies)
        except InvalidTokenError as error:
            reply = reject(request, 401, "invalid_token", str(error))
        except JanuaError as error:
            reply = failure(request, error)
        reply.cookies = cookies.changes(reply.headers.items())
        return reply

    async def _authenticate(self, request: RequestHead, *, overview: bool) -> AsyncVisitor:
        sessions, address = self._sessions, request.ip_address
        # Invariant: with a bearer token, no cookie is read or written. Otherwise a request with an invalid token could
        # act as the user of the browser.
        cookies = self._cookies_of(request) if request.bearer is None else SessionCookies(self._settings, "")
        try:
            if key := request.access_key:
                verified = await sessions.verify_access_key(key, address)
                return AsyncVisitor(sessions, request, cookies, access_key=verified)
            if request.bearer is not None:
                session = await sessions.verify_access_token(request.bearer, address, overview=overview)
                return AsyncVisitor(sessions, request, cookies, session)
            # Invariant: a cross-origin request that changes something is anonymous, even on a route without a guard.
            # Otherwise a handler that only reads `visitor.user` would be open to CSRF.
            if reject_cross_origin(request, self._settings.origin):
                return AsyncVisitor(sessions, request, cookies)
            return AsyncVisitor(sessions, request, cookies, await self._renew(request, cookies, overview=overview))
        except InvalidTokenError as error:
            return AsyncVisitor(sessions, request, cookies, token_fault=str(error))
        except JanuaError as error:
            return AsyncVisitor(sessions, request, cookies, error=error)

    def _cookies_of(self, request: RequestHead) -> SessionCookies:
        return SessionCookies(self._settings, request.headers.get("cookie", ""))

    async def _renew(
        self, request: RequestHead, cookies: SessionCookies, *, overview: bool = False
    ) -> CookieSession | None:
        """Returns the session with its rights, or `None` if nobody is signed in."""
        stored = cookies.read()
        if stored is None:
            return None
        try:
            session = await self._sessions.renew(stored, request.ip_address, overview=overview)
        except UnconfirmedEndError as error:
            logging.getLogger("janua").error("Janua cannot check a session: %s", error)
            cookies.update(replace(stored, rights=None))
            return None
        cookies.update(session)
        return session

    @property
    def _callback_url(self) -> str:
        return f"{self._settings.origin}{self._settings.base_path}/callback"

    async def _session(self, request: RequestHead) -> Reply:
        visitor = await self._authenticate(request, overview=True)
        if visitor.error:
            return failure(request, visitor.error)
        view = visitor._view(visitor.client.auth.page_url("account", application=self._callback_url))
        branding = await self._sessions.branding()
        if colors := branding and branding.colors:
            view["colors"] = {"accent": colors.accent, "onAccent": colors.on_accent, "link": colors.link}
        return Reply(200, {}, "", json.dumps(view), "application/json", visitor._cookies.changes())

    def _return_to(self, request: RequestHead) -> str:
        path = local_path(request.parameter("returnTo"), self._settings.origin)
        # A return to the login would start the next one.
        return "/" if path.startswith(f"{self._settings.base_path}/") else path

    async def _login(self, request: RequestHead, cookies: SessionCookies) -> Reply:
        if not request.may_start_login:
            return reject(request, 403, "navigation_required", "Open this URL in a tab of your browser to sign in.")
        # The hosted page would otherwise offer to continue as the user who has signed out.
        await self._complete_logout(request, cookies)
        tenant = await self._sessions.tenant_id()
        login = PendingLogin(return_to=self._return_to(request))
        cookies.add_login(login)
        page = request.parameter("page") if request.parameter("page") in ("sign-up", "continue") else "sign-in"
        query = login.query() | {
            name: value for name in ("organization", "login_hint", "prompt") if (value := request.parameter(name))
        }
        url = self._sessions.server.auth.page_url(page, tenant=tenant, redirect_uri=self._callback_url, **query)
        return redirect(url)

    async def _callback(self, request: RequestHead, cookies: SessionCookies) -> Reply:
        # An impersonation link sends a code without `state`. Anybody could send one, so a new login follows.
        if not request.parameter("state"):
            return redirect(f"{self._settings.origin}{self._settings.base_path}/login")
        login = cookies.take_login(request.parameter("state"))
        if login is None:
            reply = reject(request, 400, "invalid_state", "The login has expired, or was not started in this browser")
            # A link in an email can outlive its login. The browser then starts a new one.
            reply.headers["Refresh"] = "0; url=login"
            return reply
        if not (code := request.parameter("code")):
            error = request.parameter("error")
            error = error if re.fullmatch("[a-z_]{1,64}", error) else "login_failed"
            return reject(request, 400, error, f"The login has failed: {error}")
        cookies.update(await self._sessions.start(code, login.code_verifier, request.ip_address))
        return redirect(self._settings.origin + login.return_to)

    async def _logout(self, request: RequestHead, cookies: SessionCookies) -> Reply:
        """Signs the visitor out also if Janua is unavailable. The response then reports the failure."""
        cookies.start_logouts()
        await self._complete_logout(request, cookies)
        return redirect(self._settings.origin + self._return_to(request))

    async def _complete_logout(self, request: RequestHead, cookies: SessionCookies) -> None:
        """Revokes the sessions whose logout has started."""
        for credentials in cookies.read_logouts():
            await self._sessions.end(credentials, request.ip_address)
            cookies.delete_logout(credentials)

    async def _switch(self, request: RequestHead, cookies: SessionCookies) -> Reply:
        organization_id = request.parameter("organizationId")
        if not re.fullmatch(r"\w+", organization_id, re.ASCII):
            return reject(request, 400, "validation_error", "The parameter organizationId must be an id")
        if request.bearer is not None:
            return reject_anonymous(request)
        stored, session = cookies.read(), await self._renew(request, cookies)
        if stored is None or session is None:
            return reject_anonymous(request)
        switched = await self._sessions.switch(session, organization_id, request.ip_address)
        # Invariant: after a refresh, the switch does not store the rights. A response that set choice, credentials and
        # rights together could arrive after a logout, and sign the browser in again.
        if switched.credentials != stored.credentials:
            switched = CookieSession(switched.choice.switch_to(organization_id), switched.credentials)
        cookies.update(switched)
        return redirect(self._settings.origin + self._return_to(request))
