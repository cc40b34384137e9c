"""The sender of a request to a web application, and the guard of its routes."""

from collections.abc import Iterable, Sequence
from contextlib import suppress
from typing import Any
from urllib.parse import urlencode

from .._async_runtime import must_be_awaited
from .._web.caching import ResponseHeaders, forbid_caching, vary_by_cookie
from .._web.cookies import Cookie
from .._web.messages import (
    HTML,
    Reply,
    RequestHead,
    failure,
    forbidden_page,
    local_path,
    redirect,
    reject,
    reject_anonymous,
    reject_cross_origin,
)
from .._web.session_cookies import SessionCookies
from .._web.values import CookieSession, SessionUser, uploaded
from ..access_tokens import AccessToken, claims_of, covers
from ..errors import APIError, JanuaError, is_session_end
from ..models import Organization, OrganizationSummary, SessionOrganization, ValidAccessKey
from ..permissions import OF_SESSION, LoadedPermissions, organization_or, require_text, resource_list
from .client import AsyncJanuaClient
from .web_sessions import AsyncWebSessions

RULES = ("mfa_required", "sso_required", "reauthentication_required", "ip_not_allowed")
"""Codes with which a rule of an organization rejects a session. A hosted page repairs or explains each."""


class AsyncVisitor:
    """The sender of one request."""

    user: SessionUser | None
    """The user, or `None` if nobody is signed in. A change that another origin requests has no user."""
    organization: SessionOrganization | None
    """The organization in which the session acts, or `None` if there is none."""
    access_token: str | None
    """Token for requests to your other servers."""
    claims: AccessToken | None
    """Claims of the access token, such as `organization_id` and `roles`."""
    _client: AsyncJanuaClient | None

    def __init__(
        self,
        sessions: AsyncWebSessions,
        request: RequestHead,
        cookies: SessionCookies,
        session: CookieSession | None = None,
        error: JanuaError | None = None,
        access_key: ValidAccessKey | None = None,
    ) -> None:
        self._sessions = sessions
        self._settings = sessions._settings
        self._request = request
        self._cookies = cookies
        self.access_key = access_key
        """The valid access key in `Authorization`. The visitor then has neither `user` nor `claims`."""
        self.error = error
        """Failure of a necessary refresh or check. The visitor then has no `user`, but keeps the cookie."""
        self._set_session(session)

    @property
    def client(self) -> AsyncJanuaClient:
        """Client with the user's rights and rate limit, in the chosen organization, from the visitor's IP address."""
        self._client = self._client or self._sessions.client_of(self._session, self._request.ip_address)
        return self._client

    @must_be_awaited
    async def has(self, permission: str, *, organization_id: str = OF_SESSION, resource_id: str | None = None) -> bool:
        """True if the user or access key has a permission, by default in the organization of the session.

        Only another organization or a resource needs a request. For many resources, use `load_permissions`.

        Raises `ValueError` for an empty argument, and `JanuaError` if that request fails.

        Invariant: without `organization_id`, it is true only if the visitor has an organization. The application
        selects its data by that.
        """
        require_text("permission", permission)
        if resource_id is None and organization_or(organization_id, self._organization_id) == self._organization_id:
            return covers(self._permissions, permission)
        resource_ids = [] if resource_id is None else [resource_id]
        loaded = await self.load_permissions(organization_id=organization_id, resource_ids=resource_ids)
        return loaded.has(permission, resource_id)

    @must_be_awaited
    async def load_permissions(
        self, *, organization_id: str = OF_SESSION, resource_ids: Iterable[str] = ()
    ) -> LoadedPermissions:
        """Loads the visitor's permissions in an organization and for resources, with one request for each 200.

        The result is empty if nobody is signed in, and if the organization rejects the session.

        Raises `ValueError` for an empty argument, and `JanuaError` if the request fails.
        """
        organization, resources = organization_or(organization_id, self._organization_id), resource_list(resource_ids)
        if self.user and organization:
            return await self._own_client()._load_permissions(self.user.id, organization, resources)
        return LoadedPermissions(resources, self._permissions if organization == self._organization_id else [])

    @must_be_awaited
    async def guard(self, *permissions: str) -> Reply | None:
        """Returns `None` for a user or access key with all permissions, and else the response that rejects the request.

        That is a redirect to the login or to the step of an organization for a page, 401, 403 or 503. It also rejects
        changes that a page of another origin requests. Without a permission, it admits only users, unless
        `allow_access_keys` is set.

        The last check may be older than a permission. The guard therefore repeats it before a 403, which updates
        `claims`.

        Raises `ValueError` for an empty permission.
        """
        require_text("permission", *permissions)
        request, own_page = self._request, self._settings.forbidden_page
        reply = self._guard_key(permissions) if request.access_key else await self._guard_session(permissions)
        if reply and reply.status == 403 and request.accepts_page:
            reply.body = own_page(self) if own_page else forbidden_page(reply.message)
            reply.media_type = HTML
        return reply

    def prepare_response(self, headers: ResponseHeaders) -> list[Cookie]:
        """Sets a response's headers for caches, and returns the cookies to add. The middleware calls it."""
        cookies = self._cookies.changes(headers.items())
        if cookies or self._request.access_key or (self.user and not headers.get("Cache-Control")):
            forbid_caching(headers)
        if cookies or self._request.access_key or self.user:
            vary_by_cookie(headers)
        return cookies

    async def _guard_session(self, permissions: Sequence[str]) -> Reply | None:
        request = self._request
        if rejection := reject_cross_origin(request, self._settings.origin):
            return rejection
        if self.error:
            return failure(request, self.error)
        if self._first_missing(permissions):
            await self._check_early()
        if self.user is None:
            return self._to_login() or reject_anonymous(request)
        if not (missing := self._first_missing(permissions)):
            return None
        try:
            step = None if self.organization else await self._to_open_step(self.user.id, missing)
        except JanuaError as error:
            return (self._to_login() if is_session_end(error) else None) or failure(request, error)
        advice = "" if self.organization else "Choose an organization first. "
        return step or reject(request, 403, "insufficient_permissions", f"{advice}You need the permission {missing}.")

    def _first_missing(self, permissions: Sequence[str]) -> str | None:
        return next((one for one in permissions if not covers(self._permissions, one)), None)

    def _set_session(self, session: CookieSession | None) -> None:
        rights = session.rights if session else None
        self._session = session
        self._client = None
        # Copies, because the requests of a session share the cached rights.
        self.user = rights.user.model_copy() if rights else None
        self.organization = rights.organization.model_copy() if rights and rights.organization else None
        self.access_token = rights.access_token if rights else None
        # The cookie is authenticated, and its token came from Janua.
        self.claims = AccessToken.of(claims_of(rights.access_token)) if rights else None
        holder = self.access_key or self.claims
        self._organization_id = holder.organization_id if holder else None
        self._permissions = (holder.permissions if holder else None) or (rights.omitted_permissions if rights else [])

    async def _check_early(self) -> None:
        if self._session:
            self._set_session(await self._sessions.check_early(self._session, self._request.ip_address))
            self._cookies.update(self._session)

    async def _view(self, account_url: str) -> dict[str, Any]:
        """Returns the session as the custom elements show it. It contains no token."""
        found, can_create = await self._organizations()
        # The user may have joined a first organization since the last check.
        if self.organization is None and found and len(found) == 1:
            await self._check_early()
        if self.user is None or self.claims is None:
            return {"user": None}
        current = next((one for one in found or [] if one.id == self.claims.organization_id), None)
        claims = claims_of(self._session.rights.access_token) if self._session and self._session.rights else {}

        def shown(one: Organization | OrganizationSummary) -> dict[str, Any]:
            logo = uploaded(one.logo, claims)
            return {"id": one.id, "name": one.name, "slug": one.slug, **({"logo": logo} if logo else {})}

        user = self.user
        # The last check may be older than a new picture or name.
        with suppress(JanuaError):
            user = SessionUser.of(await self._own_client().users.me.get(), claims)
        absent = {name for name in ("username", "avatar") if not getattr(user, name)}
        return {
            "user": user.model_dump(by_alias=True, exclude=absent),
            "organization": shown(current) if current else None,
            "organizations": None if found is None else [shown(one) for one in found],
            **({} if can_create else {"canCreateOrganization": False}),
            "permissions": self._permissions,
            "invitationCount": 0 if self.claims.restricted else await self._count_invitations(),
            "accountUrl": account_url,
        }

    async def _count_invitations(self) -> int:
        """Returns the number of open invitations to the user, or 0 if Janua does not list them."""
        try:
            return (await self._own_client().users.me.invitations(limit=1).page()).total_count
        except JanuaError:
            return 0

    async def _organizations(self) -> tuple[Sequence[Organization | OrganizationSummary] | None, bool]:
        """Returns the user's organizations (`None` if Janua does not list them), and true if creation is allowed."""
        if self.claims is None:
            return None, True
        try:
            # A restricted session can read only its own organization.
            if self.claims.restricted:
                return [await self._own_client().organizations.get(self.claims.organization_id or "")], False
            # A user has at most 100 memberships.
            page = await self._own_client().organizations.list(limit=100).page()
        except JanuaError:
            return None, True
        return page.organizations, page.can_create is not False

    def _guard_key(self, permissions: Sequence[str]) -> Reply | None:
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
        if not permissions:
            # Decision: a key in an organization is limited to its permissions, so a route that names none is closed.
            if self._settings.allow_access_keys and not self.access_key.organization_id:
                return None
            return reject(request, 403, "insufficient_permissions", "This route needs a login.")
        if missing := self._first_missing(permissions):
            return reject(request, 403, "insufficient_permissions", f"The access key needs the permission {missing}.")
        return None

    async def _to_open_step(self, user_id: str, permission: str) -> Reply | None:
        """Returns a response if the visitor has yet to create or choose an organization, or to meet its rules."""
        client, chosen = self._own_client(), self._session.organization_id if self._session else None
        is_restricted = self.claims and self.claims.restricted
        found = [] if is_restricted else (await client.organizations.list(limit=2).page()).organizations
        if not found and not is_restricted:
            return self._to_login(page="continue", prompt="select_organization")
        if chosen is None and len(found) != 1:
            return self._to_login(page="continue") if found else None
        organization = chosen or found[0].id
        try:
            await client.users.check_permissions(
                user_id, permissions=[permission], context={"organization_id": organization}
            )
        except APIError as error:
            if error.status not in (403, 404):
                raise
            if error.code in RULES:
                return self._to_login(page="continue", organization=organization) or failure(self._request, error)
        # Decision: after the loss of the chosen organization, the user chooses again, even if only one remains.
        if any(one.id != organization for one in found):
            return self._to_login(page="continue", prompt="select_organization")
        return None

    def _own_client(self) -> AsyncJanuaClient:
        """Returns `client` for the middleware's own requests. Unlike those of the application, they are never slow."""
        return self.client._with_internal(probe_group=None)

    def _to_login(self, **query: str) -> Reply | None:
        """Returns the redirect to the hosted pages, if the request is for a page."""
        request, settings = self._request, self._settings
        if not (request.is_read and request.accepts_page and request.may_start_login):
            return None
        encoded = urlencode({"returnTo": local_path(request.target, settings.origin), **query})
        return redirect(f"{settings.origin}{settings.base_path}/login?{encoded}")
