"""Connections to LDAP directories."""

from typing import Unpack

from .. import models, params
from .._wire import encode, segment
from .resource import AsyncList, AsyncResource


class AsyncLdapConnections(AsyncResource):
    """Connections to directories such as Active Directory, for servers with a secret key."""

    def list(
        self, **query: Unpack[params.LdapConnectionsQuery]
    ) -> AsyncList[models.LdapConnections, models.LdapConnection]:
        """List the connections.

        `GET /ldap-connections` needs the permission `tenant:read`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        encoded = encode(params.LdapConnectionsQuery, query)
        return self._list(models.LdapConnections, "connections", "/ldap-connections", encoded)

    async def create(self, **fields: Unpack[params.LdapConnectionRequest]) -> models.LdapConnection:
        """Connect a directory, and start its first run.

        `POST /ldap-connections` needs the permission `tenant:write`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        body = encode(params.LdapConnectionRequest, fields)
        return await self._call(models.LdapConnection, "POST", "/ldap-connections", body)

    async def get(self, ldap_id: str) -> models.LdapConnection:
        """Get a connection.

        `GET /ldap-connections/{ldapId}` needs the permission `tenant:read`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return await self._call(models.LdapConnection, "GET", f"/ldap-connections/{segment(ldap_id)}")

    async def update(self, ldap_id: str, **fields: Unpack[params.LdapConnectionRequest]) -> models.LdapConnection:
        """Update a connection. Other `urls`, `bind_dn` or `ca_certificate` need `bind_password` again.

        `PATCH /ldap-connections/{ldapId}` needs the permission `tenant:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
        """
        path = f"/ldap-connections/{segment(ldap_id)}"
        return await self._call(models.LdapConnection, "PATCH", path, encode(params.LdapConnectionRequest, fields))

    async def delete(self, ldap_id: str) -> None:
        """Delete a connection. Its accounts remain, but nobody can sign in to them.

        `DELETE /ldap-connections/{ldapId}` needs the permission `tenant:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
        """
        await self._run("DELETE", f"/ldap-connections/{segment(ldap_id)}")

    async def test(self, ldap_id: str, **fields: Unpack[params.LdapTestRequest]) -> models.LdapTest:
        """Try the steps of a login. A wrong password counts in the lockout.

        `POST /ldap-connections/{ldapId}/test` needs the permission `tenant:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        path = f"/ldap-connections/{segment(ldap_id)}/test"
        return await self._call(models.LdapTest, "POST", path, encode(params.LdapTestRequest, fields))

    async def sync(self, ldap_id: str, *, dry_run: bool = False, confirm: str | None = None) -> models.LdapRun:
        """Start a run, whose result appears in `runs`. `confirm` is the id of a held run.

        `POST /ldap-connections/{ldapId}/sync` needs the permission `tenant:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `run_in_progress` or a common code.
        """
        path = f"/ldap-connections/{segment(ldap_id)}/sync"
        return await self._call(models.LdapRun, "POST", path, {"confirm": confirm}, query={"dryRun": dry_run})

    def runs(self, ldap_id: str, **query: Unpack[params.RunsQuery]) -> AsyncList[models.LdapRuns, models.LdapRun]:
        """List the last runs, newest first.

        `GET /ldap-connections/{ldapId}/runs` needs the permission `tenant:read`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        path = f"/ldap-connections/{segment(ldap_id)}/runs"
        return self._list(models.LdapRuns, "runs", path, encode(params.RunsQuery, query))
