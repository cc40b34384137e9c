"""The cookies of a session and of pending logins."""

import secrets
from collections.abc import Iterable

from .._model import Model
from .cookies import RIGHTS, Cookie, Cookies
from .settings import Settings
from .values import (
    LOGIN_LIFETIME,
    SESSION_LIFETIME,
    Choice,
    CookieSession,
    Credentials,
    FirstOrganization,
    PendingLogin,
    Rights,
)

SESSION = "session-"
FIRST = "first-"
LOGOUT = "logout-"
REFRESH = "refresh-"
LOGINS = ("login-0", "login-1", "login-2")
"""Decision: the names are fixed, so even parallel logins cannot exceed a server's limit for headers."""

MAX_SESSION_BYTES = 3000
"""Size of the cookies of a session together, with their names."""
MAX_HEADER_BYTES = 3600
"""nginx accepts 4,096 bytes of response headers. The rest is for those that the server adds after the middleware."""


class SessionCookies:
    """The login state of a browser, and its changes for one response.

    Invariant: a slow response cannot undo a later login or switch. Each cookie name contains its session, and the
    newest login counts. Only login, switch and logout write the chosen organization, and cached rights count only for
    that choice. Otherwise a request in another tab could restore the previous user or organization.
    """

    def __init__(self, settings: Settings, header: str) -> None:
        self._cookies = Cookies(settings, header)
        self._stored: CookieSession | None = None

    def read(self) -> CookieSession | None:
        """Returns the session of the newest login. It deletes the cookies that this session does not use."""
        cookies, newest = self._cookies, self._credentials(REFRESH)
        for choice in sorted(cookies.get_all(Choice, SESSION), key=lambda one: -one.signed_in_at):
            credentials = newest.get(choice.session_id)
            if credentials is None or cookies.names(_name_of(LOGOUT, choice)):
                continue
            firsts = [] if choice.organization_id else cookies.get_all(FirstOrganization, _name_of(FIRST, choice))
            first = min(firsts, key=lambda one: one.checked_at, default=None)
            self._stored = CookieSession(choice, credentials, cookies.get(RIGHTS, Rights), first)
            self._delete_unused()
            return CookieSession(choice, credentials, None, first).with_rights(self._stored.rights)
        return None

    def update(self, session: CookieSession | None) -> None:
        """Writes the changed parts of a session, and deletes the cookies that it does not use."""
        cookies, stored, self._stored = self._cookies, self._stored, session
        for name, value in _parts_of(session).items():
            if value != _parts_of(stored).get(name):
                cookies.set(name, value, SESSION_LIFETIME)
        self._delete_unused()
        if session is None or session.rights is None:
            cookies.delete(RIGHTS)
        elif stored is None or session.rights != stored.rights:
            cookies.set(RIGHTS, session.rights, SESSION_LIFETIME)
        if sum(map(cookies.size_of, cookies.names(SESSION, FIRST, REFRESH, LOGOUT, RIGHTS))) > MAX_SESSION_BYTES:
            cookies.delete(RIGHTS)

    def start_logouts(self) -> None:
        """Deletes all sessions. Their credentials move to the cookies `logout-…`, which serve only to revoke them."""
        for credentials in self._credentials(REFRESH, LOGOUT).values():
            self._cookies.set(_name_of(LOGOUT, credentials), credentials, SESSION_LIFETIME)
        self.update(None)

    def read_logouts(self) -> list[Credentials]:
        """Returns the credentials of started logouts. It deletes unreadable ones, which take the room of the rights."""
        for name in self._cookies.names(LOGOUT):
            if self._cookies.get(name, Credentials) is None:
                self._cookies.delete(name)
        return self._cookies.get_all(Credentials, LOGOUT)

    def delete_logout(self, credentials: Credentials) -> None:
        self._cookies.delete(_name_of(LOGOUT, credentials))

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

    def _credentials(self, *starts: str) -> dict[str, Credentials]:
        """Returns the newest credentials of each session. Janua would take older ones for stolen."""
        found = sorted(self._cookies.get_all(Credentials, *starts), key=lambda one: one.generation)
        return {one.session_id: one for one in found}

    def _delete_unused(self) -> None:
        for name in self._cookies.names(SESSION, FIRST, REFRESH):
            if name not in _parts_of(self._stored):
                self._cookies.delete(name)


def _parts_of(session: CookieSession | None) -> dict[str, Model]:
    """Any request may write credentials or a first organization, so each value has a name of its own."""
    if session is None:
        return {}
    choice, credentials, first = session.choice, session.credentials, session.first
    parts: dict[str, Model] = {
        _name_of(SESSION, choice): choice,
        f"{_name_of(REFRESH, choice)}-{credentials.generation}": credentials,
    }
    if first:
        parts[f"{_name_of(FIRST, choice)}-{first.id[-8:]}"] = first
    return parts


def _name_of(start: str, part: Choice | Credentials) -> str:
    return start + part.session_id[-8:]
