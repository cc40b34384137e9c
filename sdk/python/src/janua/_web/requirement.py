"""The conditions of a guard."""

import re
from dataclasses import dataclass, replace
from typing import Any

from ..permissions import require_text

NOT_REQUIRED: Any = object()
"""Default of `group` and `feature`. It is not `None`, so that a missing setting never makes a guard weaker."""
FEATURE = re.compile(r"sso|scim|domains|webhooks|app:[a-z0-9_.-]{1,60}")


@dataclass(frozen=True)
class Requirement:
    """The conditions of a guard. All of them must hold."""

    permissions: tuple[str, ...] = ()
    group: str | None = None
    feature: str | None = None

    @classmethod
    def of(cls, permissions: tuple[str, ...], group: str, feature: str) -> Requirement:
        """Reads the arguments of a guard. Raises `ValueError` for `None`, an empty value or an impossible feature."""
        if group is not NOT_REQUIRED:
            require_text("group", group)
        if feature is not NOT_REQUIRED:
            require_feature_name(feature)
        return cls(
            group=None if group is NOT_REQUIRED else group,
            feature=None if feature is NOT_REQUIRED else feature,
        ).with_permissions(*permissions)

    def with_permissions(self, *permissions: str) -> Requirement:
        """Returns the requirement with further permissions."""
        require_text("permission", *permissions)
        return replace(self, permissions=self.permissions + permissions)


def require_feature_name(name: object) -> None:
    """Rejects a name that no organization can have, such as `reports` for `app:reports`."""
    if not isinstance(name, str) or not FEATURE.fullmatch(name):
        raise ValueError(f"feature must be sso, scim, domains, webhooks or a name such as app:reports, not {name!r}")
