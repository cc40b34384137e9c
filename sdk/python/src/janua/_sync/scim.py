"""Provisioning of users and groups (SCIM 2.0, RFC 7644). Resources are dictionaries as in the RFC."""

from typing import Any, Unpack

from .. import params
from .._wire import encode, segment
from .resource import Resource
from .transport import Transport


class ScimResources(Resource):
    """Users or groups of a directory."""

    def __init__(self, transport: Transport, path: str) -> None:
        super().__init__(transport)
        self._path = path

    def list(self, **query: Unpack[params.ScimUsersQuery]) -> Any:
        """List resources, with a filter such as `userName eq "ada@example.com"`.

        It needs the SCIM token of an organization, or the permission `scim:read`.
        Raises `APIError` with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
        """
        return self._json("GET", self._path, query=encode(params.ScimUsersQuery, query))

    def search(self, query: dict[str, Any]) -> Any:
        """List resources; the request is a `SearchRequest`.

        It needs the SCIM token of an organization, or the permission `scim:read`.
        Raises `APIError` with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
        """
        return self._json("POST", f"{self._path}/.search", query)

    def create(self, resource: dict[str, Any]) -> Any:
        """Create a resource.

        It needs the SCIM token of an organization, or the permission `scim:write`.
        Raises `APIError` with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
        """
        return self._json("POST", self._path, resource)

    def get(self, id: str, *, attributes: str | None = None, excluded_attributes: str | None = None) -> Any:
        """Get a resource.

        It needs the SCIM token of an organization, or the permission `scim:read`.
        Raises `APIError` with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
        """
        query = {"attributes": attributes, "excludedAttributes": excluded_attributes}
        return self._json("GET", f"{self._path}/{segment(id)}", query=query)

    def replace(self, id: str, resource: dict[str, Any]) -> Any:
        """Replace a resource.

        It needs the SCIM token of an organization, or the permission `scim:write`.
        Raises `APIError` with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
        """
        return self._json("PUT", f"{self._path}/{segment(id)}", resource)

    def patch(self, id: str, operations: dict[str, Any]) -> Any:
        """Change a resource; the request is a `PatchOp`.

        It needs the SCIM token of an organization, or the permission `scim:write`.
        Raises `APIError` with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
        """
        return self._json("PATCH", f"{self._path}/{segment(id)}", operations)

    def delete(self, id: str) -> None:
        """Delete a resource.

        It needs the SCIM token of an organization, or the permission `scim:write`.
        Raises `APIError` with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
        """
        self._run("DELETE", f"{self._path}/{segment(id)}")


class Scim(Resource):
    """Directory of the tenant or of an organization. The client needs a SCIM token or a secret key."""

    def __init__(self, transport: Transport) -> None:
        super().__init__(transport)
        self.users = ScimResources(transport, "/scim/v2/Users")
        self.groups = ScimResources(transport, "/scim/v2/Groups")

    def search(self, query: dict[str, Any]) -> Any:
        """List users and groups; the request is a `SearchRequest`.

        `POST /scim/v2/.search` needs the SCIM token of an organization, or the permission `scim:read`.
        Raises `APIError` with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
        """
        return self._json("POST", "/scim/v2/.search", query)

    def bulk(self, operations: dict[str, Any]) -> Any:
        """Change several users and groups, or none of them; the request is a `BulkRequest`.

        `POST /scim/v2/Bulk` needs the SCIM token of an organization, or the permission `scim:write`.
        Raises `APIError` with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
        """
        return self._json("POST", "/scim/v2/Bulk", operations)

    def service_provider_config(self) -> Any:
        """Get the features of the SCIM service.

        `GET /scim/v2/ServiceProviderConfig` needs no credential.
        Raises `APIError` with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
        """
        return self._json("GET", "/scim/v2/ServiceProviderConfig")

    def resource_types(self) -> Any:
        """List the types of resources.

        `GET /scim/v2/ResourceTypes` needs no credential.
        Raises `APIError` with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
        """
        return self._json("GET", "/scim/v2/ResourceTypes")

    def resource_type(self, name: str) -> Any:
        """Get a type of resources.

        `GET /scim/v2/ResourceTypes/{name}` needs no credential.
        Raises `APIError` with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
        """
        return self._json("GET", f"/scim/v2/ResourceTypes/{segment(name)}")

    def schemas(self) -> Any:
        """List the schemas of resources.

        `GET /scim/v2/Schemas` needs no credential.
        Raises `APIError` with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
        """
        return self._json("GET", "/scim/v2/Schemas")

    def schema(self, urn: str) -> Any:
        """Get a schema of resources.

        `GET /scim/v2/Schemas/{urn}` needs no credential.
        Raises `APIError` with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
        """
        return self._json("GET", f"/scim/v2/Schemas/{segment(urn)}")
