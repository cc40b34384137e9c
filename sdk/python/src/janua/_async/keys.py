"""Cache of the keys that verify access tokens."""

import threading
from time import monotonic
from typing import TYPE_CHECKING

from .. import access_tokens
from .._async_runtime import run_in_background, sleep
from .._processes import PerProcess
from .._requests import Request
from ..access_tokens import AccessToken
from ..errors import APIConnectionError, JanuaError
from .transport import AsyncTransport

if TYPE_CHECKING:
    from jwt import PyJWK

MAXIMUM_AGE = 300.0
"""Age from which the keys are loaded again."""
MAXIMUM_WAIT = 0.5
"""Longest time that a token with a cached key waits for that load."""
MINIMUM_INTERVAL, MAXIMUM_INTERVAL = 1.0, 10.0
"""Time between two loads. It doubles while loads follow each other, so forged tokens cause about 360 requests an hour.
The limit of an API key is 1,000 by default."""
TIMEOUT = 5.0
"""Time limit of the request at one node. Tokens with unknown keys wait for it."""


class AsyncKeys:
    """Public keys of a tenant.

    Decision: callers share only times. They may run in different threads and event loops, and a loop can stop while
    its load is running.
    """

    def __init__(self, transport: AsyncTransport) -> None:
        nodes = len(transport.nodes)
        timeout = min(TIMEOUT, transport.options.timeout)
        # A token would select the keys of its own tenant.
        self._transport = transport.with_options(token=None, timeout=timeout, max_retries=nodes - 1)
        self._longest_load = 2 * timeout * nodes
        self._lock = PerProcess(threading.Lock)
        self._keys: dict[str, PyJWK] | None = None
        self._failure: JanuaError = APIConnectionError("The request for the keys was cancelled")
        self._interval = 0.0
        # Start of the last load, of the last finished one and of the last successful one.
        self._started = self._finished = self._loaded = float("-inf")

    async def verify(self, token: str, audience: str | None) -> AccessToken:
        """Verifies an access token."""
        key_id = access_tokens.key_id(token)
        if key_id not in (self._keys or {}):
            await self._wait_for(key_id)
        elif monotonic() - self._loaded > MAXIMUM_AGE and self._start_load():
            await run_in_background(self._load, MAXIMUM_WAIT)
        if self._keys is None:
            raise self._failure.with_traceback(None)
        return access_tokens.verify(token, self._keys.get(key_id), audience)

    async def _wait_for(self, key_id: str) -> None:
        """Waits for a key. A running load may be older than the key, so only a later one proves its absence."""
        arrival = monotonic()
        while key_id not in (self._keys or {}) and self._finished < arrival:
            if self._start_load():
                # Other callers wait for this load too, so it continues if this one is cancelled.
                await run_in_background(self._load, self._longest_load)
                return
            await sleep(0.05)

    def _start_load(self) -> bool:
        """Reserves the next load, if one is permitted now."""
        with self._lock.get():
            elapsed = monotonic() - self._started
            is_running = self._finished < self._started and elapsed < self._longest_load
            if is_running or elapsed < self._interval:
                return False
            is_frequent = elapsed < 3 * MAXIMUM_INTERVAL
            self._interval = min(2 * self._interval, MAXIMUM_INTERVAL) if is_frequent else MINIMUM_INTERVAL
            self._started = monotonic()
            return True

    async def _load(self) -> None:
        started = self._started
        try:
            response = await self._transport.send(Request("GET", "/.well-known/jwks.json", member="keys"))
            self._keys = access_tokens.read_keys(response.json())
            self._loaded = started
        except JanuaError as error:
            # An unavailable server does not invalidate its keys.
            self._failure = error
        finally:
            self._finished = max(self._finished, started)
