"""The cookies of a session and of pending logins."""

import hashlib
import secrets
from collections.abc import Iterable

from .cookies import RIGHTS, Cookie, Cookies
from .settings import Settings
from .values import LOGIN_LIFETIME, SESSION_LIFETIME, Choice, CookieSession, PendingLogin, Refresh, Rights

SESSION = "session"
REFRESH = "refresh-"
LOGINS = ("login-0", "login-1", "login-2")
"""Decision: the names are fixed, so even parallel logins cannot exceed a server's limit for headers."""

MAX_SESSION_BYTES = 3000
"""Size of the three cookies of a session together, with their names."""
RESERVED_BYTES = 700
"""Room for the cookies `session` and `refresh-…`, without the prefix of their names."""
MAX_HEADER_BYTES = 3600
"""nginx accepts 4,096 bytes of response headers. The rest is for those that the server adds after the middleware."""


class SessionCookies:
    """The login state of a browser, and its changes for one response.

    Invariant: only login, switch and logout write the cookie `session`. The other cookies count only if they agree with
    it, so a late response undoes nothing.
    """

    def __init__(self, settings: Settings, header: str) -> None:
        self._cookies = Cookies(settings, header)
        self._stored: CookieSession | None = None

    def read(self) -> CookieSession | None:
        """Returns the session, also one that is ending. It deletes the cookies of other sessions."""
        self._cookies.delete_parts_v0_2()
        choice = self._cookies.get(SESSION, Choice)
        if choice is None:
            return None
        self._delete_refresh_cookies(keep=_refresh_name(choice))
        refresh = self._cookies.get(_refresh_name(choice), Refresh)
        if refresh is None or refresh.session_id != choice.session_id:
            return None
        self._stored = CookieSession(choice, refresh, self._cookies.get(RIGHTS, Rights))
        return CookieSession(choice, refresh).with_rights(self._stored.rights)

    def update(self, session: CookieSession | None) -> None:
        """Writes the changed tokens and rights, or deletes them if the session has ended. The choice stays."""
        stored, self._stored = self._stored, session
        if session is None:
            self._delete_refresh_cookies()
        elif stored is None or session.refresh != stored.refresh:
            self._cookies.set(_refresh_name(session.choice), session.refresh, SESSION_LIFETIME)
        if session is None or session.rights is None:
            self._cookies.delete(RIGHTS)
        elif stored is None or session.rights != stored.rights:
            cookie = self._cookies.set(RIGHTS, session.rights, SESSION_LIFETIME)
            if RESERVED_BYTES + 3 * len(cookie.name) + len(cookie.value) > MAX_SESSION_BYTES:
                self._cookies.delete(RIGHTS)

    def choose(self, session: CookieSession) -> None:
        """Writes a session with its choice."""
        self._delete_refresh_cookies(keep=_refresh_name(session.choice))
        self._cookies.set(SESSION, session.choice, SESSION_LIFETIME)
        self.update(session)

    def clear(self) -> None:
        """Deletes a session with its choice."""
        self._cookies.delete(SESSION)
        self.update(None)

    def add_login(self, login: PendingLogin) -> None:
        """Stores a login under a free name, or else replaces the oldest one."""
        logins = self._logins()
        free = [name for name in LOGINS if name not in logins]
        # Parallel requests have the same free names.
        name = secrets.choice(free) if free else min(logins, key=lambda one: logins[one].started_at)
        self._cookies.set(name, login, LOGIN_LIFETIME)

    def take_login(self, state: str) -> PendingLogin | None:
        """Returns the pending login with this state, and deletes its cookie."""
        for name, login in self._logins().items():
            if secrets.compare_digest(login.state.encode(), state.encode()):
                self._cookies.delete(name)
                return login
        return None

    def changes(self, headers: Iterable[tuple[str, str]] = ()) -> list[Cookie]:
        """Returns the cookies for a response with these headers. It omits the rights if a proxy could reject them."""
        changes = self._cookies.changes
        lines = [*headers, *(("Set-Cookie", cookie.header()) for cookie in changes.values())]
        has_room = sum(len(f"{name}: {value}\r\n") for name, value in lines) <= MAX_HEADER_BYTES
        return [cookie for name, cookie in changes.items() if has_room or name != RIGHTS or not cookie.value]

    def _logins(self) -> dict[str, PendingLogin]:
        received = {name: self._cookies.get(name, PendingLogin) for name in LOGINS}
        return {name: login for name, login in received.items() if login and login.is_pending}

    def _delete_refresh_cookies(self, keep: str | None = None) -> None:
        for name in self._cookies.names():
            if name.startswith(REFRESH) and name != keep:
                self._cookies.delete(name)


def _refresh_name(choice: Choice) -> str:
    """Returns a name of the session's own, so that a late response of an earlier session overwrites nothing."""
    return REFRESH + hashlib.sha256(choice.session_id.encode()).hexdigest()[:8]
