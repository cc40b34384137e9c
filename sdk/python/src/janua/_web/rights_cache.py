"""The last checks of a process."""

import time
from threading import Lock

from .values import Rights

MAX_ENTRIES = 1000


class RightsCache:
    """The last check of each token, and of each choice whose cookie lacks it. A missing entry costs one check."""

    def __init__(self) -> None:
        self._entries: dict[str, Rights] = {}
        self._ends: dict[str, float] = {}
        self._lock = Lock()

    def get(self, key: str) -> Rights | None:
        return self._entries.get(key)

    def add(self, rights: Rights) -> None:
        """Stores a check, unless a later one has finished first. A full cache drops its oldest entry."""
        with self._lock:
            previous = self._entries.pop(rights.key, rights)
            self._entries[rights.key] = previous if previous.is_newer_than(rights) else rights
            if len(self._entries) > MAX_ENTRIES:
                del self._entries[next(iter(self._entries))]

    def remove(self, key: str) -> None:
        with self._lock:
            self._entries.pop(key, None)

    def record_end(self, session_id: str) -> None:
        """Records the end of a session. No earlier check counts afterwards, even from a cookie during an outage."""
        with self._lock:
            self._ends[session_id] = time.time()
            if len(self._ends) > MAX_ENTRIES:
                del self._ends[next(iter(self._ends))]

    def ended_at(self, session_id: str) -> float:
        """Returns the time of a session's recorded end, or 0."""
        return self._ends.get(session_id, 0)
