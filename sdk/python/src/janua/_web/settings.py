"""Options of the login of an application."""

import os
import re
from collections.abc import Callable, Sequence
from typing import Any

import httpx
from typing_extensions import TypedDict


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
    """Seconds after which Janua checks a session and its rights again; 60 by default. With 0, each request does."""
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
        # Decision: the origin is a setting. The header `Host` comes from the visitor, and a proxy hides the scheme.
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
        self.check_interval = options.get("check_interval", 60)
        self.allow_restricted = options.get("allow_restricted", False)
        self.allow_access_keys = options.get("allow_access_keys", False)
        self.forbidden_page = options.get("forbidden_page")
        self.timeout = options.get("timeout", 5)
        self.max_retries = options.get("max_retries", 2)


def _required(options: AuthOptions, name: str, variable: str, fallback: str | None = None) -> Any:
    value = options.get(name) or os.environ.get(variable) or fallback
    if not value:
        raise ValueError(f"set the option {name} or the environment variable {variable}")
    return value


def _list(value: str | Sequence[str]) -> list[str]:
    return value.split(",") if isinstance(value, str) else list(value)
