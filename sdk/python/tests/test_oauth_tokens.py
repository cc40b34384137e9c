"""Access tokens of the OpenID provider, and custom claims."""

import time
from uuid import uuid4

import httpx
import jwt
import pytest
from conftest import PASSWORD, URLS, new_address
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from jwt.algorithms import OKPAlgorithm

from janua import InvalidTokenError, JanuaClient, params


@pytest.mark.parametrize("algorithm", ["RS256", "ES256"])
def test_a_token_of_the_provider_is_verified_for_its_resource_server(janua: JanuaClient, algorithm: str) -> None:
    audience, provider = f"https://api.example/{uuid4()}", f"{URLS[0]}/tenants/default"
    claims: list[params.CustomClaim] = [{"name": "organization_id", "value": "'own'", "in_": ["accessToken"]}]
    janua.resource_servers.create(
        name="API", identifier=audience, scopes=[{"name": "read"}], claims=claims, access_token_algorithm=algorithm
    )
    client = janua.clients.create(
        name="Job", grant_types=["client_credentials"], resources=[{"identifier": audience, "scopes": ["read"]}]
    )
    issuer = httpx.get(f"{provider}/.well-known/openid-configuration").json()["issuer"]
    form = {"grant_type": "client_credentials", "client_id": client.id, "client_secret": client.secret}
    token = httpx.post(f"{provider}/oauth/token", data=form).json()["access_token"]
    assert jwt.get_unverified_header(token)["alg"] == algorithm

    verified = janua.verify_oauth_token(token, issuer=issuer, audience=audience)
    assert (verified.client_id, verified.scopes) == (client.id, ["read"])
    assert (verified.claims["organization_id"], verified.organization_id) == ("own", None)
    janua.verify_oauth_token(token, issuer=issuer, audience=audience, client_id=client.id)
    with pytest.raises(InvalidTokenError, match="another application"):
        janua.verify_oauth_token(token, issuer=issuer, audience=audience, client_id="other")

    janua.clients.update(client.id, access_token_type="JWT")
    plain = httpx.post(f"{provider}/oauth/token", data=form).json()["access_token"]
    janua.verify_oauth_token(plain, issuer=issuer, audience=audience)
    with pytest.raises(InvalidTokenError):
        janua.verify_access_token(plain, allow_any_client=True)

    login = janua.auth.register(email=new_address(), password=PASSWORD)
    assert login.user
    assert login.session
    assert janua.claims.preview(user_id=login.user.id, claims=claims).claims == {"organization_id": "own"}
    for invalid, its_issuer, its_audience in [
        (token, issuer, "https://api.example"),
        (token, "https://other.example/tenants/default", audience),
        (login.session.access_token, issuer, audience),
    ]:
        with pytest.raises(InvalidTokenError):
            janua.verify_oauth_token(invalid, issuer=its_issuer, audience=its_audience)
    with pytest.raises(InvalidTokenError, match="verify_oauth_token"):
        janua.verify_access_token(token, allow_any_client=True)


def test_the_issuer_may_be_that_of_a_realm(operator: JanuaClient) -> None:
    audience, origin = "https://api.example", f"https://{uuid4()}.example.com"
    tenant = operator.admin.tenants.create(slug=f"realm-{uuid4().hex[:8]}")
    operator.admin.tenants.update(tenant.id, public_url=origin, issuer_path="/realms/shop")
    with JanuaClient(api_key=tenant.secret_key, base_url=URLS) as janua:
        janua.resource_servers.create(name="API", identifier=audience)
        job = janua.clients.create(name="Job", grant_types=["client_credentials"], resources=[{"identifier": audience}])
        form = {"grant_type": "client_credentials", "client_id": job.id, "client_secret": job.secret}
        token = httpx.post(f"{URLS[0]}/tenants/{tenant.id}/oauth/token", data=form).json()["access_token"]
        assert janua.verify_oauth_token(token, issuer=f"{origin}/realms/shop", audience=audience).client_id == job.id


def test_a_restricted_token_has_another_audience_and_passes_only_on_request(monkeypatch: pytest.MonkeyPatch) -> None:
    key, issuer, audience = Ed25519PrivateKey.generate(), f"{URLS[0]}/tenants/default", "https://api.example"
    private, public = (jwt.PyJWK(OKPAlgorithm.to_jwk(one, as_dict=True)) for one in (key, key.public_key()))
    monkeypatch.setattr("janua.access_tokens.read_keys", lambda _: {"key": public})
    claims = {"iss": issuer, "sub": "usr_guest", "client_id": "notes", "exp": int(time.time()) + 60, "restricted": True}
    token = jwt.encode({**claims, "aud": f"urn:janua:restricted:{audience}"}, private, "EdDSA", {"kid": "key"})
    janua = JanuaClient(base_url=URLS)
    assert janua.verify_oauth_token(token, issuer=issuer, audience=audience, allow_restricted=True).restricted
    with pytest.raises(InvalidTokenError, match="restricted"):
        janua.verify_oauth_token(token, issuer=issuer, audience=audience)
    with pytest.raises(InvalidTokenError, match="Audience"):
        janua.verify_oauth_token(token, issuer=issuer, audience="https://other.example", allow_restricted=True)
