"""Clients, resource servers and grants of the OpenID provider."""

from typing import Unpack

from .. import models, params
from .._wire import encode, segment
from .resource import AsyncList, AsyncResource


class AsyncClients(AsyncResource):
    """Applications of the tenant: with an SDK, OpenID Connect or forward authentication."""

    def list(self, **query: Unpack[params.ClientsQuery]) -> AsyncList[models.Clients, models.OAuthClient]:
        """List the clients.

        `GET /clients` needs the permission `clients:read`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._list(models.Clients, "clients", "/clients", encode(params.ClientsQuery, query))

    async def create(self, **fields: Unpack[params.ClientRequest]) -> models.ClientWithSecret:
        """Create a client; only this response contains its `secret`, or with `sdk` its `secret_key`.

        `POST /clients` needs the permission `clients:write`.
        Raises `APIError` with `insufficient_permissions`, `identifier_taken` or a common code.
        """
        return await self._call(models.ClientWithSecret, "POST", "/clients", encode(params.ClientRequest, fields))

    async def get(self, client_id: str) -> models.OAuthClient:
        """Get a client.

        `GET /clients/{clientId}` needs the permission `clients:read`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return await self._call(models.OAuthClient, "GET", f"/clients/{segment(client_id)}")

    async def update(self, id: str, **fields: Unpack[params.ClientRequest]) -> models.ClientWithSecret:
        """Update a client; disabling it ends all its tokens.

        `PATCH /clients/{clientId}` needs the permission `clients:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `identifier_taken`, `managed_resource`,
        `precondition_failed` or a common code.
        """
        path = f"/clients/{segment(id)}"
        return await self._call(models.ClientWithSecret, "PATCH", path, encode(params.ClientRequest, fields))

    async def delete(self, client_id: str) -> None:
        """Delete a client, and end all its tokens.

        `DELETE /clients/{clientId}` needs the permission `clients:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
        """
        await self._run("DELETE", f"/clients/{segment(client_id)}")

    async def rotate_secret(self, client_id: str) -> models.ClientSecret:
        """Replace the secret; the previous one stays valid for 24 hours.

        `POST /clients/{clientId}/rotate-secret` needs the permission `clients:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return await self._call(models.ClientSecret, "POST", f"/clients/{segment(client_id)}/rotate-secret")

    async def check_access(self, client_id: str, user_id: str) -> models.AccessCheck:
        """Check if a user may use the client, and return the reason.

        `POST /clients/{clientId}/access/check` needs the permission `clients:read`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        path = f"/clients/{segment(client_id)}/access/check"
        return await self._call(models.AccessCheck, "POST", path, {"userId": user_id})

    def grants(self, client_id: str, **query: Unpack[params.GrantsQuery]) -> AsyncList[models.Grants, models.Grant]:
        """List the grants of a client.

        `GET /clients/{clientId}/grants` needs the permission `clients:read`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        path = f"/clients/{segment(client_id)}/grants"
        return self._list(models.Grants, "grants", path, encode(params.GrantsQuery, query))


class AsyncResourceServers(AsyncResource):
    """APIs for which the provider issues access tokens."""

    def list(
        self, **query: Unpack[params.ResourceServersQuery]
    ) -> AsyncList[models.ResourceServers, models.ResourceServer]:
        """List the resource servers.

        `GET /resource-servers` needs the permission `clients:read`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        encoded = encode(params.ResourceServersQuery, query)
        return self._list(models.ResourceServers, "resource_servers", "/resource-servers", encoded)

    async def create(self, **fields: Unpack[params.CreateResourceServerRequest]) -> models.ResourceServer:
        """Create a resource server.

        `POST /resource-servers` needs the permission `clients:write`.
        Raises `APIError` with `insufficient_permissions`, `identifier_taken` or a common code.
        """
        body = encode(params.CreateResourceServerRequest, fields)
        return await self._call(models.ResourceServer, "POST", "/resource-servers", body)

    async def get(self, resource_server_id: str) -> models.ResourceServer:
        """Get a resource server.

        `GET /resource-servers/{resourceServerId}` needs the permission `clients:read`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return await self._call(models.ResourceServer, "GET", f"/resource-servers/{segment(resource_server_id)}")

    async def update(
        self, resource_server_id: str, **fields: Unpack[params.UpdateResourceServerRequest]
    ) -> models.ResourceServer:
        """Update a resource server.

        `PATCH /resource-servers/{resourceServerId}` needs the permission `clients:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
        """
        body = encode(params.UpdateResourceServerRequest, fields)
        path = f"/resource-servers/{segment(resource_server_id)}"
        return await self._call(models.ResourceServer, "PATCH", path, body)

    async def delete(self, resource_server_id: str) -> None:
        """Delete a resource server.

        `DELETE /resource-servers/{resourceServerId}` needs the permission `clients:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
        """
        await self._run("DELETE", f"/resource-servers/{segment(resource_server_id)}")


class AsyncTrustedIssuers(AsyncResource):
    """Platforms whose workloads authenticate as clients."""

    def list(
        self, **query: Unpack[params.TrustedIssuersQuery]
    ) -> AsyncList[models.TrustedIssuers, models.TrustedIssuer]:
        """List the trusted issuers.

        `GET /trusted-issuers` needs the permission `clients:read`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        encoded = encode(params.TrustedIssuersQuery, query)
        return self._list(models.TrustedIssuers, "trusted_issuers", "/trusted-issuers", encoded)

    async def create(self, **fields: Unpack[params.TrustedIssuerRequest]) -> models.TrustedIssuer:
        """Create a trusted issuer.

        `POST /trusted-issuers` needs the permission `clients:write`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        body = encode(params.TrustedIssuerRequest, fields)
        return await self._call(models.TrustedIssuer, "POST", "/trusted-issuers", body)

    async def get(self, issuer_id: str) -> models.TrustedIssuer:
        """Get a trusted issuer.

        `GET /trusted-issuers/{issuerId}` needs the permission `clients:read`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return await self._call(models.TrustedIssuer, "GET", f"/trusted-issuers/{segment(issuer_id)}")

    async def update(self, issuer_id: str, **fields: Unpack[params.TrustedIssuerRequest]) -> models.TrustedIssuer:
        """Update a trusted issuer.

        `PATCH /trusted-issuers/{issuerId}` needs the permission `clients:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
        """
        body = encode(params.TrustedIssuerRequest, fields)
        path = f"/trusted-issuers/{segment(issuer_id)}"
        return await self._call(models.TrustedIssuer, "PATCH", path, body)

    async def delete(self, issuer_id: str) -> None:
        """Delete a trusted issuer, and end the tokens of its clients.

        `DELETE /trusted-issuers/{issuerId}` needs the permission `clients:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
        """
        await self._run("DELETE", f"/trusted-issuers/{segment(issuer_id)}")


class AsyncClaims(AsyncResource):
    """Custom claims. Clients, resource servers and the setting `tokens.claims` define them."""

    async def preview(self, **fields: Unpack[params.PreviewClaimsRequest]) -> models.ClaimsPreview:
        """Evaluate claims for a user, without saving them.

        `POST /claims/preview` needs the permission `users:read`.
        Raises `APIError` with `insufficient_permissions`, `organization_not_found` or a common code.
        """
        body = encode(params.PreviewClaimsRequest, fields)
        return await self._call(models.ClaimsPreview, "POST", "/claims/preview", body)


class AsyncGrants(AsyncResource):
    """The clients that a user has authorized, for servers with a secret key."""

    def list(self, user_id: str, **query: Unpack[params.GrantsQuery]) -> AsyncList[models.Grants, models.Grant]:
        """List the grants of a user.

        `GET /users/{userId}/grants` needs the permission `users:read`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        path = f"/users/{segment(user_id)}/grants"
        return self._list(models.Grants, "grants", path, encode(params.GrantsQuery, query))

    async def revoke(self, user_id: str, grant_id: str) -> None:
        """End the tokens of a grant, and forget the consent.

        `DELETE /users/{userId}/grants/{grantId}` needs the permission `users:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        await self._run("DELETE", f"/users/{segment(user_id)}/grants/{segment(grant_id)}")


class AsyncOwnGrants(AsyncResource):
    """The clients that the current user has authorized."""

    def list(self, **query: Unpack[params.GrantsQuery]) -> AsyncList[models.Grants, models.Grant]:
        """List the grants of the current user.

        `GET /users/me/grants` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._list(models.Grants, "grants", "/users/me/grants", encode(params.GrantsQuery, query))

    async def revoke(self, grant_id: str) -> None:
        """End the tokens of a grant, and forget the consent.

        `DELETE /users/me/grants/{grantId}` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        await self._run("DELETE", f"/users/me/grants/{segment(grant_id)}")
