"""Conversion of arguments to JSON and URLs."""

from functools import cache
from typing import Any, is_typeddict
from urllib.parse import quote

from pydantic import ConfigDict, TypeAdapter, with_config
from pydantic.alias_generators import to_camel

from . import params

IRREGULAR_NAMES = {"client_data_json": "clientDataJSON", "from_": "from", "in_": "in"}


def json_name(name: str) -> str:
    """Returns the JSON name of a parameter: `firstName` for `first_name`."""
    return IRREGULAR_NAMES.get(name) or to_camel(name)


for declared in vars(params).values():
    if is_typeddict(declared):
        with_config(ConfigDict(alias_generator=json_name, validate_by_name=True, extra="forbid"))(declared)


@cache
def adapter(kind: Any) -> TypeAdapter[Any]:
    return TypeAdapter(kind)


def encode(kind: Any, fields: Any) -> dict[str, Any]:
    """Converts the arguments of a method to JSON. Unknown names and wrong types raise `pydantic.ValidationError`.

    Absent arguments stay absent, because `None` clears a field.
    """
    fields = adapter(kind).validate_python(fields)
    encoded: dict[str, Any] = adapter(kind).dump_python(fields, mode="json", by_alias=True)
    return encoded


def segment(value: str | int) -> str:
    """Encodes a value as one segment of a path. Values that would change the path are rejected."""
    if value in ("", ".", ".."):
        raise ValueError(f"not an id: {value!r}")
    return quote(str(value), safe="")
