"""Users of the tenant."""

import json
from collections.abc import Iterable
from typing import Unpack

from .. import models, params
from .._requests import Request
from .._wire import encode, segment
from .me import AsyncCurrentUser
from .oauth_clients import AsyncGrants
from .resource import AsyncList, AsyncResource
from .transport import AsyncTransport


class AsyncUsers(AsyncResource):
    """Users of the tenant, for servers with a secret key."""

    def __init__(self, transport: AsyncTransport) -> None:
        super().__init__(transport)
        self.me = AsyncCurrentUser(transport)
        self.grants = AsyncGrants(transport)

    def list(self, **query: Unpack[params.UsersQuery]) -> AsyncList[models.Users, models.ManagedUser]:
        """List or search users, ordered by creation time.

        `GET /users` needs the permission `users:read`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._list(models.Users, "users", "/users", encode(params.UsersQuery, query))

    async def create(self, **fields: Unpack[params.CreateUserRequest]) -> models.ManagedUser:
        """Create a user.

        `POST /users` needs the permission `users:write`.
        Raises `APIError` with `insufficient_permissions`, `email_already_exists`, `identifier_taken`,
        `mail_not_configured`, `username_taken`, `password_breached`, `weak_password` or a common code.
        """
        return await self._call(models.ManagedUser, "POST", "/users", encode(params.CreateUserRequest, fields))

    async def get(self, user_id: str) -> models.ManagedUser:
        """Get a user.

        `GET /users/{userId}` needs the permission `users:read`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return await self._call(models.ManagedUser, "GET", f"/users/{segment(user_id)}")

    async def update(self, user_id: str, **fields: Unpack[params.UpdateUserRequest]) -> models.ManagedUser:
        """Update a user; a new password ends all sessions.

        `PATCH /users/{userId}` needs the permission `users:write`.
        Raises `APIError` with `insufficient_permissions`, `managed_by_directory`, `resource_not_found`,
        `email_already_exists`, `identifier_taken`, `username_taken`, `password_breached`, `weak_password` or a common
        code.
        """
        return await self._call(
            models.ManagedUser, "PATCH", f"/users/{segment(user_id)}", encode(params.UpdateUserRequest, fields)
        )

    async def upload_avatar(self, user_id: str, **fields: Unpack[params.UploadPictureRequest]) -> models.ManagedUser:
        """Upload the picture of a user: a PNG, JPEG or WebP file of at most 32 KiB, in Base64.

        `PUT /users/{userId}/avatar` needs the permission `users:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        body = encode(params.UploadPictureRequest, fields)
        return await self._call(models.ManagedUser, "PUT", f"/users/{segment(user_id)}/avatar", body)

    async def delete_avatar(self, user_id: str) -> models.ManagedUser:
        """Remove the picture of a user.

        `DELETE /users/{userId}/avatar` needs the permission `users:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return await self._call(models.ManagedUser, "DELETE", f"/users/{segment(user_id)}/avatar")

    async def delete(self, user_id: str) -> None:
        """Delete a user and all personal data.

        `DELETE /users/{userId}` needs the permission `users:delete`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `last_owner` or a common code.
        """
        await self._run("DELETE", f"/users/{segment(user_id)}")

    async def suspend(self, user_id: str) -> models.ManagedUser:
        """Suspend a user and end all sessions.

        `POST /users/{userId}/suspend` needs the permission `users:support`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return await self._call(models.ManagedUser, "POST", f"/users/{segment(user_id)}/suspend")

    async def reactivate(self, user_id: str) -> models.ManagedUser:
        """Reactivate a suspended user.

        `POST /users/{userId}/reactivate` needs the permission `users:support`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `member_limit_reached` or a common
        code.
        """
        return await self._call(models.ManagedUser, "POST", f"/users/{segment(user_id)}/reactivate")

    async def impersonate(
        self, user_id: str, **fields: Unpack[params.ImpersonationRequest]
    ) -> models.ImpersonationLink:
        """Create a link that starts a session as the user. It works once, within 60 seconds.

        `POST /users/{userId}/impersonations` needs the permission `users:impersonate`.
        Raises `APIError` with `approval_required`, `insufficient_permissions`, `resource_not_found` or a common code.
        """
        body = encode(params.ImpersonationRequest, fields)
        return await self._call(models.ImpersonationLink, "POST", f"/users/{segment(user_id)}/impersonations", body)

    async def unlock(self, user_id: str) -> models.ManagedUser:
        """Unlock a user after failed logins.

        `POST /users/{userId}/unlock` needs the permission `users:support`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return await self._call(models.ManagedUser, "POST", f"/users/{segment(user_id)}/unlock")

    async def reset_mfa(self, user_id: str) -> models.ManagedUser:
        """Remove the authenticator app, backup codes and passkeys of a user, and end all sessions.

        `DELETE /users/{userId}/mfa` needs the permission `users:support`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return await self._call(models.ManagedUser, "DELETE", f"/users/{segment(user_id)}/mfa")

    async def reset(self, user_id: str) -> models.ManagedUser:
        """End all login methods, second factors, sessions and grants of a user, and all that the user has issued.

        `POST /users/{userId}/reset` needs the permission `users:write`.
        Raises `APIError` with `insufficient_permissions`, `managed_by_directory`, `resource_not_found` or a common
        code.
        """
        return await self._call(models.ManagedUser, "POST", f"/users/{segment(user_id)}/reset")

    def sessions(
        self, user_id: str, **query: Unpack[params.SessionsQuery]
    ) -> AsyncList[models.Sessions, models.Session]:
        """List the sessions of a user.

        `GET /users/{userId}/sessions` needs the permission `users:read`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        path = f"/users/{segment(user_id)}/sessions"
        return self._list(models.Sessions, "sessions", path, encode(params.SessionsQuery, query))

    async def revoke_sessions(self, user_id: str) -> models.Revoked:
        """Revoke all sessions of a user.

        `DELETE /users/{userId}/sessions` needs the permission `users:support`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return await self._call(models.Revoked, "DELETE", f"/users/{segment(user_id)}/sessions")

    async def revoke_session(self, user_id: str, session_id: str) -> None:
        """Revoke one session of a user.

        `DELETE /users/{userId}/sessions/{sessionId}` needs the permission `users:support`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        await self._run("DELETE", f"/users/{segment(user_id)}/sessions/{segment(session_id)}")

    async def check_login(self, user_id: str, **query: Unpack[params.LoginCheckQuery]) -> models.LoginCheck:
        """List the rules that refuse a login of the user; `client_id` adds those of an application.

        `GET /users/{userId}/login-check` needs the permission `users:read`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        path = f"/users/{segment(user_id)}/login-check"
        return await self._call(models.LoginCheck, "GET", path, query=encode(params.LoginCheckQuery, query))

    async def export(self, user_id: str, **query: Unpack[params.ExportQuery]) -> models.Exported:
        """Export all data about a user.

        `GET /users/{userId}/export` needs the permission `users:support`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        path = f"/users/{segment(user_id)}/export"
        return await self._call(models.Exported, "GET", path, query=encode(params.ExportQuery, query))

    def applications(
        self, user_id: str, **query: Unpack[params.ApplicationsQuery]
    ) -> AsyncList[models.UserApplications, models.UserApplication]:
        """List the applications, each with the rules by which it refuses the user.

        `GET /users/{userId}/applications` needs the permission `users:read`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        path = f"/users/{segment(user_id)}/applications"
        return self._list(models.UserApplications, "applications", path, encode(params.ApplicationsQuery, query))

    async def overview(self, user_id: str) -> models.UserOverview:
        """Get a user with login methods, sessions, organizations and the last failed login.

        `GET /users/{userId}/overview` needs the permission `users:read`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return await self._call(models.UserOverview, "GET", f"/users/{segment(user_id)}/overview")

    async def mfa(self, user_id: str) -> models.SecondFactorStatus:
        """Get the second factors of a user.

        `GET /users/{userId}/mfa` needs the permission `users:read`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return await self._call(models.SecondFactorStatus, "GET", f"/users/{segment(user_id)}/mfa")

    def passkeys(self, user_id: str) -> AsyncList[models.Passkeys, models.Passkey]:
        """List the passkeys of a user.

        `GET /users/{userId}/passkeys` needs the permission `users:read`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return self._list(models.Passkeys, "passkeys", f"/users/{segment(user_id)}/passkeys")

    async def delete_passkey(self, user_id: str, credential_id: str) -> None:
        """Remove a passkey of a user, unless it is the last login method.

        `DELETE /users/{userId}/passkeys/{credentialId}` needs the permission `users:support`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        await self._run("DELETE", f"/users/{segment(user_id)}/passkeys/{segment(credential_id)}")

    def identities(self, user_id: str) -> AsyncList[models.IdentityList, models.LinkedIdentity]:
        """List the linked provider accounts of a user.

        `GET /users/{userId}/identities` needs the permission `users:read`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return self._list(models.IdentityList, "identities", f"/users/{segment(user_id)}/identities")

    async def provider_token(self, user_id: str, provider: str) -> models.ProviderToken:
        """Get a user's access token for the API of a provider.

        `GET /users/{userId}/identities/{provider}/token` needs the permission `provider_tokens:read`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `reauthorization_required` or a common
        code.
        """
        path = f"/users/{segment(user_id)}/identities/{segment(provider)}/token"
        return await self._call(models.ProviderToken, "GET", path)

    async def unlink_identity(self, user_id: str, provider: str) -> None:
        """Unlink a provider account of a user, unless it is the last login method.

        `DELETE /users/{userId}/identities/{provider}` needs the permission `users:support`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        await self._run("DELETE", f"/users/{segment(user_id)}/identities/{segment(provider)}")

    def organizations(
        self, user_id: str, **query: Unpack[params.SessionsQuery]
    ) -> AsyncList[models.Organizations, models.OrganizationSummary]:
        """List the organizations of a user.

        `GET /users/{userId}/organizations` needs the permission `users:read`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        path = f"/users/{segment(user_id)}/organizations"
        return self._list(models.Organizations, "organizations", path, encode(params.SessionsQuery, query))

    async def send_mail(self, user_id: str, **fields: Unpack[params.SendMailRequest]) -> None:
        """Send a password reset, a verification or a magic link to a user.

        `POST /users/{userId}/mails` needs the permission `users:support`.
        Raises `APIError` with `insufficient_permissions`, `login_method_disabled`, `managed_by_directory`,
        `resource_not_found`, `mail_not_configured` or a common code.
        """
        await self._run("POST", f"/users/{segment(user_id)}/mails", encode(params.SendMailRequest, fields))

    async def send_welcome(self, user_id: str) -> None:
        """Send a welcome mail, whose link sets a password within seven days.

        `POST /users/{userId}/welcome` needs the permission `users:write`.
        Raises `APIError` with `insufficient_permissions`, `managed_by_directory`, `resource_not_found`,
        `mail_not_configured` or a common code.
        """
        await self._run("POST", f"/users/{segment(user_id)}/welcome")

    async def create_password_link(self, user_id: str) -> models.PasswordLink:
        """Create a link with which a user sets a password. No mail is sent.

        `POST /users/{userId}/password-link` needs the permission `users:write`.
        Raises `APIError` with `insufficient_permissions`, `login_method_disabled`, `managed_by_directory`,
        `resource_not_found` or a common code.
        """
        return await self._call(models.PasswordLink, "POST", f"/users/{segment(user_id)}/password-link")

    def groups(
        self, user_id: str, **query: Unpack[params.UserGroupsQuery]
    ) -> AsyncList[models.UserGroups, models.Group]:
        """List the groups of a user. They grant access only while `effective` of the page is true.

        `GET /users/{userId}/groups` needs the permission `groups:read`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        path = f"/users/{segment(user_id)}/groups"
        return self._list(models.UserGroups, "groups", path, encode(params.UserGroupsQuery, query))

    async def check_permissions(
        self, user_id: str, **fields: Unpack[params.CheckPermissionsRequest]
    ) -> models.CheckedPermissions:
        """Check permissions of the current user, or of another one with `users:read`.

        `POST /users/{userId}/permissions/check` needs the access token of a session, or a secret key with the
        permission `users:read`.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        return await self._call(
            models.CheckedPermissions,
            "POST",
            f"/users/{segment(user_id)}/permissions/check",
            encode(params.CheckPermissionsRequest, fields),
        )

    async def list_permissions(
        self, user_id: str, **fields: Unpack[params.ListPermissionsRequest]
    ) -> models.UserPermissions:
        """List the permissions of the current user, or of another one with `users:read`.

        `POST /users/{userId}/permissions/list` needs the access token of a session, or a secret key with the permission
        `users:read`.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        body = encode(params.ListPermissionsRequest, fields)
        return await self._call(models.UserPermissions, "POST", f"/users/{segment(user_id)}/permissions/list", body)

    async def import_users(
        self, users: Iterable[params.ImportLine], **query: Unpack[params.ImportQuery]
    ) -> models.Imported:
        """Import or update users of another system, with their password hashes.

        `POST /users/import` needs the permission `users:write`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        lines = [json.dumps(encode(params.ImportLine, user)) for user in users]
        headers = {"Content-Type": "application/x-ndjson"}
        content, options = "\n".join(lines).encode(), encode(params.ImportQuery, query)
        request = Request("POST", "/users/import", query=options, content=content, headers=headers)
        response = await self._transport.send(request)
        return models.Imported.model_validate(response.json()["data"])
