"""Contents of the cookies, and the sessions of visitors."""

import base64
import hashlib
import re
import secrets
import time
from dataclasses import dataclass, field, replace
from typing import Any

from pydantic import AliasGenerator, ConfigDict, Field, field_serializer, field_validator
from pydantic.alias_generators import to_camel

from .._model import Model
from ..access_tokens import claims_of
from ..models import Profile, SessionCheck, SessionOrganization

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
        challenge = to_base64(hashlib.sha256(self.code_verifier.encode()).digest())
        return {"state": self.state, "code_challenge": challenge, "code_challenge_method": "S256"}


class SessionUser(Model):
    """The fields of a user that the cookie contains. `visitor.client.users.me.get()` returns all."""

    model_config = ConfigDict(alias_generator=AliasGenerator(serialization_alias=to_camel))

    id: str
    email: str | None
    username: str | None = None
    email_verified: bool
    first_name: str | None
    last_name: str | None
    avatar: str | None = None
    """URL of the picture, if the user has uploaded one."""

    @classmethod
    def of(cls, profile: Profile, claims: dict[str, Any]) -> SessionUser:
        user = cls.model_validate(profile, from_attributes=True)
        return user.model_copy(update={"avatar": uploaded(user.avatar, claims)})


def uploaded(url: str | None, claims: dict[str, Any]) -> str | None:
    """Returns a URL if it is that of an uploaded picture. Any other server would see who views the page."""
    start = re.escape(f"{claims.get('iss')}/tenants/{claims.get('tid')}/pictures/")
    return url if url and re.fullmatch(start + r"\w+", url, re.ASCII) else None


class Choice(Model):
    """Content of the cookie `session-…`: the session and the organization that the visitor has chosen."""

    id: str = Field(default_factory=lambda: secrets.token_urlsafe(12))
    """New at each login and switch, so that no earlier check counts afterwards."""
    session_id: str
    organization_id: str | None = None
    signed_in_at: float = Field(default_factory=lambda: time.time())

    def switch_to(self, organization_id: str) -> Choice:
        return Choice(session_id=self.session_id, organization_id=organization_id, signed_in_at=self.signed_in_at)


class FirstOrganization(Model):
    """Content of the cookie `first-…`: the first organization of a session without a choice. It counts as chosen."""

    id: str
    checked_at: float


class Credentials(Model):
    """Content of the cookies `refresh-…` and `logout-…`. All times in cookies are those of this server's clock."""

    session_id: str
    refresh_token: str
    refresh_key: str = Field(default_factory=lambda: secrets.token_urlsafe(16))
    """`Idempotency-Key` of the next refresh. It is in the cookie from the start, so all requests and processes send the
    same one, also after a lost response. It is random, so a copy of the cookie gets another key and is detected."""
    refresh_at: float
    generation: int
    """Number of refreshes since the login."""


class Rights(Model):
    """Content of the cookie `rights`: the result of the last check. It is only a cache."""

    key: str
    """The `key` of the session that was checked."""
    chosen_organization_id: str | None
    address: str | None
    """IP address to which the check has applied the organization's rules."""
    checked_at: float
    attempted_at: float
    """Time of the last attempt to check. It is after `checked_at` during an outage."""
    is_early: bool = False
    """True if that attempt was made before it was due."""
    expires_at: float
    user: SessionUser
    organization: SessionOrganization | None
    """The chosen organization, if it admits the session."""
    access_token: str
    omitted_permissions: list[str]
    """The permissions, if they are too many for the token."""
    groups: dict[str, bool]
    """The groups that guards have needed, oldest first. The value is true for a member."""

    def is_newer_than(self, other: Rights) -> bool:
        return (self.checked_at, self.attempted_at) > (other.checked_at, other.attempted_at)

    @field_serializer("access_token")
    def _decode_token(self, token: str) -> list[str]:
        """Decodes header and payload, because Base64 compresses badly."""
        header, payload, signature = token.split(".")
        return [from_base64(header).decode(), from_base64(payload).decode(), signature]

    @field_validator("access_token", mode="before")
    @classmethod
    def _encode_token(cls, token: str | list[str]) -> str:
        if isinstance(token, str):
            return token
        header, payload, signature = token
        return f"{to_base64(header.encode())}.{to_base64(payload.encode())}.{signature}"


@dataclass(frozen=True)
class CookieSession:
    """The cookies of a session that agree with each other."""

    choice: Choice
    credentials: Credentials
    rights: Rights | None = None
    first: FirstOrganization | None = None
    check: SessionCheck | None = field(default=None, repr=False)
    """The whole response, if Janua has just checked the session. No cookie contains it."""

    @property
    def key(self) -> str:
        """Key of the session's rights in a cookie or cache."""
        return self.choice.id

    @property
    def session_id(self) -> str:
        return self.choice.session_id

    @property
    def needs_refresh(self) -> bool:
        return time.time() >= self.credentials.refresh_at

    @property
    def organization_id(self) -> str | None:
        """The only organization in which the session may act. With `None`, Janua selects the first one."""
        return self.choice.organization_id or (self.first.id if self.first else None)

    def with_rights(self, rights: Rights | None) -> CookieSession:
        """Returns the session with the result of a check, unless that was for another choice."""
        if rights is None or rights.key != self.key:
            return self
        if rights.chosen_organization_id == self.organization_id:
            return replace(self, rights=rights)
        if self.organization_id or rights.chosen_organization_id is None:
            return self
        first = FirstOrganization(id=rights.chosen_organization_id, checked_at=rights.checked_at)
        return replace(self, rights=rights, first=first)


@dataclass(frozen=True)
class TokenSession:
    """The session of an access token in `Authorization`. Until it has `rights`, the token may be forged."""

    token: str = field(repr=False)
    key: str
    """Key of the token's rights in the cache: a digest of the token and the visitor's IP address."""
    rights: Rights | None = None
    check: SessionCheck | None = field(default=None, repr=False)
    """The whole response, if Janua has just checked the token."""
    needs_refresh = False  # The sender refreshes its own token.

    @classmethod
    def of(cls, token: str, address: str | None) -> TokenSession:
        return cls(token, hashlib.sha256(f"{address} {token}".encode()).hexdigest())

    @property
    def session_id(self) -> str:
        return str(claims_of(self.token).get("sid"))

    @property
    def organization_id(self) -> str | None:
        """The only organization in which the token may act. With `None`, Janua selects the session's default."""
        return claims_of(self.token).get("org")

    def with_rights(self, rights: Rights | None) -> TokenSession:
        return replace(self, rights=rights)


WebSession = CookieSession | TokenSession


def to_base64(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def from_base64(text: str) -> bytes:
    return base64.urlsafe_b64decode(text + "==")
