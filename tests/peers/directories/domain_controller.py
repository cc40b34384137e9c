"""Samba as the domain controller of Active Directory."""

import os
import signal
import socket
import ssl
import threading
from pathlib import Path

from support import ADDRESS, PASSWORD, SERVICE_PASSWORD, Node, check, shell, start, summary, wait_until

DOMAIN = "DC=corp,DC=example"


def tool(*commands):
    for command in commands:
        shell(f"samba-tool {command} --configfile domain/etc/smb.conf")


def start_samba(processes):
    here = Path.cwd()
    options = {
        "server services": "ldap",
        "tls certfile": here / "certificate.pem",
        "tls keyfile": here / "key.pem",
        "tls cafile": here / "certificate.pem",
        "pid directory": here,
        "ncalrpc dir": here / "rpc",
        "log file": here / "domain.log",
    }
    # Few file systems of containers have the extended attributes of Windows.
    shell(f"""samba-tool domain provision --targetdir=domain --realm=CORP.EXAMPLE --domain=CORP --host-name=dc1 \
        --dns-backend=NONE --option='vfs objects=dfs_samba4 acl_xattr xattr_tdb' --option=xattr_tdb:file={here}/xattr""")
    tool(
        f"user create janua '{SERVICE_PASSWORD}'",
        f"user create ada '{PASSWORD}' --given-name=Ada --surname=Lövelace --mail-address=ada@corp.example",
        f"user create bob '{PASSWORD}' --mail-address=bob@corp.example",
        "ou add OU=Apps",
        *(f"group add {name} --groupou=OU=Apps" for name in ("inner", "outer")),
        "group addmembers inner ada",
        "group addmembers outer inner,bob",
    )
    command = "samba --interactive --no-process-group --model=single --configfile domain/etc/smb.conf".split()
    samba = start(processes, "samba", command + [f"--option={name}={value}" for name, value in options.items()])
    wait_until(lambda: socket.create_connection((ADDRESS, 636)))
    return samba


def relay(damage):
    """Returns the URL of a relay for one bind and one search. `damage` changes the last message of the search."""
    listener = socket.create_server(("127.0.0.1", 0))
    tls = ssl.create_default_context(cafile="certificate.pem")
    samba = tls.wrap_socket(socket.create_connection((ADDRESS, 636)), server_hostname=ADDRESS)
    responses = samba.makefile("rb")

    def receive():
        head = responses.read(2)
        digits = responses.read(max(head[1] - 0x80, 0))
        return head + digits + responses.read(int.from_bytes(digits or head[1:], "big"))

    def serve():
        with listener.accept()[0] as janua:
            samba.sendall(janua.recv(4096))
            janua.sendall(receive())
            samba.sendall(janua.recv(4096))
            # The first entry is lost.
            receive()
            while b"\x02\x01\x02\x65" not in (message := receive())[:10]:
                janua.sendall(message)
            janua.sendall(damage(message))

    threading.Thread(target=serve, daemon=True).start()
    return f"ldap://127.0.0.1:{listener.getsockname()[1]}"


def run(processes, arguments):
    samba, node = start_samba(processes), Node(processes, arguments.program, 1)
    connection = node.connect({
        "preset": "activeDirectory",
        "urls": [f"ldaps://{ADDRESS}"],
        "caCertificate": Path("certificate.pem").read_text(),
        "bindDn": "janua@corp.example",
        "users": {"baseDn": DOMAIN},
        "groups": {"baseDn": f"OU=Apps,{DOMAIN}"},
    })

    def use(url):
        node.api("PATCH", connection, {"urls": [url], "bindPassword": SERVICE_PASSWORD})

    check("a search from the root, with references", summary(node.last_run(connection)), "succeeded 2 0 0")
    check("nested groups", node.groups(), {"inner": 1, "outer": 2})
    ada = node.log_in("ADA")
    check("a login", (ada["user"]["lastName"], node.groups()), ("Lövelace", {"inner": 1, "outer": 2}))
    for name in "ada@corp.example", "CORP\\ada":
        check(f"a login as {name}", node.log_in(name)["user"]["id"], ada["user"]["id"])
    check("another domain", node.log_in("OTHER\\ada"), "invalid_credentials")
    check("a wrong password", node.log_in("ada", "wrong"), "invalid_credentials")
    token = ada["session"]["accessToken"]
    status, _ = node.request("POST", "/users/me/mfa/totp/enroll", {"password": PASSWORD}, token)
    check("a search for the binary objectGUID", status, 200)
    use(f"ldap://{ADDRESS}")
    check("StartTLS", node.synchronize(connection), "succeeded 0 0 0")

    tool("group add team", "group addmembers team bob", "group addmembers inner team")
    for step, act in ("a run", lambda: node.synchronize(connection)), ("a login", lambda: node.log_in("bob")):
        act()
        check(f"a nested group outside the base, after {step}", node.groups(), {"inner": 2, "outer": 2})
    tool("group delete team")

    tool("user rename ada --samaccountname=king --force-new-cn='Ada (King)'")
    renamed = node.synchronize(connection), node.log_in("king")["user"]["id"], node.groups()["inner"]
    check("a rename", renamed, ("succeeded 0 1 0", ada["user"]["id"], 1))
    tool("user setpassword bob --newpassword=Another-river-3 --must-change-at-next-login")
    check("a password that must change", node.log_in("bob", "Another-river-3"), "password_expired")
    tool(f"user setpassword bob --newpassword='{PASSWORD}'")
    node.synchronize(connection)
    for change, undo in ("disable bob", "enable bob"), ("setexpiry bob --days=0", "setexpiry bob --noexpiry"):
        tool(f"user {change}")
        check(change, (node.synchronize(connection), node.log_in("bob")), ("succeeded 0 0 1", "account_suspended"))
        tool(f"user {undo}")
        check(undo, (node.synchronize(connection), "session" in node.log_in("bob")), ("succeeded 0 1 0", True))
    tool("group delete inner", "user setpassword king --newpassword=Another-river-3")
    node.synchronize(connection)
    check("a removed group", node.groups(), {"inner": 0, "outer": 1})
    check("a new password ends the sessions", node.request("GET", "/users/me", token=token)[0], 401)

    os.killpg(samba.pid, signal.SIGSTOP)
    hanging = node.synchronize(connection), node.log_in("king")
    check("a server that hangs", hanging, ("failed 0 0 0", "service_unavailable"))
    os.killpg(samba.pid, signal.SIGCONT)
    for name, reason, damage in [
        ("a truncated search", "code 4", lambda message: message.replace(b"\x0a\x01\x00", b"\x0a\x01\x04", 1)),
        ("garbage", "not LDAP", lambda message: message[::-1]),
    ]:
        use(relay(damage))
        check(name, (node.synchronize(connection), reason in node.last_run(connection)["error"]), ("failed 0 0 0", True))
    use(f"ldaps://{ADDRESS}")
    tool("user delete bob")
    deleted = node.synchronize(connection), node.api("GET", "/users")["totalCount"]
    check("a deleted entry keeps its account", deleted, ("succeeded 0 0 1", 2))
