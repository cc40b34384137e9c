"""Verification of access tokens with the public keys of a tenant."""

import base64
import json
import re
from collections.abc import Iterable
from typing import TYPE_CHECKING, Any

from pydantic import AwareDatetime, Field, ValidationError

from ._model import Model
from .errors import InvalidTokenError

if TYPE_CHECKING:
    from jwt import PyJWK


CLOCK_TOLERANCE = 5
"""Accepted difference between the clocks of server and client in seconds."""


class AccessToken(Model):
    """Claims of a verified access token."""

    user_id: str = Field(alias="sub")
    session_id: str = Field(alias="sid")
    tenant_id: str = Field(alias="tid")
    organization_id: str | None = Field(None, alias="org")
    """Organization in which the session acts."""
    roles: list[str] = Field([])
    """Roles of the user in the organization."""
    permissions: list[str] | None = None
    """Permissions of the user in the organization. `None` if they are too many for a token."""
    restricted: bool = False
    """True if the organization's identity provider has signed in a guest. The token proves nothing outside it."""
    authentication_methods: list[str] = Field([], alias="amr")
    authenticated_at: AwareDatetime = Field(alias="auth_time")
    expires_at: AwareDatetime = Field(alias="exp")


def claims_of(token: str) -> dict[str, Any]:
    """Returns the claims of a token without verification. A token of another form has none."""
    try:
        return dict(json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "==")))
    except (ValueError, IndexError, TypeError):
        return {}


def reject_restricted(token: str) -> None:
    """Rejects the token of a restricted session. The owner of its organization can obtain one for each guest."""
    if claims_of(token).get("restricted"):
        raise InvalidTokenError("The session is restricted to one organization. Sign in another way")


def refresh_time(token: str) -> float:
    """Returns the time of the server from which a token needs a refresh: shortly before its expiry."""
    claims = claims_of(token)
    expiry: float = claims.get("exp", float("inf"))
    lifetime: float = expiry - claims.get("iat", 0)
    return expiry - min(30, lifetime / 4)


def covers(permissions: list[str], required: str) -> bool:
    """True if one of the permissions covers the required one, also by `*` or `resource:*`."""
    return not {required, f"{required.partition(':')[0]}:*", "*"}.isdisjoint(permissions)


def read_keys(key_set: dict[str, Any]) -> "dict[str, PyJWK]":
    """Returns the keys of a JSON Web Key Set by their id."""
    from jwt import PyJWK

    return {key["kid"]: PyJWK(key) for key in key_set["keys"]}


def key_id(token: str) -> str:
    """Returns the id of the key that has signed a token."""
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
    if "kid" not in header:
        raise InvalidTokenError("The token names no key")
    return str(header["kid"])


def is_successor(key_id: str, known: Iterable[str]) -> bool:
    """True if an id of the form `tenant.number.tag` has the number after the newest known key."""
    parts = [match for one in known if (match := re.match(r"(\w+)\.(\d+)\.", one))]
    return bool(parts) and key_id.startswith(f"{parts[0][1]}.{max(int(part[2]) for part in parts) + 1}.")


def verify(token: str, key: "PyJWK | None", audience: str | None) -> AccessToken:
    """Verifies signature, expiry and audience of a token. The key determines the algorithm."""
    import jwt

    if key is None:
        raise InvalidTokenError("The tenant has no such key")
    options: Any = {"require": ["exp", "sub"], "verify_aud": audience is not None}
    try:
        claims = jwt.decode(
            token, key, [key.algorithm_name], audience=audience, options=options, leeway=CLOCK_TOLERANCE
        )
        return AccessToken.model_validate(claims)
    except (jwt.InvalidTokenError, ValidationError) as error:
        raise InvalidTokenError(str(error)) from error
