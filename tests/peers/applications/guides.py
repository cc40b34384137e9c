"""Runs the commands and the code of the guides in new projects."""

import base64
import json
import os
import re
import secrets
import time
from contextlib import contextmanager
from functools import cache
from pathlib import Path

from browser import PASSWORD, Browser
from run import run
from site_under_test import MEMBER, REPOSITORY, free_port, running, shell, wait_until

AUDIENCE = "https://api.example.com"


@cache
def clone():
    """Returns a copy of the SDKs without installed or built files."""
    shell(f"mkdir clone; (cd '{REPOSITORY}' && git -c safe.directory='*' ls-files sdk LICENSE | tar -c -T -) | tar -x -C clone")
    return os.path.abspath("clone")


class Project:
    """A reader's terminal. It keeps its directory and its variables between commands."""

    def __init__(self, site, name):
        self.name, self.port = name, str(free_port())
        self.url = f"http://localhost:{self.port}"
        self.state = Path(f"{name}.sh").resolve()
        self.state.write_text(f"mkdir {name} && cd {name}")
        local = {"http://localhost:3000": site.url, "jsk_…": "$SECRET_KEY", "CHECKOUT": clone()}
        self.blocks = site.guide(name, {"4000": self.port, "4100": self.port, **local})

    def run(self, script):
        return shell(f"source '{self.state}'\n{script}\n(export -p; printf 'cd %q' \"$PWD\") > '{self.state}'")

    def set_up(self, register, *steps):
        """Creates the application, and runs the next steps with the secret key that the command prints."""
        key = re.search(r"jsk_\S+", self.run(register))[0]
        self.run(f"SECRET_KEY={key}\n{''.join(steps)}")

    def path(self, name):
        return Path(self.run("pwd").strip(), name)

    def write(self, files):
        for name, text in files.items():
            path = self.path(name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)

    def started(self, script):
        """Runs a block whose last line starts the application."""
        *build, start = script.splitlines()
        self.run("\n".join(build))
        return running(self.name, f"source '{self.state}'; PORT={self.port} exec {start}", lambda: Browser().request(self.url))


def check_login(project, start):
    with project.started(start):
        browser = Browser(MEMBER)
        assert "<janua-user-button>" in browser.request(project.url).text
        assert "customElements.define" in browser.request(f"{project.url}/auth/elements.js").text
        page = browser.sign_in(f"{project.url}/dashboard")
        assert f"Hello {MEMBER}" in page.text, page
        # The user has no organization yet.
        assert "page=continue" in browser.request(f"{project.url}/billing").target
        assert browser.request(f"{project.url}/billing", headers={"Accept": "application/json"}).status == 403
        browser.request(f"{project.url}/auth/logout", form={}, headers={"Origin": project.url})
        assert "/ui/sign-in" in browser.open(f"{project.url}/dashboard").url


def nextjs(site):
    project = Project(site, "nextjs")
    register, create, install, auth, proxy, layout, styles, home, dashboard, billing, _, _, start = project.blocks
    project.set_up(register, create, install)
    project.write({"auth.ts": auth, "proxy.ts": proxy, "app/layout.tsx": layout, "app/globals.css": styles})
    project.write({"app/page.tsx": home, "app/dashboard/page.tsx": dashboard, "app/billing/page.tsx": billing})
    check_login(project, start)


def react(site):
    """Checks the types and the build. `tests/sdk` runs the same component in Chromium."""
    project = Project(site, "react")
    register, create, install, app, styles, _, start = project.blocks
    project.set_up(register, create, install)
    project.write({"src/App.tsx": app, "src/index.css": styles})
    with project.started(start):
        script = re.search(r'<script[^>]* src="(.*?)"', Browser().request(f"{project.url}/dashboard").text)[1]
        assert site.url in Browser().request(project.url + script).text


def single_file(site, name, file):
    project = Project(site, name)
    register, create, install, code, start = project.blocks[:5]
    project.set_up(register, create, install)
    project.write({file: code})
    check_login(project, start)


def django(site):
    project = Project(site, "django")
    register, create, install, middleware, urls, start = project.blocks
    project.set_up(register, create, install)
    settings = project.path("mysite/settings.py").read_text()
    project.write({"mysite/settings.py": settings + middleware, "mysite/urls.py": urls})
    check_login(project, start)


@cache
def register_api(site):
    """Returns the path of the guide's resource server, and a token for it."""
    *_, register, request_token, _ = site.guide("protect-an-api")
    server = json.loads(shell(register))["data"]
    return f"/resource-servers/{server['id']}", shell(f"{request_token}echo $TOKEN").strip()


def service_token(site, audience=AUDIENCE, scope="orders:read", **options):
    client = {"name": "Service", "clientId": secrets.token_hex(8), "secret": secrets.token_hex(20), **options}
    resources = [{"identifier": audience, "scopes": [scope]}]
    site.api("POST", "/clients", {**client, "grantTypes": ["client_credentials"], "resources": resources})
    form = dict(grant_type="client_credentials", client_id=client["clientId"], client_secret=client["secret"], scope=scope)
    return Browser().request(f"{site.issuer}/oauth/token", form).json()["access_token"]


def decode(token, part):
    return json.loads(base64.urlsafe_b64decode(token.split(".")[part] + "=="))


def log_in(site):
    return site.api("POST", "/auth/login", {"email": MEMBER, "password": PASSWORD}).json()["data"]


@cache
def token_cases(site):
    """Returns tokens with the expected status of an API."""
    scopes = [{"name": name, "description": name} for name in ("orders:read", "orders:read-archive")]
    site.api("PATCH", register_api(site)[0], {"scopes": scopes})
    site.api("POST", "/resource-servers", {"name": "Other", "identifier": "https://other.example.com", "scopes": scopes})
    cases = {
        "expired": (service_token(site, accessTtl=10), 401),
        "empty": ("", 401),
        "session": (log_in(site)["session"]["accessToken"], 401),
        "other audience": (service_token(site, audience="https://other.example.com"), 401),
        "other scope": (service_token(site, scope="orders:read-archive"), 403),
    }
    for algorithm in "RS256", "ES256":
        token, other = (service_token(site, accessTokenAlgorithm=algorithm) for _ in range(2))
        assert decode(token, 0)["alg"] == algorithm
        header, claims, _ = token.split(".")
        unsigned = base64.urlsafe_b64encode(json.dumps(decode(token, 0) | {"alg": "none"}).encode()).decode()
        cases[algorithm] = token, 200
        cases[f"{algorithm}, forged"] = f"{header}.{claims}.{other.split('.')[2]}", 401
        cases[f"{algorithm}, unsigned"] = f"{unsigned.rstrip('=')}.{claims}.", 401
    return cases


def check_api(site, project, start, call, clock_tolerance):
    cases = token_cases(site)
    with project.started(start):
        assert json.loads(shell(f"TOKEN={register_api(site)[1]}\n{call}")) == {"subject": "reports"}
        wait_until(lambda: time.time() > decode(cases["expired"][0], 1)["exp"] + clock_tolerance, "expiry")
        for name, (token, status) in cases.items():
            page = Browser().request(f"{project.url}/orders", headers={"Authorization": f"Bearer {token}"})
            assert page.status == status, (name, page)


def go(site):
    project = Project(site, "go")
    create, code, start, call = project.blocks
    project.run(create)
    project.write({"main.go": code})
    check_api(site, project, start, call, clock_tolerance=0)


def spring_boot(site):
    project = Project(site, "spring-boot")
    pom, code, start, call = project.blocks
    project.write({"pom.xml": pom, "src/main/java/com/example/Orders.java": code})
    check_api(site, project, start, call, clock_tolerance=60)


def mobile_app(site):
    register_api(site)
    register, refresh, revoke, allow_app, nonce, log_in, name_apps, _ = site.guide("mobile-app")
    shell(register)
    scope = "openid profile email offline_access orders:read"
    tokens = Browser(MEMBER).tokens(site.issuer, "mobile", "com.example.app:/callback", scope, needs_consent=True)
    assert decode(tokens["id_token"], 1)["email"] == MEMBER
    tokens = json.loads(shell(f"REFRESH_TOKEN={tokens['refresh_token']}\n{refresh}"))
    assert AUDIENCE in decode(tokens["access_token"], 1)["aud"]
    assert "invalid_grant" in shell(f"REFRESH_TOKEN={tokens['refresh_token']}\n{revoke}{refresh.strip()} || true")
    shell(allow_app)
    assert json.loads(shell(nonce))["data"]["nonce"]
    assert "invalid_credentials" in shell(f"ID_TOKEN=forged NONCE=invented\n{log_in.strip()} || true")
    shell(name_apps)
    assert "com.example.app" in shell(f"curl --fail {site.url}/.well-known/assetlinks.json")
    site.api("PATCH", "/tenant", {"settings": {"oauth": {"apple": None}}})


@contextmanager
def restoring_login(site):
    try:
        yield
    finally:
        site.api("PATCH", "/tenant", {"settings": {"login": None}})


def provider(site, name):
    enable, restrict = site.guide(f"{name}-login")
    shell(f"echo secret > {name}-secret.txt; {name.upper()}_CLIENT_ID=example\n{enable}")
    site.api("PATCH", "/tenant", {"settings": {"redirectUrls": ["http://localhost/"]}})
    query = Browser().open(f"{site.url}/auth/oauth/{name}?redirect_uri=http://localhost/", until="https://").query()
    assert (query["client_id"], query["redirect_uri"]) == ("example", f"{site.url}/auth/oauth/{name}/callback")
    with restoring_login(site):
        shell(f"DIRECTORY_ID=example.com\n{restrict}")
        assert name.title() in Browser().request(f"{site.url}/ui/sign-in").text


def apple(site):
    shell("openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out apple-key.p8")
    shell("APPLE_CLIENT_ID=example APPLE_TEAM_ID=TEAM APPLE_KEY_ID=KEY\n" + site.guide("apple-login")[0])
    assert "Apple" in Browser().request(f"{site.url}/ui/sign-in").text


def provider_api(site):
    store, read, link = site.guide("provider-api")
    google = {"enabled": True, "clientId": "example", "clientSecret": "secret"}
    settings = {"redirectUrls": ["https://app.example.com/settings"], "oauth": {"google": google}}
    site.api("PATCH", "/tenant", {"settings": settings})
    shell(store)
    login = log_in(site)
    assert "resource_not_found" in shell(f"USER_ID={login['user']['id']}\n{read}")
    started = shell(f"ACCESS_TOKEN={login['session']['accessToken']}\n{link}")
    assert all(part in started for part in ("calendar.readonly", "access_type=offline", "prompt=consent")), started


def mfa(site):
    with restoring_login(site):
        shell("".join(site.guide("mfa")))
        assert log_in(site)["requiresAction"] == ["enroll_mfa"]


def branding(site):
    # The other blocks are example stylesheets.
    shell("".join(block for block in site.guide("branding") if block.startswith(("janua ", "curl "))))
    page = Browser().request(f"{site.url}/ui/sign-in")
    for text in "Acme", "Welcome back", "logo.png", "logo-dark.png", "favicon.png", "/terms", "/privacy", "sign-in.css":
        assert text in page.text, (text, page)


GUIDES = {
    "nextjs": nextjs,
    "react": react,
    "express": lambda site: single_file(site, "express", "server.js"),
    "fastapi": lambda site: single_file(site, "fastapi", "fastapi_app.py"),
    "django": django,
    "go": go,
    "spring-boot": spring_boot,
    "mobile-app": mobile_app,
    "google-login": lambda site: provider(site, "google"),
    "microsoft-login": lambda site: provider(site, "microsoft"),
    "apple-login": apple,
    "provider-api": provider_api,
    "mfa": mfa,
    "branding": branding,
}

if __name__ == "__main__":
    run("tests/long/guides", __doc__, GUIDES, scheme="http")
