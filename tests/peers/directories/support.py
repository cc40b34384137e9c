"""Processes and Janua nodes. The network namespace is private, so all ports are fixed."""

import json
import os
import signal
import subprocess
import time
from contextlib import closing, suppress
from http.client import HTTPConnection

# Not a loopback address, so that ldap:// needs StartTLS.
ADDRESS = "10.9.0.1"
PASSWORD = "Directory-river-58!"
SERVICE_PASSWORD = "Service-river-17!"
OPERATOR = "jop_0123456789abcdef0123456789abcdef"


def shell(script, text=None):
    result = subprocess.run(["bash", "-euc", script], input=text, capture_output=True, text=True)
    assert result.returncode == 0, f"{script}\n{result.stdout}\n{result.stderr}"


def check(description, found, expected=True):
    assert found == expected, f"{description}: expected {expected}, found {found}"
    print(f"PASS {description}", flush=True)


def wait_until(find, seconds=120):
    """Returns the first true result. Failed requests are repeated."""
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        with suppress(OSError, AssertionError):
            if found := find():
                return found
        time.sleep(0.1)
    raise TimeoutError(find())


def start(processes, name, command):
    """Starts a process group that ends with `processes`. Its output goes to NAME.log."""
    with open(f"{name}.log", "w") as log:
        process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=log, stderr=log, start_new_session=True)
    processes.callback(process.wait)
    processes.callback(os.killpg, process.pid, signal.SIGKILL)
    return process


def summary(run):
    return "{status} {created} {updated} {suspended}".format(**run)


class Node:
    def __init__(self, processes, program, number, first=None):
        self.port, self.name = 3000 + number, f"node-{number}"
        with open(f"{self.name}.toml", "w") as file:
            file.write(f"""
                node = {{ name = "{self.name}", data_dir = "{self.name}" }}
                http.listen = "127.0.0.1:{self.port}"
                cluster.listen = "127.0.0.1:{7000 + number}"
                cluster.join = {[f"127.0.0.1:{7000 + first}"] if first else []}
                cluster.secret = "the-secret-of-a-cluster-under-test"
                cluster.shards = 1
                bootstrap.operator_token = "{OPERATOR}"
                limits = {{ authentication = "0", api = "0" }}
                outbound.ldap_networks = ["{ADDRESS}/32", "127.0.0.1/32"]
            """)
        self.process = start(processes, self.name, [program, "serve", "--config", file.name])
        wait_until(lambda: self.api("GET", "/users"))

    def request(self, method, path, body=None, token=None):
        headers = {"Content-Type": "application/json", "X-Tenant-ID": "default"}
        if token:
            headers["Authorization"] = f"Bearer {token}"
        with closing(HTTPConnection("127.0.0.1", self.port, timeout=60)) as connection:
            connection.request(method, path, body and json.dumps(body), headers)
            response = connection.getresponse()
            return response.status, json.load(response)

    def api(self, method, path, body=None):
        status, reply = self.request(method, path, body, OPERATOR)
        assert status < 300, reply
        return reply.get("data")

    def log_in(self, name, password=PASSWORD):
        """Returns the data of a login, or the code of its error."""
        body = {"email" if "@" in name else "username": name, "password": password}
        status, reply = self.request("POST", "/auth/login", body)
        return reply["data"] if status == 200 else reply["error"]["code"]

    def connect(self, settings):
        body = {"name": "Corp", "bindPassword": SERVICE_PASSWORD, **settings}
        return "/ldap-connections/" + self.api("POST", "/ldap-connections", body)["id"]

    def newest_run(self, connection):
        return self.api("GET", f"{connection}/runs?limit=1")["runs"][0]

    def last_run(self, connection):
        return wait_until(lambda: (run := self.newest_run(connection))["finishedAt"] and run, 1800)

    def synchronize(self, connection):
        self.api("POST", f"{connection}/sync")
        return summary(self.last_run(connection))

    def groups(self, search=""):
        return {one["name"]: one["memberCount"] for one in self.api("GET", f"/groups?search={search}")["groups"]}
