"""Base class of all responses."""

import re
from collections.abc import Iterable
from typing import Any
from uuid import uuid4

from pydantic import BaseModel, ConfigDict, Field

SECRET = re.compile(r"token$|secret$|(^|_)key$|backup_codes|qr_code|otpauth_uri")


class Model(BaseModel):
    """A response. Its text form hides secrets, so that no log contains them."""

    model_config = ConfigDict(validate_by_name=True, validate_by_alias=True)

    def __repr_args__(self) -> Iterable[tuple[str | None, Any]]:
        for name, value in super().__repr_args__():
            yield name, "***" if name and value and SECRET.search(name) else value


class Refreshable(Model):
    """A response with a refresh token."""

    refresh_key: str = Field(default_factory=lambda: str(uuid4()), alias="refreshKey")
    """`Idempotency-Key` for the refresh of these tokens. The client creates it; store it with them."""
