"""Errors that the client raises."""

from dataclasses import dataclass
from typing import Any

import httpx


class JanuaError(Exception):
    """Base class of all errors of this package."""

    attempts = 1
    """Number of requests that were sent."""

    def __reduce__(self) -> tuple[Any, ...]:
        # `pickle` and `copy` would call the constructor with the message. Task queues and process pools use them.
        return type(self).__new__, (type(self), *self.args), self.__dict__


class APIConnectionError(JanuaError):
    """No server has responded."""


class InvalidTokenError(JanuaError):
    """An access token is malformed, expired or not from this tenant."""


class InvalidSignatureError(JanuaError):
    """A webhook request has no valid signature, or is too old."""


@dataclass(frozen=True)
class FieldError:
    """A rejected field of a request."""

    field: str
    message: str


class APIError(JanuaError):
    """An error response of the server. Without a response, a request raises `APIConnectionError`.

    The common codes apply to most requests, so the comments of the methods omit them:
    - request: `validation_error`, `payload_too_large`, `headers_too_large`, `unsupported_media_type`,
      `request_timeout`, `idempotency_conflict`
    - credentials: `authentication_required`, `invalid_token`, `session_expired`, `session_revoked`,
      `account_suspended`, `impersonation_not_allowed`, `reauthentication_required`
    - tenant: `resource_not_found`, `tenant_mismatch`, `tenant_suspended`, `misdirected_request`
    - limits: `rate_limit_exceeded`, `quota_exceeded`, `insufficient_storage`
    - server: `internal_error`, `service_unavailable`
    """

    def __init__(self, response: httpx.Response) -> None:
        body = _body(response)
        # SCIM has its own format of errors (RFC 7644 §3.12).
        error = body.get("error")
        if not isinstance(error, dict):
            error = {"code": body.get("scimType"), "message": body.get("detail")}
        details = error["details"] if isinstance(error.get("details"), list) else []
        self.status = response.status_code
        self.code: str = str(error.get("code") or f"http_{self.status}")
        """Error code of the API, such as `email_already_exists`."""
        self.message: str = error.get("message") or f"The server responded with status {self.status}"
        self.details = [
            FieldError(one.get("field", ""), one.get("message", "")) for one in details if isinstance(one, dict)
        ]
        """Rejected fields."""
        self.request_id = response.headers.get("X-Request-ID")
        """Id of the request in the logs of the server."""
        self.retry_after = _seconds(response.headers.get("Retry-After"))
        """Seconds until a further request can succeed."""
        self.challenge: dict[str, Any] | None = error.get("challenge")
        """The work that the server demands with `challenge_required`."""
        super().__init__(self.message)

    def __str__(self) -> str:
        fields = "".join(f"; {one.field} {one.message}" for one in self.details)
        return f"{self.message}{fields} ({self.code}, request {self.request_id})"


class UnexpectedResponseError(APIError):
    """A redirect, or a success that is not from the API: that of a proxy or a captive portal."""

    def __init__(self, response: httpx.Response) -> None:
        # The body of a stream is not read.
        super().__init__(httpx.Response(response.status_code))
        kind = response.headers.get("Content-Type", "no content") if response.is_success else "a redirect"
        self.code = "unexpected_response"
        self.message = (
            f"The response is not from the API: it is {kind}. Check base_url and the proxies before the server"
        )
        self.args = (self.message,)


class InvalidRequestError(APIError):
    """The request is malformed, or a policy rejects a value (400, 413, 415, 422)."""


class AuthenticationError(APIError):
    """Credentials are missing, wrong, expired or revoked (401)."""


class PermissionDeniedError(APIError):
    """The caller has no permission (403)."""


class NotFoundError(APIError):
    """The resource does not exist, or belongs to another tenant (404)."""


class ConflictError(APIError):
    """The request conflicts with the present state (409)."""


class RateLimitError(APIError):
    """Too many requests (429), or too many failed logins (423)."""


class ServerError(APIError):
    """The server has failed or is unavailable (500 and above)."""


_BY_STATUS: dict[int, type[APIError]] = {
    400: InvalidRequestError,
    401: AuthenticationError,
    403: PermissionDeniedError,
    404: NotFoundError,
    409: ConflictError,
    413: InvalidRequestError,
    415: InvalidRequestError,
    422: InvalidRequestError,
    423: RateLimitError,
    429: RateLimitError,
}


def error_of(response: httpx.Response) -> APIError:
    """Converts an error response."""
    default = ServerError if response.is_server_error else APIError
    return _BY_STATUS.get(response.status_code, default)(response)


def is_session_end(error: JanuaError) -> bool:
    """True if the server has rejected a session. The 401 of a proxy proves nothing about the session."""
    codes = {"invalid_token", "session_expired", "session_revoked", "token_used"}
    return isinstance(error, AuthenticationError) and error.code in codes


def _body(response: httpx.Response) -> dict[str, Any]:
    try:
        body = response.json()
    except ValueError:
        return {}
    return body if isinstance(body, dict) else {}


def _seconds(header: str | None) -> int | None:
    return int(header) if header and header.isdecimal() else None
