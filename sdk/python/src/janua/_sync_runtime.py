"""Concurrency of the synchronous client, with the same names as that of the asynchronous one."""

from collections.abc import Callable
from threading import Lock, Thread
from time import sleep

import httpx

from ._processes import PerProcess, for_one_process, new_http_client
from .models import SessionTokens

__all__ = [
    "Connections",
    "Lock",
    "RefreshCallback",
    "completed",
    "must_be_awaited",
    "run_in_background",
    "sleep",
    "to_thread",
]

RefreshCallback = Callable[[SessionTokens], None]


def completed[T](result: T) -> T:
    """Returns the result. Nothing cancels a thread."""
    return result


def must_be_awaited[T](method: T) -> T:
    """Returns the method. A synchronous result needs no `await`."""
    return method


def to_thread[T](work: Callable[..., T], *arguments: object) -> T:
    """Does the work in the thread of the caller."""
    return work(*arguments)


def run_in_background(work: Callable[[], None], max_wait: float) -> None:
    """Starts the work, and waits for its end for at most some seconds."""
    thread = Thread(target=work, daemon=True)
    thread.start()
    thread.join(max_wait)


class Connections:
    """The HTTP client of each process."""

    def __init__(self, given: httpx.Client | Callable[[], httpx.Client] | None) -> None:
        create = for_one_process(given) if isinstance(given, httpx.Client) else given
        self._clients = PerProcess(create or (lambda: new_http_client(httpx.Client)))

    def get(self) -> httpx.Client:
        """Returns the client of this process."""
        return self._clients.get()

    def close(self) -> None:
        """Closes the client of this process."""
        if client := self._clients.existing():
            client.close()
