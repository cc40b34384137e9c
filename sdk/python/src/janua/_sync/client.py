"""The client."""

from collections.abc import Callable, Sequence
from copy import copy
from dataclasses import replace
from types import TracebackType

import httpx
from typing_extensions import Self, TypedDict, Unpack

from .._processes import PerProcess, for_one_process, no_cookies
from .._requests import Nodes, Options
from .._sync_runtime import RefreshCallback
from ..access_tokens import AccessToken
from ..models import SessionTokens
from .admin import Admin
from .api_keys import ApiKeys
from .audit import Audit
from .auth import Auth
from .events import Events, Webhooks
from .keys import Keys
from .me import Passkeys, Sessions
from .organizations import Organizations
from .roles import Permissions, Roles
from .scim import Scim
from .service import Service
from .session import Session
from .transport import Transport
from .users import Users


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


class JanuaClient:
    """Client for a Janua server."""

    def __init__(
        self,
        *,
        base_url: str | Sequence[str],
        http_client: httpx.Client | Callable[[], httpx.Client] | None = None,
        **options: Unpack[ClientOptions],
    ) -> None:
        """`base_url` can list several nodes of a cluster. If one fails, the requests continue at the next.

        Each process has its own connections. For use after a `fork`, `http_client` must be a function that creates one.
        """
        if isinstance(http_client, httpx.Client):
            http_client = for_one_process(http_client)
        http = PerProcess(http_client or (lambda: httpx.Client(cookies=no_cookies())))
        self._use(Transport(http, Nodes(base_url), Options(**options)))
        self._keys = Keys(self.service)

    def _use(self, transport: Transport) -> None:
        self._transport = transport
        self.auth = Auth(transport)
        self.users = Users(transport)
        self.sessions = Sessions(transport)
        self.passkeys = Passkeys(transport)
        self.organizations = Organizations(transport)
        self.roles = Roles(transport)
        self.permissions = Permissions(transport)
        self.api_keys = ApiKeys(transport)
        self.webhooks = Webhooks(transport)
        self.events = Events(transport)
        self.audit = Audit(transport)
        self.scim = Scim(transport)
        self.admin = Admin(transport)
        self.service = Service(transport)

    def _with(self, options: Options, session: Session | None) -> Self:
        client = copy(self)
        client._use(Transport(self._transport.http, self._transport.nodes, options, session))
        return client

    def with_options(self, **options: Unpack[ClientOptions]) -> Self:
        """Returns a client with other options. It shares the connections and, without another `token`, the session."""
        session = None if "token" in options else self._transport.session
        client = self._with(replace(self._transport.options, **options), session)
        if "api_key" in options or "tenant_id" in options:
            client._keys = Keys(client.service)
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

        def refresh(tokens: SessionTokens) -> SessionTokens:
            # After a lost response, only a request with the same key receives the successor.
            keyed = replace(options, token=None, organization_id=None, idempotency_key=tokens.refresh_key)
            return self._with(keyed, None).auth.refresh(refresh_token=tokens.refresh_token)

        return self._with(options, Session(session, refresh, on_refresh))

    @property
    def session(self) -> SessionTokens | None:
        """Present tokens of the session."""
        return self._transport.session.tokens if self._transport.session else None

    def verify_access_token(self, token: str, *, audience: str | None = None) -> AccessToken:
        """Verifies an access token of the client's tenant with cached keys, without a request.

        A token stays valid until it expires, even if its session was revoked. `users.me.get` detects revoked sessions.
        """
        return self._keys.verify(token, audience)

    def close(self) -> None:
        """Closes the connections of this process."""
        if http := self._transport.http.existing():
            http.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        self.close()
