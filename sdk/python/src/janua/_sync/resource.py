"""Base class of the groups of endpoints."""

from collections.abc import Iterator, Mapping
from typing import Any

import httpx

from .._model import Model
from .._requests import Request
from ..errors import NotFoundError, UnexpectedResponseError
from .transport import Transport


def _data[M: Model](model: type[M], response: httpx.Response) -> M:
    """Returns the `data` of a response."""
    try:
        return model.model_validate(response.json()["data"])
    except (ValueError, KeyError, TypeError) as error:
        raise UnexpectedResponseError(response) from error


class List[Page: Model, Item]:
    """Items of a list. Iteration requests one page after the other."""

    def __init__(
        self, transport: Transport, page: type[Page], items: str, method: str, path: str, query: dict[str, Any]
    ) -> None:
        self._transport = transport
        self._page = page
        self._items = items
        self._method = method
        self._path = path
        self._query = query

    def page(self) -> Page:
        """Returns the first page, which contains the total count."""
        return self._load(self._query)

    def __iter__(self) -> Iterator[Item]:
        query = self._query
        while True:
            page = self._load(query)
            items: list[Item] = getattr(page, self._items)
            for item in items:
                yield item
            if not getattr(page, "has_more", False):
                return
            query = self._next(page, query, len(items))

    def _load(self, query: dict[str, Any]) -> Page:
        # Only the query of the audit log is a POST request.
        is_post = self._method == "POST"
        request = Request(self._method, self._path, query=None if is_post else query, json=query if is_post else None)
        response = self._transport.send(request)
        return _data(self._page, response)

    @staticmethod
    def _next(page: Page, query: dict[str, Any], count: int) -> dict[str, Any]:
        """Returns the query of the next page. Its position depends on the list."""
        if cursor := getattr(page, "next_cursor", None):
            return {**query, "cursor": cursor, "offset": None}
        if (position := getattr(page, "next", None)) is not None:
            return {**query, "after": position, "offset": None}
        return {**query, "offset": (query.get("offset") or 0) + count}


class Resource:
    """A group of endpoints."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport

    def _call[M: Model](
        self, returns: type[M], method: str, path: str, json: Any = None, *, query: dict[str, Any] | None = None
    ) -> M:
        """Sends a request, and returns the `data` of the response."""
        response = self._transport.send(Request(method, path, query, json))
        return _data(returns, response)

    def _run(self, method: str, path: str, json: Any = None, *, query: dict[str, Any] | None = None) -> None:
        """Sends a request whose response has no data."""
        try:
            self._transport.send(Request(method, path, query, json))
        except NotFoundError as error:
            # An earlier attempt may have deleted the resource before its response was lost.
            if method != "DELETE" or error.attempts == 1:
                raise

    def _json(self, method: str, path: str, json: Any = None, *, query: dict[str, Any] | None = None) -> Any:
        """Sends a request, and returns the whole response."""
        response = self._transport.send(Request(method, path, query, json))
        return response.json() if response.content else None

    def _text(self, path: str) -> str:
        """Gets a document that is not JSON."""
        response = self._transport.send(Request("GET", path))
        return response.text

    def _url(self, path: str, query: Mapping[str, Any]) -> str:
        """Returns an address for browsers."""
        given = {name: value for name, value in query.items() if value is not None}
        return str(httpx.URL(self._transport.nodes.current + path, params=given or None))

    def _list[Page: Model](
        self, page: type[Page], items: str, path: str, query: dict[str, Any] | None = None, *, method: str = "GET"
    ) -> List[Page, Any]:
        return List(self._transport, page, items, method, path, query or {})
