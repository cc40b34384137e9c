"""Options of the login of an application."""

import os
import re
from collections.abc import Callable, Sequence
from typing import Any, TypedDict

import httpx

from ..permissions import require_text

MAX_ACCEPTED_CLIENTS = 20


class AuthOptions(TypedDict, total=False):
    """Options of the login of an application. An absent one comes from the environment variable in its description."""

    base_url: str | Sequence[str]
    """Address of Janua, or of several nodes. Browsers must reach it too. `JANUA_URL`"""
    api_key: str
    """Secret key of the application. `JANUA_APP_KEY`, else `JANUA_SECRET_KEY`"""
    tenant_id: str
    """Id of the tenant; by default that of the key. `JANUA_TENANT_ID`"""
    app_url: str
    """Origin of the application as browsers see it, such as `https://app.example.com`. `JANUA_APP_URL`"""
    cookie_secret: str | Sequence[str]
    """Random secret of at least 32 characters that encrypts the cookies. Of several secrets, the first one encrypts and
    all decrypt. `JANUA_COOKIE_SECRET`, with commas between secrets"""
    cookie_name: str
    """Start of the names of the cookies; by default `janua-app`, or `janua-app-4100` for the port 4100."""
    base_path: str
    """Path of the routes; `/auth` by default."""
    check_interval: float
    """Seconds after which Janua checks a session and its rights again; 60 by default. With 0, each request does.
    `JANUA_CHECK_INTERVAL`"""
    accept_clients: Sequence[str]
    """Client IDs of up to 20 other applications whose access tokens the guards accept too."""
    allow_tokens_without_client: bool
    """Accepts access tokens from a login through the REST API. No access rule of an application has judged it."""
    allow_restricted: bool
    """Accepts sessions with `claims.restricted`. Serve them only data of their organization, and nothing personal."""
    allow_access_keys: bool
    """Lets a personal access key without an organization pass a guard that names no permission."""
    forbidden_page: Callable[[Any], str]
    """Receives the visitor, and returns the HTML with which a guard answers 403 to a page request."""
    timeout: float
    """Time limit of one attempt of a request to Janua in seconds; 5 by default."""
    max_retries: int
    """Maximum number of further attempts; 2 by default."""


class Settings:
    """Complete and valid options."""

    def __init__(self, options: AuthOptions) -> None:
        if unknown := options.keys() - AuthOptions.__optional_keys__:
            raise TypeError(f"unknown options: {', '.join(sorted(unknown))}")
        self.base_urls = _list(_required(options, "base_url", "JANUA_URL"))
        self.api_key: str = _required(options, "api_key", "JANUA_APP_KEY", os.environ.get("JANUA_SECRET_KEY"))
        # With a publishable key, Janua would accept the login codes of other applications.
        if self.api_key.startswith("jpk_"):
            raise ValueError("api_key must be a secret key (jsk_...), not a publishable one")
        self.tenant_id = options.get("tenant_id") or os.environ.get("JANUA_TENANT_ID") or None
        self.secrets = _list(_required(options, "cookie_secret", "JANUA_COOKIE_SECRET"))
        if any(len(secret) < 32 for secret in self.secrets):
            raise ValueError("cookie_secret needs at least 32 characters. Create it with: openssl rand -base64 32")
        # Decision: the origin is a setting, and is not taken from the request. A visitor can forge `Host` and so change
        # the redirect URLs, and a proxy hides the scheme.
        app_url = _required(options, "app_url", "JANUA_APP_URL")
        if not re.fullmatch(r"https?://[^/?#]+/?", app_url):
            raise ValueError("app_url must be an origin such as https://app.example.com. A path belongs in base_path")
        self.origin = str(httpx.URL(app_url)).rstrip("/")
        self.base_path = options.get("base_path", "/auth")
        if not re.fullmatch(r"(/[\w.~-]+)+", self.base_path, re.ASCII):
            raise ValueError("base_path must be a path such as /auth")
        # A browser sends the cookies of a host to all its ports.
        port = httpx.URL(app_url).port
        self.cookie_name = options.get("cookie_name", f"janua-app-{port}" if port else "janua-app")
        if not re.fullmatch(r"[\w-]+", self.cookie_name, re.ASCII):
            raise ValueError("cookie_name may contain letters, digits, - and _")
        self.check_interval = options["check_interval"] if "check_interval" in options else _default_check_interval()
        if not (isinstance(self.check_interval, int | float) and self.check_interval >= 0):
            raise ValueError("check_interval must be a number of seconds, such as 60")
        self.accept_clients = _client_ids(options.get("accept_clients", []))
        self.allow_tokens_without_client = _switch(options, "allow_tokens_without_client")
        self.allow_restricted = _switch(options, "allow_restricted")
        self.allow_access_keys = _switch(options, "allow_access_keys")
        self.forbidden_page = options.get("forbidden_page")
        self.timeout = options.get("timeout", 5)
        self.max_retries = options.get("max_retries", 2)


def _required(options: AuthOptions, name: str, variable: str, fallback: str | None = None) -> Any:
    value = options.get(name) or os.environ.get(variable) or fallback
    if not value:
        raise ValueError(f"set the option {name} or the environment variable {variable}")
    return value


def _default_check_interval() -> float:
    seconds = os.environ.get("JANUA_CHECK_INTERVAL") or "60"
    if not re.fullmatch(r"[0-9]+(\.[0-9]+)?", seconds):
        raise ValueError("JANUA_CHECK_INTERVAL must be a number of seconds, such as 60")
    return float(seconds)


def _client_ids(given: Sequence[str]) -> list[str]:
    if isinstance(given, str) or not isinstance(given, Sequence) or len(given) > MAX_ACCEPTED_CLIENTS:
        raise ValueError(f"accept_clients must be a list of at most {MAX_ACCEPTED_CLIENTS} client IDs")
    require_text("each client ID in accept_clients", *given)
    return list(given)


def _switch(options: AuthOptions, name: str) -> bool:
    """Accepts only a boolean. The text `false` from an environment variable would turn the option on."""
    value = options.get(name, False)
    if not isinstance(value, bool):
        raise ValueError(f"{name} must be True or False, not {value!r}")
    return value


def _list(value: str | Sequence[str]) -> list[str]:
    return value.split(",") if isinstance(value, str) else list(value)
