"""Sends random filters, paths and bodies, and reports responses that no request may cause: status 5xx, a lost connection,
more than a second of processing. Arguments: URL of the SCIM service, bearer token, duration in seconds, seed."""

import http.client
import json
import random
import string
import sys
import time
import urllib.parse

import cases

SLOWEST = 1.0
ATTRIBUTES = [
    "userName", "externalId", "id", "active", "title", "name", "name.familyName", "emails", "emails.value", "emails.type",
    "emails.primary", "meta.created", "meta", "groups", "members", "members.value", "displayName", "password", "schemas",
    "x509Certificates.value", "colour", "colour.deep", cases.USER, f"{cases.USER}:title", cases.ENTERPRISE,
    f"{cases.ENTERPRISE}:manager", f"{cases.ENTERPRISE}:manager.value", "urn:example:other:1.0:User", "urn:example:other:1.0:User:a.b",
]
OPERATORS = ["eq", "ne", "co", "sw", "ew", "gt", "ge", "lt", "le", "EQ", "is", ""]
CHUNKS = [*"()[]{}\"'\\.,:;/*%$ \t\n\0", "and", "or", "not", "pr", "\\u0000", "\\ud800", "\u202e", "\U0001f600", "\x7f", "0", "-1", "1e999", "null", "é"]
METHODS = ["POST", "PUT", "PATCH", "DELETE", "GET", ""]


class Generator(random.Random):
    """Creates random requests. Most of them are nearly valid, so that they pass the first checks."""

    def text(self):
        kind = self.random()
        if kind < 0.4:
            return self.choice(["work", "home", "ada@example.com", "True", "", "2020-01-01T00:00:00Z", "usr_1", "a"])
        if kind < 0.9:
            return "".join(self.choice([*string.ascii_letters, *CHUNKS]) for _ in range(self.randrange(12)))
        return self.choice([*string.ascii_letters, *CHUNKS]) * self.choice([100, 5000, 20000])

    def value(self, depth=0):
        kind = self.randrange(9 if depth < 6 else 6)
        if kind < 3:
            return self.text()
        if kind < 6:
            return self.choice([None, True, False, 0, -1, 1.5, 1e300, 2**64, "True"])
        if kind == 6:
            return [self.value(depth + 1) for _ in range(self.randrange(4))]
        return {self.choice([*ATTRIBUTES, "value", "type", "primary", self.text()]): self.value(depth + 1) for _ in range(self.randrange(4))}

    def literal(self):
        return self.choice([json.dumps(self.text(), ensure_ascii=self.random() < 0.5), "true", "false", "null", "7", "-1.5e3", self.text()])

    def comparison(self):
        name = self.choice(ATTRIBUTES) if self.random() < 0.9 else self.text()
        return f"{name} pr" if self.random() < 0.2 else f"{name} {self.choice(OPERATORS)} {self.literal()}"

    def filter(self, depth=0):
        kind = self.random()
        if depth > 5 or kind < 0.4:
            return self.comparison()
        if kind < 0.7:
            return f"{self.filter(depth + 1)} {self.choice(['and', 'or', 'AND', ''])} {self.filter(depth + 1)}"
        if kind < 0.8:
            return f"not ({self.filter(depth + 1)})"
        if kind < 0.9:
            return f"{self.choice(ATTRIBUTES)}[{self.filter(depth + 1)}]"
        if kind < 0.98:
            return f"({self.filter(depth + 1)})"
        return self.choice(["(", "not (", "a[", "title pr and ", "title pr or "]) * self.choice([10, 100, 2000]) + "title pr"

    def path(self):
        kind = self.random()
        if kind < 0.5:
            return self.choice(ATTRIBUTES)
        if kind < 0.9:
            return f"{self.choice(ATTRIBUTES)}[{self.filter(4)}]{self.choice(['', '.value', '.type', '.a.b', '.'])}"
        return self.text()

    def mutated(self, text):
        """Changes some characters of a text."""
        characters = list(text)
        for _ in range(self.choice([0, 0, 0, 1, 2, 5])):
            position = self.randrange(len(characters) + 1)
            characters[position:position + self.randrange(3)] = self.choice([[], [self.choice(CHUNKS)]])
        return "".join(characters)

    def operations(self):
        operations = []
        for _ in range(self.choice([0, 1, 1, 1, 1, 1, 2, 5, 50])):
            operation = {"op": self.choice(["add", "replace", "remove", "Replace", "Add", self.text()]), "path": self.mutated(self.path()), "value": self.value()}
            for key in ["path", "value", "op"]:
                if self.random() < 0.15:
                    del operation[key]
            operations.append(operation)
        return {"schemas": [cases.PATCH], "Operations": operations}

    def resource(self):
        login = f"user{self.randrange(100_000)}"
        resource = cases.user(login, displayName=login) if self.random() < 0.9 else {}
        for _ in range(self.choice([0, 0, 1, 3])):
            resource[self.choice(ATTRIBUTES).split(".")[0]] = self.value()
        return resource

    def search(self):
        names = ["filter", "sortBy", "sortOrder", "startIndex", "count", "attributes", "excludedAttributes"]
        values = {
            "filter": self.mutated(self.filter()), "sortBy": self.path(), "sortOrder": self.choice(["ascending", "descending", self.text()]),
            "startIndex": self.choice([0, 1, 5, -1, 2**63, self.text()]), "count": self.choice([0, 1, 5, -1, 2**63, self.text()]),
            "attributes": ",".join(self.path() for _ in range(self.randrange(4))), "excludedAttributes": self.path(),
        }
        return {name: values[name] for name in names if self.random() < (0.8 if name == "filter" else 0.2)}

    def bulk(self, ids):
        operations = []
        for number in range(self.randrange(6)):
            path = self.choice(["/Users", "/Groups", f"/Users/bulkId:{number - 1}", f"/Users/{self.choice(ids['/Users'])}", self.text()])
            data = self.choice([self.resource, self.operations, self.value])()
            operations.append({"method": self.choice(METHODS), "path": path, "bulkId": str(number), "data": data, "version": self.text()})
        return {"schemas": [cases.BULK], "Operations": operations, "failOnErrors": self.value()}

    def request(self, ids):
        """Returns method, path and body."""
        kind, endpoint = self.random(), self.choice(["/Users", "/Groups"])
        if kind < 0.35:
            return "GET", f"{endpoint}?{urllib.parse.urlencode(self.search())}", None
        if kind < 0.45:
            return "POST", self.choice([f"{endpoint}/.search", "/.search"]), self.search()
        if kind < 0.8:
            return "PATCH", f"{endpoint}/{self.choice(ids[endpoint])}", self.operations()
        if kind < 0.87:
            return "PUT", f"{endpoint}/{self.choice(ids[endpoint])}", self.resource()
        if kind < 0.93:
            return "POST", endpoint, self.resource()
        if kind < 0.98:
            return "POST", "/Bulk", self.bulk(ids)
        return "DELETE", f"{endpoint}/{self.choice(ids[endpoint])}", None


def main(url, token, duration, seed):
    address, generator = urllib.parse.urlsplit(url), Generator(seed)
    headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/scim+json"}
    connection = http.client.HTTPConnection(address.netloc, timeout=30)
    ids, statuses, failures = {"/Users": ["absent"], "/Groups": ["absent"]}, {}, 0
    end = time.monotonic() + float(duration)
    while time.monotonic() < end:
        method, path, body = generator.request(ids)
        text = None if body is None else json.dumps(body)
        if text and generator.random() < 0.05:
            text = generator.mutated(text)
        started, cause = time.monotonic(), None
        try:
            connection.request(method, address.path + path, text and text.encode("utf-8", "replace"), headers)
            response = connection.getresponse()
            content, status = response.read(), response.status
            if status == 201:
                ids[path] = [*ids[path][-20:], json.loads(content)["id"]]
            if status == 204 and method == "DELETE":
                ids[path.rsplit("/", 1)[0]].remove(path.rsplit("/", 1)[1])
            if status >= 500:
                cause = content.decode(errors="replace")[:300]
        except (OSError, http.client.HTTPException) as error:
            connection.close()
            status, cause = 0, repr(error)
        took = time.monotonic() - started
        if cause is None and took > SLOWEST:
            cause = f"{took:.1f} seconds"
        statuses[status] = statuses.get(status, 0) + 1
        if cause:
            failures += 1
            print(f"{cause}\n  {method} {path[:2000]}\n  {(text or '')[:4000]}", flush=True)
    print(f"{sum(statuses.values())} requests, {failures} failures, by status {dict(sorted(statuses.items()))}")
    return failures > 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
