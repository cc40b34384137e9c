"""Cache of the keys that verify access tokens."""

import threading
from dataclasses import dataclass
from time import monotonic
from typing import TYPE_CHECKING

from .. import access_tokens
from .._async_runtime import run_in_background, sleep
from .._processes import PerProcess
from .._requests import Request
from ..access_tokens import VerifiedToken
from ..errors import APIConnectionError, JanuaError
from .transport import AsyncTransport

if TYPE_CHECKING:
    from jwt import PyJWK

MAXIMUM_AGE = 300.0
"""Age from which the keys are loaded again."""
TIMEOUT = 5.0
"""Time limit of the request at one node. Only the first tokens wait for so long."""
NEVER = float("-inf")


@dataclass
class Throttle:
    """Limit of the loads for one cause."""

    interval: float
    max_wait: float
    """Time after the start of a load until which tokens wait for it."""
    started: float = NEVER
    finished: float = NEVER
    """Start of the last load that has finished."""

    def is_awaited(self, started: float) -> bool:
        """True if tokens still wait for the load with this start."""
        return self.finished < started and monotonic() - started < self.max_wait


class AsyncKeys:
    """Public keys of a tenant.

    Invariant: a token with an unknown key id waits only for a load that is already running, never for the throttle to
    allow the next one. Otherwise forged tokens could occupy all workers for seconds.

    Decision: callers share only timestamps, not a task or a future. They may run in different threads and event loops,
    and would wait forever for a load whose loop has stopped.
    """

    def __init__(self, transport: AsyncTransport, path: str = "/.well-known/jwks.json") -> None:
        self._path = path
        nodes = len(transport.nodes)
        timeout = min(TIMEOUT, transport.options.timeout)
        # A token would select the keys of its own tenant.
        self._transport = transport.with_options(
            token=None, timeout=timeout, max_retries=nodes - 1, retries_rate_limit=False
        )
        self._lock = PerProcess(threading.Lock)
        self._keys: dict[str, PyJWK] | None = None
        self._failure: JanuaError = APIConnectionError("The request for the keys was cancelled")
        self._loaded = NEVER
        self._for_first = Throttle(interval=0, max_wait=2 * timeout * nodes)
        # The next key of the tenant has its own limit, so tokens with arbitrary ids do not delay a rotation.
        self._for_successor = Throttle(interval=2, max_wait=1.5)
        self._for_others = Throttle(interval=10, max_wait=0.5)

    async def verify[Token: VerifiedToken](
        self, token: str, kind: type[Token], audience: str | None, issuer: str | None = None
    ) -> Token:
        """Verifies an access token."""
        key_id = access_tokens.key_id(token, kind)
        if self._keys is None:
            await self._load_or_join(self._for_first)
        elif key_id not in self._keys:
            throttle = self._for_successor if access_tokens.is_successor(key_id, self._keys) else self._for_others
            await self._load_or_join(throttle)
            # A genuine key does not count.
            if key_id in self._keys:
                throttle.started = NEVER
        elif monotonic() - self._loaded > MAXIMUM_AGE:
            await self._load_if_permitted(self._for_others)
        if self._keys is None:
            raise self._failure.with_traceback(None)
        return access_tokens.verify(token, kind, self._keys.get(key_id), audience, issuer)

    async def _load_or_join(self, throttle: Throttle) -> None:
        started = await self._load_if_permitted(throttle)
        while throttle.is_awaited(started):
            await sleep(0.01)

    async def _load_if_permitted(self, throttle: Throttle) -> float:
        """Returns the start of this load, or else of the last one."""
        with self._lock.get():
            if throttle.is_awaited(throttle.started) or monotonic() - throttle.started < throttle.interval:
                return throttle.started
            started = throttle.started = monotonic()
        # Other callers wait for this load too, so it continues if this one is cancelled.
        await run_in_background(lambda: self._load(throttle, started), throttle.max_wait)
        return started

    async def _load(self, throttle: Throttle, started: float) -> None:
        # With this header, the request does not count for a secret key.
        request = Request("GET", self._path, headers={"Cache-Control": "no-cache"}, member="keys")
        try:
            keys = access_tokens.read_keys((await self._transport.send(request)).json())
            with self._lock.get():
                # A late response must not restore a revoked key.
                if started >= self._loaded:
                    self._keys, self._loaded = keys, started
        except JanuaError as error:
            # An unavailable server does not invalidate its keys.
            self._failure = error
        finally:
            throttle.finished = max(throttle.finished, started)
