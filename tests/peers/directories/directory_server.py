"""389 Directory Server, on which FreeIPA is built."""

import socket
from pathlib import Path

from support import ADDRESS, PASSWORD, SERVICE_PASSWORD, Node, check, shell, start, summary, wait_until

SUFFIX = "dc=corp,dc=example"
MANAGER = "cn=Directory Manager"


def modify(ldif):
    shell(f"ldapmodify -ax -H ldap://127.0.0.1:3389 -D '{MANAGER}' -w '{SERVICE_PASSWORD}'", ldif)


def replace(dn, **values):
    changes = "-\n".join(f"replace: {name.replace('_', '-')}\n{name.replace('_', '-')}: {value}\n" for name, value in values.items())
    modify(f"dn: {dn}\nchangetype: modify\n{changes}")


def user(name):
    return f"uid={name},ou=people,{SUFFIX}"


def start_server(processes):
    Path("instance.inf").write_text(
        "[general]\nfull_machine_name = localhost\nstart = False\nsystemd = False\nselinux = False\n"
        f"[slapd]\ninstance_name = janua\nport = 3389\nsecure_port = 3636\nroot_password = {SERVICE_PASSWORD}\nself_sign_cert = False\n"
        f"[backend-userroot]\nsuffix = {SUFFIX}\ncreate_suffix_entry = True\n"
    )
    # Without root, the instance lives in its own directory, and needs no systemd.
    root = Path("root").resolve()
    unprivileged = ["setpriv", "--reuid=dirsrv", "--regid=dirsrv", "--clear-groups", "env", f"HOME={root}"]
    dscreate = " ".join(unprivileged)
    shell(f"chown dirsrv .; {dscreate} dscreate ds-root {root}; {dscreate} PREFIX={root} dscreate from-file instance.inf")
    start(processes, "389", [*unprivileged, "ns-slapd", "-D", root / "etc/dirsrv/slapd-janua", "-d", "0"])
    wait_until(lambda: socket.create_connection((ADDRESS, 3389)))


def run(processes, arguments):
    start_server(processes)
    entries = [f"dn: ou={name},{SUFFIX}\nobjectClass: organizationalUnit" for name in ("people", "groups")]
    for name in "ada", "bob":
        fields = f"cn: {name}\nsn: Example\nmail: {name}@corp.example\nuserPassword: {PASSWORD}"
        entries.append(f"dn: {user(name)}\nobjectClass: inetOrgPerson\n{fields}")
    for dn, fields in [
        ("cn=unique,ou=groups", f"groupOfUniqueNames\nuniqueMember: {user('ada')}"),
        ("cn=posix,ou=groups", "posixGroup\ngidNumber: 7\nmemberUid: ada\nmemberUid: bob"),
        ("cn=team", f"groupOfNames\nmember: {user('bob')}"),
        ("cn=outer,ou=groups", f"groupOfNames\nmember: cn=team,{SUFFIX}"),
    ]:
        entries.append(f"dn: {dn},{SUFFIX}\nobjectClass: {fields}")
    modify("\n\n".join(entries))

    node = Node(processes, arguments.program, 1)
    classes = "(|(objectClass=groupOfNames)(objectClass=groupOfUniqueNames)(objectClass=posixGroup))"
    connection = node.connect({
        "preset": "freeIpa",
        "urls": ["ldap://127.0.0.1:3389"],
        "bindDn": MANAGER,
        "users": {"baseDn": f"ou=people,{SUFFIX}"},
        "groups": {"baseDn": f"ou=groups,{SUFFIX}", "filter": classes},
        "attributes": {"id": "nsUniqueId"},
    })
    groups = {"unique": 1, "posix": 2, "outer": 1}
    check("a run", (summary(node.last_run(connection)), node.groups()), ("succeeded 2 0 0", groups))
    check("logins", (["session" in node.log_in(name) for name in ("ada", "bob")], node.groups()), ([True, True], groups))

    replace("cn=config", passwordMustChange="on", passwordLockout="on", passwordMaxFailure=1)
    replace(user("ada"), userPassword="Another-river-3")
    check("a temporary password", node.log_in("ada", "Another-river-3"), "password_expired")
    check("a locked entry (code 19)", [node.log_in("ada", "wrong") for _ in range(3)], ["invalid_credentials"] * 3)
    replace(user("bob"), nsAccountLock="true")
    check("an inactive entry (code 53)", node.log_in("bob"), "invalid_credentials")
    check("its suspension", node.synchronize(connection), "succeeded 0 0 1")
