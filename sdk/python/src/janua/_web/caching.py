"""Headers for caches. No cache may give the page or the cookie of one visitor to another."""

from collections.abc import Iterable
from typing import Protocol

NO_STORE = "private, no-store"
CACHE_HEADERS = ("cache-control", "surrogate-control", "edge-control", "expires", "x-accel-expires")
"""Headers with which a response permits caching. Each CDN also has its own `*-Cache-Control`."""


class ResponseHeaders(Protocol):
    """Headers of a response of any framework."""

    def items(self) -> Iterable[tuple[str, str]]: ...
    def get(self, name: str, /) -> str | None: ...
    def __setitem__(self, name: str, value: str, /) -> None: ...
    def __delitem__(self, name: str, /) -> None: ...


def is_cache_header(name: str) -> bool:
    return name.lower() in CACHE_HEADERS or name.lower().endswith("-cache-control")


def forbid_caching(headers: ResponseHeaders) -> None:
    """Replaces all headers for caches. A proxy prefers its own header to `Cache-Control`."""
    for name, _ in list(headers.items()):
        if is_cache_header(name):
            del headers[name]
    headers["Cache-Control"] = NO_STORE


def vary_by_cookie(headers: ResponseHeaders) -> None:
    """Adds `Cookie` to `Vary`."""
    varied = [one.strip() for name, value in headers.items() if name.lower() == "vary" for one in value.split(",")]
    headers["Vary"] = ", ".join(dict.fromkeys([*varied, "Cookie"]))
