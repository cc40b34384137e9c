"""A login with Authlib. It prints the authorization URL, and reads the URL of the response."""

import sys

import requests
from authlib.common.security import generate_token
from authlib.integrations.requests_client import OAuth2Session
from authlib.oauth2.rfc8414 import AuthorizationServerMetadata, get_well_known_url
from authlib.oidc.core import CodeIDToken
from authlib.oidc.discovery import OpenIDProviderMetadata
from joserfc import jwt
from joserfc.jwk import KeySet

issuer, client_id, secret, redirect_uri = sys.argv[1:]

metadata = OpenIDProviderMetadata(requests.get(f"{issuer}/.well-known/openid-configuration").json())
metadata.validate()
AuthorizationServerMetadata(requests.get(get_well_known_url(issuer, external=True)).json()).validate()

client = OAuth2Session(client_id, secret, scope="openid email", redirect_uri=redirect_uri, code_challenge_method="S256")
verifier, nonce = generate_token(48), generate_token()
url, state = client.create_authorization_url(metadata["authorization_endpoint"], code_verifier=verifier, nonce=nonce)
print(url, flush=True)
token = client.fetch_token(
    metadata["token_endpoint"], authorization_response=input(), state=state, code_verifier=verifier
)

id_token = jwt.decode(token["id_token"], KeySet.import_key_set(requests.get(metadata["jwks_uri"]).json()))
expected = {"iss": {"values": [issuer]}, "aud": {"values": [client_id]}}
request = {"nonce": nonce, "client_id": client_id, "access_token": token["access_token"]}
CodeIDToken(id_token.claims, id_token.header, expected, request).validate()
assert client.get(metadata["userinfo_endpoint"]).json()["email"] == id_token.claims["email"]

token = client.refresh_token(metadata["token_endpoint"])
assert client.introspect_token(metadata["introspection_endpoint"], token["access_token"]).json()["active"]
assert client.revoke_token(metadata["revocation_endpoint"], token["refresh_token"]).ok
assert client.get(metadata["userinfo_endpoint"]).status_code == 401
