"""Encrypted cookies."""

import base64
import os
import re
from contextlib import suppress
from dataclasses import dataclass, field
from typing import TypeVar

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

from .._model import Model
from .settings import Settings

M = TypeVar("M", bound=Model)

PART_LENGTH = 3800
"""Length of a part of a value. With name and attributes, a cookie stays below the 4,096 bytes that browsers store."""
SALT_BYTES = 16
NONCE = bytes(12)
NO_STORE = "private, no-store"


@dataclass(frozen=True)
class Cookie:
    """A cookie of a response. The maximum age 0 deletes it."""

    name: str
    value: str = field(repr=False)
    max_age: int
    is_secure: bool

    def header(self) -> str:
        secure = "; Secure" if self.is_secure else ""
        return f"{self.name}={self.value}; Max-Age={self.max_age}; Path=/; HttpOnly; SameSite=Lax{secure}"


class Cookies:
    """The encrypted cookies of one request, and their changes for the response.

    A value has the cookies `NAME.0`, `NAME.1` and so on. The first one starts with the number of parts, so a part that
    remains from a longer value does no harm.
    """

    def __init__(self, settings: Settings, header: str) -> None:
        self.changes: list[Cookie] = []
        self._settings = settings
        self._is_secure = settings.origin.startswith("https:")
        # A browser accepts a cookie with `__Host-` only from this host, so another subdomain cannot plant its session.
        self._prefix = f"{'__Host-' if self._is_secure else ''}{settings.cookie_name}."
        # Only spaces are removed: other white space before `__Host-` evades the browser's rule for that prefix.
        pairs = (pair.strip(" ").partition("=") for pair in header.split(";"))
        self._received = {
            name.removeprefix(self._prefix): value
            for name, _, value in pairs
            if name.startswith(self._prefix) and re.fullmatch(r"[\w.-]+", name, re.ASCII)
        }

    def names(self) -> list[str]:
        """Returns the names of the received values, oldest first."""
        return [part.removesuffix(".0") for part in self._received if part.endswith(".0")]

    def get(self, name: str, model: type[M]) -> M | None:
        """Returns `None` if the value is absent, damaged, forged, or from a secret that is no longer in use."""
        first = re.fullmatch(r"([1-9])\.(.+)", self._received.get(f"{name}.0", ""))
        if not first:
            return None
        text = first[2] + "".join(self._received.get(f"{name}.{index}", "") for index in range(1, int(first[1])))
        for secret in self._settings.secrets:
            with suppress(ValueError, InvalidTag):
                data = base64.urlsafe_b64decode(text + "==")
                cipher = self._cipher(secret, data[:SALT_BYTES], name)
                return model.model_validate_json(cipher.decrypt(NONCE, data[SALT_BYTES:], None))
        return None

    def set(self, name: str, value: Model, max_age: int) -> None:
        salt = os.urandom(SALT_BYTES)
        cipher = self._cipher(self._settings.secrets[0], salt, name)
        data = salt + cipher.encrypt(NONCE, value.model_dump_json().encode(), None)
        text = base64.urlsafe_b64encode(data).decode().rstrip("=")
        parts = [text[start : start + PART_LENGTH] for start in range(0, len(text), PART_LENGTH)]
        parts[0] = f"{len(parts)}.{parts[0]}"
        for index, part in enumerate(parts):
            self._write(f"{name}.{index}", part, max_age)
        self.delete(name, len(parts))

    def delete(self, name: str, start: int = 0) -> None:
        """Deletes the received parts of a value, from an index on."""
        for index in range(start, 10):
            if f"{name}.{index}" in self._received:
                self._write(f"{name}.{index}", "", 0)

    def _write(self, part: str, value: str, max_age: int) -> None:
        # A part that changes twice is sent once.
        self.changes[:] = [cookie for cookie in self.changes if cookie.name != self._prefix + part]
        self.changes.append(Cookie(self._prefix + part, value, max_age, self._is_secure))

    def _cipher(self, secret: str, salt: bytes, name: str) -> AESGCM:
        """Returns AES-256-GCM with a key from HKDF-SHA-256.

        Decision: each value has its own key, from a random salt. The nonce can then be constant, and a secret encrypts
        any number of values. The derivation includes application and name, so a value is valid only in its own cookie.
        """
        settings = self._settings
        info = f"janua python cookie 1 {settings.origin}{settings.base_path} {settings.tenant_id} {self._prefix}{name}"
        return AESGCM(HKDF(SHA256(), 32, salt, info.encode()).derive(secret.encode()))
