"""Requests to Janua about the sessions of the visitors of a web application."""

import ipaddress
import logging
import secrets
import time
from dataclasses import dataclass, field
from typing import Any
from weakref import WeakValueDictionary

from .._sync_runtime import Lock
from .._web.settings import Settings
from .._web.values import CookieSession, SessionUser
from ..access_tokens import claims_of, refresh_time, reject_restricted
from ..errors import APIError, InvalidTokenError, JanuaError, is_session_end
from ..models import DeviceSession, SessionTokens
from .client import JanuaClient

NEEDS_LOGIN = {"account_suspended", "mfa_required", "reauthentication_required", "sso_required"}
"""Codes with which Janua rejects the refresh of a session that still exists. Only a new login can help."""
EARLY_REFRESH_INTERVAL = 10
"""Seconds after a refresh in which no early one follows. Requests with the previous cookie end meanwhile."""


@dataclass
class Renewal:
    """The refresh or check that parallel requests with the same cookie share."""

    lock: Lock = field(default_factory=Lock)
    is_done: bool = False
    session: CookieSession | None = None
    error: JanuaError | None = None


class WebSessions:
    """Start, renewal and end of sessions.

    Invariant: this object stores no session. Requests share only the running renewal for the same tokens and IP
    address.
    """

    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self._renewals: WeakValueDictionary[tuple[str, str, bool, str | None], Renewal] = WeakValueDictionary()
        self.server = JanuaClient(
            base_url=settings.base_urls,
            api_key=settings.api_key,
            tenant_id=settings.tenant_id,
            timeout=settings.timeout,
            max_retries=settings.max_retries,
            # A visitor can exhaust the own limit. Waiting requests would then occupy the workers.
            retries_rate_limit=False,
        )

    def client_of(self, access_token: str | None) -> JanuaClient:
        """Returns a client that acts as a user. Without the secret key, it has the user's rights and rate limit."""
        client = self.server.with_options(api_key=None, token=access_token)
        client._keys = self.server._keys
        return client

    def start(self, code: str, code_verifier: str, address: str | None) -> CookieSession:
        """Exchanges the code of a login."""
        try:
            login = self.server_for(address).auth.oauth.exchange(code=code, code_verifier=code_verifier)
        except InvalidTokenError:
            logging.getLogger("janua").warning(
                "Janua has rejected a login. If that repeats, check that JANUA_SECRET_KEY is this application's key."
            )
            raise
        tokens = login.session
        # The owner of another tenant chooses its addresses and permissions.
        if tokens is None or claims_of(tokens.access_token).get("tid") != self._settings.tenant_id:
            raise InvalidTokenError("The login is of another tenant. Set JANUA_TENANT_ID to the id, not the slug")
        return self._check(self._fields_of(tokens), self.server_for(address))

    def renew(self, session: CookieSession, address: str | None) -> CookieSession | None:
        """Returns the session after a refresh or check that was due, or `None` if it has ended."""
        now, interval = time.time(), self._settings.check_interval
        if abs(now - session.checked_at) < interval and now < session.refresh_at:
            return session
        renewed = self._share_renewal(session, address)
        # A shared check may have started too long before this request.
        if renewed and renewed.checked_at < now - interval:
            return self._share_renewal(renewed, address)
        return renewed

    def _share_renewal(self, session: CookieSession, address: str | None) -> CookieSession | None:
        key = (session.access_token, session.refresh_key, time.time() >= session.refresh_at, address)
        renewal = self._renewals.setdefault(key, Renewal())
        with renewal.lock:
            if not renewal.is_done:
                try:
                    renewal.session = self._renew(session, address)
                except JanuaError as error:
                    renewal.error = error
                finally:
                    self._renewals.pop(key, None)
                renewal.is_done = True
        if renewal.error:
            raise renewal.error
        return renewal.session

    def refresh_early(self, session: CookieSession, address: str | None) -> CookieSession | None:
        """Returns the session with the user's present permissions, or `None` if it has ended.

        Shortly after another refresh, and after a failure, it keeps its tokens.
        """
        if abs(time.time() - session.refreshed_at) < EARLY_REFRESH_INTERVAL:
            return session
        try:
            return self.renew(session.model_copy(update={"refresh_at": 0}), address)
        except JanuaError:
            return session.model_copy(update={"refreshed_at": time.time()})

    def switch(self, session: CookieSession, organization_id: str, address: str | None) -> CookieSession:
        """Selects the organization in which the session acts."""
        user = self.server_for(address).with_options(token=session.access_token)
        token = (user.organizations.switch(organization_id)).access_token
        return self._check(dict(session, access_token=token, refresh_at=self._refresh_at(token)), user)

    def end(self, session: CookieSession, address: str | None) -> None:
        """Revokes the session, and the browser's session at the hosted pages."""
        try:
            self.server_for(address).auth.logout(refresh_token=session.refresh_token)
        except APIError as error:
            if not _has_ended(error):
                raise

    def _renew(self, session: CookieSession, address: str | None) -> CookieSession | None:
        once_at_each_node = self.server_for(address).with_options(max_retries=len(self._settings.base_urls) - 1)
        if time.time() < session.refresh_at:
            try:
                return self._check(dict(session), once_at_each_node)
            except InvalidTokenError:
                return None
            except JanuaError as error:
                # Decision: during an outage, a session lasts as long as its access token. A 429 is no outage, because
                # visitors can cause it.
                if not (isinstance(error, APIError) and 400 <= error.status < 500):
                    return session.model_copy(update={"checked_at": time.time()})
                # Only a refresh tells a revoked session from a revoked signing key. Tokens of such a key share the
                # limit of the application's IP address, so a 429 may hide it.
                if not _has_ended(error) and error.status != 429:
                    raise
        try:
            server = self.server_for(address).with_options(idempotency_key=session.refresh_key)
            tokens = server.auth.refresh(refresh_token=session.refresh_token)
            self._admit(tokens.access_token)
        except InvalidTokenError:
            return None
        except APIError as error:
            if _has_ended(error):
                return None
            raise
        fields = dict(session, **self._fields_of(tokens), checked_at=time.time(), refreshed_at=time.time())
        try:
            return self._check(fields, once_at_each_node)
        except JanuaError:
            # The refresh has checked the session, so the previous names can stay, except for another organization.
            named, previous = claims_of(tokens.access_token).get("org"), session.organization
            if named and not (previous and previous.id == named):
                raise
            return CookieSession.model_validate(fields | {"organization": previous if named else None})

    def _admit(self, access_token: str) -> None:
        if not self._settings.allow_restricted:
            reject_restricted(access_token)

    def server_for(self, address: str | None) -> JanuaClient:
        """Returns the client with the secret key, which states a visitor's IP address."""
        try:
            return self.server.with_options(client_address=str(ipaddress.ip_address(address or "")))
        except ValueError:
            return self.server

    def _fields_of(self, tokens: SessionTokens | DeviceSession) -> dict[str, Any]:
        return {
            "access_token": tokens.access_token,
            "refresh_token": tokens.refresh_token,
            "refresh_key": secrets.token_urlsafe(16),
            "refresh_at": self._refresh_at(tokens.access_token),
        }

    def _refresh_at(self, access_token: str) -> float:
        return refresh_time(access_token) - self.server.server_time() + time.time()

    def _check(self, fields: dict[str, Any], server: JanuaClient) -> CookieSession:
        """Returns the session with its present rights. With the secret key, Janua judges the visitor's IP address."""
        start = time.time()
        current = server.with_options(token=fields["access_token"]).sessions.current()
        token = current.access_token or fields["access_token"]
        self._admit(token)
        user = SessionUser.model_validate(current.user, from_attributes=True)
        present = {"access_token": token, "user": user, "organization": current.organization, "checked_at": start}
        return CookieSession.model_validate(fields | present)


def _has_ended(error: APIError) -> bool:
    return is_session_end(error) or error.code in NEEDS_LOGIN
