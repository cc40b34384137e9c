"""Applications with an SDK: their tokens, and the diagnosis of a user."""

import html
import re
from uuid import uuid4

import httpx
import pytest
from conftest import PASSWORD, URLS, new_address

from janua import InvalidTokenError, JanuaClient
from janua._sync.web import WebAuth
from janua._web.messages import RequestHead


def sign_up_at(page_url: str, email: str) -> str:
    """Registers on the hosted page, and returns the code for the application."""
    with httpx.Client(base_url=URLS[0], headers={"Accept": "text/html"}) as browser:
        form = re.search(r'action="(/ui/sign-up[^"]*)".*?"formToken" value="(.*?)"', browser.get(page_url).text, re.S)
        assert form
        response = browser.post(
            html.unescape(form[1]), data={"formToken": form[2], "email": email, "password": PASSWORD}
        )
    return str(httpx.URL(response.headers["Refresh"].partition("url=")[2]).params["code"])


def test_with_a_client_id_the_verifier_accepts_only_the_tokens_of_that_application(janua: JanuaClient) -> None:
    origin, email = f"https://{uuid4().hex}.example.com", new_address()
    shop = janua.clients.create(name="Shop", sdk={"origin": origin})
    code = sign_up_at(janua.auth.page_url("sign-up", redirect_uri=f"{origin}/auth/callback"), email)
    own = janua.with_options(api_key=shop.secret_key).auth.oauth.exchange(code=code).session
    other = janua.auth.login(email=email, password=PASSWORD).session
    assert own and other
    assert janua.verify_access_token(own.access_token, client_id=shop.client_id).client_id == shop.client_id
    assert janua.verify_access_token(other.access_token, allow_any_client=True).client_id is None
    with pytest.raises(ValueError, match="client_id"):
        janua.verify_access_token(other.access_token)
    for session, client_id in [(other, shop.client_id), (own, "other"), (own, "")]:
        with pytest.raises(InvalidTokenError, match="another application"):
            janua.verify_access_token(session.access_token, client_id=client_id)


def test_a_guard_accepts_the_tokens_of_its_own_and_of_listed_applications(janua: JanuaClient) -> None:
    origin = f"https://{uuid4().hex}.example.com"
    shop = janua.clients.create(name="Shop", sdk={"origin": origin})
    reports = janua.clients.create(name="Reports", sdk={"origin": f"https://{uuid4().hex}.example.com"})
    code = sign_up_at(janua.auth.page_url("sign-up", redirect_uri=f"{origin}/auth/callback"), new_address())
    session = janua.with_options(api_key=shop.secret_key).auth.oauth.exchange(code=code).session
    assert session
    request = RequestHead("GET", "/", "", {"authorization": f"Bearer {session.access_token}"})

    def has_user(key: str | None, *accepted: str) -> bool:
        auth = WebAuth(base_url=URLS, api_key=str(key), app_url=origin, cookie_secret="s" * 32, accept_clients=accepted)
        return auth.authenticate(request).user is not None

    assert has_user(shop.secret_key)
    assert not has_user(reports.secret_key)
    assert has_user(reports.secret_key, shop.client_id)


def test_the_diagnosis_names_the_application_that_refuses_a_user(janua: JanuaClient) -> None:
    user = janua.users.create(email=new_address(), password=PASSWORD).id
    closed = janua.clients.create(name="Admin", sdk={"origin": f"https://{uuid4().hex}.example"}, access={"allow": {}})
    assert janua.users.check_login(user).blockers == []
    assert janua.users.export(user).user.id == user
    blockers = janua.users.check_login(user, client_id=closed.id).blockers
    assert [blocker.code for blocker in blockers] == ["access_denied"]
    assert [one.blockers for one in janua.users.applications(user) if one.id == closed.id] == [blockers]
