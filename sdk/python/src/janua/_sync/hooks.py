"""Hooks."""

from typing_extensions import Unpack

from .. import models, params
from .._wire import encode, segment
from .resource import List, Resource


class Hooks(Resource):
    """Endpoints of your backend that decide at the points `registration`, `login` and `password`."""

    def list(self, **query: Unpack[params.HooksQuery]) -> List[models.Hooks, models.Hook]:
        """List the hooks."""
        return self._list(models.Hooks, "hooks", "/hooks", encode(params.HooksQuery, query))

    def set(self, point: str, **fields: Unpack[params.SetHookRequest]) -> models.Hook:
        """Create a hook, or replace its settings. Only the creation returns the secret."""
        return self._call(models.Hook, "PUT", f"/hooks/{segment(point)}", encode(params.SetHookRequest, fields))

    def delete(self, point: str) -> None:
        """Delete a hook."""
        self._run("DELETE", f"/hooks/{segment(point)}")

    def test(self, point: str) -> models.HookTest:
        """Call the hook about `test@example.com`, also if it is disabled."""
        return self._call(models.HookTest, "POST", f"/hooks/{segment(point)}/test")

    def rotate_secret(self, point: str) -> models.Hook:
        """Replace the secret; calls are signed with both for 24 hours."""
        return self._call(models.Hook, "POST", f"/hooks/{segment(point)}/rotate-secret")
