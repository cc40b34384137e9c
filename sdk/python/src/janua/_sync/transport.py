"""Sends requests, and repeats those that have failed for a temporary reason."""

from collections.abc import Generator
from contextlib import closing
from dataclasses import replace
from math import inf
from time import monotonic
from typing import Any

import httpx

from .._breaker import MAX_PROBE_WAIT, SLOW_FAILURE, Breaker
from .._proof import MAX_PROOFS, solve
from .._requests import Nodes, Options, Request
from .._sync_runtime import Connections, run_in_background, sleep, to_thread
from ..errors import (
    APIConnectionError,
    APIError,
    AuthenticationError,
    JanuaError,
    RateLimitError,
    UnexpectedResponseError,
    error_of,
)
from .session import MAX_REFRESHES, Session

REFRESHES = {"session_expired": MAX_REFRESHES, "invalid_token": 1, "authentication_required": 1}
"""Refreshes after the error of an access token that has expired, or whose signing key is no longer published.

The verification of an email address treats an expired token as an absent one.
"""
SERVER_TIMEOUTS = (httpx.ConnectTimeout, httpx.ReadTimeout, httpx.WriteTimeout)
"""All timeouts except the wait for a free connection, which many parallel visitors can cause."""
FAILOVER_TIME = 1.5
"""Seconds for the rest of a visitor's call after a timeout. One node may use all, to await a leader election."""
NO_RESPONSE = "The server has not responded since a timeout"


def _join_probe(breaker: Breaker, group: str | None) -> None:
    """Raises, unless the probe of another caller closes the breaker."""
    while breaker.is_probing(group):
        sleep(0.01)
    if breaker.is_open:
        raise APIConnectionError(NO_RESPONSE)


class Transport:
    """Connection to the server with the credentials of a client."""

    def __init__(self, http: Connections, nodes: Nodes, options: Options, session: Session | None = None) -> None:
        self.http = http
        self.nodes = nodes
        self.options = options
        self.session = session

    def with_options(self, **options: Any) -> Transport:
        """Returns a transport with the same connections, other options and no session."""
        return Transport(self.http, self.nodes, replace(self.options, **options))

    def send(self, request: Request) -> httpx.Response:
        """Sends a request. If the access token has ended, it refreshes the session and sends the request again."""
        if self.session is None:
            return self._send(request, self.options.token)
        token, refreshes = self.session.tokens.access_token, 0
        while True:
            try:
                return self._send(request, token)
            except AuthenticationError as error:
                if refreshes >= REFRESHES.get(error.code, 0):
                    raise
            token, refreshes = self.session.renew(token, self.options.client_address), refreshes + 1

    def _send(self, request: Request, token: str | None) -> httpx.Response:
        attempt = proofs = 0
        breaker, started_at, has_timed_out = self.options.breaker, monotonic(), False
        failover_end = rest = inf
        while True:
            if breaker and breaker.is_open:
                if breaker.claim_probe(self.options.probe_group):
                    return self._probe(breaker, request, token)
                _join_probe(breaker, self.options.probe_group)
            node = self.nodes.current
            try:
                return self._attempt(node, request, token, rest)
            except JanuaError as error:
                challenge = error.challenge if isinstance(error, APIError) else None
                if challenge and proofs < MAX_PROOFS and (proof := to_thread(solve, challenge)):
                    request = replace(request, headers={**request.headers, "X-Janua-Proof": proof})
                    proofs += 1
                    continue
                attempt += 1
                error.attempts = attempt
                if isinstance(error, RateLimitError) and not self.options.retries_rate_limit:
                    raise
                delay = self.nodes.delay_after(error, node, is_for_visitor=breaker is not None)
                status = error.status if isinstance(error, APIError) else 0
                has_timed_out = has_timed_out or status == 504 or isinstance(error.__cause__, SERVER_TIMEOUTS)
                if breaker and has_timed_out:
                    failover_end = min(failover_end, monotonic() + FAILOVER_TIME)
                    rest = failover_end - monotonic()
                # With a breaker, a visitor waits for the request. No node then gets a second attempt after the timeout.
                is_late = has_timed_out or monotonic() + (delay or 0) - started_at >= self.options.timeout
                is_last = attempt > self.options.max_retries or (breaker and is_late and attempt >= len(self.nodes))
                if delay is None or is_last or rest <= 0 or not request.is_retried:
                    is_slow_failure = status > 500 and monotonic() - started_at >= SLOW_FAILURE
                    if breaker and (has_timed_out or is_slow_failure):
                        breaker.record_timeout(started_at)
                    raise
            sleep(delay)

    def _probe(self, breaker: Breaker, request: Request, token: str | None) -> httpx.Response:
        """Sends a request once, and waits briefly for its response."""
        outcome: httpx.Response | JanuaError | None = None
        node, is_abandoned = self.nodes.current, False

        def attempt() -> None:
            nonlocal outcome
            try:
                outcome = self._attempt(node, request, token)
                if is_abandoned:
                    outcome.close()
            except JanuaError as error:
                outcome = error

        run_in_background(attempt, MAX_PROBE_WAIT)
        if breaker.is_open:
            self.nodes.skip(node)
        if outcome is None:
            is_abandoned = True
            raise APIConnectionError(NO_RESPONSE)
        breaker.release_probe(self.options.probe_group)
        if isinstance(outcome, JanuaError):
            raise outcome
        return outcome

    def _attempt(self, node: str, request: Request, token: str | None, max_wait: float = inf) -> httpx.Response:
        http, url = self.http.get(), node + request.path
        options = replace(self.options, timeout=min(self.options.timeout, max_wait))
        outgoing = http.build_request(request.method, url, **request.arguments(options, token))
        try:
            # A redirect would send keys, passwords and refresh tokens to another server.
            response = http.send(outgoing, stream=request.is_stream, follow_redirects=False)
            if response.is_error:
                response.read()
        except httpx.RequestError as error:
            raise APIConnectionError(f"{node} does not respond: {error!r}") from error
        # A proxy before a hanging server responds with 502, 503 or 504.
        if self.options.breaker and response.status_code <= 500:
            self.options.breaker.record_response()
        if response.is_error:
            raise error_of(response)
        if not request.accepts(response):
            response.close()
            raise UnexpectedResponseError(response)
        self.nodes.clock.observe(response)
        return response

    def stream(self, request: Request) -> Generator[bytes]:
        """Returns the body of a response while it arrives."""
        response = self.send(request)
        try:
            for chunk in response.iter_bytes():
                yield chunk
        except httpx.RequestError as error:
            raise APIConnectionError(f"The response is incomplete: {error!r}") from error
        finally:
            response.close()

    def lines(self, request: Request) -> Generator[str]:
        """Returns the lines of a response. Unlike those of httpx, they end only at a line feed, as in JSON."""
        rest = b""
        with closing(self.stream(request)) as chunks:
            for chunk in chunks:
                *lines, rest = (rest + chunk).split(b"\n")
                for line in lines:
                    yield line.decode()
