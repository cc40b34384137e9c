"""Groups of the tenant."""

from typing import Unpack

from .. import models, params
from .._wire import encode, segment
from .resource import List, Resource
from .transport import Transport


class Groups(Resource):
    """Groups that grant access to applications, for servers with a secret key."""

    def __init__(self, transport: Transport) -> None:
        super().__init__(transport)
        self.members = GroupMembers(transport)

    def list(self, **query: Unpack[params.GroupsQuery]) -> List[models.GroupList, models.Group]:
        """List the groups.

        `GET /groups` needs the permission `groups:read`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._list(models.GroupList, "groups", "/groups", encode(params.GroupsQuery, query))

    def create(self, **fields: Unpack[params.CreateGroupRequest]) -> models.Group:
        """Create a group.

        `POST /groups` needs the permission `groups:write`.
        Raises `APIError` with `insufficient_permissions`, `name_taken` or a common code.
        """
        return self._call(models.Group, "POST", "/groups", encode(params.CreateGroupRequest, fields))

    def get(self, group_id: str) -> models.Group:
        """Get a group.

        `GET /groups/{groupId}` needs the permission `groups:read`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return self._call(models.Group, "GET", f"/groups/{segment(group_id)}")

    def update(self, group_id: str, **fields: Unpack[params.UpdateGroupRequest]) -> models.Group:
        """Update a group.

        `PATCH /groups/{groupId}` needs the permission `groups:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `managed_resource`, `name_taken` or a
        common code.
        """
        path = f"/groups/{segment(group_id)}"
        return self._call(models.Group, "PATCH", path, encode(params.UpdateGroupRequest, fields))

    def delete(self, group_id: str) -> None:
        """Delete a group, and end the access that it grants.

        `DELETE /groups/{groupId}` needs the permission `groups:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
        """
        self._run("DELETE", f"/groups/{segment(group_id)}")


class GroupMembers(Resource):
    """Members of a group."""

    def list(
        self, group_id: str, **query: Unpack[params.GroupMembersQuery]
    ) -> List[models.GroupMembers, models.GroupMember]:
        """List the members of a group.

        `GET /groups/{groupId}/members` needs the permission `groups:read`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        path = f"/groups/{segment(group_id)}/members"
        return self._list(models.GroupMembers, "members", path, encode(params.GroupMembersQuery, query))

    def add(self, group_id: str, user_id: str) -> None:
        """Add a user to a group.

        `PUT /groups/{groupId}/members/{userId}` needs the permission `groups:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
        """
        self._run("PUT", f"/groups/{segment(group_id)}/members/{segment(user_id)}")

    def remove(self, group_id: str, user_id: str) -> None:
        """Remove a user from a group.

        `DELETE /groups/{groupId}/members/{userId}` needs the permission `groups:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
        """
        self._run("DELETE", f"/groups/{segment(group_id)}/members/{segment(user_id)}")
