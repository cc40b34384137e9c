"""Login for Django. It needs the extra: `pip install "janua[django]"`."""

from collections.abc import Callable
from dataclasses import dataclass
from functools import cache, wraps
from typing import Any, NoReturn, cast

from asgiref.sync import iscoroutinefunction, sync_to_async
from django.conf import settings
from django.core.exceptions import ImproperlyConfigured
from django.http import HttpRequest, HttpResponse
from django.http.response import ResponseHeaders
from django.middleware.cache import UpdateCacheMiddleware
from django.views import View as ClassBasedView

from ._slips import is_result_discarded
from ._sync.visitor import Visitor
from ._sync.web import WebAuth
from ._web.caching import is_cache_header
from ._web.cookies import Cookie
from ._web.messages import RejectionError, Reply, RequestHead, reject_cross_origin
from ._web.requirement import NOT_REQUIRED, Requirement
from ._web.values import SessionUser

__all__ = ["JanuaMiddleware", "SessionUser", "Visitor", "require_auth"]


_MISPLACED_GUARD = "write @require_auth(…) above the view, or request.visitor.guard(…) inside it"


class JanuaMiddleware:
    """Serves the routes below `/auth`, and sets `request.visitor`. The setting `JANUA` is a `dict` of options."""

    def __init__(self, get_response: Callable[[HttpRequest], HttpResponse]) -> None:
        self._get_response = get_response
        self._auth = WebAuth(**getattr(settings, "JANUA", {}))
        _exclude_visitors_from_page_cache()

    def __call__(self, request: HttpRequest) -> HttpResponse:
        headers = {name.lower(): value for name, value in request.headers.items()}
        query, address = request.META.get("QUERY_STRING", ""), request.META.get("REMOTE_ADDR")
        head = RequestHead(request.method, request.path, query, headers, address)
        if reply := self._auth.handle(head):
            return _response(reply)
        visitor = request.visitor = self._auth.authenticate(head)
        if self._is_safe_from_csrf(request, head):
            request.csrf_processing_done = True
        response = self._get_response(request)
        if rejection := visitor._rejection_in_place_of(response.status_code):
            response = _response(rejection)
        _set_cookies(response, visitor.prepare_response(response.headers))
        if head.bearer is not None:
            response.headers = _LockedHeaders(response.headers)
        return response

    def process_exception(self, request: HttpRequest, error: Exception) -> HttpResponse | None:
        """Returns the response for a view in which `visitor.guard` has rejected the request."""
        return _response(error.reply) if isinstance(error, RejectionError) else None

    def _is_safe_from_csrf(self, request: HttpRequest, head: RequestHead) -> bool:
        """True for a request with a bearer token. A browser adds none by itself, and an API client has no CSRF token.

        Another origin that also sends Django's own session stays subject to the check. With CORS, it could otherwise
        add any token, and act as `request.user` in Django's admin.
        """
        is_foreign = reject_cross_origin(head, self._auth._settings.origin) is not None
        return head.bearer is not None and not (is_foreign and settings.SESSION_COOKIE_NAME in request.COOKIES)


def require_auth[View: Callable[..., Any]](
    *permissions: str, group: str = NOT_REQUIRED, feature: str = NOT_REQUIRED
) -> Callable[[View], View]:
    """Returns a decorator of views. It admits users, and also access keys if it names a permission.

    The visitor needs all permissions, the tenant's group and the feature. Other requests receive the response of
    `Visitor.guard`. Raises `ValueError` for `None`, an empty argument, or a name that no feature can have.
    """
    if any(callable(one) for one in permissions):
        raise TypeError("write @require_auth() with parentheses")
    required = Requirement.of(permissions, group, feature)
    if is_result_discarded():
        raise TypeError(_MISPLACED_GUARD)

    def guard(request: HttpRequest) -> HttpResponse | None:
        if isinstance(request, ClassBasedView):
            raise TypeError("for a class-based view, write require_auth(…)(MyView.as_view())")
        if not hasattr(request, "visitor"):
            raise ImproperlyConfigured('the login needs "janua.django.JanuaMiddleware" in MIDDLEWARE')
        try:
            request.visitor._enforce(required)
        except RejectionError as rejection:
            return _response(rejection.reply)
        return None

    def decorate(view: View) -> View:
        if isinstance(view, type) or not callable(view):
            raise TypeError("require_auth() decorates a view function, or the result of as_view()")

        def guarded(request: HttpRequest, *arguments: Any, **named: Any) -> Any:
            return guard(request) or _keep_private(view(request, *arguments, **named), request.visitor)

        async def guarded_async(request: HttpRequest, *arguments: Any, **named: Any) -> Any:
            rejection = await sync_to_async(guard)(request)
            return rejection or _keep_private(await view(request, *arguments, **named), request.visitor)

        return cast(View, wraps(view)(guarded_async if iscoroutinefunction(view) else guarded))

    return _Decorator(decorate)


@dataclass(frozen=True)
class _Decorator:
    """A decorator without a truth value. In a view, `if not require_auth(…)` would otherwise admit everybody."""

    decorate: Callable[[Any], Any]

    def __call__[View: Callable[..., Any]](self, view: View) -> View:
        return cast(View, self.decorate(view))

    def __bool__(self) -> NoReturn:
        raise TypeError(_MISPLACED_GUARD)


def _keep_private(response: HttpResponse, visitor: Visitor) -> HttpResponse:
    """Sets the headers for caches that run between the decorator and the middleware."""
    visitor.prepare_response(response.headers)
    return response


@cache
def _exclude_visitors_from_page_cache() -> None:
    """Keeps Django from storing a page that was rendered for a user or an access key, or after a rejection.

    Decision: this patches a method of Django, once. `cache_page` has no hook, and stores a page before a middleware can
    mark it as private. It would otherwise serve one user's page to other visitors.
    """
    store = UpdateCacheMiddleware.process_response

    @wraps(store)
    def store_if_anonymous(self: UpdateCacheMiddleware, request: HttpRequest, response: HttpResponse) -> HttpResponse:
        visitor = getattr(request, "visitor", None)
        if isinstance(visitor, Visitor) and (visitor.user or visitor.access_key or visitor._rejection):
            return response
        return store(self, request, response)

    UpdateCacheMiddleware.process_response = store_if_anonymous


def _response(reply: Reply) -> HttpResponse:
    response = HttpResponse(reply.body, reply.media_type, reply.status, headers=reply.headers)
    _set_cookies(response, reply.cookies)
    return response


def _set_cookies(response: HttpResponse, cookies: list[Cookie]) -> None:
    for cookie in cookies:
        response.set_cookie(
            cookie.name, cookie.value, cookie.max_age, secure=cookie.is_secure, httponly=True, samesite="Lax"
        )
    if cookies:
        response.headers = _LockedHeaders(response.headers)


class _LockedHeaders(ResponseHeaders):  # type: ignore[misc]
    """Headers of a response, in which an outer middleware cannot change those for caches."""

    def __init__(self, headers: ResponseHeaders) -> None:
        super().__init__({})
        for name, value in headers.items():
            super().__setitem__(name, value)

    def __setitem__(self, name: str, value: str) -> None:
        if not is_cache_header(name):
            super().__setitem__(name, value)

    def pop(self, name: str, default: object = None) -> object:
        return default if is_cache_header(name) else super().pop(name, default)
