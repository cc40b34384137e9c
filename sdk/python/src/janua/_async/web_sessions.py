"""Requests to Janua about the sessions of the visitors of a web application."""

import logging
import re
import time
from contextlib import suppress
from dataclasses import dataclass, field, replace
from typing import Any
from weakref import WeakValueDictionary

import httpx

from .. import params
from .._async_runtime import Lock
from .._breaker import Breaker
from .._processes import PerProcess
from .._web.rights_cache import RightsCache
from .._web.settings import Settings
from .._web.values import Choice, CookieSession, Credentials, Rights, SessionUser, TokenSession, WebSession
from ..access_tokens import claims_of, refresh_time, reject_restricted
from ..errors import APIError, InvalidTokenError, JanuaError, is_session_end
from ..models import DeviceSession, SelectedTenant, SessionTokens, ValidAccessKey
from .client import AsyncJanuaClient
from .keys import AsyncKeys

NEEDS_LOGIN = {"account_suspended", "mfa_required", "reauthentication_required", "sso_required"}
"""Codes with which Janua rejects the refresh of a session that still exists. Only a new login can help."""
EARLY_CHECK_INTERVAL = 10
"""Seconds between early checks. Rejected requests would otherwise use up the rate limit of the session."""
BRANDING_MAX_AGE = 300
"""Seconds for which a process reuses the tenant's branding."""
BRANDING_RETRY_DELAY = 10
"""The same after a failed request. The page for 403 lacks its link to an upgrade meanwhile."""
MAX_GROUPS = 20
"""Groups that one check can name."""
UNKNOWN_GROUP_INTERVAL = 300
"""Seconds between two log entries about the same unknown group."""
JWT = re.compile(r"[\w-]+\.[\w-]+\.[\w-]+", re.ASCII)


class ApplicationKeyError(JanuaError):
    """Janua rejects the key of the application."""


class UnconfirmedEndError(JanuaError):
    """Janua has rejected a session, but the application's key may be the cause."""


@dataclass
class Renewal:
    """The refresh or check that parallel requests with the same cookie or token share."""

    lock: Lock = field(default_factory=Lock)
    is_done: bool = False
    session: Any = None
    error: JanuaError | None = None


class AsyncWebSessions:
    """Start, renewal and end of sessions.

    Invariant: this object only caches, and the cookies or the token are enough to serve a session. The next request may
    reach another process, or arrive after a restart.
    """

    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self._tenant_id = settings.tenant_id
        self._is_key_accepted = False
        self._branding: SelectedTenant | None = None
        self._branding_expires_at = 0.0
        self._logged_groups: set[str] = set()
        self._logged_groups_since = 0.0
        self._renewals: WeakValueDictionary[tuple[object, ...], Renewal] = WeakValueDictionary()
        self._cache = PerProcess(RightsCache)
        self._breaker = Breaker()
        self.server = AsyncJanuaClient(
            base_url=settings.base_urls,
            api_key=settings.api_key,
            tenant_id=settings.tenant_id,
            timeout=settings.timeout,
            max_retries=settings.max_retries,
            # A visitor can exhaust the own limit. Waiting requests would then occupy the workers.
            retries_rate_limit=False,
        )._with_internal(breaker=self._breaker)
        self.server._keys = AsyncKeys(self.server._transport)

    def client_of(self, session: WebSession | None, address: str | None) -> AsyncJanuaClient:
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
            probe_group=session.session_id if session else f"anonymous {address}",
        )

    async def tenant_id(self) -> str:
        """Returns the id of the key's tenant. A process requests it until Janua has accepted the key."""
        try:
            if not self._is_key_accepted:
                await self._verify_application_key()
        except JanuaError as error:
            if not self._tenant_id or isinstance(error, ApplicationKeyError):
                raise
        assert self._tenant_id
        return self._tenant_id

    async def branding(self) -> SelectedTenant | None:
        """Returns the tenant's branding. It is requested once in five minutes, and a failure keeps the last one."""
        if time.time() >= self._branding_expires_at:
            self._branding_expires_at = time.time() + BRANDING_RETRY_DELAY
            with suppress(JanuaError):
                self._branding = await self.server.with_options(max_retries=0).auth.tenant()
                self._branding_expires_at = time.time() + BRANDING_MAX_AGE
        return self._branding

    async def _rule_out_wrong_key(self, error: JanuaError) -> None:
        """Raises if the application's key may have caused an error. A wrong key has the code of an unknown token."""
        if _is_invalid_token(error):
            await self._verify_application_key()

    async def _verify_application_key(self) -> None:
        try:
            tenant = await self.server.auth.tenant()
        except APIError as error:
            if error.code != "invalid_token":
                raise
            self._is_key_accepted = False
            raise ApplicationKeyError("JANUA_APP_KEY is wrong or replaced, or its application is disabled") from error
        self._tenant_id, self._is_key_accepted = self._tenant_id or tenant.id, True

    async def verify_access_key(self, key: str, address: str | None) -> ValidAccessKey | None:
        """Returns `None` for an invalid key."""
        try:
            return await self.server_for(address).access_keys.verify(key=key, ip_address=address)
        except APIError as error:
            await self._rule_out_wrong_key(error)
            raise

    async def verify_access_token(self, token: str, address: str | None, *, overview: bool = False) -> TokenSession:
        """Returns the session of a bearer token with its rights, after a check that was due.

        Raises `InvalidTokenError` with the reason if Janua rejects the token.
        """
        # Any other text may be the secret of another service, so it is sent nowhere.
        if not JWT.fullmatch(token):
            raise InvalidTokenError("The bearer token is neither an access token nor an access key.")
        session = await self.renew(TokenSession.of(token, address), address, overview=overview)
        assert session
        return session

    async def start(self, code: str, code_verifier: str, address: str | None) -> CookieSession:
        """Exchanges the code of a login."""
        try:
            login = await self.server_for(address).auth.oauth.exchange(code=code, code_verifier=code_verifier)
        except APIError as error:
            await self._rule_out_wrong_key(error)
            if error.code == "invalid_token":
                logging.getLogger("janua").warning(
                    "Janua has rejected a login. If that repeats, check that JANUA_APP_KEY is this application's key."
                )
            raise
        tokens = login.session
        # The owner of another tenant chooses its addresses and permissions.
        if tokens is None or claims_of(tokens.access_token).get("tid") != await self.tenant_id():
            message = "The login is of another tenant. Remove JANUA_TENANT_ID, or set it to the id, not the slug"
            raise InvalidTokenError(message)
        return await self.adopt(tokens, address)

    async def adopt(self, tokens: SessionTokens | DeviceSession, address: str | None) -> CookieSession:
        """Returns the contents of the cookies for the tokens of a login."""
        credentials = self._credentials_of(tokens, 0)
        choice = Choice(session_id=credentials.session_id, organization_id=claims_of(tokens.access_token).get("org"))
        return await self._check(CookieSession(choice, credentials), address)

    async def renew[S: (CookieSession, TokenSession)](
        self, session: S, address: str | None, *, overview: bool = False
    ) -> S | None:
        """Returns the session with its rights, after a refresh or check that was due, or `None` if it has ended.

        With `overview`, a check is always due, and also returns the data of the custom elements.

        Raises `UnconfirmedEndError` if the session may continue with a corrected key.
        """
        now, cached = time.time(), self._cache.get().get(session.key)
        received = session.rights
        if cached and (received is None or cached.is_newer_than(received)):
            session = session.with_rights(cached)
        if session.rights and session.rights.checked_at <= self._cache.get().ended_at(session.session_id):
            session = replace(session, rights=None)
        if not overview and self._is_fresh(session, address):
            return session
        # A running renewal may wait for its whole timeout.
        if self._breaker.is_open:
            return await self._renew(session, address, overview)
        renewed = await self._share_renewal(session, address, overview)
        # A shared check may have started too long before this request.
        if renewed and renewed.rights and renewed.rights.attempted_at < now - self._settings.check_interval:
            return await self._share_renewal(renewed, address, overview)
        return renewed

    async def check_early[S: (CookieSession, TokenSession)](
        self, session: S, address: str | None, group: str | None
    ) -> S | None:
        """Returns the session with the user's present rights, or `None` if it has ended.

        Shortly after another early check, and after a failure, the rights stay. But if no check has named `group` yet,
        there is no result to keep: the check always runs, and its failure raises `JanuaError`.

        Invariant: this never rotates the refresh token. A guard may run when the response can no longer set a cookie,
        and the browser would then keep a token that has been replaced.
        """
        rights = session.rights
        assert rights
        is_new_group = group is not None and group not in rights.groups
        if not is_new_group and rights.is_early and abs(time.time() - rights.attempted_at) < EARLY_CHECK_INTERVAL:
            return session
        try:
            return await self._check(session, address, is_early=True, group=group)
        except JanuaError as error:
            # For a cookie, `invalid_token` can also mean that the application's key is wrong.
            if _has_ended(error) and (isinstance(session, TokenSession) or not _is_invalid_token(error)):
                self._forget(session, error)
                return None
            if is_new_group:
                raise JanuaError(f"the check of the group {group!r} has failed: {error}") from error
            return self._postpone_check(session, rights, is_early=True) if self._is_outage(error) else session

    async def switch(self, session: CookieSession, organization_id: str, address: str | None) -> CookieSession:
        """Selects the organization in which a renewed session acts."""
        assert session.rights
        user = self.server_for(address).with_options(token=session.rights.access_token)
        await user.organizations.switch(organization_id)
        self._cache.get().remove(session.key)
        choice = session.choice.switch_to(organization_id)
        return await self._check(CookieSession(choice, session.credentials), address)

    async def end(self, credentials: Credentials, address: str | None) -> None:
        """Revokes the session, and the browser's session at the hosted pages."""
        try:
            await self.server_for(address).auth.logout(refresh_token=credentials.refresh_token)
        except APIError as error:
            if not _has_ended(error):
                raise
            await self._rule_out_wrong_key(error)
        finally:
            self._cache.get().record_end(credentials.session_id)

    def server_for(self, address: str | None) -> AsyncJanuaClient:
        """Returns the client with the secret key, which states a visitor's IP address."""
        return self.server.with_options(client_address=address)

    def _is_fresh(self, session: WebSession, address: str | None) -> bool:
        rights = session.rights
        if session.needs_refresh or rights is None or rights.address != address:
            return False
        now = time.time()
        return now < rights.expires_at and abs(now - rights.attempted_at) < self._settings.check_interval

    async def _share_renewal[S: (CookieSession, TokenSession)](
        self, session: S, address: str | None, overview: bool
    ) -> S | None:
        key: tuple[object, ...] = (session.key, address, overview)
        if isinstance(session, CookieSession):
            key += (session.organization_id, session.credentials.refresh_key, session.needs_refresh)
        renewal = self._renewals.setdefault(key, Renewal())
        async with renewal.lock:
            if not renewal.is_done:
                try:
                    renewal.session = await self._renew(session, address, overview)
                except JanuaError as error:
                    renewal.error = error
                finally:
                    self._renewals.pop(key, None)
                renewal.is_done = True
        if renewal.error:
            raise renewal.error
        renewed: S | None = renewal.session
        return renewed

    async def _renew[S: (CookieSession, TokenSession)](
        self, session: S, address: str | None, overview: bool
    ) -> S | None:
        try:
            if isinstance(session, TokenSession):
                return await self._check(session, address, overview=overview)
            if not session.needs_refresh:
                try:
                    return await self._check(session, address, overview=overview)
                except APIError as error:
                    # Only a refresh tells a lost successor of the refresh token from a stolen one.
                    if not is_session_end(error):
                        raise
            session = await self._refresh(session, address)
            return await self._check(session, address, overview=overview)
        except JanuaError as error:
            if _has_ended(error):
                await self._confirm_end(session, error)
                return None
            if self._is_outage(error) and session.rights and self._survives_outage(session.rights, address):
                return self._postpone_check(session, session.rights)
            # Only the overview has needed this check, so a rate limit signs nobody out.
            if self._is_fresh(session, address):
                return session
            raise

    async def _confirm_end(self, session: WebSession, error: JanuaError) -> None:
        """Handles the rejection of a session. For a bearer token, it raises `InvalidTokenError` with the reason."""
        self._forget(session, error)
        try:
            await self._rule_out_wrong_key(error)
        except JanuaError as cause:
            raise UnconfirmedEndError(str(cause)) from cause
        if isinstance(session, TokenSession):
            raise InvalidTokenError(error.message if isinstance(error, APIError) else str(error)) from error

    def _forget(self, session: WebSession, error: JanuaError) -> None:
        """Discards the earlier checks of a rejected session, so that no outage revives it."""
        # An invalid token proves nothing about its session. Anybody can forge one with the `sid` of another user.
        if isinstance(session, TokenSession) and _is_invalid_token(error):
            self._cache.get().remove(session.key)
        else:
            self._cache.get().record_end(session.session_id)

    def _is_outage(self, error: JanuaError) -> bool:
        """False for a rate limit and for a lack of connections. A visitor could cause them, to keep a removed right."""
        if isinstance(error, APIError):
            return not 400 <= error.status < 500
        return self._breaker.is_open or not isinstance(error.__cause__, httpx.PoolTimeout)

    def _survives_outage(self, rights: Rights, address: str | None) -> bool:
        """Decision: during an outage, the cached rights stay valid until their token expires, so users stay signed in.

        From another IP address they last only for `check_interval` after their check, because an organization's IP rule
        may deny that address.
        """
        now = time.time()
        is_recent = now - rights.checked_at < self._settings.check_interval
        return now < rights.expires_at and (rights.address == address or is_recent)

    def _postpone_check[S: (CookieSession, TokenSession)](
        self, session: S, rights: Rights, *, is_early: bool = False
    ) -> S:
        return self._store(session, rights.model_copy(update={"attempted_at": time.time(), "is_early": is_early}))

    def _store[S: (CookieSession, TokenSession)](self, session: S, rights: Rights) -> S:
        self._cache.get().add(rights)
        return session.with_rights(rights)

    async def _refresh(self, session: CookieSession, address: str | None) -> CookieSession:
        server = self.server_for(address).with_options(idempotency_key=session.credentials.refresh_key)
        tokens = await server.auth.refresh(refresh_token=session.credentials.refresh_token)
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

    async def _check[S: (CookieSession, TokenSession)](
        self,
        session: S,
        address: str | None,
        *,
        is_early: bool = False,
        group: str | None = None,
        overview: bool = False,
    ) -> S:
        """Returns the session with its current rights in the chosen organization."""
        start, server, chosen = time.time(), self.server_for(address), session.organization_id
        # A visitor whose rights survive an outage waits for only one attempt at each node.
        if session.rights and self._survives_outage(session.rights, address):
            server = server.with_options(max_retries=len(self._settings.base_urls) - 1)
        groups = _groups_to_check(session.rights, group)
        checked = await server.sessions.check(**self._proof_of(session) | {"groups": groups, "overview": overview})
        self._log_unknown_groups(checked.unknown_groups)
        if not self._settings.allow_restricted:
            reject_restricted(checked.access_token)
        claims = claims_of(checked.access_token)
        rights = Rights(
            key=session.key,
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
            groups={name: name in checked.groups for name in groups},
        )
        return self._store(replace(session, check=checked), rights)

    def _proof_of(self, session: WebSession) -> params.CheckSessionRequest:
        """Returns the fields of a check that identify the session."""
        if isinstance(session, CookieSession):
            return {"refresh_token": session.credentials.refresh_token, "organization_id": session.organization_id}
        return {
            "access_token": session.token,
            "accept_clients": self._settings.accept_clients,
            "allow_tokens_without_client": self._settings.allow_tokens_without_client,
        }

    def _log_unknown_groups(self, names: list[str]) -> None:
        if time.time() - self._logged_groups_since >= UNKNOWN_GROUP_INTERVAL:
            self._logged_groups = set()
            self._logged_groups_since = time.time()
        for name in set(names) - self._logged_groups:
            self._logged_groups.add(name)
            logging.getLogger("janua").warning(
                "The tenant has no group %r, so its guard admits nobody. Create the group, or correct the name.", name
            )


def _groups_to_check(rights: Rights | None, needed: str | None) -> list[str]:
    """Returns the groups of the previous check, and the needed one. A staff page then costs no call between checks."""
    earlier = [name for name in rights.groups if name != needed] if rights else []
    return ([*earlier, needed] if needed else earlier)[-MAX_GROUPS:]


def _is_invalid_token(error: JanuaError) -> bool:
    return isinstance(error, APIError) and error.code == "invalid_token"


def _has_ended(error: JanuaError) -> bool:
    if isinstance(error, APIError):
        return is_session_end(error) or error.code in NEEDS_LOGIN
    return isinstance(error, InvalidTokenError)
