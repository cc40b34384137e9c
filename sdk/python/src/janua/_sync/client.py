"""The client."""

import re
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from copy import copy
from dataclasses import replace
from types import TracebackType
from typing import Any, Self, TypedDict, Unpack

import httpx

from .._requests import Nodes, Options
from .._sync_runtime import Connections, RefreshCallback, must_be_awaited
from ..access_tokens import (
    AccessToken,
    OAuthToken,
    claims_of,
    covers,
    refresh_time,
    reject_other_client,
    reject_restricted,
)
from ..errors import APIError, InvalidTokenError, JanuaError, is_session_end
from ..models import SessionTokens
from ..permissions import MAX_RESOURCES, OF_SESSION, LoadedPermissions, organization_or, require_text, resource_list
from .access_keys import AccessKeys
from .admin import Admin
from .api_keys import ApiKeys
from .audit import Audit
from .auth import Auth
from .events import Events, Webhooks
from .groups import Groups
from .hooks import Hooks
from .keys import Keys
from .ldap import LdapConnections
from .me import Passkeys, Sessions
from .oauth_clients import Claims, Clients, ResourceServers, TrustedIssuers
from .organizations import Organizations
from .roles import Permissions, Roles, TenantRoles
from .scim import Scim
from .service import Service
from .session import MAX_REFRESHES, Session
from .tenant import CurrentTenant
from .transport import Transport
from .users import Users


class ClientOptions(TypedDict, total=False):
    """Options of a client that a part of the requests can change."""

    api_key: str | None
    """Publishable key `jpk_…` or secret key `jsk_…`. It identifies the tenant."""
    token: str | None
    """Access token of a user, operator token `jop_…` or SCIM token `scim_…`."""
    tenant_id: str | None
    """Tenant of the hosted pages, and of requests without an API key. It is needed if the tenant is not `default`."""
    organization_id: str | None
    """Organization of requests about roles, webhooks, events and the audit log."""
    idempotency_key: str | None
    """Key of one `POST` request. The server executes repeated requests with the same key once."""
    client_address: str | None
    """IP address of the user for whom a server with a secret key sends the requests."""
    timeout: float
    """Time limit of one attempt in seconds; 30 by default."""
    max_retries: int
    """Maximum number of further attempts after a temporary failure; 5 by default."""
    retries_rate_limit: bool
    """With `False`, a request fails at a rate limit instead of waiting."""


def _reject_missing_values(options: ClientOptions) -> None:
    """Rejects `None` as token or organization. A user's requests would otherwise act as the key, or elsewhere."""
    if "token" in options and not options["token"]:
        raise InvalidTokenError("The token is missing")
    if "organization_id" in options:
        require_text("organization_id", options["organization_id"])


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

        Each process and each event loop has its own connections. To use several, `http_client` must be a function that
        creates an HTTP client.
        """
        _reject_missing_values(options)
        self._use(Transport(Connections(http_client), Nodes(base_url), Options(**options)))
        self._keys = Keys(self._transport)
        self._issuer_keys: dict[str, Keys] = {}
        self._owns_connections = True

    def _use(self, transport: Transport) -> None:
        self._transport = transport
        self.auth = Auth(transport)
        self.users = Users(transport)
        self.sessions = Sessions(transport)
        self.passkeys = Passkeys(transport)
        self.organizations = Organizations(transport)
        self.roles = Roles(transport)
        self.tenant_roles = TenantRoles(transport)
        self.permissions = Permissions(transport)
        self.access_keys = AccessKeys(transport)
        self.api_keys = ApiKeys(transport)
        self.clients = Clients(transport)
        self.resource_servers = ResourceServers(transport)
        self.trusted_issuers = TrustedIssuers(transport)
        self.claims = Claims(transport)
        self.groups = Groups(transport)
        self.webhooks = Webhooks(transport)
        self.hooks = Hooks(transport)
        self.ldap_connections = LdapConnections(transport)
        self.events = Events(transport)
        self.audit = Audit(transport)
        self.scim = Scim(transport)
        self.tenant = CurrentTenant(transport)
        self.admin = Admin(transport)
        self.service = Service(transport)

    def _with(self, options: Options, session: Session | None) -> Self:
        client = copy(self)
        client._owns_connections = False
        client._use(Transport(self._transport.http, self._transport.nodes, options, session))
        return client

    def _with_internal(self, **options: Any) -> Self:
        """Returns a client without a session, and with any fields of `Options` replaced."""
        return self._with(replace(self._transport.options, **options), None)

    def with_options(self, **options: Unpack[ClientOptions]) -> Self:
        """Returns a client with other options. It shares the connections and, without another `token`, the session.

        An empty or `None` value raises `InvalidTokenError` for `token`, and `ValueError` for `organization_id`.
        """
        _reject_missing_values(options)
        session = None if "token" in options else self._transport.session
        client = self._with(replace(self._transport.options, **options), session)
        if "api_key" in options or "tenant_id" in options:
            client._keys = Keys(client._transport)
        return client

    def with_session(self, session: SessionTokens | None, *, on_refresh: RefreshCallback | None = None) -> Self:
        """Returns a client that acts as a user.

        It refreshes the session when the access token has expired, and then calls `on_refresh` with the new tokens.
        The requests have only the rights of the user, and none of this client's secret key.

        Raises `ValueError` for the `None` of an unfinished login.
        """
        if session is None:
            raise ValueError("there is no session: the login requires a second factor")
        options = self._transport.options

        def refresh(tokens: SessionTokens, address: str | None) -> SessionTokens:
            # After a lost response, only a request with the same key receives the successor.
            keyed = replace(options, token=None, organization_id=None, idempotency_key=tokens.refresh_key)
            if options.has_secret_key:
                # Without an address, an IP rule would judge this server.
                keyed = replace(keyed, client_address=address or "0.0.0.0")
            return self._with(keyed, None).auth.refresh(refresh_token=tokens.refresh_token)

        return self._with(options, Session(session, refresh, on_refresh))

    @property
    def session(self) -> SessionTokens | None:
        """Present tokens of the session."""
        return self._transport.session.tokens if self._transport.session else None

    @must_be_awaited
    def verify_access_token(
        self,
        token: str,
        *,
        audience: str | None = None,
        client_id: str | None = None,
        allow_any_client: bool = False,
        allow_restricted: bool = False,
    ) -> AccessToken:
        """Verifies an access token of the client's tenant with cached keys, without a request.

        A token stays valid until it expires, even if its session was revoked. `users.me.get` detects revoked sessions.
        Pass the `client_id` of your application, because a user whom its access rule denies can obtain other tokens.
        `allow_any_client` accepts those too, such as that of `auth.login`. Without either, it raises `ValueError`.
        With `allow_restricted`, serve a `restricted` token only data of its organization, and nothing personal.

        It needs no scope. Raises `InvalidTokenError`, or another `JanuaError` if the keys cannot be loaded.
        """
        if client_id is None and allow_any_client is not True:
            raise ValueError("pass the client_id of your application, or allow_any_client=True")
        if not allow_restricted:
            reject_restricted(token)
        reject_other_client(token, client_id)
        return self._keys.verify(token, AccessToken, audience)

    @must_be_awaited
    def verify_oauth_token(
        self, token: str, *, issuer: str, audience: str, client_id: str | None = None, allow_restricted: bool = False
    ) -> OAuthToken:
        """Verifies a bearer token that the OpenID provider has issued for a resource server.

        `issuer` has the form `https://id.example.com/tenants/default`, or ends with the tenant's `issuerPath`.
        `audience` is the identifier of the server.
        Check `scopes` afterwards. A revoked token stays valid until it expires; introspection rejects it at once.

        It needs no scope. Raises `InvalidTokenError`, or another `JanuaError` if the keys cannot be loaded.
        """
        path = re.search(r"/(tenants|(auth/)?realms)/[\w.~%-]+$", issuer)
        if not path or not audience:
            raise ValueError("pass the audience, and an issuer that ends with /tenants/ID or /realms/NAME")
        if not allow_restricted:
            reject_restricted(token)
        reject_other_client(token, client_id)
        if issuer not in self._issuer_keys:
            of_realm = f"protocol/openid-connect/certs?host={httpx.URL(issuer).host}"
            keys = "oauth/jwks" if path[1] == "tenants" else of_realm
            self._issuer_keys[issuer] = Keys(self._transport, f"{path[0]}/{keys}")
        return self._issuer_keys[issuer].verify(token, OAuthToken, audience, issuer)

    def access_token(self) -> str | None:
        """Returns a valid access token of the session for requests to other servers, whatever the local clock shows.

        Raises `APIError` with the codes of `auth.refresh`.
        """
        session = self._transport.session
        if session is None:
            return self._transport.options.token
        token = session.tokens.access_token
        for _ in range(MAX_REFRESHES):
            if self.server_time() < refresh_time(token):
                break
            token = session.renew(token, self._transport.options.client_address)
        return token

    def server_time(self) -> float:
        """Returns the time of the server in Unix seconds. Expiry times refer to it."""
        clock = self._transport.nodes.clock
        if not clock.is_known:
            with suppress(JanuaError):
                self._with_internal(token=None, timeout=3, max_retries=0).service.live()
        return clock.now()

    @must_be_awaited
    def has(self, permission: str, *, organization_id: str = OF_SESSION, resource_id: str | None = None) -> bool:
        """True if the user has a permission, by default in the organization of the session.

        It reads the access token, and sends a request if the token has no `permissions`, or for another organization or
        a resource. For many resources, use `load_permissions`. It needs no scope.

        Raises `ValueError` for an empty argument, and `InvalidTokenError` if the option `token` is not genuine.
        """
        require_text("permission", permission)
        resource_ids = resource_list([] if resource_id is None else [resource_id])
        claims = self._verified_claims()
        organization = organization_or(organization_id, claims.get("org"))
        if "permissions" in claims and organization == claims.get("org") and not resource_ids:
            return covers(claims["permissions"], permission)
        loaded = self._load_permissions(claims.get("sub"), organization, resource_ids)
        return loaded.has(permission, resource_id)

    @must_be_awaited
    def load_permissions(
        self, *, organization_id: str = OF_SESSION, resource_ids: Iterable[str] = ()
    ) -> LoadedPermissions:
        """Loads the user's permissions in an organization and for resources, with one request for each 200.

        It needs no scope. The result is empty without a user, and if the organization rejects the session.

        Raises `ValueError` for an empty argument, and `InvalidTokenError` if the option `token` is not genuine.
        """
        claims = self._verified_claims()
        organization = organization_or(organization_id, claims.get("org"))
        return self._load_permissions(claims.get("sub"), organization, resource_list(resource_ids))

    def _verified_claims(self) -> dict[str, Any]:
        """Returns the claims of the user, if there is one. The option `token` may come from anybody."""
        token = self.access_token()
        if token and self._transport.session is None:
            self.verify_access_token(token, allow_any_client=True, allow_restricted=True)
        return claims_of(token or "")

    def _load_permissions(
        self, user_id: str | None, organization_id: str | None, resource_ids: list[str]
    ) -> LoadedPermissions:
        if user_id is None:
            return LoadedPermissions(resource_ids)
        grants: dict[str, list[str]] = {}
        try:
            for start in range(0, len(resource_ids) or 1, MAX_RESOURCES):
                batch = resource_ids[start : start + MAX_RESOURCES]
                listed = self.users.list_permissions(user_id, organization_id=organization_id, resource_ids=batch)
                grants.update(listed.resources)
        except APIError as error:
            # A user of several organizations has selected none, or a rule of the organization rejects the session.
            if (not organization_id and error.status == 400) or error.status in (403, 404) or is_session_end(error):
                return LoadedPermissions(resource_ids)
            raise
        return LoadedPermissions(resource_ids, listed.permissions, grants)

    def close(self) -> None:
        """Closes the connections. A client from `with_options` or `with_session` has none of its own."""
        if self._owns_connections:
            self._transport.http.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, traceback: TracebackType | None
    ) -> None:
        self.close()
