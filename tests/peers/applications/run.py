"""Signs in to real products with the configuration of their guides."""

import argparse
import os
import shutil
import subprocess
import sys
import tempfile
import traceback

from site_under_test import REPOSITORY, Site


def passes(name, product, site):
    """Calls the function of a product, and prints its result."""
    try:
        product(site)
    except Exception:
        print(f"FAIL {name}\n{traceback.format_exc()}", flush=True)
        return False
    print(f"PASS {name}", flush=True)
    return True


def run(command, description, products, scheme="https", shares_node=True):
    """Calls the function of each product that the command line names, with one node for all or a new one for each."""
    parser = argparse.ArgumentParser(prog=command, description=description)
    parser.add_argument("products", nargs="*", default=list(products), help=f"default: {' '.join(products)}")
    parser.add_argument("--program", type=os.path.abspath, help="an existing build of janua")
    arguments = parser.parse_args()
    if unknown := set(arguments.products) - set(products):
        parser.error(f"unknown products: {', '.join(unknown)}")
    if not arguments.program:
        subprocess.run(["cargo", "build", "--locked"], cwd=REPOSITORY, check=True)

    work = tempfile.mkdtemp(prefix="janua-applications-")
    # Apache and Dovecot read their files without privileges.
    os.chmod(work, 0o711)
    failed = []
    for names in [arguments.products] if shares_node else [[name] for name in arguments.products]:
        directory = work if shares_node else f"{work}/{names[0]}"
        os.makedirs(directory, exist_ok=True)
        os.chdir(directory)
        with Site(scheme).started(arguments.program or REPOSITORY / "target/debug/janua") as site:
            failed += [name for name in names if not passes(name, products[name], site)]
    if failed:
        sys.exit(f"Failed: {', '.join(failed)}. The logs are in {work}.")
    shutil.rmtree(work)


if __name__ == "__main__":
    # The other scripts import `run`, and lack the SAML libraries.
    from products import PRODUCTS
    from service_providers import SERVICE_PROVIDERS

    run("tests/long/applications", __doc__, PRODUCTS | SERVICE_PROVIDERS)
