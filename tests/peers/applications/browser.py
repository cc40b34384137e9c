"""A browser without scripts: cookies, redirects and the sign-in form."""

import base64
import hashlib
import html
import json
import re
import secrets
import urllib.request
from dataclasses import dataclass
from http.cookiejar import CookieJar
from urllib.parse import parse_qsl, urlencode, urljoin, urlsplit

PASSWORD = "correct horse battery staple 42"
MAX_REDIRECTS = 20


class Denied(Exception):
    """Janua has shown its page for a user without access."""


@dataclass
class Page:
    url: str
    status: int = 0
    text: str = ""
    target: str | None = None

    def json(self):
        assert self.status < 300, self
        return json.loads(self.text)

    def query(self):
        return dict(parse_qsl(urlsplit(self.url).query))


def hidden_fields(text):
    return {name: html.unescape(value) for name, value in re.findall(r'type="hidden" name="(.*?)" value="(.*?)"', text)}


class EveryResponse(urllib.request.HTTPErrorProcessor):
    """Returns redirects and errors like other responses."""

    def http_response(self, request, response):
        return response

    https_response = http_response


class Browser:
    def __init__(self, email=None):
        self.email = email
        self.cookies = CookieJar()
        self.opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor(self.cookies), EveryResponse()
        )

    def request(self, url, form=None, body=None, headers=None, method=None):
        headers = {"Accept": "text/html, */*", **(headers or {})}
        data = None if form is None else urlencode(form).encode()
        if isinstance(body, bytes):
            data, headers["Content-Type"] = body, "text/plain"
        elif body is not None:
            data, headers["Content-Type"] = json.dumps(body).encode(), "application/json"
        with self.opener.open(urllib.request.Request(url, data, headers, method=method), timeout=60) as response:
            target = response.headers["Location"] or response.headers.get("Refresh", "").partition("url=")[2]
            return Page(url, response.status, response.read().decode(), target and urljoin(url, target))

    def open(self, url, form=None, until=None):
        """Follows redirects. It stops before a URL that begins with `until`."""
        page = self.request(url, form)
        for _ in range(MAX_REDIRECTS):
            if not page.target:
                return page
            if until and page.target.startswith(until):
                return Page(page.target)
            page = self.request(page.target)
        raise AssertionError(f"too many redirects: {page.url}")

    def submit(self, page, until=None, **values):
        """Submits the form that has the given fields."""
        forms = re.findall(r'<form[^>]* action="(.*?)"(.*?)</form>', page.text, re.S)
        forms = [form for form in forms if all(f'name="{name}"' in form[1] for name in values)]
        assert forms, page
        action, content = forms[0]
        fields = hidden_fields(content)
        return self.open(urljoin(page.url, html.unescape(action)), fields | values, until)

    def sign_in(self, url, until=None):
        """Opens a URL that leads to the sign-in page, and submits the password."""
        page = self.submit(self.open(url), until, email=self.email, password=PASSWORD)
        if 'value="deny"' in page.text and 'value="allow"' not in page.text:
            raise Denied
        return page

    def tokens(self, issuer, client_id, redirect_uri, scope, needs_consent=False, **credentials):
        """Runs the code flow of a client."""
        verifier = secrets.token_urlsafe(32)
        challenge = base64.urlsafe_b64encode(hashlib.sha256(verifier.encode()).digest()).rstrip(b"=")
        client = {"client_id": client_id, "redirect_uri": redirect_uri}
        query = dict(client, response_type="code", scope=scope, code_challenge=challenge, code_challenge_method="S256")
        callback = self.sign_in(f"{issuer}/oauth/authorize?{urlencode(query)}", until=redirect_uri)
        if needs_consent:
            callback = self.submit(callback, redirect_uri, decision="allow")
        form = dict(client, grant_type="authorization_code", code=callback.query()["code"], code_verifier=verifier)
        return self.request(f"{issuer}/oauth/token", form | credentials).json()
