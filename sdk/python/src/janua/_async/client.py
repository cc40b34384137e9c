"""The client."""

from collections.abc import Callable, Sequence
from copy import copy
from dataclasses import replace
from types import TracebackType

import httpx
from typing_extensions import Self, TypedDict, Unpack

from .._async_runtime import RefreshCallback
from .._processes import PerProcess, for_one_process, no_cookies
from .._requests import Nodes, Options
from ..access_tokens import AccessToken
from ..models import SessionTokens
from .admin import AsyncAdmin
from .api_keys import AsyncApiKeys
from .audit import AsyncAudit
from .auth import AsyncAuth
from .events import AsyncEvents, AsyncWebhooks
from .keys import AsyncKeys
from .me import AsyncPasskeys, AsyncSessions
from .organizations import AsyncOrganizations
from .roles import AsyncPermissions, AsyncRoles
from .scim import AsyncScim
from .service import AsyncService
from .session import AsyncSession
from .transport import AsyncTransport
from .users import AsyncUsers


class ClientOptions(TypedDict, total=False):
    """Options of a client that a part of the requests can change."""

    api_key: str | None
    """Publishable key `jpk_…` or secret key `jsk_…`. It identifies the tenant."""
    token: str | None
    """Access token of a user, operator token `jop_…` or SCIM token `scim_…`."""
    tenant_id: str | None
    """Tenant of the requests, if there is no API key."""
    organization_id: str | None
    """Organization of requests about roles, webhooks, events and the audit log."""
    idempotency_key: str | None
    """Key of one `POST` request. The server executes repeated requests with the same key once."""
    timeout: float
    """Time limit of one attempt in seconds; 30 by default."""
    max_retries: int
    """Maximum number of further attempts after a temporary failure; 5 by default."""


class AsyncJanuaClient:
    """Client for a Janua server."""

    def __init__(
        self,
        *,
        base_url: str | Sequence[str],
        http_client: httpx.AsyncClient | Callable[[], httpx.AsyncClient] | None = None,
        **options: Unpack[ClientOptions],
    ) -> None:
        """`base_url` can list several nodes of a cluster. If one fails, the requests continue at the next.

        Each process has its own connections. For use after a `fork`, `http_client` must be a function that creates one.
        """
        if isinstance(http_client, httpx.AsyncClient):
            http_client = for_one_process(http_client)
        http = PerProcess(http_client or (lambda: httpx.AsyncClient(cookies=no_cookies())))
        self._use(AsyncTransport(http, Nodes(base_url), Options(**options)))
        self._keys = AsyncKeys(self.service)

    def _use(self, transport: AsyncTransport) -> None:
        self._transport = transport
        self.auth = AsyncAuth(transport)
        self.users = AsyncUsers(transport)
        self.sessions = AsyncSessions(transport)
        self.passkeys = AsyncPasskeys(transport)
        self.organizations = AsyncOrganizations(transport)
        self.roles = AsyncRoles(transport)
        self.permissions = AsyncPermissions(transport)
        self.api_keys = AsyncApiKeys(transport)
        self.webhooks = AsyncWebhooks(transport)
        self.events = AsyncEvents(transport)
        self.audit = AsyncAudit(transport)
        self.scim = AsyncScim(transport)
        self.admin = AsyncAdmin(transport)
        self.service = AsyncService(transport)

    def _with(self, options: Options, session: AsyncSession | None) -> Self:
        client = copy(self)
        client._use(AsyncTransport(self._transport.http, self._transport.nodes, options, session))
        return client

    def with_options(self, **options: Unpack[ClientOptions]) -> Self:
        """Returns a client with other options. It shares the connections and, without another `token`, the session."""
        session = None if "token" in options else self._transport.session
        client = self._with(replace(self._transport.options, **options), session)
        if "api_key" in options or "tenant_id" in options:
            client._keys = AsyncKeys(client.service)
        return client

    def with_session(self, session: SessionTokens | None, *, on_refresh: RefreshCallback | None = None) -> Self:
        """Returns a client that acts as a user.

        It refreshes the session when the access token has expired, and then calls `on_refresh` with the new tokens.
        The requests still contain the API key. A secret key allows methods for servers, such as `users.list`, no matter
        who the user is.
        """
        if session is None:
            raise ValueError("there is no session: the login requires a second factor")
        options = self._transport.options

        async def refresh(tokens: SessionTokens) -> SessionTokens:
            # After a lost response, only a request with the same key receives the successor.
            keyed = replace(options, token=None, organization_id=None, idempotency_key=tokens.refresh_key)
            return await self._with(keyed, None).auth.refresh(refresh_token=tokens.refresh_token)

        return self._with(options, AsyncSession(session, refresh, on_refresh))

    @property
    def session(self) -> SessionTokens | None:
        """Present tokens of the session."""
        return self._transport.session.tokens if self._transport.session else None

    async def verify_access_token(self, token: str, *, audience: str | None = None) -> AccessToken:
        """Verifies an access token of the client's tenant with cached keys, without a request.

        A token stays valid until it expires, even if its session was revoked. `users.me.get` detects revoked sessions.
        """
        return await self._keys.verify(token, audience)

    async def aclose(self) -> None:
        """Closes the connections of this process."""
        if http := self._transport.http.existing():
            await http.aclose()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        await self.aclose()
