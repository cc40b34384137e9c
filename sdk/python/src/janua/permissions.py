"""Permissions that were loaded for many checks."""

from collections.abc import Iterable, Mapping
from typing import Any, NoReturn

from .access_tokens import covers

MAX_RESOURCES = 200
"""Resources that one request can name."""
OF_SESSION: Any = object()
"""Default of `organization_id`. It is not `None`, so that a missing value never selects another organization."""


class LoadedPermissions:
    """Permissions of a user in one organization, and for some resources. `load_permissions` returns them."""

    def __init__(
        self,
        resource_ids: Iterable[str],
        permissions: Iterable[str] = (),
        grants: Mapping[str, list[str]] | None = None,
    ) -> None:
        self._permissions = list(permissions)
        self._grants = {one: (grants or {}).get(one, []) for one in resource_ids}

    def __bool__(self) -> NoReturn:
        raise TypeError("loaded permissions are no condition: call has(permission)")

    def has(self, permission: str, resource_id: str | None = None) -> bool:
        """True if the user has a permission in the whole organization, or for the resource. It sends no request.

        Raises `ValueError` for an empty permission, and for a resource that was not loaded.
        """
        require_text("permission", permission)
        if resource_id is None:
            return covers(self._permissions, permission)
        if resource_id not in self._grants:
            raise ValueError(f"pass {resource_id!r} in resource_ids of load_permissions")
        return covers(self._permissions + self._grants[resource_id], permission)


def require_text(name: str, *values: object) -> None:
    """Rejects `None` and empty values. They would otherwise turn a check into a weaker one."""
    for value in values:
        if not isinstance(value, str) or not value.strip():
            raise ValueError(f"{name} must be a string that is not empty, not {value!r}")


def organization_or(given: str, default: str | None) -> str | None:
    """Returns the argument `organization_id`, or the default if the caller has omitted it."""
    if given is OF_SESSION:
        return default
    require_text("organization_id", given)
    return given


def resource_list(given: Iterable[str]) -> list[str]:
    """Returns the argument `resource_ids` without duplicates."""
    if isinstance(given, str):
        raise TypeError("resource_ids must be a list of ids")
    resource_ids = list(dict.fromkeys(given))
    require_text("the id of a resource", *resource_ids)
    return resource_ids
