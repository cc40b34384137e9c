"""Cache of the keys that verify access tokens."""

from time import monotonic
from typing import TYPE_CHECKING

from .. import access_tokens
from .._processes import PerProcess
from .._sync_runtime import Lock
from ..access_tokens import AccessToken
from ..errors import APIConnectionError, ServerError
from .service import Service

if TYPE_CHECKING:
    from jwt import PyJWK

MAXIMUM_AGE = 300.0
MINIMUM_AGE = 1.0
"""Tokens with unknown keys cannot cause more than one request in this time."""


class Keys:
    """Public keys of a tenant."""

    def __init__(self, service: Service) -> None:
        self._service = service
        self._lock = PerProcess(Lock)
        self._keys: dict[str, PyJWK] = {}
        self._loaded = float("-inf")

    def verify(self, token: str, audience: str | None) -> AccessToken:
        """Verifies an access token."""
        key_id = access_tokens.key_id(token)
        if self._is_outdated(key_id):
            with self._lock.get():
                if self._is_outdated(key_id):
                    self._load()
        return access_tokens.verify(token, self._keys.get(key_id), audience)

    def _is_outdated(self, key_id: str) -> bool:
        return monotonic() - self._loaded > (MAXIMUM_AGE if key_id in self._keys else MINIMUM_AGE)

    def _load(self) -> None:
        try:
            self._keys = access_tokens.read_keys(self._service.jwks())
        except (APIConnectionError, ServerError):
            # An unavailable server does not invalidate its keys.
            if not self._keys:
                raise
        self._loaded = monotonic()
