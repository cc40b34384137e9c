"""Detection of checks that the application starts, but never runs. Each of them would admit everybody."""

import dis
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from functools import lru_cache
from types import CodeType

unawaited_checks: ContextVar[dict[object, str]] = ContextVar("janua.unawaited_checks")
"""The checks of the current request that nobody has awaited yet, each with the message of its error."""


@contextmanager
def track_checks() -> Iterator[dict[object, str]]:
    """Yields the unawaited checks of the enclosed code."""
    checks: dict[object, str] = {}
    token = unawaited_checks.set(checks)
    try:
        yield checks
    finally:
        unawaited_checks.reset(token)


def is_result_discarded() -> bool:
    """True if the calling function was itself called as a bare statement, such as `visitor.guard("x")`.

    Decision: it reads the next instruction of that statement. Python only warns of a discarded coroutine, and the
    lines after it would already have deleted a record for a visitor without the permission.
    """
    statement = sys._getframe(2)
    return _discards_result(statement.f_code, statement.f_lasti)


@lru_cache(maxsize=1024)
def _discards_result(code: CodeType, call_offset: int) -> bool:
    following = (one.opname for one in dis.get_instructions(code) if one.offset > call_offset)
    return next(following, None) == "POP_TOP"
