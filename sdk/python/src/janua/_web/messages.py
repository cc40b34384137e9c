"""Requests and responses, independent of the framework."""

import ipaddress
import json
import logging
import re
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from functools import cache
from importlib.resources import files
from urllib.parse import parse_qsl, quote, unquote

from ..errors import APIError, JanuaError
from .caching import NO_STORE
from .cookies import Cookie

HTML = "text/html; charset=utf-8"


@dataclass(frozen=True)
class RequestHead:
    """The parts of a request that the login reads. It never reads a body."""

    method: str
    """`CONNECT` for the handshake of a WebSocket, which counts as a change."""
    path: str
    """Decoded path."""
    query: str = field(repr=False)
    headers: Mapping[str, str] = field(repr=False)
    """Headers by their names in lower case."""
    client_address: str | None = None
    """IP address of the visitor, from a source that the visitor cannot forge. Janua limits logins for each address."""

    @property
    def is_read(self) -> bool:
        return self.method in ("GET", "HEAD", "OPTIONS")

    @property
    def accepts_page(self) -> bool:
        return "text/html" in self.headers.get("accept", "")

    @property
    def may_start_login(self) -> bool:
        """False for an image, frame, script or prefetch. Any page can cause many of those, each with a cookie.

        It is also false with a bearer token, because the cookies of a login would not count.
        """
        if self.bearer is not None:
            return False
        purposes = (self.headers.get(name, "") for name in ("sec-purpose", "purpose", "x-moz"))
        if any("prefetch" in purpose for purpose in purposes) or "next-router-prefetch" in self.headers:
            return False
        mode = self.headers.get("sec-fetch-mode")
        if destination := self.headers.get("sec-fetch-dest"):
            # A navigation loses its destination in a service worker.
            return destination == "document" or (destination == "empty" and mode == "navigate")
        # Without TLS, browsers send no `Sec-Fetch-Dest`.
        return mode != "no-cors" and not re.match("image/|audio/|video/|text/css", self.headers.get("accept", ""))

    @property
    def ip_address(self) -> str:
        """`client_address` without port and zone.

        Any other value yields `0.0.0.0`: without an address, an IP rule would judge the application's server.
        """
        host = re.sub(r"^\[(.*)\](?::\d+)?$|^([\d.]+):\d+$", r"\1\2", (self.client_address or "").strip())
        try:
            return str(ipaddress.ip_address(host.partition("%")[0]))
        except ValueError:
            return "0.0.0.0"

    @property
    def bearer(self) -> str | None:
        """The access key or access token in `Authorization`, even an invalid or empty one.

        The cookies then do not count. With another scheme, such as the `Basic` of a staging proxy, they do.
        """
        found = re.fullmatch(r"Bearer\b(.*)", self.headers.get("authorization", "").strip(), re.IGNORECASE | re.DOTALL)
        return found[1].strip() if found else None

    @property
    def access_key(self) -> str | None:
        """`bearer`, if it has the prefix of an access key."""
        return self.bearer if self.bearer and self.bearer.startswith("jak_") else None

    @property
    def target(self) -> str:
        return quote(self.path) + (f"?{self.query}" if self.query else "")

    def parameter(self, name: str) -> str:
        return dict(parse_qsl(self.query)).get(name, "")

    def without(self, name: str) -> RequestHead:
        """Returns the request without a parameter. The others keep their encoding."""
        kept = [pair for pair in self.query.split("&") if unquote(pair.partition("=")[0]) != name]
        return replace(self, query="&".join(kept))


@dataclass
class Reply:
    """A response of the login. By default, no cache may store it."""

    status: int
    headers: dict[str, str]
    message: str = ""
    body: str = ""
    media_type: str = "text/plain; charset=utf-8"
    cookies: list[Cookie] = field(default_factory=list)
    code: str = ""
    """Error code of a rejection, such as `feature_not_enabled`."""

    def __post_init__(self) -> None:
        self.headers = {"Cache-Control": NO_STORE, "X-Content-Type-Options": "nosniff", **self.headers}


class RejectionError(Exception):
    """A guard has rejected the request. The middleware sends the response, so let the exception pass.

    Decision: this is not a `JanuaError`. Applications catch those around their calls to Janua, and would swallow the
    rejection and continue in the handler.
    """

    def __init__(self, reply: Reply) -> None:
        super().__init__(f"a guard has rejected the request with {reply.status} {reply.message}")
        self.reply = reply


def elements() -> Reply:
    """Returns the module with the custom elements. It is the same for all visitors."""
    return Reply(200, {"Cache-Control": "public, max-age=3600"}, "", _module(), "text/javascript; charset=utf-8")


@cache
def _module() -> str:
    return files("janua._web").joinpath("elements.js").read_text("utf-8")


def redirect(location: str) -> Reply:
    return Reply(303, {"Location": location})


def reject(request: RequestHead, status: int, code: str, message: str) -> Reply:
    """Returns a text for a page that a browser opens, and else the error form of the API."""
    if request.accepts_page:
        return Reply(status, {}, message, message, code=code)
    body = json.dumps({"success": False, "error": {"code": code, "message": message}})
    return Reply(status, {}, message, body, "application/json", code=code)


def add_challenge(request: RequestHead, reply: Reply) -> None:
    """Adds `WWW-Authenticate` to the rejection of a guard (RFC 6750 §3)."""
    if request.bearer is None:
        challenges = {401: "Bearer"}
    else:
        challenges = {401: 'Bearer error="invalid_token"', 403: 'Bearer error="insufficient_scope"'}
    if challenge := challenges.get(reply.status):
        reply.headers["WWW-Authenticate"] = challenge


def reject_anonymous(request: RequestHead) -> Reply:
    return reject(request, 401, "authentication_required", "Sign in to continue.")


def failure(request: RequestHead, error: JanuaError) -> Reply:
    """Converts the error of a request to Janua."""
    if isinstance(error, APIError) and 400 <= error.status < 500:
        is_from_proxy = error.code.startswith("http_")
        if error.status != 429 and not is_from_proxy:
            return reject(request, error.status, error.code, error.message)
    # The message of Janua may describe the deployment, so only the log contains it.
    logging.getLogger("janua").error("Janua is unavailable: %s", error)
    reply = reject(request, 503, "service_unavailable", "Sign-in is unavailable. Try again in a moment.")
    reply.headers["Retry-After"] = str(getattr(error, "retry_after", None) or 5)
    return reply


def reject_cross_origin(request: RequestHead, origin: str) -> Reply | None:
    """Rejects a change that a page of another origin requests (CSRF).

    `SameSite` alone would admit other subdomains. Browsers send one of the two headers with each such request.
    """
    site = request.headers.get("sec-fetch-site")
    is_own = site in ("same-origin", "none") if site else request.headers.get("origin", origin) == origin
    if is_own or request.is_read:
        return None
    return reject(request, 403, "cross_origin_request", "This request must come from a page of the application.")


def local_path(address: str, origin: str) -> str:
    """Returns the path and query of an address of the application. Every other address yields `/`."""
    # Browsers read a backslash as a slash, and skip tabs and line breaks. The encoding removes all of them.
    path = quote(address.removeprefix(origin), safe="/?#%&=+:@!$'()*,;")
    # A cookie limits the length.
    return path if re.match("/(?!/)", path) and len(path) <= 1024 else "/"
