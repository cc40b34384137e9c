"""Sends requests, and repeats those that have failed for a temporary reason."""

from collections.abc import Generator
from contextlib import closing

import httpx

from .._processes import PerProcess
from .._requests import Nodes, Options, Request
from .._sync_runtime import sleep
from ..errors import APIConnectionError, AuthenticationError, JanuaError, error_of
from .session import Session

NEEDS_REFRESH = {"session_expired", "invalid_token"}
"""Errors of an access token that has expired, or whose signing key was revoked."""


class Transport:
    """Connection to the server with the credentials of a client."""

    def __init__(
        self, http: PerProcess[httpx.Client], nodes: Nodes, options: Options, session: Session | None = None
    ) -> None:
        self.http = http
        self.nodes = nodes
        self.options = options
        self.session = session

    def send(self, request: Request) -> httpx.Response:
        """Sends a request. If the access token has ended, it refreshes the session and sends the request again."""
        if self.session is None:
            return self._send(request, self.options.token)
        token = self.session.tokens.access_token
        try:
            return self._send(request, token)
        except AuthenticationError as error:
            if error.code not in NEEDS_REFRESH:
                raise
        return self._send(request, self.session.renew(token))

    def _send(self, request: Request, token: str | None) -> httpx.Response:
        attempt = 0
        while True:
            node = self.nodes.current
            try:
                return self._attempt(node, request, token)
            except JanuaError as error:
                attempt += 1
                error.attempts = attempt
                delay = self.nodes.delay_after(error, node)
                if delay is None or attempt > self.options.max_retries or not request.is_retried:
                    raise
            sleep(delay)

    def _attempt(self, node: str, request: Request, token: str | None) -> httpx.Response:
        http, url = self.http.get(), node + request.path
        outgoing = http.build_request(request.method, url, **request.arguments(self.options, token))
        try:
            response = http.send(outgoing, stream=request.is_stream)
            if response.is_error:
                response.read()
        except httpx.TransportError as error:
            raise APIConnectionError(f"{node} does not respond: {error!r}") from error
        if response.is_error:
            raise error_of(response)
        return response

    def stream(self, request: Request) -> Generator[bytes, None]:
        """Returns the body of a response while it arrives."""
        response = self.send(request)
        try:
            for chunk in response.iter_bytes():
                yield chunk
        except httpx.TransportError as error:
            raise APIConnectionError(f"The response is incomplete: {error!r}") from error
        finally:
            response.close()

    def lines(self, request: Request) -> Generator[str, None]:
        """Returns the lines of a response. Unlike those of httpx, they end only at a line feed, as in JSON."""
        rest = b""
        with closing(self.stream(request)) as chunks:
            for chunk in chunks:
                *lines, rest = (rest + chunk).split(b"\n")
                for line in lines:
                    yield line.decode()
