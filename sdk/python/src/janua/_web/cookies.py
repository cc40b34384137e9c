"""Encrypted cookies."""

import os
import re
import zlib
from contextlib import suppress
from dataclasses import dataclass, field

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

from .._model import Model
from .settings import Settings
from .values import from_base64, to_base64

SALT_BYTES = 16
NONCE = bytes(12)
MAX_COOKIES = 16
"""Cookies that count in one request. Each costs a decryption, even a forged one. Browsers send the newest last."""
RIGHTS = "rights"
"""Name of the cookie with the result of the last check."""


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
    """The encrypted cookies of one request, and their changes for the response."""

    def __init__(self, settings: Settings, header: str) -> None:
        self.changes: dict[str, Cookie] = {}
        self._settings = settings
        self._is_secure = settings.origin.startswith("https:")
        # A browser accepts a cookie with `__Host-` only from this host, so another subdomain cannot plant its session.
        self._prefix = f"{'__Host-' if self._is_secure else ''}{settings.cookie_name}."
        # Only spaces are removed: other white space before `__Host-` evades the browser's rule for that prefix.
        pairs = (pair.strip(" ").partition("=") for pair in header.split(";"))
        own = [
            (name.removeprefix(self._prefix), value)
            for name, _, value in pairs
            if name.startswith(self._prefix) and re.fullmatch(r"[\w.-]+", name, re.ASCII)
        ]
        self._received = dict(own[-MAX_COOKIES:])
        self._values = dict(self._received)
        """The encrypted values that the browser has after the response."""

    def names(self, *starts: str) -> list[str]:
        """Returns the names that start with one of the texts."""
        return [name for name in self._values if name.startswith(starts)]

    def size_of(self, name: str) -> int:
        """Returns the bytes that a cookie takes in the header `Cookie`."""
        return len(f"{self._prefix}{name}={self._values[name]}; ")

    def get_all[M: Model](self, model: type[M], *starts: str) -> list[M]:
        """Returns the readable values whose names start with one of the texts."""
        return [value for name in self.names(*starts) if (value := self.get(name, model))]

    def get[M: Model](self, name: str, model: type[M]) -> M | None:
        """Returns `None` if the value is absent, damaged, forged, or from a secret that is no longer in use."""
        if not (text := self._values.get(name)):
            return None
        for secret in self._settings.secrets:
            with suppress(ValueError, InvalidTag):
                data = from_base64(text)
                cipher = self._cipher(secret, data[:SALT_BYTES], name)
                return model.model_validate_json(zlib.decompress(cipher.decrypt(NONCE, data[SALT_BYTES:], None)))
        return None

    def set(self, name: str, value: Model, max_age: int) -> None:
        """Compresses and encrypts a value.

        Invariant: no secret is compressed repeatedly beside text that a visitor can vary. Otherwise an attacker could
        guess the secret piece by piece from the length of the cookie (CRIME).
        """
        salt = os.urandom(SALT_BYTES)
        cipher = self._cipher(self._settings.secrets[0], salt, name)
        data = salt + cipher.encrypt(NONCE, zlib.compress(value.model_dump_json().encode()), None)
        self.changes[name] = Cookie(self._prefix + name, to_base64(data), max_age, self._is_secure)
        self._values[name] = self.changes[name].value

    def delete(self, name: str) -> None:
        """Discards the change of a cookie, and deletes the cookie if the browser has it."""
        self.changes.pop(name, None)
        self._values.pop(name, None)
        if name in self._received:
            self.changes[name] = Cookie(self._prefix + name, "", 0, self._is_secure)

    def _cipher(self, secret: str, salt: bytes, name: str) -> AESGCM:
        """Returns AES-256-GCM with a key from HKDF-SHA-256.

        Decision: each value has its own key, from a random salt. The nonce can then be constant, and a secret encrypts
        any number of values. The derivation includes application and name, so a value is valid only in its own cookie.
        """
        settings = self._settings
        info = f"janua python cookie 2 {settings.origin}{settings.base_path} {self._prefix}{name}"
        if name == RIGHTS:
            # Invariant: the cached rights can be decrypted only with the same API key, so a new key forces a new check.
            # It may belong to another tenant, where the old sessions must not count.
            info += f" {settings.tenant_id} {settings.api_key}"
        return AESGCM(HKDF(SHA256(), 32, salt, info.encode()).derive(secret.encode()))
