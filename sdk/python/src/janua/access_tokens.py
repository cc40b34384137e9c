"""Verification of access tokens with the public keys of a tenant."""

import base64
import json
import re
from collections.abc import Iterable
from typing import TYPE_CHECKING, Any, Self

from pydantic import AwareDatetime, Field, ValidationError

from ._model import Model
from .errors import InvalidTokenError

if TYPE_CHECKING:
    from jwt import PyJWK


CLOCK_TOLERANCE = 5
"""Accepted difference between the clocks of server and client in seconds."""

RESTRICTED_AUDIENCE = "urn:janua:restricted:"
"""The beginning of each audience of a restricted token."""


class VerifiedToken(Model):
    """Claims of every verified token."""

    organization_id: str | None = Field(None, alias="org")
    """Organization in which the session acts."""
    roles: list[str] = Field([])
    """Roles of the user in the organization."""
    permissions: list[str] | None = None
    """Permissions of the user in the organization. `None` if they are too many for a token."""
    restricted: bool = False
    """True if the organization's identity provider has signed in a guest. The token proves nothing outside it."""
    actor: dict[str, Any] | None = Field(None, alias="act")
    """Its `sub` acts for the user: a client after a token exchange, or an impersonator."""
    authentication_methods: list[str] = Field([], alias="amr")
    expires_at: AwareDatetime = Field(alias="exp")
    claims: dict[str, Any] = Field({}, repr=False)
    """All claims by their names in the token, including the custom ones."""

    @classmethod
    def of(cls, claims: dict[str, Any]) -> Self:
        """Reads the claims of a token. A custom claim such as `organization_id` sets no field."""
        return cls.model_validate({**claims, "claims": claims}, by_alias=True, by_name=False)


class AccessToken(VerifiedToken):
    """Claims of the access token of a session."""

    user_id: str = Field(alias="sub")
    session_id: str = Field(alias="sid")
    tenant_id: str = Field(alias="tid")
    client_id: str | None = None
    """The application whose callback has received the login. `None` after a login through the REST API."""
    authenticated_at: AwareDatetime = Field(alias="auth_time")


class OAuthToken(VerifiedToken):
    """Claims of an access token of the OpenID provider (RFC 9068)."""

    subject: str = Field(alias="sub")
    """The user or, with client credentials, the client."""
    client_id: str
    session_id: str | None = Field(None, alias="sid")
    """The session of the user. `None` with client credentials."""

    @property
    def scopes(self) -> list[str]:
        """The granted scopes."""
        return str(self.claims.get("scope", "")).split()


def claims_of(token: str) -> dict[str, Any]:
    """Returns the claims of a token without verification. A token of another form has none."""
    try:
        return dict(json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "==")))
    except ValueError, IndexError, TypeError, AttributeError, RecursionError:
        return {}


def reject_restricted(token: str) -> None:
    """Rejects the token of a restricted session. The owner of its organization can obtain one for each guest."""
    if claims_of(token).get("restricted"):
        raise InvalidTokenError("The session is restricted to one organization. Sign in another way")


def reject_other_client(token: str, client_id: str | None) -> None:
    """Rejects a token that does not name this application. `None` accepts every token."""
    if client_id is not None and claims_of(token).get("client_id") != client_id:
        raise InvalidTokenError("The access token is for another application")


def refresh_time(token: str) -> float:
    """Returns the time of the server from which a token needs a refresh: shortly before its expiry."""
    claims = claims_of(token)
    expiry: float = claims.get("exp", float("inf"))
    lifetime: float = expiry - claims.get("iat", 0)
    return expiry - min(30, lifetime / 4)


def covers(permissions: list[str], required: str) -> bool:
    """True if one of the permissions covers the required one, also by `*` or `resource:*`."""
    return any(
        held in (required, "*") or (held.endswith(":*") and required.startswith(held[:-1])) for held in permissions
    )


def read_keys(key_set: dict[str, Any]) -> dict[str, PyJWK]:
    """Returns the keys of a JSON Web Key Set by their id."""
    from jwt import PyJWK

    return {key["kid"]: PyJWK(key) for key in key_set["keys"]}


def key_id(token: str, kind: type[VerifiedToken]) -> str:
    """Returns the id of the key that has signed a token of this kind."""
    try:
        import jwt
    except ImportError as error:
        raise ImportError('Verification of tokens needs the extra "jwt": pip install "janua[jwt]"') from error
    try:
        header = jwt.get_unverified_header(token)
    except (jwt.InvalidTokenError, RecursionError, UnicodeError) as error:
        raise InvalidTokenError(str(error)) from error
    if "crit" in header:
        raise InvalidTokenError("The token has a critical extension")
    if kind is OAuthToken and header.get("typ") not in ("at+jwt", "JWT"):
        raise InvalidTokenError("The token is no access token of the OpenID provider")
    if kind is AccessToken and header.get("typ") == "at+jwt":
        raise InvalidTokenError("A token of the OpenID provider needs verify_oauth_token")
    if "kid" not in header:
        raise InvalidTokenError("The token names no key")
    return str(header["kid"])


def is_successor(key_id: str, known: Iterable[str]) -> bool:
    """True if an id of the form `tenant.number.tag` has the number after the newest known key."""
    parts = [match for one in known if (match := re.match(r"(\w+)\.(\d+)\.", one))]
    return bool(parts) and key_id.startswith(f"{parts[0][1]}.{max(int(part[2]) for part in parts) + 1}.")


def verify[Token: VerifiedToken](
    token: str, kind: type[Token], key: PyJWK | None, audience: str | None, issuer: str | None
) -> Token:
    """Verifies signature, expiry, audience and issuer of a token. The key determines the algorithm."""
    import jwt

    if key is None:
        raise InvalidTokenError("The tenant has no such key")
    options: Any = {"require": ["exp", "sub"], "verify_aud": audience is not None}
    is_restricted = claims_of(token).get("restricted")
    accepted = [audience, RESTRICTED_AUDIENCE + audience] if audience and is_restricted else audience
    try:
        claims = jwt.decode(
            token, key, [key.algorithm_name], audience=accepted, issuer=issuer, options=options, leeway=CLOCK_TOLERANCE
        )
        # An ID token has the same keys, and may have the same `typ`.
        if kind is OAuthToken and "client_id" not in claims:
            raise InvalidTokenError("The token is no access token of the OpenID provider")
        if "cnf" in claims:
            raise InvalidTokenError("The token is bound to a DPoP key, and is no bearer token")
        return kind.of(claims)
    except (jwt.InvalidTokenError, ValidationError) as error:
        raise InvalidTokenError(str(error)) from error
