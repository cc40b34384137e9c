"""The circuit breaker of a web application."""

from threading import Lock
from time import monotonic

from ._processes import PerProcess

MAX_PROBE_WAIT = 0.5
"""Seconds that callers wait for a probe. The probe then continues alone, so a slow response closes the breaker."""
PROBE_INTERVAL = 1.0
"""Seconds between the starts of probes. In the pause, requests fail at once, so workers serve their queue."""


class Breaker:
    """State of a server that may hang. While the breaker is open, only probes are sent."""

    def __init__(self) -> None:
        self.is_open = False
        self._responded_at = self._probed_at = float("-inf")
        self._lock = PerProcess(Lock)

    @property
    def is_probing(self) -> bool:
        """True while callers wait for a probe. The first parallel requests after an outage then all succeed."""
        return self.is_open and monotonic() - self._probed_at < MAX_PROBE_WAIT

    def record_response(self) -> None:
        """Closes the breaker."""
        self.is_open, self._responded_at, self._probed_at = False, monotonic(), float("-inf")

    def record_timeout(self, started_at: float) -> None:
        """Opens the breaker, unless another request has received a response since the start of this one."""
        if self._responded_at < started_at:
            self.is_open = True

    def claim_probe(self) -> bool:
        """Returns true if the caller may send its request as the next probe."""
        with self._lock.get():
            if monotonic() - self._probed_at < PROBE_INTERVAL:
                return False
            self._probed_at = monotonic()
            return True
