"""The tenant of the secret key."""

from typing_extensions import Unpack

from .. import models, params
from .._requests import Request
from .._wire import encode
from .resource import AsyncResource


class AsyncCurrentTenant(AsyncResource):
    """Settings and statistics of the tenant, for servers with a secret key."""

    async def get(self) -> models.CurrentTenant:
        """Get the tenant with its settings, their defaults and its providers."""
        return await self._call(models.CurrentTenant, "GET", "/tenant")

    async def update(self, *, if_match: str = "*", **fields: Unpack[params.ConfigureRequest]) -> models.CurrentTenant:
        """Update name and settings. With the tenant's `etag` as `if_match`, it overwrites no other change."""
        body = encode(params.ConfigureRequest, fields)
        response = await self._transport.send(Request("PATCH", "/tenant", json=body, headers={"If-Match": if_match}))
        return models.CurrentTenant.model_validate(response.json()["data"])

    async def stats(self, **query: Unpack[params.StatsQuery]) -> models.TenantStats:
        """Get the numbers of users and organizations, and sign-ups and logins by day."""
        return await self._call(models.TenantStats, "GET", "/tenant/stats", query=encode(params.StatsQuery, query))

    async def rotate_signing_key(self) -> models.SigningKey:
        """Rotate the signing key; the old key stays published until its tokens expire."""
        return await self._call(models.SigningKey, "POST", "/tenant/signing-keys/rotate")
