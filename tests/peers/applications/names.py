"""A host name whose server can change, in place of a DNS record. The import makes Python resolve it."""

import select
import socket
import socketserver
import threading
from contextlib import suppress

HOST = "sso.localhost"

resolve = socket.getaddrinfo
socket.getaddrinfo = lambda host, *more, **options: resolve("127.0.0.1" if host == HOST else host, *more, **options)


class Record(socketserver.ThreadingTCPServer):
    """Passes the connections to `url` on to the port `target`, with their TLS."""

    daemon_threads = True

    def __init__(self, target):
        super().__init__(("127.0.0.1", 0), None)
        self.target, self.url = target, f"https://{HOST}:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, client, _):
        with suppress(OSError), socket.create_connection(("127.0.0.1", self.target)) as server:
            while True:
                for sender in select.select([client, server], [], [])[0]:
                    if not (data := sender.recv(65536)):
                        return
                    (server if sender is client else client).sendall(data)
