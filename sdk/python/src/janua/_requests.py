"""Requests and the rules for their repetition."""

import random
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any
from uuid import uuid4

import httpx

from ._breaker import Breaker
from ._clock import ServerClock
from .errors import APIError, InvalidTokenError, JanuaError, RateLimitError

TEMPORARY_STATUSES = {408, 429, 502, 503, 504}
MAX_DELAY = 30.0
MAX_VISITOR_DELAY = 1.0
"""Longest delay of a request for which a visitor waits. Two such delays outlast a leader election."""
RECONNECTION_DELAY = 1.0
STREAM_TIMEOUT = 45.0
"""An event stream contains a message at least every 15 seconds."""


@dataclass(frozen=True)
class Options:
    """Options of a client."""

    api_key: str | None = field(default=None, repr=False)
    application_key: str | None = field(default=None, repr=False)
    """Secret key that only selects the tenant and authenticates `client_address`. It gives no rights."""
    token: str | None = field(default=None, repr=False)
    tenant_id: str | None = None
    organization_id: str | None = None
    idempotency_key: str | None = None
    client_address: str | None = None
    timeout: float = 30.0
    max_retries: int = 5
    retries_rate_limit: bool = True
    breaker: Breaker | None = None
    probe_group: str | None = None
    """The visitor, for requests that may be slow by themselves. The middleware's own requests share `None`."""

    def __post_init__(self) -> None:
        # Without a token, the requests of a user would be those of the server.
        if self.token is not None and not re.fullmatch(r"[\w.~+/=-]+", self.token, re.ASCII):
            raise InvalidTokenError("The token is malformed")

    @property
    def has_secret_key(self) -> bool:
        """True if `api_key` is the key of a server."""
        return (self.api_key or "").startswith("jsk_")

    def headers(self, token: str | None) -> dict[str, str]:
        """Returns the headers of a request with this access token."""
        # Beside a token, a secret key only selects the tenant. Otherwise each user would have the rights of the key.
        api_key = None if token and self.has_secret_key else self.api_key
        headers = {
            "Authorization": token and f"Bearer {token}",
            "X-API-Key": api_key,
            "X-Janua-Application-Key": None if api_key else self.api_key or self.application_key,
            "X-Tenant-ID": self.tenant_id,
            "X-Organization-ID": self.organization_id,
            "Idempotency-Key": self.idempotency_key,
            "X-Janua-Visitor-Address": self.client_address,
        }
        return {name: value for name, value in headers.items() if value}


@dataclass(frozen=True)
class Request:
    """A request, the same for each attempt."""

    method: str
    path: str
    query: Mapping[str, Any] | None = None
    json: Any = None
    content: bytes | None = None
    headers: Mapping[str, str] = field(default_factory=dict)
    is_stream: bool = False
    is_retried: bool = True
    member: str = "success"
    """Member by which a JSON response of the API is recognized."""
    idempotency_key: str = field(default_factory=lambda: str(uuid4()))

    def arguments(self, options: Options, token: str | None) -> dict[str, Any]:
        """Returns the arguments for httpx."""
        read_timeout = max(options.timeout, STREAM_TIMEOUT) if self.is_stream else options.timeout
        key = {"Idempotency-Key": self.idempotency_key} if self.method == "POST" else {}
        return {
            "params": {name: value for name, value in (self.query or {}).items() if value is not None} or None,
            "json": self.json,
            "content": self.content,
            "headers": {**key, **options.headers(token), **self.headers},
            "timeout": httpx.Timeout(options.timeout, read=read_timeout),
        }

    def accepts(self, response: httpx.Response) -> bool:
        """True if a response is a success, and comes from the API and not from a proxy."""
        media_type = response.headers.get("Content-Type", "").lower()
        if not response.is_success or "html" in media_type:
            return False
        if self.is_stream:
            return True
        try:
            body = response.json() if "json" in media_type else None
        except ValueError:
            return False
        if isinstance(body, dict) and body.get(self.member, False) is not False:
            return True
        # SCIM, health checks and documents have other forms. The header tells them from the response of a proxy.
        return self.member == "success" and "X-Janua-Node" in response.headers


class Nodes:
    """Base URLs of the nodes of a cluster. Requests go to one node until it fails."""

    def __init__(self, base_url: str | Sequence[str]) -> None:
        urls = [base_url] if isinstance(base_url, str) else base_url
        self._urls = [url.rstrip("/") for url in urls]
        if not self._urls or not all(url.startswith(("http://", "https://")) for url in self._urls):
            raise ValueError("base_url must be a URL such as https://id.example.com, or a list of them")
        self._current = 0
        self.clock = ServerClock()

    def __len__(self) -> int:
        return len(self._urls)

    @property
    def current(self) -> str:
        return self._urls[self._current]

    def skip(self, node: str) -> None:
        """Continues at the next node, unless a parallel request has done so."""
        if node == self.current:
            self._current = (self._current + 1) % len(self._urls)

    def delay_after(self, error: JanuaError, node: str, *, is_for_visitor: bool = False) -> float | None:
        """Returns the seconds until the next attempt. `None` means that the error is permanent."""
        if isinstance(error, APIError) and error.status not in TEMPORARY_STATUSES:
            return None
        if not isinstance(error, RateLimitError):
            self.skip(node)
            if error.attempts < len(self._urls):
                return 0.0
        if isinstance(error, APIError) and error.retry_after:
            if is_for_visitor:
                return min(error.retry_after, MAX_VISITOR_DELAY)
            return error.retry_after if error.retry_after <= MAX_DELAY else None
        return random.uniform(0.125, 0.25) * 2.0**error.attempts
