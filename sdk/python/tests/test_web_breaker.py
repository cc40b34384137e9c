"""The causes that open and close the breaker. `situations.test.js` runs the frameworks against a hanging server."""

import time
from collections.abc import Callable
from contextlib import nullcontext
from threading import Event

import httpx
import pytest

from janua import APIConnectionError, JanuaClient
from janua._breaker import Breaker


def client_of(breaker: Breaker, respond: Callable[[httpx.Request], httpx.Response]) -> JanuaClient:
    http = httpx.Client(transport=httpx.MockTransport(respond))
    client = JanuaClient(base_url=["http://first", "http://second"], http_client=http, max_retries=2)
    return client._with_internal(breaker=breaker)


@pytest.mark.parametrize(
    ("timeout", "attempts", "opens"),
    [(httpx.ReadTimeout, 2, True), (httpx.PoolTimeout, 3, False)],
)
def test_only_a_timeout_at_all_nodes_opens_the_breaker(
    timeout: type[httpx.TimeoutException], attempts: int, opens: bool
) -> None:
    def hang(_: httpx.Request) -> httpx.Response:
        raise timeout("")

    breaker = Breaker()
    with pytest.raises(APIConnectionError) as failure:
        client_of(breaker, hang).auth.logout()
    assert (failure.value.attempts, breaker.is_open) == (attempts, opens)


def test_one_slow_request_does_not_open_the_breaker_while_others_succeed() -> None:
    breaker, started_at = Breaker(), time.monotonic()
    breaker.record_response()
    breaker.record_timeout(started_at)
    assert not breaker.is_open


def test_a_response_after_the_wait_for_a_probe_closes_the_breaker() -> None:
    breaker, release = Breaker(), Event()

    def respond_late(_: httpx.Request) -> httpx.Response:
        release.wait(60)
        return httpx.Response(200, json={"success": True})

    breaker.record_timeout(time.monotonic())
    with pytest.raises(APIConnectionError):
        client_of(breaker, respond_late).auth.logout()
    release.set()
    deadline = time.monotonic() + 60
    while breaker.is_open:
        assert time.monotonic() < deadline
        time.sleep(0.01)


@pytest.mark.parametrize("hanging", ["a", "abcd"])
def test_the_other_nodes_share_a_short_time_after_a_timeout(hanging: str, monkeypatch: pytest.MonkeyPatch) -> None:
    waits: list[float] = []

    def respond(request: httpx.Request) -> httpx.Response:
        waits.append(request.extensions["timeout"]["read"])
        if request.url.host in hanging:
            raise httpx.ReadTimeout("")
        return httpx.Response(200, json={"success": True})

    monkeypatch.setattr("janua._sync.transport.monotonic", lambda: sum(waits))
    http, urls = httpx.Client(transport=httpx.MockTransport(respond)), [f"http://{host}" for host in "abcd"]
    client = JanuaClient(base_url=urls, http_client=http, timeout=5)._with_internal(breaker=Breaker())
    with nullcontext() if hanging == "a" else pytest.raises(APIConnectionError):
        client.auth.logout()
    assert waits == [5, 1.5]
