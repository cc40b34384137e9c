"""Requests of several processes and users, which share one client."""

import os
import signal
from collections.abc import Callable
from functools import partial
from uuid import uuid4

import httpx
import pytest
from conftest import PASSWORD, URLS, new_address

from janua import JanuaClient


def fork(work: Callable[[], bool]) -> int:
    """Starts a process, which exits with 0 if the work returns true."""
    if process := os.fork():
        return process
    try:
        signal.alarm(60)
        os._exit(0 if work() else 1)
    finally:
        os._exit(2)


def exit_code(process: int) -> int:
    return os.waitstatus_to_exitcode(os.waitpid(process, 0)[1])


def test_forked_workers_receive_their_own_responses(janua: JanuaClient) -> None:
    def connection() -> object:
        response = janua._transport.http.get().get(f"{URLS[0]}/health/live")
        return response.extensions["network_stream"].get_extra_info("client_addr")

    def work(user: JanuaClient, user_id: str) -> bool:
        return connection() != inherited and all(user.users.me.get().id == user_id for _ in range(50))

    logins = [janua.auth.register(email=new_address(), password=PASSWORD) for _ in range(4)]
    users = [janua.with_session(login.session) for login in logins]
    ids = [user.users.me.get().id for user in users]
    inherited = connection()
    workers = [fork(partial(work, user, user_id)) for user, user_id in zip(users, ids, strict=True)]
    assert [exit_code(worker) for worker in workers] == [0] * 4
    assert users[0].users.me.get().id == ids[0]


def test_a_lock_that_is_held_during_a_fork_blocks_no_worker(janua: JanuaClient) -> None:
    tokens = janua.auth.register(email=new_address(), password=PASSWORD).session
    assert tokens
    with janua._keys._lock.get():
        assert exit_code(fork(lambda: bool(janua.verify_access_token(tokens.access_token, allow_any_client=True)))) == 0


def test_a_given_http_client_serves_one_process_and_a_function_serves_all() -> None:
    given = JanuaClient(base_url=URLS, http_client=httpx.Client())
    created = JanuaClient(base_url=URLS, http_client=httpx.Client)

    def work() -> bool:
        with pytest.raises(RuntimeError, match="another process"):
            given.service.live()
        return bool(created.service.live())

    assert given.service.live() and created.service.live()
    assert exit_code(fork(work)) == 0


def test_the_cookie_of_one_response_is_not_sent_for_other_users(janua: JanuaClient) -> None:
    http = janua._transport.http.get()
    assert "set-cookie" in http.get(f"{URLS[0]}/ui/sign-in").headers
    assert "cookie" not in http.build_request("GET", f"{URLS[0]}/users/me").headers


def test_a_session_continues_after_the_signing_keys_were_revoked(operator: JanuaClient) -> None:
    tenant = operator.admin.tenants.create(slug=f"tenant-{uuid4().hex}")
    with JanuaClient(api_key=tenant.publishable_key, base_url=URLS) as janua:
        tokens = janua.auth.register(email=new_address(), password=PASSWORD).session
        user = janua.with_session(tokens)
        operator.admin.tenants.revoke_signing_keys(tenant.id)
        assert user.users.me.get()
        assert user.session != tokens
