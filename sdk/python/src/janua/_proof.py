"""Proof of work: ALTCHA version 2, with PBKDF2 and SHA-256."""

import json
from base64 import b64encode
from hashlib import pbkdf2_hmac
from typing import Any

MAX_PROOFS = 2
"""Maximum number of proofs for one request."""
MAX_WORK = 10_000_000
"""Iterations after which the search ends. Janua demands far fewer."""


def solve(challenge: dict[str, Any]) -> str | None:
    """Returns the value of the header `X-Janua-Proof`; `None` if the challenge has no solution."""
    parameters = challenge["parameters"]
    nonce, salt, cost = bytes.fromhex(parameters["nonce"]), bytes.fromhex(parameters["salt"]), parameters["cost"]
    for counter in range(MAX_WORK // cost):
        key = pbkdf2_hmac("sha256", nonce + counter.to_bytes(4, "big"), salt, cost).hex()
        if key.startswith(parameters["keyPrefix"]):
            payload = {"challenge": challenge, "solution": {"counter": counter, "derivedKey": key}}
            return b64encode(json.dumps(payload).encode()).decode()
    return None
