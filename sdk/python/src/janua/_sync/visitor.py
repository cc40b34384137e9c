"""The sender of a request to a web application, and the guard of its routes."""

from collections.abc import Callable, Iterable
from typing import Any
from urllib.parse import urlencode

from .._sync_runtime import must_be_awaited
from .._web.caching import ResponseHeaders, forbid_caching, vary_by_cookie
from .._web.cookies import Cookie
from .._web.forbidden_page import ForbiddenPage
from .._web.messages import (
    HTML,
    RejectionError,
    Reply,
    RequestHead,
    add_challenge,
    failure,
    local_path,
    redirect,
    reject,
    reject_anonymous,
    reject_cross_origin,
)
from .._web.requirement import NOT_REQUIRED, Requirement, require_feature_name
from .._web.session_cookies import SessionCookies
from .._web.values import SessionUser, TokenSession, WebSession
from ..access_tokens import AccessToken, claims_of, covers
from ..errors import APIError, JanuaError, is_session_end
from ..models import SessionOrganization, ValidAccessKey
from ..params import EventTarget
from ..permissions import OF_SESSION, LoadedPermissions, organization_or, require_text, resource_list
from .client import JanuaClient
from .web_sessions import WebSessions

RULES = ("mfa_required", "sso_required", "reauthentication_required", "ip_not_allowed")
"""Codes with which a rule of an organization rejects a session. A hosted page repairs or explains each."""

MAX_USER_AGENT = 256
"""A visitor chooses the user agent, and must not be able to make an event too large with it."""


class Visitor:
    """The sender of one request."""

    user: SessionUser | None
    """The user, or `None` if nobody is signed in. A change that another origin requests has no user."""
    organization: SessionOrganization | None
    """The organization in which the session acts, or `None` if there is none."""
    access_token: str | None
    """Token for requests to your other servers."""
    claims: AccessToken | None
    """Claims of the access token, such as `organization_id` and `roles`."""
    _client: JanuaClient | None
    _session: WebSession | None

    def __init__(
        self,
        sessions: WebSessions,
        request: RequestHead,
        cookies: SessionCookies,
        session: WebSession | None = None,
        error: JanuaError | None = None,
        access_key: ValidAccessKey | None = None,
        token_fault: str = "The access token is no longer valid.",
    ) -> None:
        self._sessions = sessions
        self._settings = sessions._settings
        self._request = request
        self._cookies = cookies
        self._token_fault = token_fault
        """Message of the 401 for a bearer token that has no user."""
        self._rejection_class: Callable[[Reply], Exception] = RejectionError
        """The exception of a guard. A middleware replaces it with one that its framework handles."""
        self._rejection: Reply | None = None
        self.access_key = access_key
        """The valid access key in `Authorization`. The visitor then has neither `user` nor `claims`."""
        self.error = error
        """Failure of a necessary refresh or check. The visitor then has no `user`, but keeps the cookie."""
        self._set_session(session)

    @property
    def client(self) -> JanuaClient:
        """Client with the user's rights and rate limit, in the chosen organization, from the visitor's IP address."""
        self._client = self._client or self._sessions.client_of(self._session, self._request.ip_address)
        return self._client

    @must_be_awaited
    def has(self, permission: str, *, organization_id: str = OF_SESSION, resource_id: str | None = None) -> bool:
        """True if the user or access key has a permission, by default in the organization of the session.

        Only another organization or a resource needs a request. For many resources, use `load_permissions`.

        Raises `ValueError` for an empty argument, and `JanuaError` if that request fails.

        Invariant: without `organization_id`, the result is false if the visitor has no organization. The application
        filters its data by that organization, and would otherwise run its query with `None`.
        """
        require_text("permission", permission)
        if resource_id is None and organization_or(organization_id, self._organization_id) == self._organization_id:
            return covers(self._permissions, permission)
        resource_ids = [] if resource_id is None else [resource_id]
        loaded = self.load_permissions(organization_id=organization_id, resource_ids=resource_ids)
        return loaded.has(permission, resource_id)

    def has_feature(self, name: str) -> bool:
        """True if the organization of the user or access key has a feature, such as `app:reports`. It needs no request.

        Raises `ValueError` for a name that no feature can have.
        """
        require_feature_name(name)
        holder = self.access_key or self.organization
        return holder is not None and name in holder.features

    @must_be_awaited
    def load_permissions(
        self, *, organization_id: str = OF_SESSION, resource_ids: Iterable[str] = ()
    ) -> LoadedPermissions:
        """Loads the visitor's permissions in an organization and for resources, with one request for each 200.

        The result is empty if nobody is signed in, and if the organization rejects the session.

        Raises `ValueError` for an empty argument, and `JanuaError` if the request fails.
        """
        organization, resources = organization_or(organization_id, self._organization_id), resource_list(resource_ids)
        if self.user and organization:
            return self._own_client()._load_permissions(self.user.id, organization, resources)
        return LoadedPermissions(resources, self._permissions if organization == self._organization_id else [])

    @must_be_awaited
    def record_event(
        self, type: str, *, target: EventTarget | None = None, details: dict[str, Any] | None = None
    ) -> str:
        """Records an action of the user in the audit log of the session's organization. Returns the id of the event.

        `target` and `details` cannot be erased, so they should hold no personal data.

        Raises `ValueError` without a user in an organization, and `JanuaError` if the request fails. For an access key,
        use `audit.record` of a client with a key.
        """
        if not (self.user and self.organization):
            raise ValueError("record_event needs a user in an organization; add a guard")
        recorded = self.client.audit.record(
            self.organization.id,
            events=[
                {
                    "type": type,
                    "user_id": self.user.id,
                    "target": target,
                    "details": details,
                    "ip_address": self._request.ip_address,
                    "user_agent": self._request.headers.get("user-agent", "")[:MAX_USER_AGENT] or None,
                }
            ],
        )
        return recorded.events[0].id

    @must_be_awaited
    def guard(self, *permissions: str, group: str = NOT_REQUIRED, feature: str = NOT_REQUIRED) -> None:
        """Ends the request, unless the visitor has all permissions, is in the tenant's group, and has the feature.

        It raises an exception, and the middleware sends the response: a redirect to the login or to the step of an
        organization for a page, 401, 403 or 503. It also rejects changes that a page of another origin requests.
        Catching the exception admits nobody: the response then replaces that of the route.

        An access key needs a guard with a permission, unless `allow_access_keys` is set, and is in no group.

        The last check may be older than a new right. The guard therefore repeats it before a 403, which updates
        `claims`.

        Raises `ValueError` for `None`, an empty argument, or a name that no feature can have.
        """
        try:
            required = Requirement.of(permissions, group, feature)
        except TypeError, ValueError:
            # An `except` for other errors must not switch the guard off.
            self._rejection = reject(self._request, 500, "internal_error", "A guard has an invalid argument.")
            raise
        self._enforce(required)

    def prepare_response(self, headers: ResponseHeaders) -> list[Cookie]:
        """Sets a response's headers for caches, and returns the cookies to add. The middleware calls it."""
        cookies = self._cookies.changes(headers.items())
        has_bearer = self._request.bearer is not None
        if cookies or has_bearer or (self.user and not headers.get("Cache-Control")):
            forbid_caching(headers)
        if cookies or has_bearer or self.user:
            vary_by_cookie(headers)
        return cookies

    def _rejection_in_place_of(self, status: int) -> Reply | None:
        """Returns the response of a guard if the application has answered with a success, a redirect or 500.

        Invariant: the guard's rejection replaces such a response. Otherwise a broad `except` in the handler could catch
        the rejection, and send the protected page anyway.
        """
        return self._rejection if status < 400 or status == 500 else None

    def _enforce(self, required: Requirement) -> None:
        """Raises the rejection of a visitor who does not meet a requirement."""
        request = self._request
        reply = self._guard_key(required) if request.access_key else self._guard_session(required)
        if reply is None:
            return
        self._rejection = reply
        add_challenge(request, reply)
        if reply.status == 403 and request.accepts_page:
            reply.body = self._forbidden_page(reply)
            reply.media_type = HTML
        raise self._rejection_class(reply)

    def _forbidden_page(self, rejection: Reply) -> str:
        if self._settings.forbidden_page:
            return self._settings.forbidden_page(self)
        # A restricted session has only one organization.
        can_switch = self.organization is not None and not (self.claims and self.claims.restricted)
        page = ForbiddenPage(
            branding=self._sessions.branding(),
            user=self.user,
            organization=self.organization,
            logout_url=self._url_of("logout") if self._request.bearer is None else None,
            switch_url=self._url_of("login", page="continue", prompt="select_organization") if can_switch else None,
        )
        return page.render(rejection)

    def _guard_session(self, required: Requirement) -> Reply | None:
        request = self._request
        # A browser adds no bearer token by itself, so other origins are no risk.
        if request.bearer is None and (rejection := reject_cross_origin(request, self._settings.origin)):
            return rejection
        if self.error:
            return failure(request, self.error)
        try:
            if self._reject_missing(required):
                self._check_early(required.group)
            if self.user is None:
                return self._reject_without_user()
            rejection = self._reject_missing(required)
            # No organization helps a user who is not in the group.
            if rejection and self.organization is None and self._is_in(required.group):
                return self._to_open_step(self.user.id) or rejection
            return rejection
        except JanuaError as error:
            return (self._to_login() if is_session_end(error) else None) or failure(request, error)

    def _guard_key(self, required: Requirement) -> Reply | None:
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
        # Decision: an organization's key passes only a route that names a permission. Otherwise a key with a single
        # permission could call every route that only requires a login.
        is_unlimited = self._settings.allow_access_keys and not self.access_key.organization_id
        if required.group or not (required.permissions or is_unlimited):
            return reject(request, 403, "insufficient_permissions", "This route needs a login.")
        return self._reject_missing(required)

    def _reject_without_user(self) -> Reply:
        if self._request.bearer is not None:
            return reject(self._request, 401, "invalid_token", self._token_fault)
        return self._to_login() or reject_anonymous(self._request)

    def _reject_missing(self, required: Requirement) -> Reply | None:
        """Returns the 403 for the first condition that the last check does not show. It says what to do."""
        if not self._is_in(required.group):
            message = f"This page is for members of the group {required.group}. Ask your administrator for access."
            return reject(self._request, 403, "insufficient_permissions", message)
        for permission in required.permissions:
            if not covers(self._permissions, permission):
                return reject(self._request, 403, "insufficient_permissions", self._explain_permission(permission))
        if required.feature and not self.has_feature(required.feature):
            return reject(self._request, 403, "feature_not_enabled", self._explain_feature(required.feature))
        return None

    def _explain_permission(self, permission: str) -> str:
        if self.access_key:
            return f"The access key needs the permission {permission}."
        if self.organization is None:
            return f"Choose an organization first. You need the permission {permission}."
        return f"You need the permission {permission}. Ask an administrator of {self.organization.name} for access."

    def _explain_feature(self, feature: str) -> str:
        if self.access_key or self.organization:
            return f"Your plan does not include this feature ({feature})."
        return f"Choose an organization first. It needs the feature {feature}."

    def _is_in(self, group: str | None) -> bool:
        """True if no group is required, or if the last check has found the user in it."""
        rights = self._session.rights if self._session else None
        return group is None or (rights is not None and rights.groups.get(group, False))

    def _set_session(self, session: WebSession | None) -> None:
        rights = session.rights if session else None
        self._session = session
        self._client = None
        # Copies, because the requests of a session share the cached rights.
        self.user = rights.user.model_copy() if rights else None
        self.organization = rights.organization.model_copy(deep=True) if rights and rights.organization else None
        self.access_token = rights.access_token if rights else None
        # This token came from Janua, directly or in an authenticated cookie. It is never the one in `Authorization`.
        self.claims = AccessToken.of(claims_of(rights.access_token)) if rights else None
        holder = self.access_key or self.claims
        self._organization_id = holder.organization_id if holder else None
        self._permissions = (holder.permissions if holder else None) or (rights.omitted_permissions if rights else [])

    def _check_early(self, group: str | None) -> None:
        session, address = self._session, self._request.ip_address
        if isinstance(session, TokenSession):
            self._set_session(self._sessions.check_early(session, address, group))
        elif session:
            checked = self._sessions.check_early(session, address, group)
            self._set_session(checked)
            self._cookies.update(checked)

    def _view(self, account_url: str) -> dict[str, Any]:
        """Returns the session as the custom elements show it. It contains no token."""
        if self._session is None or self.user is None:
            return {"user": None}
        # After a failed check, the user stays signed in, without the lists.
        overview = self._session.check.overview if self._session.check else None
        listed = {one.id: one.model_dump(exclude_none=True) for one in overview.organizations} if overview else {}
        absent = {name for name in ("username", "avatar") if not getattr(self.user, name)}
        return {
            "user": self.user.model_dump(by_alias=True, exclude=absent),
            "organization": listed.get(self.organization.id) if self.organization else None,
            "organizations": list(listed.values()) if overview else None,
            **({"canCreateOrganization": False} if overview and not overview.can_create_organization else {}),
            "permissions": self._permissions,
            "invitationCount": overview.invitation_count if overview else 0,
            "accountUrl": account_url,
        }

    def _to_open_step(self, user_id: str) -> Reply | None:
        """Returns a response if the visitor has yet to create or choose an organization, or to meet its rules."""
        client, chosen = self._own_client(), self._session.organization_id if self._session else None
        is_restricted = self.claims and self.claims.restricted
        found = [] if is_restricted else (client.organizations.list(limit=2).page()).organizations
        if not found and not is_restricted:
            return self._to_login(page="continue", prompt="select_organization")
        if chosen is None and len(found) != 1:
            return self._to_login(page="continue") if found else None
        organization = chosen or found[0].id
        try:
            # Only the error matters: it names the rule that rejects the session.
            client.users.list_permissions(user_id, organization_id=organization)
        except APIError as error:
            if error.status not in (403, 404):
                raise
            if error.code in RULES:
                return self._to_login(page="continue", organization=organization) or failure(self._request, error)
        # Decision: after losing the chosen organization, the user chooses again, even if only one remains. Otherwise
        # they could enter data for one customer into another without noticing.
        if any(one.id != organization for one in found):
            return self._to_login(page="continue", prompt="select_organization")
        return None

    def _own_client(self) -> JanuaClient:
        """Returns `client` for the middleware's own requests. Unlike those of the application, they are never slow."""
        return self.client._with_internal(probe_group=None)

    def _to_login(self, **query: str) -> Reply | None:
        """Returns the redirect to the hosted pages, if the request is for a page."""
        request = self._request
        if not (request.is_read and request.accepts_page and request.may_start_login):
            return None
        return redirect(self._url_of("login", **query))

    def _url_of(self, route: str, **query: str) -> str:
        """Returns the URL of a route of the middleware, which returns to the requested page."""
        settings = self._settings
        # The browser returns with a `GET`, which the target of a form may not serve.
        return_to = local_path(self._request.target, settings.origin) if self._request.is_read else "/"
        return f"{settings.origin}{settings.base_path}/{route}?{urlencode({'returnTo': return_to, **query})}"
