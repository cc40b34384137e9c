"""The circuit breaker of a web application."""

from threading import Lock
from time import monotonic

from ._processes import PerProcess

MAX_PROBE_WAIT = 0.5
"""Seconds that callers wait for a probe. The probe then continues alone, so a slow response closes the breaker."""
PROBE_INTERVAL = 1.0
"""Seconds between the starts of probes. In the pause, requests fail at once, so workers serve their queue."""
SLOW_FAILURE = 1.5
"""Seconds after which a 502 or 503 counts as a timeout. A cluster without a quorum responds so."""


class Breaker:
    """State of a server that may hang. While the breaker is open, only probes are sent.

    Invariant: each group, such as a session, has its own probe and waits only for that. With one probe for all, a
    single visitor's slow request would make the requests of everybody else fail.
    """

    def __init__(self) -> None:
        self.is_open = False
        self._responded_at = float("-inf")
        self._probes: dict[str | None, float] = {}
        self._lock = PerProcess(Lock)

    def is_probing(self, group: str | None) -> bool:
        """True while callers wait for a probe. The first parallel requests after an outage then all succeed."""
        return self.is_open and monotonic() - self._probes.get(group, float("-inf")) < MAX_PROBE_WAIT

    def record_response(self) -> None:
        """Closes the breaker."""
        self.is_open, self._responded_at, self._probes = False, monotonic(), {}

    def record_timeout(self, started_at: float) -> None:
        """Opens the breaker, unless another request has received a response since the start of this one."""
        if self._responded_at < started_at:
            self.is_open = True

    def claim_probe(self, group: str | None) -> bool:
        """Returns true if the caller may send its request as the next probe."""
        with self._lock.get():
            now = monotonic()
            self._probes = {one: start for one, start in self._probes.items() if now - start < PROBE_INTERVAL}
            if group in self._probes:
                return False
            self._probes[group] = now
            return True

    def release_probe(self, group: str | None) -> None:
        """Ends the pause after a probe that has not hung."""
        with self._lock.get():
            self._probes.pop(group, None)
