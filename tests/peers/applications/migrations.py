"""Moves users in from real products, as their guides describe."""

import html
import json
import os
import re
import time
from contextlib import chdir
from functools import cache
from pathlib import Path

import realms
from browser import PASSWORD, Browser
from names import Record
from run import run
from site_under_test import REPOSITORY, free_port, responds, running, shell

PROGRAMS = REPOSITORY / "target/migrations"


def install_keycloak():
    shell(f"'{REPOSITORY}/tests/peers/provide' keycloak")
    shell(f"tar xf '{REPOSITORY}/target/peers/keycloak.tar.gz' --one-top-level --strip-components 1")
    os.environ["JAVA_HOME"] = f"{REPOSITORY}/target/peers/java"
    return "keycloak/bin/kc.sh"


def install_python(packages):
    """Returns the line of a script that makes the packages available."""
    shell(f"python3 -m venv '{PROGRAMS}/venv'; '{PROGRAMS}/venv/bin/pip' install --no-compile {packages}")
    return f"PATH='{PROGRAMS}/venv/bin':$PATH\n"


def login_status(site, password=PASSWORD, **name):
    return Browser().request(f"{site.url}/auth/login", body={**name, "password": password}).status


def data(site, method, path, body=None):
    return site.api(method, path, body).json()["data"]


def find_user(site, email):
    return data(site, "GET", f"/users?email={email}")["users"][0]


def allow_users_without_email(site):
    site.api("PATCH", "/tenant", {"settings": {"usernames": {"emailOptional": True}}})


def submit(browser, page, **fields):
    """Submits the first form of a page, with its hidden fields."""
    action = re.search(r'<form[^>]* action="(.*?)"', page.text, re.I)
    assert action, page
    hidden = re.findall(r'type="hidden" name="(.*?)" value="(.*?)"', page.text, re.I)
    fields.update((name, html.unescape(value)) for name, value in hidden)
    return browser.open(html.unescape(action[1]), fields, until="https://app.example.com")


def keycloak(site):
    # The realm has its own group of this name, and an import does not change an existing one.
    site.api("DELETE", f"/groups/{os.environ['STAFF']}")
    record = Record(target=free_port())
    with realms.Applications(f"{record.url}/realms/works") as applications:
        move_realm(site, record, applications)


def move_realm(site, record, applications):
    program, port = install_keycloak(), record.target
    python, url = install_python("'flask-appbuilder==5.*' authlib requests python3-saml==1.16.0"), record.url
    os.environ.update(KC_BOOTSTRAP_ADMIN_USERNAME="admin", KC_BOOTSTRAP_ADMIN_PASSWORD=PASSWORD)

    @cache
    def token(_half_minute):
        form = {"grant_type": "password", "client_id": "admin-cli", "username": "admin", "password": PASSWORD}
        return Browser().request(f"{url}/realms/master/protocol/openid-connect/token", form).json()["access_token"]

    def administer(path, body=None, method=None):
        headers = {"Authorization": f"Bearer {token(time.monotonic() // 30)}"}
        page = Browser().request(f"{url}/admin/realms{path}", body=body, headers=headers, method=method)
        assert page.status < 300, page
        return page

    def person(username, **fields):
        credentials = [{"type": "password", "value": PASSWORD}]
        return dict(username=username, enabled=True, firstName="Kim", lastName="Lee", credentials=credentials) | fields

    options = f"--https-port {port} --https-certificate-file {site.certificate} --https-certificate-key-file $PWD/key.pem"
    start = f"exec {program} start-dev --http-port {free_port()} {options}"
    with running("keycloak", start, responds(f"{url}/realms/master")):
        expected = realms.example_claims(administer, url)
        administer("/works/users", person("shift-7"))
        administer("/works/users", person("max@works.example"))
        administer("/works/users", person("former", email="former@works.example", enabled=False))
        administer("", {"realm": "customer", "enabled": True, "users": [person("kim", email="kim@customer.example")]})
        sign_in_by_saml(site, url, administer)
        wikis = realms.SamlApplications(applications.issuer, administer, python)
        assertions = wikis.sign_in()
        applications.start(site, administer, python)
        applications.check("keycloak")

    local = {"kc.sh": program, "NAME": "works", "https://sso.example.com": url}
    export, import_realm, apply, *_ = site.guide("import-from-keycloak", local)
    shell(export)
    report = shell(import_realm)
    assert "https://app.example/*" in report and realms.SECRET not in report, report
    shell(apply)
    record.target, site.issuer = site.port, applications.issuer
    assert [login_status(site, username=name) for name in ("kim", "shift-7", "former")] == [200, 200, 403]
    assert login_status(site, email="max@works.example") == 403
    shell("janua users reactivate max@works.example")
    assert login_status(site, email="max@works.example") == 200
    assert (moved := wikis.sign_in()) == assertions, (moved, assertions)
    print(f"{len(moved)} SAML logins: equal NameIDs and attributes", flush=True)
    realms.allow(site, "shop", realms.CALLBACK)
    realms.allow(site, "page", f"{applications.urls['page']}/")
    applications.check("janua")
    applications.close()
    realms.compare(site, expected, report)
    url = f"https://localhost:{port}"
    token.cache_clear()
    with running("keycloak", start, responds(f"{url}/realms/master")):
        realms.second_day(site, administer)


def sign_in_by_saml(site, url, administer):
    callback = "https://app.example.com/callback"
    site.api("PATCH", "/tenant", {"settings": {"redirectUrls": [callback]}})
    organization = "/organizations/" + data(site, "POST", "/organizations", {"name": "Customer", "slug": "customer"})["id"]
    site.api("POST", f"{organization}/domains", {"domain": "customer.example", "verified": True})
    metadata = Browser().request(f"{url}/realms/customer/protocol/saml/descriptor").text
    connection = data(site, "POST", f"{organization}/connections", {"type": "saml", "metadataXml": metadata})

    own_metadata = Browser().request(connection["spMetadataUrl"]).text.encode()
    client = administer("/customer/client-description-converter", own_metadata).json()
    client["attributes"]["saml_name_id_format"] = "persistent"
    mapper = {"protocol": "saml", "protocolMapper": "saml-user-property-mapper"}
    client["protocolMappers"] = [
        {**mapper, "name": name, "config": {"user.attribute": field, "attribute.name": name}}
        for name, field in {"mail": "email", "givenName": "firstName", "sn": "lastName"}.items()
    ]
    administer("/customer/clients", client)

    browser = Browser()
    start = data(site, "POST", "/auth/sso/discover", {"email": "kim@customer.example"})["url"]
    page = browser.open(f"{start}{'&' if '?' in start else '?'}redirect_uri={callback}&state=1")
    page = submit(browser, submit(browser, page, username="kim", password=PASSWORD))
    assert "code" in page.query(), (page, data(site, "GET", f"{organization}/connections"))
    user = find_user(site, "kim@customer.example")
    assert (user["firstName"], user["lastName"]) == ("Kim", "Lee"), user


def django(site):
    python = install_python("django==6.1.4")
    shell(f"{python}django-admin startproject shop")
    allow_users_without_email(site)
    with chdir("shop"):
        Path("users.py").write_text(f"""
from django.contrib.auth.models import User
User.objects.create_user("Dana", "dana@django.example", "{PASSWORD}", first_name="Dana")
User.objects.create_user("kiosk", None, "{PASSWORD}")
User.objects.create_user("gone", "gone@django.example", "{PASSWORD}", is_active=False)
User.objects.create_user("social@django.example", "social@django.example")
""")
        shell(f"{python}python manage.py migrate; python manage.py shell < users.py")
        result = json.loads(shell(python + "".join(site.guide("import-from-django"))))["data"]
    assert (result["imported"], result["errors"]) == (4, []), result
    assert [login_status(site, username=name) for name in ("Dana", "kiosk", "gone")] == [200, 200, 403]


def better_auth(site):
    script, *commands = site.guide("import-from-better-auth")
    Path("package.json").write_text('{"type": "module"}')
    shell("npm install --ignore-scripts better-auth@1.7.33")
    Path("export.mjs").write_text(script)
    Path("auth.js").write_text("""
        import { betterAuth } from 'better-auth';
        import { organization } from 'better-auth/plugins';
        export const auth = betterAuth({ emailAndPassword: { enabled: true }, plugins: [organization()], logger: { disabled: true } });
        const { user } = await auth.api.signUpEmail({ body: { name: 'Bea Ray', email: 'bea@better.example', password: '%s' } });
        await auth.api.createOrganization({ body: { name: 'Better', slug: 'better', userId: user.id } });
    """ % PASSWORD)
    result = json.loads(shell("".join(commands)))
    assert (result["created"], result["problems"]) == (2, []), result
    assert login_status(site, email="bea@better.example") == 200
    assert "owner" in shell("janua member list better")


def vendors(site):
    """The emulator of WorkOS, and the SDKs of Clerk and Auth0."""
    shell(f"cp '{REPOSITORY}'/tests/peers/sources/* . && echo {{}} >package.json")
    shell(f"npm install --ignore-scripts @workos/emulate@0.19 @clerk/backend@3.41 auth0@7.1 '{REPOSITORY}/sdk/typescript'")
    Path("hook.mjs").write_text(site.guide("import-from-workos")[0])
    shell(f"NODE_EXTRA_CA_CERTS={site.certificate} node --test vendors.test.mjs")


COGNITO_BACKEND = """
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { CognitoIdentityProvider } from '@aws-sdk/client-cognito-identity-provider';

const [port, Username, Password] = process.argv.slice(2);
const cognito = new CognitoIdentityProvider();
const UserPoolId = (await cognito.createUserPool({ PoolName: 'shop' })).UserPool.Id;
const { ClientId } = (await cognito.createUserPoolClient({ UserPoolId, ClientName: 'janua' })).UserPoolClient;
const attributes = { email: Username, email_verified: 'true', given_name: 'Cora' };
const UserAttributes = Object.entries(attributes).map(([Name, Value]) => ({ Name, Value }));
await cognito.adminCreateUser({ UserPoolId, Username, UserAttributes });
await cognito.adminSetUserPassword({ UserPoolId, Username, Password, Permanent: true });
for (const name of ['disabled', 'protected']) {
  const user = { UserPoolId, Username: `${name}@cognito.example` };
  await cognito.adminCreateUser({ ...user, UserAttributes: [{ Name: 'email', Value: user.Username }] });
  if (name === 'disabled') await cognito.adminDisableUser(user);
  else await cognito.adminSetUserMFAPreference({ ...user, SMSMfaSettings: { Enabled: true } });
}
await writeFile('pool', UserPoolId);

Object.assign(process.env, { USER_POOL_ID: UserPoolId, APP_CLIENT_ID: ClientId });
const { verifyPassword } = await import('./hook.mjs');
createServer(async (request, response) => {
  if (request.method === 'GET') return response.end();
  const decision = await verifyPassword({ text: () => text(request), headers: new Headers(request.headers) });
  response.setHeaders(decision.headers).end(await decision.text());
}).listen(port, '127.0.0.1');
"""


def cognito(site):
    python, aws_port, port = install_python("moto[cognitoidp]==5.2.7 flask flask-cors"), free_port(), free_port()
    aws, backend = f"http://127.0.0.1:{aws_port}", f"http://127.0.0.1:{port}"
    email, password = "cora@cognito.example", "Lantern!cora42"
    shell(f"'{REPOSITORY}/tests/peers/install' npm")
    shell(f"npm install --ignore-scripts @aws-sdk/client-cognito-identity-provider@3.1197.0 '{REPOSITORY}/sdk/typescript'")
    hook, script, import_users, add_hook = site.guide("import-from-cognito", {"https://api.example.com": backend})
    Path("hook.mjs").write_text(hook)
    Path("cognito-users.mjs").write_text(script)
    Path("backend.mjs").write_text(COGNITO_BACKEND)
    os.environ.update(AWS_ENDPOINT_URL=aws, AWS_REGION="us-east-1", AWS_ACCESS_KEY_ID="test", AWS_SECRET_ACCESS_KEY="test")
    os.environ["PASSWORD_HOOK_SECRET"] = json.loads(shell(add_hook))["data"]["secret"]
    with (
        running("moto", f"{python}exec moto_server --port {aws_port}", responds(f"{aws}/moto-api/")),
        running("backend", f"exec node backend.mjs {port} {email} '{password}'", responds(backend)),
    ):
        shell(f"export USER_POOL_ID=$(cat pool)\n{import_users}")
        statuses = [find_user(site, f"{name}@cognito.example")["status"] for name in ("cora", "disabled", "protected")]
        assert statuses == ["active", "suspended", "suspended"], statuses
        assert login_status(site, email="nobody@cognito.example") == 401
        assert [login_status(site, one, email=email) for one in (PASSWORD, password)] == [401, 200]
    site.api("DELETE", "/hooks/password")
    assert login_status(site, password, email=email) == 200
    assert find_user(site, email)["firstName"] == "Cora"


SOURCES = {source.__name__: source for source in (keycloak, django, better_auth, cognito, vendors)}
# A tenant takes only one source, because an import treats the users of another one as deleted.
run("tests/long/migrations", __doc__, SOURCES, shares_node=False)
