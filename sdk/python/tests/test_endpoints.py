"""Every endpoint has a method, and every method sends all parameters of its endpoint."""

import inspect
import re
from collections.abc import Callable, Iterable, Iterator
from datetime import UTC, datetime
from types import UnionType
from typing import Any, Literal, Union, Unpack, get_args, get_origin, get_type_hints, is_typeddict

import httpx

from janua import JanuaClient
from janua._sync.resource import List, Resource

# Endpoints for browsers, and endpoints that do the same as another one.
WITHOUT_METHOD = {
    "GET /.well-known/apple-app-site-association",
    "GET /.well-known/assetlinks.json",
    "GET /admin/me",
    "GET /admin/me/passkeys",
    "GET /admin/me/sessions",
    "POST /admin/me/confirmation",
    "POST /admin/me/confirmation/challenge",
    "DELETE /admin/me/passkeys/{credentialId}",
    "DELETE /admin/me/session",
    "DELETE /admin/me/sessions/{sessionId}",
    "POST /admin/administrators/{administratorId}/invitation",
    "POST /tenant/previews",
    "GET /users/{userId}/preview",
    "GET /docs",
    "GET /docs/{file}",
    "GET /tenants/{tenantId}/logos/{scheme}",
    "GET /tenants/{tenantId}/pictures/{pictureId}",
    "POST /auth/saml/{tenantId}/{connectionId}/acs",
    "PUT /organizations/{orgId}",
    "PUT /webhooks/{webhookId}",
}
# The server reads them only from browsers that return from a provider.
WITHOUT_PARAMETERS = {"GET /auth/oauth/{provider}/callback"}


class SentError(Exception):
    """Ends a call when it sends its request."""

    def __init__(self, request: httpx.Request) -> None:
        self.request = request


def record(request: httpx.Request) -> httpx.Response:
    raise SentError(request)


def methods(resource: object) -> Iterator[Callable[..., Any]]:
    """Returns the methods of all groups of a client."""
    for name, value in vars(resource).items():
        if isinstance(value, Resource) and not name.startswith("_"):
            yield from (method for name, method in inspect.getmembers(value, inspect.ismethod) if name[0] != "_")
            yield from methods(value)


def sample(kind: Any) -> Any:
    """Returns a value of a type, with all fields."""
    if is_typeddict(kind):
        return {name: sample(field) for name, field in get_type_hints(kind).items()}
    if get_origin(kind) in (Union, UnionType):
        return sample(get_args(kind)[0])
    if get_origin(kind) is Literal:
        return get_args(kind)[0]
    if get_origin(kind) in (list, Iterable):
        return [sample(get_args(kind)[0])]
    samples: dict[Any, Any] = {str: "a/b", int: 1, bool: True, datetime: datetime.now(UTC)}
    return samples.get(kind, {})


def request_of(method: Callable[..., Any]) -> httpx.Request:
    """Calls a method with all arguments, and returns its request."""
    hints = get_type_hints(method, include_extras=True)
    arguments: dict[str, Any] = {}
    for name, parameter in inspect.signature(method).parameters.items():
        origin: Any = get_origin(hints[name])
        if origin is Unpack:
            arguments |= sample(get_args(hints[name])[0])
        elif parameter.kind is not parameter.VAR_KEYWORD:
            arguments[name] = sample(hints[name])
    if method.__qualname__ == "AccessKeys.verify":
        # Only a key with the right checksum causes a request.
        arguments["key"] = "jak_1_" + "x" * 43 + "e6778e01"
    if method.__qualname__ == "CurrentTenant.apply_configuration":
        # The caller writes the whole body.
        arguments["document"] = {"tenant": "acme", "source": "git", "revision": 1, "deletedPermissions": []}
    try:
        result = method(**arguments)
        if isinstance(result, List):
            result = result.page()
        return httpx.Request("GET", result if isinstance(result, str) else next(result))
    except SentError as sent:
        return sent.request


def names_in(schema: dict[str, Any], document: dict[str, Any]) -> set[str]:
    if "$ref" in schema:
        schema = document["components"]["schemas"][schema["$ref"].rpartition("/")[2]]
    return set(schema.get("properties", {}))


def test_every_endpoint_has_a_method_with_all_parameters(janua: JanuaClient) -> None:
    document = janua.service.openapi()
    templates = {re.sub(r"\{\w+\}", "[^/]+", path): path for path in document["paths"]}
    client = JanuaClient(base_url="http://janua", http_client=httpx.Client(transport=httpx.MockTransport(record)))
    covered = set()
    for method in methods(client):
        request = request_of(method)
        path = request.url.raw_path.decode().partition("?")[0]
        if path.startswith("/ui/"):
            continue
        candidates = [original for template, original in templates.items() if re.fullmatch(template, path)]
        endpoint = f"{request.method} {min(candidates, key=lambda one: one.count('{'))}"
        covered.add(endpoint)
        if endpoint in WITHOUT_PARAMETERS:
            continue
        operation = document["paths"][endpoint.split()[1]][request.method.lower()]
        query = {one["name"] for one in operation.get("parameters", []) if one["in"] == "query"}
        assert set(request.url.params) == query, endpoint
        body = operation.get("requestBody", {}).get("content", {})
        if "application/json" in body:
            sent = httpx.Response(200, content=request.content).json()
            assert set(sent) == names_in(body["application/json"]["schema"], document), endpoint
    served = {f"{method.upper()} {path}" for path, item in document["paths"].items() for method in item}
    assert served - covered == WITHOUT_METHOD
