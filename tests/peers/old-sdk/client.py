"""Calls of the Python SDK of the last release, which validates each response against its models."""

import sys
from pathlib import Path

from janua import JanuaClient
from janua.models import SessionTokens

url, key, email, password, organization = sys.argv[1:]
janua = JanuaClient(api_key=key, base_url=url, max_retries=0)
login = janua.auth.login(email=email, password=password)

# All runs continue the session of the first one.
file = Path("session.json")
stored = SessionTokens.model_validate_json(file.read_text()) if file.exists() else login.session
tokens = janua.auth.refresh(refresh_token=stored.refresh_token)
file.write_text(tokens.model_dump_json(by_alias=True))

client = janua.with_session(tokens)
user = client.users.me.get()
assert user.email == email
assert janua.verify_access_token(tokens.access_token).user_id == user.id
assert client.has("content:read", organization_id=organization)
assert not client.has("billing:write", organization_id=organization)
assert [it.id for it in client.organizations.list()] == [organization]
assert len(list(janua.organizations.members.list(organization))) == 2
assert janua.users.get(user.id).email == email
