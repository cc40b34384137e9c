"""Login for FastAPI. It needs the extra: `pip install "janua[fastapi]"`."""

from typing import Annotated, NoReturn

from fastapi import Depends, HTTPException, Response, WebSocketException, params, status
from starlette.datastructures import MutableHeaders
from starlette.requests import HTTPConnection
from starlette.types import ASGIApp, Message, Receive, Scope, Send
from typing_extensions import Unpack

from ._async.visitor import AsyncVisitor as Visitor
from ._async.web import AsyncWebAuth
from ._web.messages import HTML, Reply, RequestHead
from ._web.settings import AuthOptions
from ._web.values import SessionUser
from .models import ValidAccessKey
from .permissions import require_text

__all__ = ["AuthOptions", "JanuaMiddleware", "SessionUser", "Visitor", "current_visitor", "require_auth"]

_RESPONSE_STARTS = ("http.response.start", "websocket.accept", "websocket.http.response.start")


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

        async def send_with_cookies(message: Message) -> None:
            if message["type"] in _RESPONSE_STARTS:
                # A copy of the headers: an application may send one response object to all visitors.
                headers = MutableHeaders(raw=[(name.lower(), value) for name, value in message.get("headers") or []])
                for cookie in visitor.prepare_response(headers):
                    headers.append("Set-Cookie", cookie.header())
                message = {**message, "headers": headers.raw}
            await send(message)

        await self._app(scope, receive, send_with_cookies)


async def current_visitor(request: HTTPConnection) -> Visitor:
    """Dependency that returns the sender of a request or WebSocket, also if nobody is signed in.

    Raises `RuntimeError` without `JanuaMiddleware`.
    """
    visitor: Visitor | None = request.scope.get("janua.visitor")
    if visitor is None:
        raise RuntimeError("the login needs app.add_middleware(JanuaMiddleware)")
    return visitor


def _reject_misuse() -> NoReturn:
    """Dependency that FastAPI runs for `Depends(require_auth)`, and for a guard without `Depends`."""
    raise TypeError("write Depends(require_auth(…)), with Depends and with parentheses")


class _Guard(params.Depends):
    """A dependency that raises unless it is inside `Depends`.

    Decision: FastAPI ignores a plain function as a default or annotation, but runs a `Depends`. The call takes no
    positional argument, so the use as a decorator raises at once.
    """

    def __init__(self, permissions: tuple[str, ...]) -> None:
        super().__init__(_reject_misuse)
        self._permissions = permissions

    async def __call__(self, *, request: HTTPConnection) -> SessionUser | ValidAccessKey:
        visitor = await current_visitor(request)
        if reply := await visitor.guard(*self._permissions):
            if request.scope["type"] == "websocket":
                raise WebSocketException(status.WS_1008_POLICY_VIOLATION, reply.message)
            if reply.media_type == HTML:
                # A dependency cannot return a response, and a middleware has no other way to add a handler.
                handlers, _ = request.scope.get("starlette.exception_handlers", ({}, {}))
                handlers.setdefault(_ForbiddenPage, lambda _, error: _response(error.reply))
                raise _ForbiddenPage(reply)
            # FastAPI renders the body.
            raise HTTPException(reply.status, reply.message or None, reply.headers)
        sender = visitor.user or visitor.access_key
        assert sender
        return sender

    # Invariant: no two guards are equal. FastAPI runs only one of several equal dependencies.
    __eq__ = object.__eq__
    __hash__ = object.__hash__


def require_auth(
    *permissions: Annotated[str, Depends(_reject_misuse)],
) -> _Guard:
    """Returns a dependency that returns the user. With permissions, it returns the user or access key that has all.

    Other requests receive the response of `Visitor.guard`. A WebSocket is checked once, and its rejection is 403.
    Raises `ValueError` for `None` or an empty permission.
    """
    require_text("permission", *permissions)
    return _Guard(permissions)


class _ForbiddenPage(HTTPException):
    """A guard's 403 for a page. The application's handler for that status takes precedence."""

    def __init__(self, reply: Reply) -> None:
        super().__init__(reply.status, reply.message, reply.headers)
        self.reply = reply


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
