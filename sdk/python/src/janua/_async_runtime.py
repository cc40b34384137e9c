"""Concurrency of the asynchronous client. One client serves any number of event loops and threads."""

import asyncio
import threading
from asyncio import AbstractEventLoop, sleep, to_thread
from collections.abc import AsyncGenerator, Awaitable, Callable, Coroutine, Generator
from functools import wraps
from typing import Any, NoReturn

import httpx

from ._processes import PerProcess, for_one_process, new_http_client
from ._slips import is_result_discarded, unawaited_checks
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

RefreshCallback = Callable[[SessionTokens], Awaitable[None]]
_Owner = AsyncGenerator[httpx.AsyncClient]

_running: set[asyncio.Task[Any]] = set()


def _start[T](work: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
    task = asyncio.create_task(work)
    _running.add(task)
    task.add_done_callback(_running.discard)
    return task


async def completed[T](work: Coroutine[Any, Any, T]) -> T:
    """Completes the work even if the caller is cancelled."""
    return await asyncio.shield(_start(work))


async def run_in_background(work: Callable[[], Coroutine[Any, Any, None]], max_wait: float) -> None:
    """Starts the work, and waits for its end for at most some seconds."""
    await asyncio.wait([_start(work())], timeout=max_wait)


def must_be_awaited[**P, T](method: Callable[P, Coroutine[Any, Any, T]]) -> Callable[P, Coroutine[Any, Any, T]]:
    """Makes a check without `await` raise. A plain coroutine is true and never runs, so it would admit everybody."""

    @wraps(method)
    def start(*arguments: P.args, **named: P.kwargs) -> Coroutine[Any, Any, T]:
        if is_result_discarded():
            raise TypeError(f"{method.__name__}() needs await")
        return _PendingCheck(method(*arguments, **named), method.__name__)

    return start


class _PendingCheck[T](Coroutine[Any, Any, T]):
    """A coroutine without a truth value."""

    def __init__(self, check: Coroutine[Any, Any, T], name: str) -> None:
        self._check = check
        self._name = name
        self._unawaited = unawaited_checks.get({})
        self._unawaited[self] = f"{name}() needs await"

    def __bool__(self) -> NoReturn:
        raise TypeError(f"{self._name}() needs await")

    def __await__(self) -> Generator[Any, None, T]:
        return self._take().__await__()

    def send(self, value: Any) -> Any:
        return self._take().send(value)

    def throw(self, *error: Any) -> Any:
        return self._take().throw(*error)

    def close(self) -> None:
        self._take().close()

    def _take(self) -> Coroutine[Any, Any, T]:
        self._unawaited.pop(self, None)
        return self._check


class Lock:
    """A lock for the tasks of all event loops. That of asyncio belongs to one loop."""

    def __init__(self) -> None:
        self._lock = threading.Lock()

    async def __aenter__(self) -> None:
        while not self._lock.acquire(blocking=False):
            await sleep(0.01)

    async def __aexit__(self, *_: object) -> None:
        self._lock.release()


class Connections:
    """The HTTP client of each event loop. A connection works only in the loop that has opened it."""

    def __init__(self, given: httpx.AsyncClient | Callable[[], httpx.AsyncClient] | None) -> None:
        self._is_shared = isinstance(given, httpx.AsyncClient)
        self._create = for_one_process(given) if isinstance(given, httpx.AsyncClient) else given
        self._clients: PerProcess[dict[AbstractEventLoop, tuple[httpx.AsyncClient, _Owner]]] = PerProcess(dict)

    async def get(self) -> httpx.AsyncClient:
        """Returns the client of the running loop."""
        clients, loop = self._clients.get(), asyncio.get_running_loop()
        if loop not in clients:
            for closed in [one for one in list(clients) if one.is_closed()]:
                clients.pop(closed, None)
            owner = self._own(self._create() if self._create else new_http_client(httpx.AsyncClient))
            clients[loop] = (await anext(owner), owner)
        return clients[loop][0]

    async def aclose(self) -> None:
        """Closes the client of the running loop."""
        if entry := self._clients.get().pop(asyncio.get_running_loop(), None):
            await entry[0].aclose()
            await entry[1].aclose()

    async def _own(self, client: httpx.AsyncClient) -> _Owner:
        """Closes the client at the end of its loop, when `asyncio.run` closes all generators."""
        try:
            yield client
        finally:
            if not self._is_shared:
                await client.aclose()
