"""Sends the same requests to a server and to other implementations, and reports every difference that `differences.md`
does not explain. Arguments: URL of the SCIM service, bearer token."""

import http.client
import itertools
import json
import pathlib
import re
import subprocess
import sys
import urllib.parse

from scim2_models import SCIMException
from scim2_server.handler import ScimHandler
from scim2_server.memory import InMemoryStorage
from scim2_server.requests import ScimRequest
from scim2_server.service import ScimService
from scim2_server.utils import load_default_provider

import cases

HERE = pathlib.Path(__file__).parent
HEADERS = {"If-Match", "If-None-Match"}
#: Values that no two servers have in common.
OWN = {"$ref", "location", "created", "lastModified", "version", "detail", "description", "meta"}


class Server:
    """The server under test, over HTTP."""

    def __init__(self, url, token):
        self.url = urllib.parse.urlsplit(url)
        self.connection = http.client.HTTPConnection(self.url.netloc)
        self.headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/scim+json"}

    def answer(self, method, path, parameters, headers, body):
        target = self.url.path + urllib.parse.quote(path)
        if parameters:
            target += "?" + urllib.parse.urlencode(parameters)
        self.connection.request(method, target, body, {**self.headers, **headers})
        response = self.connection.getresponse()
        text = response.read()
        return response.status, json.loads(text) if text else None


class Storage(InMemoryStorage):
    """Storage whose ids are in the order of creation."""

    def __init__(self):
        super().__init__()
        self.count = itertools.count(1000)

    def generate_id(self, resource_type, resource):
        return str(next(self.count))


class Peer:
    """scim2-server, within this process."""

    def __init__(self):
        self.handler = ScimHandler(ScimService(load_default_provider()), Storage())

    def answer(self, method, path, parameters, headers, body):
        headers = {"Content-Type": "application/scim+json", **headers}
        request = ScimRequest(method, "http://peer/scim/v2", path, parameters, headers, body or b"")
        try:
            response = self.handler.handle(request)
        except SCIMException as error:
            response = self.handler.service.error_response(error)
        return int(response.status), response.body


class Client:
    """Sends requests, and replaces names by ids and ids by names."""

    def __init__(self, server):
        self.server = server
        self.ids = {}

    def named(self, text):
        return re.sub(r"\{(\w+)\}", lambda found: self.ids.get(found[1], "absent"), text)

    def send(self, method, path, options, body, name=None):
        parameters = {key: self.named(value) for key, value in options.items() if key not in HEADERS}
        headers = {key: value for key, value in options.items() if key in HEADERS}
        body = None if body is None else self.named(json.dumps(body)).encode()
        status, content = self.server.answer(method, self.named(path), parameters, headers, body)
        if method == "PATCH" and status == 204:
            status, content = self.server.answer("GET", self.named(path), {}, {}, None)
        if name and status == 201:
            self.ids[name] = content["id"]
        names = {value: f"{{{name}}}" for name, value in self.ids.items()}
        return status, common(content, names)


def without_empty_groups(resource):
    """An empty list is equal to an absent attribute (RFC 7643, 2.5)."""
    return {key: value for key, value in resource.items() if (key, value) != ("groups", [])}


def common(value, names):
    """The part of a response that servers have in common."""
    match value:
        case dict():
            found = {key: common(item, names) for key, item in value.items() if key not in OWN}
            if "schemas" in found:
                found["schemas"] = sorted(found["schemas"])
            return without_empty_groups(found)
        case list():
            return [common(item, names) for item in value]
        case str():
            return names.get(value, value)
    return value


def found(answer):
    """The users that a filter has found, or the error."""
    status, body = answer
    if status != 200:
        return body.get("scimType", str(status))
    return sorted(user["userName"] for user in body["Resources"])


def patched(answer):
    """The attributes of a changed user, or the error."""
    status, body = answer
    if status != 200:
        return body.get("scimType", str(status))
    return {key: value for key, value in body.items() if key not in {"schemas", "id"}}


def libraries(users):
    """The results of libraries that filter and change resources."""
    ada = next(user for user in users if user["userName"] == "ada@example.com")
    patches = {name: cases.operations(patch) for name, patch in cases.PATCHES.items()}
    request = {"users": users, "filters": cases.FILTERS, "resource": ada, "patches": patches}
    program = ["node", HERE / "compare.mjs"]
    result = subprocess.run(program, input=json.dumps(request), capture_output=True, text=True, check=True)
    return json.loads(result.stdout)


def details(own, other, path=""):
    """Describes where two results differ."""
    if own == other:
        return
    match own, other:
        case dict(), dict():
            for key in sorted({*own, *other}):
                yield from details(own.get(key), other.get(key), f"{path} {key}")
        case (list() | tuple(), list() | tuple()) if len(own) == len(other):
            for index, (one, another) in enumerate(zip(own, other)):
                yield from details(one, another, f"{path} {index}")
        case _:
            yield f"{path.strip()}: {json.dumps(own, ensure_ascii=False)} | {json.dumps(other, ensure_ascii=False)}"


class Differences:
    """The table of known differences: peer, request with `*` for any text, section, reason."""

    def __init__(self, text):
        rows = [line.strip("| ").split(" | ") for line in text.splitlines() if line.startswith("| ")][1:]
        self.known = [(peer, pattern.strip("`").replace("\\|", "|")) for peer, pattern, *_ in rows]
        self.used = set()
        self.unexplained = 0

    def compare(self, peer, request, own, other):
        if own == other:
            return
        for row in self.known:
            pattern = ".*".join(re.escape(part) for part in row[1].split("*"))
            if row[0] == peer and re.fullmatch(pattern, request, re.DOTALL):
                self.used.add(row)
                return
        self.unexplained += 1
        print(f"{peer}: {request}", *details(own, other), sep="\n  ")

    def finish(self):
        for peer, pattern in self.known:
            if (peer, pattern) not in self.used:
                self.unexplained += 1
                print(f"{peer}: {pattern}\n  is no difference any more")
        return self.unexplained


def main(url, token):
    differences = Differences((HERE / "differences.md").read_text())
    own, other = Client(Server(url, token)), Client(Peer())
    for name, user in cases.USERS.items():
        for client in [own, other]:
            status, body = client.send("POST", "/Users", {}, user, name)
            assert status == 201, body
    users = own.server.answer("GET", "/Users", {}, {}, None)[1]["Resources"]
    by_libraries = libraries([without_empty_groups(user) for user in users])

    for text in cases.FILTERS:
        request = ("GET", "/Users", {"filter": text}, None)
        result = found(own.send(*request))
        differences.compare("scim2-server", f"filter {text}", result, found(other.send(*request)))
        differences.compare("scim2-parse-filter", f"filter {text}", result, by_libraries["filters"][text])
    for name, patch in cases.PATCHES.items():
        body = cases.patch(*patch)
        results = []
        for client in [own, other]:
            client.send("PUT", "/Users/{ada}", {}, cases.USERS["ada"])
            results.append(patched(client.send("PATCH", "/Users/{ada}", {}, body)))
        differences.compare("scim2-server", f"patch: {name}", *results)
        differences.compare("scim-patch", f"patch: {name}", results[0], by_libraries["patches"][name])
    for client in [own, other]:
        client.send("PUT", "/Users/{ada}", {}, cases.USERS["ada"])
    for name, *request in cases.OTHERS:
        differences.compare("scim2-server", name, own.send(*request), other.send(*request))

    count = len(cases.FILTERS) + len(cases.PATCHES) + len(cases.OTHERS)
    print(f"{count} requests, {differences.finish()} unexplained differences")
    return differences.unexplained > 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
