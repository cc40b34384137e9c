"""A Janua node with three users, and the programs that run beside it."""

import os
import re
import secrets
import signal
import socket
import subprocess
import time
from contextlib import contextmanager, suppress
from pathlib import Path

from browser import PASSWORD, Browser, Denied

REPOSITORY = Path(__file__).resolve().parents[3]
ADMINISTRATOR, MEMBER, STRANGER = "ada@example.com", "grace@example.com", "mallory@example.com"


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


def wait_until(condition, description):
    deadline = time.monotonic() + 600
    while time.monotonic() < deadline:
        with suppress(OSError):
            if condition():
                return
        time.sleep(0.2)
    raise AssertionError(f"timeout: {description}")


def responds(url):
    return lambda: Browser().request(url).status < 400


def shell(script):
    result = subprocess.run(["bash", "-euo", "pipefail", "-c", script], capture_output=True, text=True)
    assert result.returncode == 0, f"{script}\n{result.stdout}\n{result.stderr}"
    return result.stdout


@contextmanager
def running(name, script, is_ready):
    """Runs a server, whose script ends with `exec`. Its output goes to NAME.log."""
    with open(f"{name}.log", "w") as log:
        process = subprocess.Popen(["bash", "-euc", script], stdout=log, stderr=log, start_new_session=True)
    try:
        wait_until(lambda: process.poll() is not None or is_ready(), f"start of {name}")
        assert process.poll() is None, Path(log.name).read_text()
        yield process
    finally:
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGTERM)
        process.wait()


def check_roles(is_administrator):
    """Checks the three users. `is_administrator` signs a browser in, and returns its rights in the product."""
    assert is_administrator(Browser(ADMINISTRATOR)), "the administrator lacks rights"
    assert not is_administrator(Browser(MEMBER)), "the member is an administrator"
    with suppress(Denied):
        is_administrator(Browser(STRANGER))
        raise AssertionError("the stranger has signed in")


class Site:
    def __init__(self, scheme):
        self.port = free_port()
        self.url = f"{scheme}://localhost:{self.port}"
        self.issuer = f"{self.url}/tenants/default"
        self.certificate = Path("certificate.pem").resolve()
        self.users = {}

    def prepare_tls(self):
        """Creates and trusts a certificate. Returns the node's settings for it."""
        shell(
            "openssl req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out certificate.pem "
            "-subj /CN=localhost -addext subjectAltName=DNS:localhost,DNS:sso.localhost -addext basicConstraints=critical,CA:FALSE"
        )
        os.environ.update(SSL_CERT_FILE=str(self.certificate), CURL_CA_BUNDLE=str(self.certificate))
        return 'http.tls_certificate = "certificate.pem"\nhttp.tls_key = "key.pem"'

    @contextmanager
    def started(self, program):
        tls = self.prepare_tls() if self.url.startswith("https:") else ""
        key = f"jsk_{secrets.token_hex(20)}"
        os.environ.update(JANUA_URL=self.url, JANUA_SECRET_KEY=key)
        os.environ.update(JANUA_OPERATOR_TOKEN=f"jop_{secrets.token_hex(20)}", PATH=f"{Path(program).parent}:{os.environ['PATH']}")
        Path("janua.toml").write_text(f"""
            http.listen = "127.0.0.1:{self.port}"
            http.public_url = "{self.url}"
            {tls}
            cluster = {{ listen = "127.0.0.1:0", shards = 1 }}
            bootstrap.secret_key = "{key}"
            bootstrap.operator_token = "{os.environ["JANUA_OPERATOR_TOKEN"]}"
            limits.authentication = "0"
            outbound.allow_private_addresses = true
        """)
        with running("janua", f"exec '{program}' serve --config janua.toml", responds(f"{self.url}/health/ready")) as node:
            self.process_id = node.pid
            self.create_users()
            yield self

    def cpu_seconds(self):
        user, system = Path(f"/proc/{self.process_id}/stat").read_text().split()[13:15]
        return (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")

    def create_users(self):
        create_groups, _, create_secret = self.guide("prepare-groups")
        staff, admins, secret = shell(f"{create_groups}{create_secret}echo $STAFF $ADMINS $CLIENT_SECRET").split()
        os.environ.update(STAFF=staff, CLIENT_SECRET=secret)
        for email in ADMINISTRATOR, MEMBER, STRANGER:
            user = {"email": email, "password": PASSWORD, "emailVerified": True}
            self.users[email] = self.api("POST", "/users", user).json()["data"]["id"]
        self.add_to_staff(ADMINISTRATOR)
        self.add_to_staff(MEMBER)
        self.api("PUT", f"/groups/{admins}/members/{self.users[ADMINISTRATOR]}")

    def add_to_staff(self, email):
        shell(f"USER_ID={self.users[email]}\n{self.guide('prepare-groups')[1]}")

    def api(self, method, path, body=None):
        headers = {"X-API-Key": os.environ["JANUA_SECRET_KEY"]}
        page = Browser().request(self.url + path, body=body, headers=headers, method=method)
        assert page.status < 300, page
        return page

    def guide(self, name, replacements=None):
        """Returns the code blocks of a guide, with local values instead of its examples."""
        text = (REPOSITORY / "docs/guides" / f"{name}.md").read_text()
        local = {"https://id.example.com": self.url, "$CLIENT_SECRET": os.environ.get("CLIENT_SECRET", "")}
        for example, value in {**local, **(replacements or {})}.items():
            text = text.replace(example, value)
        return re.findall(r"^```\w+\n(.*?)^```", text, re.S | re.M)
