"""Contents of the cookies."""

import base64
import hashlib
import secrets
import time

from pydantic import AliasGenerator, ConfigDict, Field
from pydantic.alias_generators import to_camel

from .._model import Model
from ..models import SessionOrganization

LOGIN_LIFETIME = 3600
"""Seconds within which a login must return to the application. It may include a mailed link."""
SESSION_LIFETIME = 400 * 86_400
"""Longest lifetime of a cookie in browsers. Janua decides when the session ends."""


class PendingLogin(Model):
    """A login that has left the application for a hosted page."""

    return_to: str
    state: str = Field(default_factory=lambda: secrets.token_urlsafe(16))
    code_verifier: str = Field(default_factory=lambda: secrets.token_urlsafe(32), repr=False)
    started_at: float = Field(default_factory=lambda: time.time())

    @property
    def is_pending(self) -> bool:
        return time.time() - self.started_at < LOGIN_LIFETIME

    def query(self) -> dict[str, str]:
        """Returns the parameters of the hosted page (RFC 7636)."""
        challenge = base64.urlsafe_b64encode(hashlib.sha256(self.code_verifier.encode()).digest()).decode()
        return {"state": self.state, "code_challenge": challenge.rstrip("="), "code_challenge_method": "S256"}


class SessionUser(Model):
    """The fields of a user that the cookie contains. `visitor.client.users.me.get()` returns all."""

    model_config = ConfigDict(alias_generator=AliasGenerator(serialization_alias=to_camel))

    id: str
    email: str | None
    username: str | None = None
    email_verified: bool
    first_name: str | None
    last_name: str | None


class CookieSession(Model):
    """Content of the session cookie. Its times are those of this server's clock."""

    access_token: str
    refresh_token: str
    refresh_key: str
    """`Idempotency-Key` of the next refresh. It is in the cookie from the start, so all requests and processes send the
    same one, also after a lost response. It is random, so a copy of the cookie gets another key and is detected."""
    refresh_at: float
    checked_at: float
    refreshed_at: float = 0
    """Time of the last refresh; 0 after the login."""
    user: SessionUser
    organization: SessionOrganization | None = None
    """The organization that the access token names."""
