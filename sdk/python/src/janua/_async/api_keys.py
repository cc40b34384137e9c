"""API keys."""

from typing import Unpack

from .. import models, params
from .._wire import encode, segment
from .resource import AsyncList, AsyncResource


class AsyncApiKeys(AsyncResource):
    """API keys of the tenant."""

    def list(self, **query: Unpack[params.ApiKeysQuery]) -> AsyncList[models.ApiKeys, models.ApiKey]:
        """List the tenant's API keys.

        `GET /api-keys` needs the permission `api_keys:read`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._list(models.ApiKeys, "api_keys", "/api-keys", encode(params.ApiKeysQuery, query))

    async def create(self, **fields: Unpack[params.CreateApiKeyRequest]) -> models.NewKey:
        """Create an API key; the response contains it only once. A `privileged` key can obtain the login of a user.

        `POST /api-keys` needs the permission `api_keys:write`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return await self._call(models.NewKey, "POST", "/api-keys", encode(params.CreateApiKeyRequest, fields))

    async def get(self, key_id: str) -> models.ApiKey:
        """Get an API key.

        `GET /api-keys/{keyId}` needs the permission `api_keys:read`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return await self._call(models.ApiKey, "GET", f"/api-keys/{segment(key_id)}")

    async def update(self, key_id: str, **fields: Unpack[params.UpdateApiKeyRequest]) -> models.ApiKey:
        """Update an API key's name, scopes, expiry or rate limit.

        `PATCH /api-keys/{keyId}` needs the permission `api_keys:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
        """
        return await self._call(
            models.ApiKey, "PATCH", f"/api-keys/{segment(key_id)}", encode(params.UpdateApiKeyRequest, fields)
        )

    async def revoke(self, key_id: str) -> None:
        """Revoke an API key; its requests in progress fail.

        `DELETE /api-keys/{keyId}` needs the permission `api_keys:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        await self._run("DELETE", f"/api-keys/{segment(key_id)}")

    async def rotate(self, key_id: str) -> models.NewKey:
        """Rotate the secret of an API key; the old secret stays valid for a day and cannot manage API keys.

        `POST /api-keys/{keyId}/rotate` needs the permission `api_keys:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return await self._call(models.NewKey, "POST", f"/api-keys/{segment(key_id)}/rotate")
