"""The time of the server."""

import time
from contextlib import suppress
from email.utils import parsedate_to_datetime

import httpx


class ServerClock:
    """The time from the `Date` of responses. The clock of a device can be wrong by any amount."""

    def __init__(self) -> None:
        self._last: tuple[float, float, float] | None = None

    @property
    def is_known(self) -> bool:
        return self._last is not None

    def observe(self, response: httpx.Response) -> None:
        # A response from a cache has an old date. A date has whole seconds, so the time can be one second later.
        if "no-store" in response.headers.get("Cache-Control", ""):
            with suppress(ValueError):
                date = parsedate_to_datetime(response.headers.get("Date", ""))
                self._last = (date.timestamp() + 1, time.time(), time.monotonic())

    def now(self) -> float:
        """Returns Unix seconds. Until the server has responded once, it returns the time of the device."""
        if self._last is None:
            return time.time()
        # The wall clock can be set back, and the monotonic clock stops while the device sleeps.
        server, wall, monotonic = self._last
        return server + max(time.time() - wall, time.monotonic() - monotonic)
