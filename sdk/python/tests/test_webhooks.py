"""Forms of headers and bodies, and the types of events."""

import base64
import hmac
import json
import time
from email.message import Message
from typing import Any, assert_type

import httpx
import pytest
from django.http.request import HttpHeaders
from starlette.datastructures import Headers

from janua import InvalidSignatureError, verify_webhook

SECRET = "a secret of our own"
EVENT = {"id": "evt_1", "type": "user.created", "apiVersion": "1", "timestamp": "2026-01-01T00:00:00Z"}
BODY = json.dumps(
    {**EVENT, "organizationId": None, "data": {"object": {"email": "zoë@example.com"}}}, ensure_ascii=False
).encode()


def signed(age: int = 0) -> dict[str, str]:
    timestamp = str(int(time.time()) - age)
    signature = base64.b64encode(hmac.digest(SECRET.encode(), f"evt_1.{timestamp}.".encode() + BODY, "sha256"))
    return {"Webhook-Id": "evt_1", "WEBHOOK-TIMESTAMP": timestamp, "Webhook-Signature": f"v1,{signature.decode()}"}


def test_every_form_of_headers_and_body_is_verified() -> None:
    headers, message = signed(), Message()
    for name, value in headers.items():
        message[name] = value
    asgi = [(name.lower().encode(), value.encode()) for name, value in headers.items()]
    wsgi = {f"HTTP_{name.upper().replace('-', '_')}": value for name, value in headers.items()}
    lists = {name: [value] for name, value in headers.items()}
    repeated = httpx.Headers([*headers.items(), ("Webhook-Signature", "v1,b2xk")])
    forms: list[Any] = [headers, message, asgi, Headers(raw=asgi), {**wsgi, "wsgi.version": (1, 0)}, HttpHeaders(wsgi)]
    for form in [*forms, lists, repeated]:
        for body in (BODY, bytearray(BODY), memoryview(BODY), BODY.decode()):
            assert verify_webhook(body, form, SECRET).id == "evt_1"


def test_a_rejection_names_its_reason() -> None:
    cases: list[Any] = [
        (BODY, {}, "is missing"),
        (BODY, signed(age=400), "too old"),
        (BODY + b" ", signed(), "does not match"),
        (BODY, {**signed(), "Webhook-Id": "\ud800", "WEBHOOK-TIMESTAMP": "9" * 5000}, "does not match"),
        (json.loads(BODY), signed(), "exactly as received"),
    ]
    for body, headers, reason in cases:
        with pytest.raises(InvalidSignatureError, match=reason):
            verify_webhook(body, headers, SECRET)


def test_the_type_of_an_event_narrows_its_object() -> None:
    event = verify_webhook(BODY, signed(), SECRET)
    assert event.type == "user.created"
    # mypy checks this line.
    assert assert_type(event.data.object["email"], str | None) == "zoë@example.com"
