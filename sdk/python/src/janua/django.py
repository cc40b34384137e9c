"""Login for Django. It needs the extra: `pip install "janua[django]"`."""

from collections.abc import Callable
from functools import wraps
from typing import Any, TypeVar, cast

from asgiref.sync import iscoroutinefunction, sync_to_async
from django.conf import settings
from django.core.exceptions import ImproperlyConfigured
from django.http import HttpRequest, HttpResponse
from django.utils.cache import patch_vary_headers

from ._sync.web import Visitor, WebAuth
from ._web.cookies import Cookie
from ._web.messages import Reply, RequestHead
from ._web.values import SessionUser

__all__ = ["JanuaMiddleware", "SessionUser", "Visitor", "require_auth"]

View = TypeVar("View", bound=Callable[..., Any])


class JanuaMiddleware:
    """Serves the routes below `/auth`, and sets `request.visitor`. The setting `JANUA` is a `dict` of options."""

    def __init__(self, get_response: Callable[[HttpRequest], HttpResponse]) -> None:
        self._get_response = get_response
        self._auth = WebAuth(**getattr(settings, "JANUA", {}))

    def __call__(self, request: HttpRequest) -> HttpResponse:
        headers = {name.lower(): value for name, value in request.headers.items()}
        query, address = request.META.get("QUERY_STRING", ""), request.META.get("REMOTE_ADDR")
        head = RequestHead(request.method, request.path, query, headers, address)
        if reply := self._auth.handle(head):
            return _response(reply)
        visitor = request.visitor = self._auth.authenticate(head)
        response = _keep_private(self._get_response(request), visitor)
        _set_cookies(response, visitor.cookies)
        return response


def require_auth(permission: str | None = None) -> Callable[[View], View]:
    """Returns a decorator of views. It admits users or, with a permission, the users and access keys that have it."""
    if callable(permission):
        raise TypeError("write @require_auth() with parentheses")

    def guard(request: HttpRequest) -> HttpResponse | None:
        if not hasattr(request, "visitor"):
            raise ImproperlyConfigured('the login needs "janua.django.JanuaMiddleware" in MIDDLEWARE')
        reply = request.visitor.guard(permission)
        return _response(reply) if reply else None

    def decorate(view: View) -> View:
        def guarded(request: HttpRequest, *arguments: Any, **named: Any) -> Any:
            return guard(request) or _keep_private(view(request, *arguments, **named), request.visitor)

        async def guarded_async(request: HttpRequest, *arguments: Any, **named: Any) -> Any:
            rejection = await sync_to_async(guard)(request)
            return rejection or _keep_private(await view(request, *arguments, **named), request.visitor)

        return cast(View, wraps(view)(guarded_async if iscoroutinefunction(view) else guarded))

    return decorate


def _keep_private(response: HttpResponse, visitor: Visitor) -> HttpResponse:
    """Sets the headers for caches. The decorator does so too, because `cache_page` runs before the middleware."""
    if caching := visitor.cache_control(response.headers.get("Cache-Control")):
        response.headers["Cache-Control"] = caching
        patch_vary_headers(response, ["Cookie"])
    return response


def _response(reply: Reply) -> HttpResponse:
    response = HttpResponse(reply.body, reply.media_type, reply.status, headers=reply.headers)
    _set_cookies(response, reply.cookies)
    return response


def _set_cookies(response: HttpResponse, cookies: list[Cookie]) -> None:
    for cookie in cookies:
        response.set_cookie(
            cookie.name, cookie.value, cookie.max_age, secure=cookie.is_secure, httponly=True, samesite="Lax"
        )
