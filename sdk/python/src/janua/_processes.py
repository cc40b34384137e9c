"""State that must not be shared after a `fork`."""

import os
from collections.abc import Callable
from http.cookiejar import CookieJar, DefaultCookiePolicy
from typing import Generic, TypeVar

T = TypeVar("T")


class PerProcess(Generic[T]):
    """A value that each process creates for itself.

    Processes that share a connection read each other's responses. A lock that is held during a `fork` is never
    released in the new process.
    """

    def __init__(self, create: Callable[[], T]) -> None:
        self._create = create
        # Decision: inherited values are kept. Closing them could disturb the process that uses them.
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


def for_one_process(http_client: T) -> Callable[[], T]:
    """Returns a function that provides an HTTP client only to the first process that uses it."""
    owner: dict[str, int] = {}

    def provide() -> T:
        if owner.setdefault("process", os.getpid()) != os.getpid():
            raise RuntimeError("another process has used http_client: pass a function that creates the client")
        return http_client

    return provide


def no_cookies() -> CookieJar:
    """Returns a jar that stores nothing. The requests of all users share it."""
    return CookieJar(DefaultCookiePolicy(allowed_domains=[]))
