"""Synchronizes real directories."""

import argparse
import os
import shutil
import tempfile
from contextlib import ExitStack

import directory_server
import domain_controller
import scale
from support import ADDRESS, shell

PARTS = {"samba": domain_controller.run, "389": directory_server.run, "scale": scale.run}

parser = argparse.ArgumentParser(prog="tests/long/directories", description=__doc__)
parser.add_argument("part", nargs="?", choices=PARTS, help="default: all")
parser.add_argument("--program", type=os.path.abspath, help="an existing build of janua")
parser.add_argument("--entries", type=int, default=50_000, help="users of the part scale")
arguments = parser.parse_args()

shell(f"ip link set lo up; ip address add {ADDRESS}/24 dev lo")
for name in [arguments.part] if arguments.part else PARTS:
    work = tempfile.mkdtemp(prefix="janua-directories-")
    os.chdir(work)
    print(f"{name}: after a failure, the logs stay in {work}", flush=True)
    shell(f"""openssl req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out certificate.pem -subj /CN=dc1 \
        -addext subjectAltName=IP:{ADDRESS} -addext basicConstraints=CA:FALSE""")
    with ExitStack() as processes:
        PARTS[name](processes, arguments)
    shutil.rmtree(work)
