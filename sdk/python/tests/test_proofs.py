"""Proof of work."""

import asyncio
from uuid import uuid4

import httpx
from conftest import PASSWORD, URLS, new_address

from janua import AsyncJanuaClient, JanuaClient


def test_both_clients_solve_a_challenge(operator: JanuaClient) -> None:
    tenant = operator.admin.tenants.create(slug=f"t-{uuid4().hex}", settings={"bot_protection": "always"})
    url, key = f"{URLS[0]}/auth/password/forgot", tenant.publishable_key
    assert httpx.post(url, json={"email": new_address()}, headers={"X-Tenant-ID": tenant.id}).status_code == 428
    with JanuaClient(api_key=key, base_url=URLS, max_retries=0) as janua:
        assert janua.auth.register(email=new_address(), password=PASSWORD).session
    other = AsyncJanuaClient(api_key=key, base_url=URLS)
    assert asyncio.run(other.auth.email_codes.send(email=new_address())).challenge.startswith("chl_")
