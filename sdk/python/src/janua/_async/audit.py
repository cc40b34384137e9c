"""Audit log."""

from collections.abc import AsyncIterator
from typing import Unpack

from .. import models, params
from .._requests import Request
from .._wire import encode, segment
from .resource import AsyncList, AsyncResource


class AsyncAudit(AsyncResource):
    """Audit log of the tenant or of an organization."""

    def list(self, **fields: Unpack[params.AuditQuery]) -> AsyncList[models.AuditEvents, models.AuditEvent]:
        """Find events in the audit log, newest first.

        `POST /audit/events` needs the permission `audit:read`, in the tenant or in the selected organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found` or a common code.
        """
        return self._list(
            models.AuditEvents, "events", "/audit/events", encode(params.AuditQuery, fields), method="POST"
        )

    async def record(self, organization_id: str, **fields: Unpack[params.RecordEventsRequest]) -> models.RecordedEvents:
        """Record 1 to 100 events of your product in the log of an organization, all or none.

        `POST /organizations/{orgId}/events` needs the permission `audit:write`.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        return await self._call(
            models.RecordedEvents,
            "POST",
            f"/organizations/{segment(organization_id)}/events",
            encode(params.RecordEventsRequest, fields),
        )

    def export(self) -> AsyncIterator[str]:
        """Export the audit log, one JSON object per line; `janua audit verify` verifies it.

        `GET /audit/export` needs the permission `audit:read`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._transport.lines(Request("GET", "/audit/export", is_stream=True))

    async def verify(self) -> models.AuditVerification:
        """Verify the hash chain of the audit log.

        `GET /audit/verify` needs the permission `audit:read`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return await self._call(models.AuditVerification, "GET", "/audit/verify")

    async def head(self) -> models.AuditHead:
        """Get the signed end of the audit log.

        `GET /audit/head` needs the permission `audit:read`, in the tenant or in the selected organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found` or a common code.
        """
        return await self._call(models.AuditHead, "GET", "/audit/head")

    async def proof(self, **query: Unpack[params.ProofQuery]) -> models.EventProof:
        """Prove that an event is in the audit log (RFC 9162).

        `GET /audit/proof` needs the permission `audit:read`, in the tenant or in the selected organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found` or a common code.
        """
        return await self._call(models.EventProof, "GET", "/audit/proof", query=encode(params.ProofQuery, query))

    async def consistency(self, **query: Unpack[params.ConsistencyQuery]) -> models.ConsistencyProof:
        """Prove that the audit log was only appended to (RFC 9162).

        `GET /audit/consistency` needs the permission `audit:read`, in the tenant or in the selected organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found` or a common code.
        """
        return await self._call(
            models.ConsistencyProof, "GET", "/audit/consistency", query=encode(params.ConsistencyQuery, query)
        )
