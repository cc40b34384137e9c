"""Login for FastAPI. It needs the extra: `pip install "janua[fastapi]"`."""

from dataclasses import dataclass
from typing import Annotated, NoReturn, Unpack

from fastapi import Depends, HTTPException, Response, WebSocketException, params, status
from fastapi.security import SecurityScopes
from starlette.datastructures import MutableHeaders
from starlette.requests import HTTPConnection
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from ._async.visitor import AsyncVisitor as Visitor
from ._async.web import AsyncWebAuth
from ._slips import is_result_discarded, track_checks, unawaited_checks
from ._web.messages import Reply, RequestHead
from ._web.requirement import NOT_REQUIRED, Requirement
from ._web.settings import AuthOptions
from ._web.values import SessionUser
from .models import ValidAccessKey

__all__ = ["AuthOptions", "JanuaMiddleware", "SessionUser", "Visitor", "current_visitor", "require_auth"]

_RESPONSE_STARTS = ("http.response.start", "websocket.accept", "websocket.http.response.start")
_NO_SCOPES = SecurityScopes()
_MISPLACED_GUARD = "write Depends(require_auth(…)), or await visitor.guard(…) inside a route"


class JanuaMiddleware:
    """Serves the routes below `/auth`, and refreshes the session cookie: `app.add_middleware(JanuaMiddleware)`."""

    def __init__(self, app: ASGIApp, **options: Unpack[AuthOptions]) -> None:
        self._app = app
        self._auth = AsyncWebAuth(**options)

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        if scope["type"] not in ("http", "websocket"):
            return await self._app(scope, receive, send)
        head = _head(HTTPConnection(scope))
        if scope["type"] == "http" and (reply := await self._auth.handle(head)):
            return await _response(reply)(scope, receive, send)
        visitor = scope["janua.visitor"] = await self._auth.authenticate(head)
        visitor._rejection_class = _HttpRejection if scope["type"] == "http" else _websocket_rejection
        with track_checks() as unawaited:
            responder = _Responder(visitor, unawaited, scope, receive, send)
            try:
                await self._app(scope, receive, responder.send)
            except _HttpRejection as rejection:
                # The guard has run in another middleware, which FastAPI's exception handlers do not cover.
                await responder.reject(rejection.reply)


@dataclass
class _Responder:
    """The sender of the application's response to one request.

    Invariant: it sends no success if a guard has rejected the request or has not run. Otherwise a forgotten `await`, or
    an `except` that catches the rejection, would leave the route open.
    """

    visitor: Visitor
    unawaited: dict[object, str]
    scope: Scope
    receive: Receive
    send_to_server: Send
    is_replaced: bool = False

    async def send(self, message: Message) -> None:
        """Passes a message of the application on, unless a rejection replaces its response."""
        if self.is_replaced:
            return
        if message["type"] in _RESPONSE_STARTS and self.unawaited:
            raise TypeError(next(iter(self.unawaited.values())))
        if message["type"] in (*_RESPONSE_STARTS, "websocket.send"):
            status_code = message.get("status", status.HTTP_101_SWITCHING_PROTOCOLS)
            if rejection := self.visitor._rejection_in_place_of(status_code):
                return await self.reject(rejection)
        await self._send_with_cookies(message)

    async def reject(self, reply: Reply) -> None:
        """Sends the response of a guard, and discards the application's."""
        self.is_replaced = True
        if self.scope["type"] == "http":
            await _response(reply)(self.scope, self.receive, self._send_with_cookies)
        else:
            await self.send_to_server({"type": "websocket.close", "code": status.WS_1008_POLICY_VIOLATION})

    async def _send_with_cookies(self, message: Message) -> None:
        if message["type"] in _RESPONSE_STARTS:
            # A copy of the headers: an application may send one response object to all visitors.
            headers = MutableHeaders(raw=[(name.lower(), value) for name, value in message.get("headers") or []])
            for cookie in self.visitor.prepare_response(headers):
                headers.append("Set-Cookie", cookie.header())
            message = {**message, "headers": headers.raw}
        await self.send_to_server(message)


async def current_visitor(request: HTTPConnection, scopes: SecurityScopes = _NO_SCOPES) -> Visitor:
    """Dependency that returns the sender of a request or WebSocket, also if nobody is signed in.

    With `Security(current_visitor, scopes=[…])`, it requires those permissions.
    Raises `RuntimeError` without `JanuaMiddleware`.
    """
    visitor: Visitor | None = request.scope.get("janua.visitor")
    if visitor is None:
        raise RuntimeError("the login needs app.add_middleware(JanuaMiddleware)")
    # A middleware has no other way to add a handler. With it, a rejection passes the application's other middleware,
    # and gets its headers for CORS.
    handlers, _ = request.scope.get("starlette.exception_handlers", ({}, {}))
    handlers.setdefault(_HttpRejection, _respond_to_rejection)
    if scopes.scopes:
        await visitor.guard(*scopes.scopes)
    return visitor


def _reject_misuse() -> NoReturn:
    """Dependency that FastAPI runs for `Depends(require_auth)`, and for a guard without `Depends`."""
    raise TypeError("write Depends(require_auth(…)), with Depends and with parentheses")


class _Guard(params.Depends):
    """A dependency that raises unless it is inside `Depends`.

    Decision: a guard is itself a `Depends`, so that misuse fails. As a default or annotation, FastAPI would ignore a
    plain function and leave the route open. The call takes no positional argument, so using it as a decorator raises at
    once.
    """

    def __init__(self, required: Requirement) -> None:
        super().__init__(_reject_misuse)
        self._required = required
        # Invariant: a guard that is created during a request must run, or the request fails. FastAPI does not call a
        # guard that a dependency returns, so the route would be open to everybody.
        self._unawaited = unawaited_checks.get({})
        self._unawaited[self] = _MISPLACED_GUARD

    async def __call__(
        self, *, request: HTTPConnection, scopes: SecurityScopes = _NO_SCOPES
    ) -> SessionUser | ValidAccessKey:
        self._unawaited.pop(self, None)
        visitor = await current_visitor(request)
        await visitor._enforce(self._required.with_permissions(*scopes.scopes))
        sender = visitor.user or visitor.access_key
        assert sender
        return sender

    # Invariant: no two guards are equal. FastAPI runs only one of several equal dependencies, so a route with two
    # guards would check the permissions of only one.
    __eq__ = object.__eq__
    __hash__ = object.__hash__


def require_auth(
    *permissions: Annotated[str, Depends(_reject_misuse)], group: str = NOT_REQUIRED, feature: str = NOT_REQUIRED
) -> _Guard:
    """Returns a dependency that returns the user, or the access key if the guard names a permission.

    The visitor needs all permissions, including the `scopes` of `Security`, the tenant's group and the feature. Other
    requests receive the response of `Visitor.guard`. A WebSocket is checked once, and its rejection is 403.
    Raises `ValueError` for `None`, an empty argument, or a name that no feature can have.
    """
    required = Requirement.of(permissions, group, feature)
    if is_result_discarded():
        raise TypeError(_MISPLACED_GUARD)
    return _Guard(required)


class _HttpRejection(HTTPException):
    """A guard's rejection of a request. The application's handler for its status takes precedence."""

    def __init__(self, reply: Reply) -> None:
        super().__init__(reply.status, reply.message or None, reply.headers)
        self.reply = reply


async def _respond_to_rejection(_: HTTPConnection, rejection: _HttpRejection) -> Response:
    return _response(rejection.reply)


def _websocket_rejection(reply: Reply) -> WebSocketException:
    # The reason has at most 123 bytes (RFC 6455 §5.5), which a message can exceed.
    return WebSocketException(status.WS_1008_POLICY_VIOLATION, reply.code)


def _head(request: HTTPConnection) -> RequestHead:
    # HTTP/2 may send each cookie in a header of its own.
    headers = {**request.headers, "cookie": "; ".join(request.headers.getlist("cookie"))}
    query = request.scope["query_string"].decode("latin-1")
    address = request.client.host if request.client else None
    method = request.scope["method"] if request.scope["type"] == "http" else "CONNECT"
    return RequestHead(method, request.scope["path"], query, headers, address)


def _response(reply: Reply) -> Response:
    response = Response(reply.body, reply.status, reply.headers, reply.media_type)
    for cookie in reply.cookies:
        response.headers.append("Set-Cookie", cookie.header())
    return response
