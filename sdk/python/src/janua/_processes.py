"""State that must not be shared after a `fork`."""

import os
import ssl
from collections.abc import Callable
from functools import cache
from http.cookiejar import CookieJar, DefaultCookiePolicy

import httpx


class PerProcess[T]:
    """A value that each process creates for itself.

    Processes that share a connection read each other's responses. A lock that is held during a `fork` is never
    released in the new process.
    """

    def __init__(self, create: Callable[[], T]) -> None:
        self._create = create
        # Decision: a forked process keeps the values that it has inherited, but does not use them. Closing them could
        # break connections that the parent still uses.
        self._values: dict[int, T] = {}

    def get(self) -> T:
        """Returns the value of this process."""
        process = os.getpid()
        if process not in self._values:
            self._values.setdefault(process, self._create())
        return self._values[process]

    def existing(self) -> T | None:
        """Returns the value of this process, without creating it."""
        return self._values.get(os.getpid())


def for_one_process[T](http_client: T) -> Callable[[], T]:
    """Returns a function that provides an HTTP client only to the first process that uses it."""
    owner: dict[str, int] = {}

    def provide() -> T:
        if owner.setdefault("process", os.getpid()) != os.getpid():
            raise RuntimeError("another process has used http_client: pass a function that creates the client")
        return http_client

    return provide


def new_http_client[T](kind: Callable[..., T]) -> T:
    """Returns an HTTP client that stores no cookies. The requests of all users share it."""
    return kind(cookies=CookieJar(DefaultCookiePolicy(allowed_domains=[])), verify=_certificates())


@cache
def _certificates() -> ssl.SSLContext:
    """Reads the trusted certificates once. That takes longer than a request, and each event loop has its own client."""
    return httpx.create_ssl_context()
