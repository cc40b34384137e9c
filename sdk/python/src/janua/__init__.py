"""Client for Janua, an identity server.

`JanuaClient` is synchronous, `AsyncJanuaClient` has the same methods as coroutines.
"""

from ._async.client import AsyncJanuaClient
from ._sync.client import JanuaClient
from .access_tokens import AccessToken, OAuthToken
from .errors import (
    APIConnectionError,
    APIError,
    AuthenticationError,
    ConflictError,
    FieldError,
    InvalidRequestError,
    InvalidSignatureError,
    InvalidTokenError,
    JanuaError,
    NotFoundError,
    PermissionDeniedError,
    RateLimitError,
    ServerError,
    UnexpectedResponseError,
)
from .events import JanuaEvent
from .permissions import LoadedPermissions
from .webhooks import verify_hook, verify_webhook

__version__ = "0.5.0.dev0"

__all__ = [
    "APIConnectionError",
    "APIError",
    "AccessToken",
    "AsyncJanuaClient",
    "AuthenticationError",
    "ConflictError",
    "FieldError",
    "InvalidRequestError",
    "InvalidSignatureError",
    "InvalidTokenError",
    "JanuaClient",
    "JanuaError",
    "JanuaEvent",
    "LoadedPermissions",
    "NotFoundError",
    "OAuthToken",
    "PermissionDeniedError",
    "RateLimitError",
    "ServerError",
    "UnexpectedResponseError",
    "verify_hook",
    "verify_webhook",
]
