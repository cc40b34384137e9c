"""Requests to Janua about the sessions of the visitors of a web application."""

import logging
import time
from contextlib import suppress
from dataclasses import dataclass, field, replace
from weakref import WeakValueDictionary

import httpx

from .._breaker import Breaker
from .._processes import PerProcess
from .._sync_runtime import Lock
from .._web.rights_cache import RightsCache
from .._web.settings import Settings
from .._web.values import Choice, CookieSession, Credentials, Rights, SessionUser
from ..access_tokens import claims_of, refresh_time, reject_restricted
from ..errors import APIError, InvalidTokenError, JanuaError, is_session_end
from ..models import DeviceSession, SessionTokens, TenantColors, ValidAccessKey
from .client import JanuaClient
from .keys import Keys

NEEDS_LOGIN = {"account_suspended", "mfa_required", "reauthentication_required", "sso_required"}
"""Codes with which Janua rejects the refresh of a session that still exists. Only a new login can help."""
EARLY_CHECK_INTERVAL = 10
"""Seconds between early checks. Rejected requests would otherwise use up the rate limit of the session."""
COLORS_MAX_AGE = 300
"""Seconds for which a process reuses the tenant's colour."""


class ApplicationKeyError(JanuaError):
    """Janua rejects the key of the application."""


class UnconfirmedEndError(JanuaError):
    """Janua has rejected a session, but the application's key may be the cause."""


@dataclass
class Renewal:
    """The refresh or check that parallel requests with the same cookie share."""

    lock: Lock = field(default_factory=Lock)
    is_done: bool = False
    session: CookieSession | None = None
    error: JanuaError | None = None


class WebSessions:
    """Start, renewal and end of sessions.

    Invariant: the cookies are enough to serve a session. The state of this object only saves requests.
    """

    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self._tenant_id = settings.tenant_id
        self._is_key_accepted = False
        self._colors: TenantColors | None = None
        self._colors_loaded_at = 0.0
        self._renewals: WeakValueDictionary[tuple[object, ...], Renewal] = WeakValueDictionary()
        self._cache = PerProcess(RightsCache)
        self._breaker = Breaker()
        self.server = JanuaClient(
            base_url=settings.base_urls,
            api_key=settings.api_key,
            tenant_id=settings.tenant_id,
            timeout=settings.timeout,
            max_retries=settings.max_retries,
            # A visitor can exhaust the own limit. Waiting requests would then occupy the workers.
            retries_rate_limit=False,
        )._with_internal(breaker=self._breaker)
        self.server._keys = Keys(self.server._transport)

    def client_of(self, session: CookieSession | None, address: str | None) -> JanuaClient:
        """Returns a client with the rights and the rate limit of a visitor. The secret key only states the address."""
        token = session.rights.access_token if session and session.rights else None
        return self.server._with_internal(
            api_key=None,
            application_key=self._settings.api_key,
            client_address=address,
            token=token,
            tenant_id=claims_of(token)["tid"] if token else self._tenant_id,
            # Without it, Janua would select the only remaining organization of a removed member.
            organization_id=session.organization_id if session else None,
            probe_group=session.choice.session_id if session else f"anonymous {address}",
        )

    def tenant_id(self) -> str:
        """Returns the id of the key's tenant. A process requests it until Janua has accepted the key."""
        try:
            if not self._is_key_accepted:
                self._verify_application_key()
        except JanuaError as error:
            if not self._tenant_id or isinstance(error, ApplicationKeyError):
                raise
        assert self._tenant_id
        return self._tenant_id

    def colors(self) -> TenantColors | None:
        """Returns the tenant's colour. It is requested once in five minutes, and a failure keeps the last one."""
        if time.time() - self._colors_loaded_at >= COLORS_MAX_AGE:
            self._colors_loaded_at = time.time()
            with suppress(JanuaError):
                self._colors = (self.server.with_options(max_retries=0).auth.tenant()).colors
        return self._colors

    def _rule_out_wrong_key(self, error: JanuaError) -> None:
        """Raises if the application's key may have caused an error. A wrong key has the code of an unknown token."""
        if isinstance(error, APIError) and error.code == "invalid_token":
            self._verify_application_key()

    def _verify_application_key(self) -> None:
        try:
            tenant = self.server.auth.tenant()
        except APIError as error:
            if error.code != "invalid_token":
                raise
            self._is_key_accepted = False
            raise ApplicationKeyError("JANUA_APP_KEY is wrong or replaced, or its application is disabled") from error
        self._tenant_id, self._is_key_accepted = self._tenant_id or tenant.id, True

    def verify_access_key(self, key: str, address: str | None) -> ValidAccessKey | None:
        """Returns `None` for an invalid key."""
        try:
            return self.server_for(address).access_keys.verify(key=key, ip_address=address)
        except APIError as error:
            self._rule_out_wrong_key(error)
            raise

    def start(self, code: str, code_verifier: str, address: str | None) -> CookieSession:
        """Exchanges the code of a login."""
        try:
            login = self.server_for(address).auth.oauth.exchange(code=code, code_verifier=code_verifier)
        except APIError as error:
            self._rule_out_wrong_key(error)
            if error.code == "invalid_token":
                logging.getLogger("janua").warning(
                    "Janua has rejected a login. If that repeats, check that JANUA_APP_KEY is this application's key."
                )
            raise
        tokens = login.session
        # The owner of another tenant chooses its addresses and permissions.
        if tokens is None or claims_of(tokens.access_token).get("tid") != self.tenant_id():
            message = "The login is of another tenant. Remove JANUA_TENANT_ID, or set it to the id, not the slug"
            raise InvalidTokenError(message)
        return self.adopt(tokens, address)

    def adopt(self, tokens: SessionTokens | DeviceSession, address: str | None) -> CookieSession:
        """Returns the contents of the cookies for the tokens of a login."""
        credentials = self._credentials_of(tokens, 0)
        choice = Choice(session_id=credentials.session_id, organization_id=claims_of(tokens.access_token).get("org"))
        return self._check(CookieSession(choice, credentials), address)

    def renew(self, session: CookieSession, address: str | None) -> CookieSession | None:
        """Returns the session with its rights, after a refresh or check that was due, or `None` if it has ended.

        Raises `UnconfirmedEndError` if the session may continue with a corrected key.
        """
        now, cached = time.time(), self._cache.get().get(session.choice)
        received = session.rights
        if cached and (received is None or cached.is_newer_than(received)):
            session = session.with_rights(cached)
        if session.rights and session.rights.checked_at <= self._cache.get().ended_at(session.choice.session_id):
            session = replace(session, rights=None)
        if now < session.credentials.refresh_at and self._is_fresh(session.rights, address):
            return session
        # A running renewal may wait for its whole timeout.
        if self._breaker.is_open:
            return self._renew(session, address)
        renewed = self._share_renewal(session, address)
        # A shared check may have started too long before this request.
        if renewed and renewed.rights and renewed.rights.attempted_at < now - self._settings.check_interval:
            return self._share_renewal(renewed, address)
        return renewed

    def check_early(self, session: CookieSession, address: str | None) -> CookieSession | None:
        """Returns the session with the user's present permissions, or `None` if it has ended.

        Shortly after another early check, and after a failure, the rights stay.

        Invariant: it rotates no token, because a guard may run where the response can no longer set a cookie.
        """
        rights = session.rights
        if rights is None or (rights.is_early and abs(time.time() - rights.attempted_at) < EARLY_CHECK_INTERVAL):
            return session
        try:
            return self._check(session, address, is_early=True)
        except JanuaError as error:
            # `invalid_token` also means that a parallel request has replaced the refresh token.
            if _has_ended(error) and getattr(error, "code", None) != "invalid_token":
                self._cache.get().record_end(session.choice.session_id)
                return None
            return self._postpone_check(session, rights, is_early=True) if self._is_outage(error) else session

    def switch(self, session: CookieSession, organization_id: str, address: str | None) -> CookieSession:
        """Selects the organization in which a renewed session acts."""
        assert session.rights
        user = self.server_for(address).with_options(token=session.rights.access_token)
        user.organizations.switch(organization_id)
        self._cache.get().remove(session.choice)
        choice = session.choice.switch_to(organization_id)
        return self._check(CookieSession(choice, session.credentials), address)

    def end(self, credentials: Credentials, address: str | None) -> None:
        """Revokes the session, and the browser's session at the hosted pages."""
        token, key = credentials.refresh_token, credentials.refresh_key
        try:
            # With the key, it also works after a refresh whose cookie the browser has not stored.
            self.server_for(address).auth.logout(refresh_token=token, refresh_key=key)
        except APIError as error:
            if not _has_ended(error):
                raise
            self._rule_out_wrong_key(error)
        finally:
            self._cache.get().record_end(credentials.session_id)

    def server_for(self, address: str | None) -> JanuaClient:
        """Returns the client with the secret key, which states a visitor's IP address."""
        return self.server.with_options(client_address=address)

    def _is_fresh(self, rights: Rights | None, address: str | None) -> bool:
        if rights is None or rights.address != address:
            return False
        now = time.time()
        return now < rights.expires_at and abs(now - rights.attempted_at) < self._settings.check_interval

    def _share_renewal(self, session: CookieSession, address: str | None) -> CookieSession | None:
        is_due = time.time() >= session.credentials.refresh_at
        key = (session.choice.id, session.organization_id, session.credentials.refresh_key, is_due, address)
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

    def _renew(self, session: CookieSession, address: str | None) -> CookieSession | None:
        try:
            if time.time() < session.credentials.refresh_at:
                try:
                    return self._check(session, address)
                except APIError as error:
                    # Only a refresh tells a lost successor of the refresh token from a stolen one.
                    if not is_session_end(error):
                        raise
            session = self._refresh(session, address)
            return self._check(session, address)
        except JanuaError as error:
            if _has_ended(error):
                self._cache.get().record_end(session.choice.session_id)
                try:
                    self._rule_out_wrong_key(error)
                except JanuaError as cause:
                    raise UnconfirmedEndError(str(cause)) from cause
                return None
            if self._is_outage(error) and session.rights and self._survives_outage(session.rights, address):
                return self._postpone_check(session, session.rights)
            raise

    def _is_outage(self, error: JanuaError) -> bool:
        """False for a rate limit and for a lack of connections. A visitor could cause them, to keep a removed right."""
        if isinstance(error, APIError):
            return not 400 <= error.status < 500
        return self._breaker.is_open or not isinstance(error.__cause__, httpx.PoolTimeout)

    def _survives_outage(self, rights: Rights, address: str | None) -> bool:
        """Decision: rights last as long as their token.

        At another IP address, an organization's rule may deny them, so they last only for `check_interval` after their
        check.
        """
        now = time.time()
        is_recent = now - rights.checked_at < self._settings.check_interval
        return now < rights.expires_at and (rights.address == address or is_recent)

    def _postpone_check(self, session: CookieSession, rights: Rights, *, is_early: bool = False) -> CookieSession:
        return self._store(session, rights.model_copy(update={"attempted_at": time.time(), "is_early": is_early}))

    def _store(self, session: CookieSession, rights: Rights) -> CookieSession:
        self._cache.get().add(rights)
        return session.with_rights(rights)

    def _refresh(self, session: CookieSession, address: str | None) -> CookieSession:
        server = self.server_for(address).with_options(idempotency_key=session.credentials.refresh_key)
        tokens = server.auth.refresh(refresh_token=session.credentials.refresh_token)
        return replace(session, credentials=self._credentials_of(tokens, session.credentials.generation + 1))

    def _credentials_of(self, tokens: SessionTokens | DeviceSession, generation: int) -> Credentials:
        return Credentials(
            session_id=claims_of(tokens.access_token)["sid"],
            refresh_token=tokens.refresh_token,
            refresh_at=self._local_time(refresh_time(tokens.access_token)),
            generation=generation,
        )

    def _local_time(self, server_time: float) -> float:
        return server_time - self.server._transport.nodes.clock.now() + time.time()

    def _check(self, session: CookieSession, address: str | None, *, is_early: bool = False) -> CookieSession:
        """Returns the session with its current rights in the chosen organization."""
        start, server, chosen = time.time(), self.server_for(address), session.organization_id
        # A visitor whose rights survive an outage waits for only one attempt at each node.
        if session.rights and self._survives_outage(session.rights, address):
            server = server.with_options(max_retries=len(self._settings.base_urls) - 1)
        checked = server.sessions.check(refresh_token=session.credentials.refresh_token, organization_id=chosen)
        if not self._settings.allow_restricted:
            reject_restricted(checked.access_token)
        claims = claims_of(checked.access_token)
        rights = Rights(
            choice_id=session.choice.id,
            chosen_organization_id=chosen or (checked.organization.id if checked.organization else None),
            address=address,
            checked_at=start,
            attempted_at=start,
            is_early=is_early,
            expires_at=self._local_time(checked.expires_at.timestamp()),
            user=SessionUser.of(checked.user, claims),
            organization=checked.organization,
            access_token=checked.access_token,
            omitted_permissions=[] if "permissions" in claims else checked.permissions,
        )
        return self._store(session, rights)


def _has_ended(error: JanuaError) -> bool:
    if isinstance(error, APIError):
        return is_session_end(error) or error.code in NEEDS_LOGIN
    return isinstance(error, InvalidTokenError)
