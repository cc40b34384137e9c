"""Fixtures. The environment names a running node and its keys."""

import os
from collections.abc import Iterator
from uuid import uuid4

import httpx
import pytest

from janua import AsyncJanuaClient, JanuaClient

URLS = os.environ["JANUA_URL"].split(",")
API_KEY = os.environ["JANUA_SECRET_KEY"]
OPERATOR_TOKEN = os.environ["JANUA_OPERATOR_TOKEN"]
PASSWORD = "SecurePassword123!"


def new_address() -> str:
    return f"{uuid4().hex}@example.com"


def asynchronous() -> AsyncJanuaClient:
    """A client for the event loop of one test."""
    return AsyncJanuaClient(api_key=API_KEY, base_url=URLS)


@pytest.fixture
def janua() -> Iterator[JanuaClient]:
    with JanuaClient(api_key=API_KEY, base_url=URLS) as client:
        yield client


@pytest.fixture
def operator() -> Iterator[JanuaClient]:
    with JanuaClient(token=OPERATOR_TOKEN, base_url=URLS) as client:
        yield client


@pytest.fixture
def production(monkeypatch: pytest.MonkeyPatch) -> None:
    """Sends all requests to the node, so that published examples run without a change."""
    build = httpx.Request.__init__

    def redirected(request: httpx.Request, method: str, url: httpx.URL | str, **arguments: object) -> None:
        build(request, method, httpx.URL(url), **arguments)  # type: ignore[arg-type]
        node = httpx.URL(URLS[0])
        request.url = request.url.copy_with(scheme=node.scheme, host=node.host, port=node.port)
        request.headers["Host"] = node.netloc.decode()
        if request.headers.get("X-API-Key") == "your-api-key":
            request.headers["X-API-Key"] = API_KEY

    monkeypatch.setattr(httpx.Request, "__init__", redirected)
