"""Event streams and webhooks."""

import asyncio
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer
from queue import Queue
from threading import Thread

import httpx
import pytest
from conftest import API_KEY, URLS, asynchronous, new_address

from janua import InvalidRequestError, InvalidSignatureError, JanuaClient, verify_webhook

Delivery = tuple[bytes, dict[str, str]]


class InterruptedTransport(httpx.HTTPTransport):
    """Connections whose event streams break after each event."""

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        response = super().handle_request(request)
        if request.url.path == "/events/stream":
            response.stream = InterruptedStream(response.stream)
        return response


class InterruptedStream(httpx.SyncByteStream):
    def __init__(self, stream: httpx.SyncByteStream | httpx.AsyncByteStream) -> None:
        assert isinstance(stream, httpx.SyncByteStream)
        self.stream = stream

    def __iter__(self) -> Iterator[bytes]:
        for chunk in self.stream:
            yield chunk
            if b"data:" in chunk:
                raise httpx.ReadError("interrupted")

    def close(self) -> None:
        self.stream.close()


def test_an_interrupted_stream_omits_and_repeats_no_event(janua: JanuaClient, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("janua._sync.events.RECONNECTION_DELAY", 0.01)
    start = janua.audit.head().sequence
    http = httpx.Client(transport=InterruptedTransport())
    created = []
    with JanuaClient(api_key=API_KEY, base_url=URLS, http_client=http) as client:
        stream = client.events.stream(after=start, types="user.created")
        for _ in range(5):
            # U+2028 ends a line for Python, but not in an event stream.
            created.append(janua.users.create(email=new_address(), first_name="Ada\u2028Lovelace").id)
            assert next(stream).data.object["id"] == created[-1]


def test_a_stream_reports_that_its_epoch_has_ended(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("janua._sync.events.RECONNECTION_DELAY", 0.01)

    class EarlierEpoch(httpx.HTTPTransport):
        def handle_request(self, request: httpx.Request) -> httpx.Response:
            if "Last-Event-ID" in request.headers:
                return super().handle_request(request)
            return httpx.Response(200, text="id: 2-1\n\n")

    with JanuaClient(api_key=API_KEY, base_url=URLS, http_client=httpx.Client(transport=EarlierEpoch())) as client:
        with pytest.raises(InvalidRequestError) as raised:
            next(client.events.stream())
        assert raised.value.code == "epoch_changed"


def test_an_asynchronous_stream_delivers_events() -> None:
    async def run() -> None:
        async with asynchronous() as janua:
            start = (await janua.audit.head()).sequence
            user = await janua.users.create(email=new_address())
            async for event in janua.events.stream(after=start, types="user.created"):
                assert event.data.object["id"] == user.id
                break

    asyncio.run(run())


@pytest.fixture
def receiver() -> Iterator[tuple[str, Queue[Delivery]]]:
    """A server that receives webhook requests."""
    deliveries: Queue[Delivery] = Queue()

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            body = self.rfile.read(int(self.headers["Content-Length"]))
            deliveries.put((body, dict(self.headers)))
            self.send_response(204)
            self.end_headers()

        def log_message(self, format: str, *arguments: object) -> None:
            pass

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}", deliveries
        server.shutdown()


@pytest.mark.parametrize("secret", [None, "whsec_abc123...", "another-secret"])
def test_webhook_requests_are_verified(
    janua: JanuaClient, receiver: tuple[str, Queue[Delivery]], secret: str | None
) -> None:
    url, deliveries = receiver
    webhook = janua.webhooks.create(url=url, events=["user.created"], secret=secret)
    secret = secret or webhook.secret
    assert secret
    janua.webhooks.test(webhook.id)
    assert verify_webhook(*deliveries.get(timeout=20), secret).type == "webhook.test"
    user = janua.users.create(email=new_address())
    body, headers = deliveries.get(timeout=20)
    janua.webhooks.delete(webhook.id)

    standard = {name: value for name, value in headers.items() if name.startswith("webhook-")}
    own = {name: value for name, value in headers.items() if name.startswith("x-janua-")}
    for scheme in (headers, standard, own):
        assert verify_webhook(body, scheme, secret).data.object["id"] == user.id
        for wrong in ((body + b" ", scheme, secret), (body, scheme, "whsec_b3RoZXI="), (body, {}, secret)):
            with pytest.raises(InvalidSignatureError):
                verify_webhook(*wrong)
        with pytest.raises(InvalidSignatureError):
            verify_webhook(body, scheme, secret, tolerance=-1)
    with pytest.raises(ValueError, match="empty"):
        verify_webhook(body, headers, "")
