"""Login for FastAPI. It needs the extra: `pip install "janua[fastapi]"`."""

from collections.abc import Awaitable, Callable

from fastapi import HTTPException, Request, Response
from starlette.datastructures import MutableHeaders
from starlette.types import ASGIApp, Message, Receive, Scope, Send
from typing_extensions import Unpack

from ._async.web import AsyncVisitor as Visitor
from ._async.web import AsyncWebAuth
from ._web.messages import HTML, Reply, RequestHead
from ._web.settings import AuthOptions
from ._web.values import SessionUser
from .models import ValidAccessKey

__all__ = ["AuthOptions", "JanuaMiddleware", "SessionUser", "Visitor", "current_visitor", "require_auth"]


class JanuaMiddleware:
    """Serves the routes below `/auth`, and refreshes the session cookie: `app.add_middleware(JanuaMiddleware)`."""

    def __init__(self, app: ASGIApp, **options: Unpack[AuthOptions]) -> None:
        self._app = app
        self._auth = AsyncWebAuth(**options)

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        if scope["type"] != "http":
            return await self._app(scope, receive, send)
        head = _head(Request(scope))
        if reply := await self._auth.handle(head):
            return await _response(reply)(scope, receive, send)
        visitor = scope["janua.visitor"] = await self._auth.authenticate(head)

        async def send_with_cookies(message: Message) -> None:
            if message["type"] == "http.response.start":
                # A copy of the headers: an application may send one response object to all visitors.
                headers = MutableHeaders(raw=list(message.get("headers", [])))
                if caching := visitor.cache_control(headers.get("Cache-Control")):
                    headers["Cache-Control"] = caching
                    headers.add_vary_header("Cookie")
                for cookie in visitor.cookies:
                    headers.append("Set-Cookie", cookie.header())
                message = {**message, "headers": headers.raw}
            await send(message)

        await self._app(scope, receive, send_with_cookies)


async def current_visitor(request: Request) -> Visitor:
    """Dependency that returns the sender of the request, also if nobody is signed in."""
    visitor: Visitor | None = request.scope.get("janua.visitor")
    if visitor is None:
        raise RuntimeError("the login needs app.add_middleware(JanuaMiddleware)")
    return visitor


def require_auth(permission: str | None = None, /) -> Callable[[Request], Awaitable[SessionUser | ValidAccessKey]]:
    """Returns a dependency that returns the user. With a permission, it returns the user or access key that has it.

    Decision: the parameter is positional only. `Depends(require_auth)` without a call then fails, and admits nobody.
    """

    async def guard(request: Request) -> SessionUser | ValidAccessKey:
        visitor = await current_visitor(request)
        if reply := await visitor.guard(permission):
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

    return guard


class _ForbiddenPage(HTTPException):
    """A guard's 403 for a page. The application's handler for that status takes precedence."""

    def __init__(self, reply: Reply) -> None:
        super().__init__(reply.status, reply.message, reply.headers)
        self.reply = reply


def _head(request: Request) -> RequestHead:
    # HTTP/2 may send each cookie in a header of its own.
    headers = {**request.headers, "cookie": "; ".join(request.headers.getlist("cookie"))}
    query = request.scope["query_string"].decode("latin-1")
    address = request.client.host if request.client else None
    return RequestHead(request.method, request.scope["path"], query, headers, address)


def _response(reply: Reply) -> Response:
    response = Response(reply.body, reply.status, reply.headers, reply.media_type)
    for cookie in reply.cookies:
        response.headers.append("Set-Cookie", cookie.header())
    return response
