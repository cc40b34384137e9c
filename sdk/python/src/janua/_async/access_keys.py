"""Access keys of users and organizations."""

import re
import zlib
from typing import Unpack

from .. import models, params
from .._async_runtime import must_be_awaited
from .._model import Model
from .._requests import Request
from .._wire import encode, segment
from .resource import AsyncList, AsyncResource, _data
from .transport import AsyncTransport

KEY = re.compile(r"(jak_[\da-z]{1,7}_[\w-]{43})([\da-f]{8})", re.ASCII)


class _Verdict(Model):
    valid: bool


class AsyncAccessKeys(AsyncResource):
    """Keys for your own API."""

    def __init__(self, transport: AsyncTransport) -> None:
        super().__init__(transport)
        self.me = AsyncOwnKeys(transport)
        self.users = AsyncUserKeys(transport)
        self.organizations = AsyncOrganizationKeys(transport)

    @must_be_awaited
    async def verify(self, **fields: Unpack[params.VerifyAccessKeyRequest]) -> models.ValidAccessKey | None:
        """Check a key that your API has received; `None` if it is invalid. A wrong checksum needs no request.

        `POST /access-keys/verify` needs the permission `access_keys:read`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        parts = KEY.fullmatch(fields["key"])
        if parts is None or zlib.crc32(parts[1].encode()) != int(parts[2], 16):
            return None
        body = encode(params.VerifyAccessKeyRequest, fields)
        response = await self._transport.send(Request("POST", "/access-keys/verify", json=body))
        return _data(models.ValidAccessKey, response) if _data(_Verdict, response).valid else None


class AsyncOwnKeys(AsyncResource):
    """Personal keys of the current user. `create` and `rotate` need a recent login."""

    def list(self, **query: Unpack[params.AccessKeysQuery]) -> AsyncList[models.AccessKeyList, models.AccessKey]:
        """List the keys.

        `GET /users/me/access-keys` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        path = "/users/me/access-keys"
        return self._list(models.AccessKeyList, "access_keys", path, encode(params.AccessKeysQuery, query))

    async def create(self, **fields: Unpack[params.CreatePersonalKeyRequest]) -> models.AccessKey:
        """Create a key; the response contains its secret only once.

        `POST /users/me/access-keys` needs the access token of a session.
        Raises `APIError` with `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
        `sso_required`, `organization_not_found` or a common code.
        """
        body = encode(params.CreatePersonalKeyRequest, fields)
        return await self._call(models.AccessKey, "POST", "/users/me/access-keys", body)

    async def rotate(self, key_id: str) -> models.AccessKey:
        """Replace the secret of a key; the former one ends at once.

        `POST /users/me/access-keys/{accessKeyId}/rotate` needs the access token of a session.
        Raises `APIError` with `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
        `sso_required`, `organization_not_found`, `resource_not_found` or a common code.
        """
        return await self._call(models.AccessKey, "POST", f"/users/me/access-keys/{segment(key_id)}/rotate")

    async def revoke(self, key_id: str) -> None:
        """Revoke a key.

        `DELETE /users/me/access-keys/{accessKeyId}` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        await self._run("DELETE", f"/users/me/access-keys/{segment(key_id)}")


class AsyncUserKeys(AsyncResource):
    """Personal keys of any user. They need a secret key."""

    def list(
        self, user_id: str, **query: Unpack[params.AccessKeysQuery]
    ) -> AsyncList[models.AccessKeyList, models.AccessKey]:
        """List the keys.

        `GET /users/{userId}/access-keys` needs the permission `access_keys:read`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        path = f"/users/{segment(user_id)}/access-keys"
        return self._list(models.AccessKeyList, "access_keys", path, encode(params.AccessKeysQuery, query))

    async def create(self, user_id: str, **fields: Unpack[params.CreatePersonalKeyRequest]) -> models.AccessKey:
        """Create a key; the response contains its secret only once.

        `POST /users/{userId}/access-keys` needs the permission `access_keys:write`.
        Raises `APIError` with `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
        `sso_required`, `organization_not_found`, `resource_not_found` or a common code.
        """
        body = encode(params.CreatePersonalKeyRequest, fields)
        return await self._call(models.AccessKey, "POST", f"/users/{segment(user_id)}/access-keys", body)

    async def rotate(self, user_id: str, key_id: str) -> models.AccessKey:
        """Replace the secret of a key; the former one ends at once.

        `POST /users/{userId}/access-keys/{accessKeyId}/rotate` needs the permission `access_keys:write`.
        Raises `APIError` with `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
        `sso_required`, `organization_not_found`, `resource_not_found` or a common code.
        """
        return await self._call(
            models.AccessKey, "POST", f"/users/{segment(user_id)}/access-keys/{segment(key_id)}/rotate"
        )

    async def revoke(self, user_id: str, key_id: str) -> None:
        """Revoke a key.

        `DELETE /users/{userId}/access-keys/{accessKeyId}` needs the permission `access_keys:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        await self._run("DELETE", f"/users/{segment(user_id)}/access-keys/{segment(key_id)}")


class AsyncOrganizationKeys(AsyncResource):
    """Keys of an organization, each with a role."""

    def list(
        self, organization_id: str, **query: Unpack[params.AccessKeysQuery]
    ) -> AsyncList[models.AccessKeyList, models.AccessKey]:
        """List the keys.

        `GET /organizations/{orgId}/access-keys` needs the permission `access_keys:read` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        path = f"/organizations/{segment(organization_id)}/access-keys"
        return self._list(models.AccessKeyList, "access_keys", path, encode(params.AccessKeysQuery, query))

    async def create(
        self, organization_id: str, **fields: Unpack[params.CreateOrganizationKeyRequest]
    ) -> models.AccessKey:
        """Create a key; the response contains its secret only once.

        `POST /organizations/{orgId}/access-keys` needs the permission `access_keys:write` in the organization.
        Raises `APIError` with `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
        `sso_required`, `organization_not_found`, `resource_not_found` or a common code.
        """
        body = encode(params.CreateOrganizationKeyRequest, fields)
        return await self._call(
            models.AccessKey, "POST", f"/organizations/{segment(organization_id)}/access-keys", body
        )

    async def rotate(self, organization_id: str, key_id: str) -> models.AccessKey:
        """Replace the secret of a key; the former one ends at once.

        `POST /organizations/{orgId}/access-keys/{accessKeyId}/rotate` needs the permission `access_keys:write` in the
        organization.
        Raises `APIError` with `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
        `sso_required`, `organization_not_found`, `resource_not_found` or a common code.
        """
        return await self._call(
            models.AccessKey, "POST", f"/organizations/{segment(organization_id)}/access-keys/{segment(key_id)}/rotate"
        )

    async def revoke(self, organization_id: str, key_id: str) -> None:
        """Revoke a key.

        `DELETE /organizations/{orgId}/access-keys/{accessKeyId}` needs the permission `access_keys:write` in the
        organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        await self._run("DELETE", f"/organizations/{segment(organization_id)}/access-keys/{segment(key_id)}")
