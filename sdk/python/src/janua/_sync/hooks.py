"""Hooks."""

from typing import Unpack

from .. import models, params
from .._wire import encode, segment
from .resource import List, Resource


class Hooks(Resource):
    """Endpoints of your backend that decide at the points `registration`, `login` and `password`."""

    def list(self, **query: Unpack[params.HooksQuery]) -> List[models.Hooks, models.Hook]:
        """List the hooks.

        `GET /hooks` needs the permission `tenant:write`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._list(models.Hooks, "hooks", "/hooks", encode(params.HooksQuery, query))

    def set(self, point: str, **fields: Unpack[params.SetHookRequest]) -> models.Hook:
        """Create a hook, or replace its settings. Only the creation returns the secret.

        `PUT /hooks/{point}` needs the permission `tenant:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
        """
        return self._call(models.Hook, "PUT", f"/hooks/{segment(point)}", encode(params.SetHookRequest, fields))

    def delete(self, point: str) -> None:
        """Delete a hook.

        `DELETE /hooks/{point}` needs the permission `tenant:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
        """
        self._run("DELETE", f"/hooks/{segment(point)}")

    def test(self, point: str) -> models.HookTest:
        """Call the hook about `test@example.com`, also if it is disabled.

        `POST /hooks/{point}/test` needs the permission `tenant:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return self._call(models.HookTest, "POST", f"/hooks/{segment(point)}/test")

    def rotate_secret(self, point: str) -> models.Hook:
        """Replace the secret; calls are signed with both for 24 hours.

        `POST /hooks/{point}/rotate-secret` needs the permission `tenant:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return self._call(models.Hook, "POST", f"/hooks/{segment(point)}/rotate-secret")
