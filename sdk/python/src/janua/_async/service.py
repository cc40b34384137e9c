"""Health, metrics, documents and public keys of the server."""

from typing import Any

from .. import models
from .._requests import Request
from .._wire import segment
from .resource import AsyncResource


class AsyncService(AsyncResource):
    """The server itself."""

    async def live(self) -> models.Health:
        """Get the liveness of a node.

        `GET /health/live` needs no credential.
        Raises `APIError` with a common code.
        """
        return models.Health.model_validate(await self._json("GET", "/health/live"))

    async def ready(self) -> models.Ready:
        """Get the readiness of a node. If it is not ready, a `ServerError` is raised at once.

        `GET /health/ready` needs no credential.
        Raises `APIError` with a common code.
        """
        response = await self._transport.send(Request("GET", "/health/ready", is_retried=False))
        return models.Ready.model_validate(response.json())

    async def metrics(self) -> str:
        """Get metrics in the text format of Prometheus.

        `GET /metrics` needs no credential.
        Raises `APIError` with a common code.
        """
        return await self._text("/metrics")

    async def openapi(self) -> dict[str, Any]:
        """Get the OpenAPI document.

        `GET /openapi.json` needs no credential.
        Raises `APIError` with a common code.
        """
        document: dict[str, Any] = await self._json("GET", "/openapi.json")
        return document

    async def openapi_yaml(self) -> str:
        """Get the OpenAPI document in YAML.

        `GET /openapi.yaml` needs no credential.
        Raises `APIError` with a common code.
        """
        return await self._text("/openapi.yaml")

    async def configuration_schema(self) -> dict[str, Any]:
        """Get the JSON Schema of a tenant's configuration document.

        `GET /configuration.schema.json` needs no credential.
        Raises `APIError` with a common code.
        """
        schema: dict[str, Any] = await self._json("GET", "/configuration.schema.json")
        return schema

    async def postman_collection(self) -> dict[str, Any]:
        """Get the API as a collection for Postman.

        `GET /postman/collection.json` needs no credential.
        Raises `APIError` with a common code.
        """
        collection: dict[str, Any] = await self._json("GET", "/postman/collection.json")
        return collection

    async def jwks(self) -> dict[str, Any]:
        """Get the public keys of the tenant's access tokens (RFC 7517).

        `GET /.well-known/jwks.json` needs no key where there is a default tenant.
        Raises `APIError` with a common code.
        """
        keys: dict[str, Any] = await self._json("GET", "/.well-known/jwks.json")
        return keys

    async def tenant_jwks(self, tenant_id: str) -> dict[str, Any]:
        """Get the public keys of another tenant's access tokens.

        `GET /tenants/{tenantId}/.well-known/jwks.json` needs no credential.
        Raises `APIError` with `resource_not_found` or a common code.
        """
        keys: dict[str, Any] = await self._json("GET", f"/tenants/{segment(tenant_id)}/.well-known/jwks.json")
        return keys

    async def audit_keys(self) -> dict[str, Any]:
        """Get the public key of the audit log (RFC 8037).

        `GET /.well-known/audit-keys.json` needs no key where there is a default tenant.
        Raises `APIError` with a common code.
        """
        keys: dict[str, Any] = await self._json("GET", "/.well-known/audit-keys.json")
        return keys
