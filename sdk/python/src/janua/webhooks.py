"""Verification of webhook requests."""

import base64
import binascii
import hashlib
import hmac
import json
import time
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from typing import Any, Protocol, cast

from .errors import InvalidSignatureError
from .events import JanuaEvent
from .models import Event

PREFIX = "whsec_"


class HasItems(Protocol):
    """Headers that are no mapping, such as those of Flask and `http.server`."""

    def items(self) -> Iterable[tuple[Any, Any]]:
        """Returns the names with their values."""


def verify_webhook(
    payload: bytes | bytearray | memoryview | str,
    headers: HasItems | Iterable[tuple[Any, Any]],
    secret: str,
    *,
    tolerance: int = 300,
) -> JanuaEvent:
    """Returns the event of a webhook request whose signature is valid.

    `payload` is the body as received. `headers` are those of any framework, the pairs of ASGI, or the environment of
    WSGI. Requests older than `tolerance` seconds are rejected.
    Both schemes are accepted: `webhook-signature` (Standard Webhooks) and `X-Janua-Signature`.
    Raises `InvalidSignatureError` for a wrong signature or an old request.
    """
    event = verify_hook(payload, headers, secret, tolerance=tolerance)
    # A test event is not in the log, so it has no position there.
    return cast(JanuaEvent, Event.model_validate({"sequence": 0, "epoch": 0, **event}))


def verify_hook(
    payload: bytes | bytearray | memoryview | str,
    headers: HasItems | Iterable[tuple[Any, Any]],
    secret: str,
    *,
    tolerance: int = 300,
) -> dict[str, Any]:
    """Returns the JSON of a request to a hook whose signature is valid.

    Arguments and errors are those of `verify_webhook`.
    """
    if not secret.removeprefix(PREFIX):
        raise ValueError("the secret is empty")
    if not isinstance(payload, bytes | bytearray | memoryview | str):
        raise InvalidSignatureError("The body is absent or parsed. Pass it exactly as received")
    body = payload.encode() if isinstance(payload, str) else bytes(payload)
    received = _normalized(headers)
    if not received.keys() & {"webhook-signature", "x-janua-signature"}:
        raise InvalidSignatureError("The header webhook-signature is missing")
    for timestamp, signature, expected in _signatures(body, received, secret):
        if hmac.compare_digest(signature.encode(), expected.encode()):
            if not timestamp.isdecimal() or abs(time.time() - int(timestamp)) > tolerance:
                raise InvalidSignatureError("The webhook is too old")
            return cast(dict[str, Any], json.loads(body))
    raise InvalidSignatureError("The signature does not match")


def _normalized(headers: HasItems | Iterable[tuple[Any, Any]]) -> dict[str, str]:
    """Returns the headers by their names in lower case. Spaces separate the values of a repeated header."""
    values: dict[str, list[str]] = {}
    for name, value in headers.items() if hasattr(headers, "items") else headers:
        key = _text(name).lower().replace("_", "-").removeprefix("http-")
        values.setdefault(key, []).extend(map(_text, value if isinstance(value, list | tuple) else [value]))
    return {name: " ".join(parts) for name, parts in values.items()}


def _text(value: object) -> str:
    """Returns a name or value as ASCII. Other characters are in no valid signature."""
    text = value.decode("latin-1") if isinstance(value, bytes | bytearray) else str(value)
    return text.encode("ascii", "replace").decode()


def _signatures(body: bytes, headers: Mapping[str, str], secret: str) -> Iterator[tuple[str, str, str]]:
    """Returns the timestamp, the received and the expected value of each signature."""
    timestamp = headers.get("webhook-timestamp", "")
    signed = f"{headers.get('webhook-id', '')}.{timestamp}.".encode() + body
    expected = "v1," + base64.b64encode(hmac.digest(_standard_key(secret), signed, hashlib.sha256)).decode()
    for signature in headers.get("webhook-signature", "").replace(",v1,", " v1,").split():
        yield timestamp, signature.rstrip(","), expected

    timestamp = headers.get("x-janua-timestamp", "")
    expected = "sha256=" + hmac.digest(secret.encode(), f"{timestamp}.".encode() + body, hashlib.sha256).hex()
    yield timestamp, headers.get("x-janua-signature", ""), expected


def _standard_key(secret: str) -> bytes:
    """Returns the part behind `whsec_` if it is base64, else the whole text."""
    if secret.startswith(PREFIX):
        with suppress(binascii.Error):
            return base64.b64decode(secret.removeprefix(PREFIX), validate=True)
    return secret.encode()
