"""Moves a realm from a real Keycloak, and compares the claims of both servers for every client and user."""

import base64
import json
import re
import shutil
from contextlib import ExitStack
from itertools import product
from pathlib import Path
from urllib.parse import urlencode

from browser import PASSWORD, Browser
from names import HOST
from site_under_test import REPOSITORY, free_port, running, shell

CALLBACK = "https://app.example/callback"
SECRET = "Zk3mP9aQEAGUZ8KqW2xv7NdR5tYb1LcH"
PROJECTS = Path(__file__).with_name("moved")

# The claims that belong to one token, whichever server has issued it.
OF_ONE_TOKEN = {"exp", "iat", "at_hash"}


def payload(token):
    return json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))


def unordered(value):
    if isinstance(value, dict):
        return {name: unordered(field) for name, field in value.items()}
    return sorted(map(json.dumps, value)) if isinstance(value, list) else value


def build_realm(administer):
    """Creates the sample of the tests, and adds what only Keycloak's API can add to its defaults."""
    realm = json.loads((REPOSITORY / "tests/api/users/exports/keycloak-roles.json").read_text())
    for user in realm["users"]:
        if "serviceAccountClientId" not in user:
            user["credentials"] = [{"type": "password", "value": PASSWORD}]
    administer("", realm)
    clients = {client["clientId"]: client["id"] for client in administer("/works/clients").json()}
    administer("/works/roles/default-roles-works/composites", [administer("/works/roles/user").json()])
    for name, kind in ("orders:read", "default"), ("orders:write", "optional"):
        config = {"claim.name": name.replace(":", "_"), "claim.value": "true", "jsonType.label": "boolean"}
        mapper = {"name": name, "protocol": "openid-connect", "protocolMapper": "oidc-hardcoded-claim-mapper"}
        mapper["config"] = {**config, "access.token.claim": "true"}
        scope = {"name": name, "protocol": "openid-connect", "protocolMappers": [mapper]}
        scope_id = administer("/works/client-scopes", scope).target.rpartition("/")[2]
        administer(f"/works/clients/{clients['shop']}/{kind}-client-scopes/{scope_id}", method="PUT")
    return clients


def example_claims(administer, url):
    """Returns Keycloak's claims by client, user, scope and kind of token."""
    clients, claims = build_realm(administer), {}
    for user in administer("/works/users").json():
        for client, scope in ("shop", "openid"), ("shop", "openid orders:write"), ("limited", "openid"), ("page", "openid"):
            for kind in "access-token", "id-token", "userinfo":
                query = urlencode({"userId": user["id"], "scope": scope})
                example = administer(f"/works/clients/{clients[client]}/evaluate-scopes/generate-example-{kind}?{query}")
                claims[client, user["username"], scope, kind] = example.json()
    form = {"grant_type": "client_credentials", "client_id": "reports", "client_secret": SECRET}
    token = Browser().request(f"{url}/realms/works/protocol/openid-connect/token", form).json()["access_token"]
    claims["reports", None, None, "access-token"] = payload(token)
    return claims


def login_name(username):
    """A username with @ cannot move, so that user signs in with the email address."""
    return "l.ray@works.example" if "@" in username else username


def tokens(site, client, username, scope):
    if username is None:
        form = {"grant_type": "client_credentials", "client_id": client, "client_secret": SECRET}
        return Browser().request(f"{site.issuer}/oauth/token", form).json()
    if client == "page":
        return Browser(login_name(username)).tokens(site.issuer, client, "http://localhost:1/", scope)
    return Browser(login_name(username)).tokens(site.issuer, client, CALLBACK, scope, client_secret=SECRET)


def allow(site, client, uri):
    """Follows the guide: a refused request, then the line that the command prints."""
    query = urlencode({"client_id": client, "redirect_uri": uri, "response_type": "code"})
    assert Browser().request(f"{site.issuer}/oauth/authorize?{query}").status == 400
    shell(re.search(r"janua client update .*", shell(f"janua client get {client}"))[0])


def compare(site, expected, report):
    """Fails on a difference that the report omits."""
    omitted, equal, reported = [], 0, set()
    for (client, username, scope, kind), theirs in expected.items():
        issued = tokens(site, client, username, scope)
        if kind == "userinfo":
            ours = Browser().request(f"{site.issuer}/oauth/userinfo", headers={"Authorization": f"Bearer {issued['access_token']}"}).json()
        else:
            ours = payload(issued[kind.replace("-", "_")])
        if kind == "access-token":
            # The report names only the first audience as a difference.
            ours["aud"] = ours["aud"][1:] if isinstance(ours["aud"], list) else []
            theirs = {**theirs, "aud": [theirs["aud"]] if isinstance(theirs.get("aud"), str) else theirs.get("aud", [])}
        of_subject = f"field_lost: {theirs.get('sub')}" if username else "tokens of service accounts:"
        starts = "all tokens:", f"clients: {client}:", of_subject
        notes = " ".join(line for line in map(str.strip, report.splitlines()) if line.startswith(starts))
        notes = re.sub("without --issuer.*?;", "", notes)
        # In a sentence, these words would excuse the claim of the same name.
        notes = notes.replace("email address", "")
        for name in (set(ours) | set(theirs)) - OF_ONE_TOKEN:
            if unordered(ours.get(name)) == unordered(theirs.get(name)):
                equal += 1
            elif name == "email_verified" and "email" not in ours:
                reported.add(name)
            elif name not in ("aud", "email_verified") and re.search(rf"(?<![\w-]){re.escape(name)}(?![\w-])", notes):
                reported.add(name)
            else:
                omitted.append(f"{client} {username} {scope} {kind} {name}: {theirs.get(name)} became {ours.get(name)}")
    assert not omitted, "\n".join([report, *omitted])
    print(f"{len(expected)} tokens: {equal} equal claims; the report lists {', '.join(sorted(reported))}", flush=True)


def roles(token):
    return unordered({name: token.get(name) for name in ("realm_access", "resource_access", "roles", "groups")})


def second_day(site, administer):
    """Makes the same changes in both servers, and compares the roles of all users after each."""
    clients = {client["clientId"]: client["id"] for client in administer("/works/clients").json()}
    names, history = ["admin", "kim"], []

    def user(name):
        return administer(f"/works/users?exact=true&username={name}").json()[0]["id"]

    def expect_equal(change):
        found = []
        for name, client in product(names, ("shop", "limited")):
            example = f"/works/clients/{clients[client]}/evaluate-scopes/generate-example-access-token"
            theirs = roles(administer(f"{example}?scope=openid&userId={user(name)}").json())
            ours = roles(payload(tokens(site, client, name, "openid")["access_token"]))
            assert ours == theirs, (change, name, client, ours, theirs)
            found.append(ours)
        assert found not in history, f"{change} has no effect"
        history.append(found)
        print(f"equal roles after {change}", flush=True)

    def edit_file(old, new):
        file = Path("realm.yaml")
        file.write_text(file.read_text().replace(old, new))
        shell("janua apply -f realm.yaml")

    expect_equal("the move")
    support = administer("/works/group-by-path/staff/support").json()["id"]
    administer(f"/works/users/{user('admin')}/groups/{support}", method="DELETE")
    shell("janua group remove staff/support admin")
    expect_equal("a removed member")

    administer(f"/works/users/{user('kim')}/groups/{support}", method="PUT")
    shell("janua group add staff/support kim")
    expect_equal("an added member")

    api_roles = f"/works/clients/{clients['api']}/roles"
    administer(f"{api_roles}/read/composites", [administer("/works/roles/staff").json()])
    edit_file("role:client:api:read: {}", 'role:client:api:read: {memberOf: ["role:realm:staff"]}')
    expect_equal("a larger composite role")

    administer("/works/roles/admin/composites", [administer(f"{api_roles}/write").json()], method="DELETE")
    edit_file("      - role:client:api:write\n", "")
    expect_equal("a smaller composite role")

    own_roles = f"/works/clients/{clients['limited']}/roles"
    administer(own_roles, {"name": "auditor"})
    administer(f"/works/users/{user('kim')}/role-mappings/clients/{clients['limited']}", [administer(f"{own_roles}/auditor").json()])
    shell("janua group create role:client:limited:auditor; janua group add role:client:limited:auditor kim")
    expect_equal("a new role")

    nia = {"username": "nia", "email": "nia@works.example", "firstName": "Nia", "lastName": "Ray"}
    administer("/works/users", {**nia, "enabled": True})
    site.api("POST", "/users", {**nia, "password": PASSWORD})
    names.append("nia")
    expect_equal("a new user")


class SamlApplications:
    """One SAML application for each NameID format. They read Keycloak's metadata once."""

    FORMATS = "persistent", "unspecified"
    MAPPERS = {
        "user-property": {"attribute.name": "givenName", "user.attribute": "firstName"},
        "group-membership": {"attribute.name": "member", "full.path": "true", "single": "true"},
        "hardcode-attribute": {"attribute.name": "plan", "attribute.value": "gold"},
        "hardcode-role": {"role": "guest"},
        "role-name": {"role": "api.read", "new.role.name": "reader"},
    }

    def __init__(self, issuer, administer, python):
        self.command = f"{python}PYTHONPATH='{PROJECTS.parent}' python -B '{PROJECTS}/saml/app.py'"
        Path("descriptor.xml").write_text(Browser().request(f"{issuer}/protocol/saml/descriptor").text)
        mappers = [
            {"name": kind, "protocol": "saml", "protocolMapper": f"saml-{kind}-mapper", "config": config}
            for kind, config in self.MAPPERS.items()
        ]
        for name, own in zip(self.FORMATS, (mappers, [])):
            client = administer("/works/client-description-converter", shell(f"{self.command} {name}").encode()).json()
            # python3-saml cannot read the default of Keycloak.
            client["attributes"]["saml.encryption.keyAlgorithm"] = "http://www.w3.org/2001/04/xmlenc#rsa-oaep-mgf1p"
            client["attributes"]["saml.encryption.digestMethod"] = "http://www.w3.org/2000/09/xmldsig#sha1"
            administer("/works/clients", {**client, "protocolMappers": own})

    def sign_in(self):
        """Returns the NameID and the attributes of each login."""
        logins = product(self.FORMATS, ("admin", "kim"))
        return [json.loads(shell(f"{self.command} {name} {username}")) for name, username in logins]


class Applications(ExitStack):
    """Applications that were written for Keycloak. They keep running while the server behind their issuer changes."""

    def __init__(self, issuer):
        super().__init__()
        self.issuer = issuer
        self.ports = {name: free_port() for name in ("quarkus", "spring", "flask", "page")}
        self.urls = {name: f"http://localhost:{port}" for name, port in self.ports.items()}

    def start(self, site, administer, python):
        callback = f"{self.urls['flask']}/oauth-authorized/keycloak"
        administer("/works/clients", {"clientId": "dashboards", "secret": SECRET, "redirectUris": [callback]})
        policy = {"RpEntityName": "Works", "PasskeysEnabled": True, "ResidentKey": "required"}
        administer("/works", {f"webAuthnPolicyPasswordless{name}": value for name, value in policy.items()}, "PUT")
        shutil.copytree(PROJECTS, ".", dirs_exist_ok=True)
        shell("cd page; npm install --ignore-scripts --silent")
        shell(f"$JAVA_HOME/bin/keytool -importcert -noprompt -file {site.certificate} -keystore trusted.p12 -storepass trusted")
        Path("hosts").write_text(f"127.0.0.1 localhost {HOST}\n")
        java = "exec $JAVA_HOME/bin/java -Djdk.net.hosts.file=hosts -Dvertx.disableDnsResolver=true"
        java += " -Djavax.net.ssl.trustStore=trusted.p12 -Djavax.net.ssl.trustStorePassword=trusted"
        for name, jar in ("quarkus", "quarkus-app/quarkus-run.jar"), ("spring", "api.jar"):
            shell(f"cd {name}; mvn --quiet --batch-mode package")
            self.run(name, f"{java} -jar {name}/target/{jar}")
        variables = f"PYTHONPATH='{PROJECTS.parent}' REQUESTS_CA_BUNDLE={site.certificate} SECRET={SECRET}"
        self.run("flask", f"{python}cd flask; {variables} exec python -B -m flask run --port $PORT")

    def run(self, name, script):
        script = f"export PORT={self.ports[name]} ISSUER={self.issuer}\n{script}"
        self.enter_context(running(name, script, lambda: Browser().request(self.urls[name])))

    def check(self, server):
        """Uses each application. Only the sign-in page depends on the server."""
        protocol = f"{self.issuer}/protocol/openid-connect"

        def sign_in(browser, url, user):
            name = {"username" if server == "keycloak" else "email": user}
            return browser.submit(browser.open(url), CALLBACK, **name, password=PASSWORD)

        for user, status in ("admin", 200), ("kim", 403):
            client = {"client_id": "shop", "redirect_uri": CALLBACK}
            code = sign_in(Browser(), f"{protocol}/auth?response_type=code&scope=openid&{urlencode(client)}", user).query()["code"]
            client["client_secret"] = SECRET
            issued = Browser().request(f"{protocol}/token", dict(client, grant_type="authorization_code", code=code)).json()
            for name in "quarkus", "spring":
                page = Browser().request(f"{self.urls[name]}/admin", headers={"Authorization": f"Bearer {issued['access_token']}"})
                assert page.status == status, (name, page)
            assert Browser().request(f"{protocol}/logout", dict(client, refresh_token=issued["refresh_token"])).status == 204

        browser = Browser()
        sign_in(browser, f"{self.urls['flask']}/login/keycloak", "kim")
        assert "kim@works.example" in browser.request(f"{self.urls['flask']}/users/userinfo/").text
        shell(f"cd page; node page.mjs {server} {self.issuer} {self.ports['page']} kim '{PASSWORD}'")
        print(f"PASS Quarkus, Spring, Flask-AppBuilder, keycloak-js and a passkey with {server}", flush=True)
