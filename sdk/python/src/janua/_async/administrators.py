"""Administrators of the console."""

from typing import Unpack

from .. import models, params
from .._wire import encode, segment
from .resource import AsyncList, AsyncResource


class AsyncAdministrators(AsyncResource):
    """The accounts of the console."""

    def list(
        self, **query: Unpack[params.AdministratorsQuery]
    ) -> AsyncList[models.Administrators, models.Administrator]:
        """List the administrators.

        `GET /admin/administrators` needs the operator token, or at least the console's role `admin`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._list(
            models.Administrators, "administrators", "/admin/administrators", encode(params.AdministratorsQuery, query)
        )

    async def invite(self, **fields: Unpack[params.InviteAdministratorRequest]) -> models.InvitedAdministrator:
        """Invite an administrator, or add roles to the account of an address.

        `POST /admin/administrators` needs the operator token, or at least the console's role `admin`.
        Raises `APIError` with `insufficient_permissions`, `mail_not_configured` or a common code.
        """
        body = encode(params.InviteAdministratorRequest, fields)
        return await self._call(models.InvitedAdministrator, "POST", "/admin/administrators", body)

    async def update(
        self, administrator_id: str, **fields: Unpack[params.UpdateAdministratorRequest]
    ) -> models.Administrator:
        """Change the name or the roles of an administrator.

        `PATCH /admin/administrators/{administratorId}` needs the operator token, or at least the console's role
        `admin`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `last_owner`, `precondition_failed` or
        a common code.
        """
        body = encode(params.UpdateAdministratorRequest, fields)
        return await self._call(
            models.Administrator, "PATCH", f"/admin/administrators/{segment(administrator_id)}", body
        )

    async def delete(self, administrator_id: str) -> models.RemovedAdministrator:
        """Delete the account of an administrator. The result lists the keys and tokens that remain.

        `DELETE /admin/administrators/{administratorId}` needs the operator token, or at least the console's role
        `admin`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `last_owner` or a common code.
        """
        return await self._call(
            models.RemovedAdministrator, "DELETE", f"/admin/administrators/{segment(administrator_id)}"
        )

    async def create_link(self, administrator_id: str) -> models.AdministratorLink:
        """Create a link that replaces the login methods of an administrator.

        `POST /admin/administrators/{administratorId}/link` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return await self._call(
            models.AdministratorLink, "POST", f"/admin/administrators/{segment(administrator_id)}/link"
        )

    def events(self, **fields: Unpack[params.AuditQuery]) -> AsyncList[models.AuditEvents, models.AuditEvent]:
        """Find events about administrators, tenants and the cluster, newest first.

        `POST /admin/audit/events` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._list(
            models.AuditEvents, "events", "/admin/audit/events", encode(params.AuditQuery, fields), method="POST"
        )
