"""Single sign-on and provisioning of an organization."""

from typing import Unpack

from .. import models, params
from .._wire import encode, segment
from .resource import AsyncList, AsyncResource


class AsyncConnections(AsyncResource):
    """Connections to an organization's identity providers."""

    def list(
        self, organization_id: str, **query: Unpack[params.ConnectionsQuery]
    ) -> AsyncList[models.Connections, models.Connection]:
        """List the connections of an organization to its identity providers.

        `GET /organizations/{orgId}/connections` needs the permission `settings:read` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        return self._list(
            models.Connections,
            "connections",
            f"/organizations/{segment(organization_id)}/connections",
            encode(params.ConnectionsQuery, query),
        )

    async def create(self, organization_id: str, **fields: Unpack[params.ConnectionRequest]) -> models.Connection:
        """Connect an identity provider. Register `redirect_uri` (OIDC) or `sp_metadata_url` (SAML) there.

        `POST /organizations/{orgId}/connections` needs the permission `settings:write` in the organization.
        Raises `APIError` with `email_not_verified`, `feature_not_enabled`, `insufficient_permissions`,
        `ip_not_allowed`, `mfa_required`, `sso_required`, `organization_not_found`, `resource_not_found` or a common
        code.
        """
        return await self._call(
            models.Connection,
            "POST",
            f"/organizations/{segment(organization_id)}/connections",
            encode(params.ConnectionRequest, fields),
        )

    async def get(self, organization_id: str, connection_id: str) -> models.Connection:
        """Get a connection.

        `GET /organizations/{orgId}/connections/{connectionId}` needs the permission `settings:read` in the
        organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        return await self._call(
            models.Connection, "GET", f"/organizations/{segment(organization_id)}/connections/{segment(connection_id)}"
        )

    async def update(
        self, organization_id: str, connection_id: str, **fields: Unpack[params.ConnectionRequest]
    ) -> models.Connection:
        """Change a connection; absent fields stay unchanged.

        `PATCH /organizations/{orgId}/connections/{connectionId}` needs the permission `settings:write` in the
        organization.
        Raises `APIError` with `email_not_verified`, `feature_not_enabled`, `insufficient_permissions`,
        `ip_not_allowed`, `mfa_required`, `sso_required`, `organization_not_found`, `resource_not_found` or a common
        code.
        """
        return await self._call(
            models.Connection,
            "PATCH",
            f"/organizations/{segment(organization_id)}/connections/{segment(connection_id)}",
            encode(params.ConnectionRequest, fields),
        )

    async def delete(self, organization_id: str, connection_id: str) -> None:
        """Delete a connection; users can no longer sign in with it.

        `DELETE /organizations/{orgId}/connections/{connectionId}` needs the permission `settings:write` in the
        organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        await self._run("DELETE", f"/organizations/{segment(organization_id)}/connections/{segment(connection_id)}")


class AsyncDomains(AsyncResource):
    """Domains of an organization."""

    def list(
        self, organization_id: str, **query: Unpack[params.DomainsQuery]
    ) -> AsyncList[models.Domains, models.Domain]:
        """List the domains of an organization.

        `GET /organizations/{orgId}/domains` needs the permission `settings:read` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        return self._list(
            models.Domains,
            "domains",
            f"/organizations/{segment(organization_id)}/domains",
            encode(params.DomainsQuery, query),
        )

    async def add(self, organization_id: str, **fields: Unpack[params.DomainRequest]) -> models.Domain:
        """Add a domain; create the TXT record of the response, then verify it.

        `POST /organizations/{orgId}/domains` needs the permission `settings:write` in the organization.
        Raises `APIError` with `email_not_verified`, `feature_not_enabled`, `insufficient_permissions`,
        `ip_not_allowed`, `mfa_required`, `sso_required`, `organization_not_found`, `resource_not_found`, `domain_taken`
        or a common code.
        """
        return await self._call(
            models.Domain,
            "POST",
            f"/organizations/{segment(organization_id)}/domains",
            encode(params.DomainRequest, fields),
        )

    async def verify(self, organization_id: str, domain: str) -> models.Domain:
        """Look up the TXT record of a domain, which proves that the organization owns it.

        `POST /organizations/{orgId}/domains/{domain}/verify` needs the permission `settings:write` in the organization.
        Raises `APIError` with `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
        `sso_required`, `organization_not_found`, `resource_not_found`, `domain_taken`, `domain_not_verified` or a
        common code.
        """
        return await self._call(
            models.Domain, "POST", f"/organizations/{segment(organization_id)}/domains/{segment(domain)}/verify"
        )

    async def update(
        self, organization_id: str, domain: str, **fields: Unpack[params.UpdateDomainRequest]
    ) -> models.Domain:
        """Turn joining by a verified domain on or off.

        `PATCH /organizations/{orgId}/domains/{domain}` needs the permission `settings:write` in the organization.
        Raises `APIError` with `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
        `sso_required`, `organization_not_found`, `resource_not_found`, `domain_not_verified` or a common code.
        """
        return await self._call(
            models.Domain,
            "PATCH",
            f"/organizations/{segment(organization_id)}/domains/{segment(domain)}",
            encode(params.UpdateDomainRequest, fields),
        )

    async def remove(self, organization_id: str, domain: str, *, force: bool = False) -> None:
        """Remove a domain from an organization.

        `DELETE /organizations/{orgId}/domains/{domain}` needs the permission `settings:write` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found`, `domain_in_use` or a common code.
        """
        path = f"/organizations/{segment(organization_id)}/domains/{segment(domain)}"
        await self._run("DELETE", path, query={"force": force})


class AsyncRoleMappings(AsyncResource):
    """The roles that an organization gives through single sign-on and its directory."""

    async def get(self, organization_id: str) -> models.RoleMapping:
        """Get the default role, and the role of each mapped group.

        `GET /organizations/{orgId}/role-mapping` needs the permission `settings:read` in the organization.
        Raises `APIError` with `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
        `sso_required`, `organization_not_found`, `resource_not_found` or a common code.
        """
        return await self._call(models.RoleMapping, "GET", f"/organizations/{segment(organization_id)}/role-mapping")

    async def set(self, organization_id: str, **fields: Unpack[params.RoleMappingRequest]) -> models.RoleMapping:
        """Replace the mapping.

        With an entry in `groups`, the groups decide the roles of members who use single sign-on or come from the
        directory. These members lose their other roles and direct permissions, unless they are owners.

        `PUT /organizations/{orgId}/role-mapping` needs the permission `settings:write` in the organization.
        Raises `APIError` with `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
        `sso_required`, `organization_not_found`, `resource_not_found`, `precondition_failed` or a common code.
        """
        return await self._call(
            models.RoleMapping,
            "PUT",
            f"/organizations/{segment(organization_id)}/role-mapping",
            encode(params.RoleMappingRequest, fields),
        )


class AsyncSetupLinks(AsyncResource):
    """Links by which a customer sets up single sign-on."""

    async def create(self, organization_id: str, **fields: Unpack[params.SetupLinkRequest]) -> models.SetupLink:
        """Create a link by which a customer verifies a domain and connects an identity provider.

        `POST /organizations/{orgId}/setup-links` needs the permission `settings:write` in the organization.
        Raises `APIError` with `email_not_verified`, `feature_not_enabled`, `insufficient_permissions`,
        `ip_not_allowed`, `mfa_required`, `sso_required`, `organization_not_found`, `resource_not_found` or a common
        code.
        """
        return await self._call(
            models.SetupLink,
            "POST",
            f"/organizations/{segment(organization_id)}/setup-links",
            encode(params.SetupLinkRequest, fields),
        )

    async def revoke(self, organization_id: str) -> None:
        """Revoke all setup links of an organization.

        `DELETE /organizations/{orgId}/setup-links` needs the permission `settings:write` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        await self._run("DELETE", f"/organizations/{segment(organization_id)}/setup-links")


class AsyncScimTokens(AsyncResource):
    """Tokens for the directory of an organization."""

    async def create(self, organization_id: str, **fields: Unpack[params.IssueScimTokenRequest]) -> models.NewScimToken:
        """Issue a SCIM token, which is returned only once; the present one remains valid for a day.

        `POST /organizations/{orgId}/scim/token` needs the permission `scim:write` in the organization.
        Raises `APIError` with `email_not_verified`, `feature_not_enabled`, `insufficient_permissions`,
        `ip_not_allowed`, `mfa_required`, `sso_required`, `organization_not_found`, `resource_not_found` or a common
        code.
        """
        return await self._call(
            models.NewScimToken,
            "POST",
            f"/organizations/{segment(organization_id)}/scim/token",
            encode(params.IssueScimTokenRequest, fields),
        )

    async def revoke(self, organization_id: str) -> None:
        """Revoke the SCIM tokens of an organization.

        `DELETE /organizations/{orgId}/scim/token` needs the permission `scim:write` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        await self._run("DELETE", f"/organizations/{segment(organization_id)}/scim/token")
