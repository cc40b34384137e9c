"""Session of a user."""

from typing import Protocol

from .._processes import PerProcess
from .._sync_runtime import Lock, RefreshCallback, completed
from ..errors import AuthenticationError, is_session_end
from ..models import SessionTokens

MAX_REFRESHES = 2
"""A repeated refresh receives the access token of the lost response. If that has expired, a second refresh follows."""


class Refresh(Protocol):
    """Exchange of tokens for their successors."""

    def __call__(self, tokens: SessionTokens, address: str | None) -> SessionTokens: ...


class Session:
    """Tokens of a session. They are replaced when the access token has expired."""

    def __init__(self, tokens: SessionTokens, refresh: Refresh, on_refresh: RefreshCallback | None) -> None:
        self.tokens = tokens
        self._refresh = refresh
        self._on_refresh = on_refresh
        self._lock = PerProcess(Lock)
        self._end: AuthenticationError | None = None

    def renew(self, expired: str, address: str | None) -> str:
        """Returns a new access token for a user at an IP address. Parallel requests cause one refresh."""
        # Decision: a cancelled request does not cancel the refresh, because the old refresh token would be lost.
        return completed(self._renew(expired, address))

    def _renew(self, expired: str, address: str | None) -> str:
        with self._lock.get():
            if self._end:
                raise self._end
            if self.tokens.access_token == expired:
                try:
                    self.tokens = self._refresh(self.tokens, address)
                except AuthenticationError as error:
                    if is_session_end(error):
                        self._end = error
                    raise
                # If this fails, the stored predecessor still obtains these tokens with its key.
                if self._on_refresh:
                    self._on_refresh(self.tokens)
            return self.tokens.access_token
