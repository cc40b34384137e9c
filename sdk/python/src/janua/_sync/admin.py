"""Administration of the cluster."""

from collections.abc import Iterator
from typing import Unpack

from .. import models, params
from .._requests import Request
from .._wire import encode, segment
from .administrators import Administrators
from .resource import List, Resource
from .transport import Transport


class Admin(Resource):
    """The cluster, for operators. The client needs an operator token."""

    def __init__(self, transport: Transport) -> None:
        super().__init__(transport)
        self.administrators = Administrators(transport)
        self.tenants = Tenants(transport)
        self.cluster = Cluster(transport)

    def backup(self) -> Iterator[bytes]:
        """Create a backup, encrypted to the recovery key.

        `GET /admin/backup` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions`, `recovery_key_conflict` or a common code.
        """
        return self._transport.stream(Request("GET", "/admin/backup", is_stream=True))

    def backup_with_key(self, **fields: Unpack[params.TenantBackupRequest]) -> Iterator[bytes]:
        """Create a backup, encrypted to a recovery key that is not stored.

        `POST /admin/backup` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        body = encode(params.TenantBackupRequest, fields)
        return self._transport.stream(Request("POST", "/admin/backup", json=body, is_stream=True))

    def backups(self, **query: Unpack[params.BackupsQuery]) -> List[models.Backups, models.Backup]:
        """List the last 50 backups, newest first.

        `GET /admin/backups` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._list(models.Backups, "backups", "/admin/backups", encode(params.BackupsQuery, query))

    def start_backup(self) -> models.StartedBackup:
        """Start a backup to the store; the list shows its result.

        `POST /admin/backups` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions`, `backups_disabled`, `recovery_key_conflict`,
        `run_in_progress` or a common code.
        """
        return self._call(models.StartedBackup, "POST", "/admin/backups")

    def certificates(self) -> models.HostCertificates:
        """List the automatic certificates.

        `GET /admin/certificates` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._call(models.HostCertificates, "GET", "/admin/certificates")

    def renew_certificate(self, host: str) -> None:
        """Order the certificate of a host now.

        `POST /admin/certificates/{host}/renew` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        self._run("POST", f"/admin/certificates/{segment(host)}/renew")

    def mail_status(self) -> models.MailDelivery:
        """Get the state of the mail server.

        `GET /admin/mail` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._call(models.MailDelivery, "GET", "/admin/mail")

    def send_test_mail(self, **fields: Unpack[params.TestMailRequest]) -> models.TestMailResult:
        """Send a test mail, and return the reply of the mail server.

        `POST /admin/mail/test` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._call(models.TestMailResult, "POST", "/admin/mail/test", encode(params.TestMailRequest, fields))

    def recovery_key(self) -> models.RecoveryKey:
        """Get the recovery key of backups.

        `GET /admin/backup/recovery-key` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._call(models.RecoveryKey, "GET", "/admin/backup/recovery-key")

    def set_recovery_key(self, **fields: Unpack[params.SetRecoveryKeyRequest]) -> models.RecoveryKey:
        """Set the recovery key of backups.

        `PUT /admin/backup/recovery-key` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions`, `recovery_key_conflict` or a common code.
        """
        return self._call(
            models.RecoveryKey, "PUT", "/admin/backup/recovery-key", encode(params.SetRecoveryKeyRequest, fields)
        )

    def outbox(self, **query: Unpack[params.OutboxQuery]) -> List[models.Outbox, models.OutboxMail]:
        """List the stored mails of a server without a mail relay, newest first.

        `GET /admin/outbox` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._list(models.Outbox, "mails", "/admin/outbox", encode(params.OutboxQuery, query))


class Tenants(Resource):
    """Tenants of the cluster."""

    def list(self, **query: Unpack[params.TenantsQuery]) -> List[models.Tenants, models.Tenant]:
        """List the tenants.

        `GET /admin/tenants` needs the operator token, or at least the console's role `viewer`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._list(models.Tenants, "tenants", "/admin/tenants", encode(params.TenantsQuery, query))

    def create(self, **fields: Unpack[params.CreateTenantRequest]) -> models.TenantWithKeys:
        """Create a tenant; the response contains its first API keys only once.

        `POST /admin/tenants` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions`, `slug_taken` or a common code.
        """
        return self._call(models.TenantWithKeys, "POST", "/admin/tenants", encode(params.CreateTenantRequest, fields))

    def get(self, tenant_id: str) -> models.Tenant:
        """Get a tenant and its settings.

        `GET /admin/tenants/{tenantId}` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return self._call(models.Tenant, "GET", f"/admin/tenants/{segment(tenant_id)}")

    def update(self, tenant_id: str, **fields: Unpack[params.ConfigureRequest]) -> models.Tenant:
        """Update a tenant's name, and its settings with a JSON merge patch.

        `PATCH /admin/tenants/{tenantId}` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `domain_in_use`, `identifier_taken`,
        `managed_resource`, `precondition_failed` or a common code.
        """
        return self._call(
            models.Tenant, "PATCH", f"/admin/tenants/{segment(tenant_id)}", encode(params.ConfigureRequest, fields)
        )

    def delete(self, tenant_id: str, *, purge: bool = False) -> None:
        """Suspend a tenant, and erase it after a waiting time. `purge` erases it at once.

        `DELETE /admin/tenants/{tenantId}` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        self._run("DELETE", f"/admin/tenants/{segment(tenant_id)}", query={"purge": purge})

    def suspend(self, tenant_id: str) -> models.Tenant:
        """Reject all requests of a tenant, and pause its webhooks and mail.

        `POST /admin/tenants/{tenantId}/suspend` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return self._call(models.Tenant, "POST", f"/admin/tenants/{segment(tenant_id)}/suspend", {})

    def reactivate(self, tenant_id: str) -> models.Tenant:
        """End the suspension of a tenant, or cancel its deletion.

        `POST /admin/tenants/{tenantId}/reactivate` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return self._call(models.Tenant, "POST", f"/admin/tenants/{segment(tenant_id)}/reactivate", {})

    def sign_out(self, tenant_id: str) -> models.Tenant:
        """End all sessions, OAuth tokens, single-use tokens and signing keys of a tenant.

        `POST /admin/tenants/{tenantId}/sign-out` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return self._call(models.Tenant, "POST", f"/admin/tenants/{segment(tenant_id)}/sign-out", {})

    def resume(self, tenant_id: str) -> models.Tenant:
        """Let a restored copy call its webhooks, hooks, mail server and directories.

        `POST /admin/tenants/{tenantId}/resume` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return self._call(models.Tenant, "POST", f"/admin/tenants/{segment(tenant_id)}/resume", {})

    def backup(self, tenant_id: str, **fields: Unpack[params.TenantBackupRequest]) -> Iterator[bytes]:
        """Create a backup of one tenant, encrypted to a recovery key of its own.

        `POST /admin/tenants/{tenantId}/backup` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        path, body = f"/admin/tenants/{segment(tenant_id)}/backup", encode(params.TenantBackupRequest, fields)
        return self._transport.stream(Request("POST", path, json=body, is_stream=True))

    def begin_restore(self, **fields: Unpack[params.BeginRestoreRequest]) -> models.TenantRestore:
        """Start the restore of a tenant, as `janua tenant restore` does.

        `POST /admin/tenant-restores` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions`, `move_in_progress`, `slug_taken` or a common code.
        """
        body = encode(params.BeginRestoreRequest, fields)
        return self._call(models.TenantRestore, "POST", "/admin/tenant-restores", body)

    def continue_restore(self, **fields: Unpack[params.ContinueRestoreRequest]) -> models.TenantRestore:
        """Send the next records of a restore, or complete it.

        `POST /admin/tenant-restores/continue` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions`, `slug_taken` or a common code.
        """
        body = encode(params.ContinueRestoreRequest, fields)
        return self._call(models.TenantRestore, "POST", "/admin/tenant-restores/continue", body)

    def move(self, tenant_id: str, *, shard: int) -> models.Tenant:
        """Start to move a tenant to another shard. Its present shard cancels a move.

        `POST /admin/tenants/{tenantId}/move` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `move_in_progress`, `shard_disputed` or
        a common code.
        """
        return self._call(models.Tenant, "POST", f"/admin/tenants/{segment(tenant_id)}/move", {"shard": shard})

    def export_users(
        self,
        tenant_id: str,
        *,
        cursor: str | None = None,
        allow_lost_factors: bool = False,
        organizations: bool = False,
    ) -> models.ExportedUsers:
        """Get a page of users with their credentials, in the format of an import.

        `POST /admin/tenants/{tenantId}/users/export` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        path = f"/admin/tenants/{segment(tenant_id)}/users/export"
        body = {"cursor": cursor, "allowLostFactors": allow_lost_factors}
        if organizations:
            body["organizations"] = True
        return self._call(models.ExportedUsers, "POST", path, body)

    def imported_users(self, tenant_id: str, *, cursor: str | None = None) -> models.ImportedUsers:
        """Get a page of the imported users, with their former ids and organizations.

        `GET /admin/tenants/{tenantId}/users/imported` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        path = f"/admin/tenants/{segment(tenant_id)}/users/imported"
        return self._call(models.ImportedUsers, "GET", path, query={"cursor": cursor} if cursor else {})

    def rotate_signing_key(self, tenant_id: str) -> models.SigningKey:
        """Rotate the signing key; the old key stays published until its tokens expire.

        `POST /admin/tenants/{tenantId}/signing-keys/rotate` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return self._call(models.SigningKey, "POST", f"/admin/tenants/{segment(tenant_id)}/signing-keys/rotate")

    def revoke_signing_keys(self, tenant_id: str) -> models.SigningKey:
        """Replace all signing keys at once; access tokens end, refresh tokens stay valid.

        `POST /admin/tenants/{tenantId}/signing-keys/revoke` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return self._call(models.SigningKey, "POST", f"/admin/tenants/{segment(tenant_id)}/signing-keys/revoke")


class Cluster(Resource):
    """Nodes and shards of the cluster."""

    def get(self) -> models.Cluster:
        """Get the nodes of the cluster, and the leader and replicas of each shard.

        `GET /admin/cluster` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._call(models.Cluster, "GET", "/admin/cluster")

    def local_view(self) -> models.ClusterView:
        """Get the view of one node, which needs no quorum and no token.

        `GET /health/cluster` needs no credential.
        Raises `APIError` with a common code.
        """
        return self._call(models.ClusterView, "GET", "/health/cluster")

    def metrics(self) -> models.ClusterMetrics:
        """Get the requests and latencies of each node in the last hour.

        `GET /admin/cluster/metrics` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._call(models.ClusterMetrics, "GET", "/admin/cluster/metrics")

    def resume(self) -> None:
        """Resume deliveries, backups and erasures after a restore.

        `POST /admin/cluster/resume` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        self._run("POST", "/admin/cluster/resume")

    def update(self, **fields: Unpack[params.ChangeClusterRequest]) -> models.Cluster:
        """Set replicas, leader zones or read replicas; shards move in the background.

        `PATCH /admin/cluster` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._call(models.Cluster, "PATCH", "/admin/cluster", encode(params.ChangeClusterRequest, fields))

    def remove_node(self, node_id: int, *, force: bool = False) -> None:
        """Move all replicas away from a node and remove it from the cluster.

        `DELETE /admin/cluster/nodes/{id}` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        self._run("DELETE", f"/admin/cluster/nodes/{segment(node_id)}", query={"force": force})

    def cancel_removal(self, node_id: int) -> None:
        """Keep a node whose removal has not finished.

        `DELETE /admin/cluster/nodes/{id}/removal` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        self._run("DELETE", f"/admin/cluster/nodes/{segment(node_id)}/removal")

    def repair(self, **fields: Unpack[params.RepairShardRequest]) -> models.ShardDispute:
        """Compare the replicas of a disputed shard. With `keep`, repeat it until `sides` is empty.

        `POST /admin/cluster/repair` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        body = encode(params.RepairShardRequest, fields)
        return self._call(models.ShardDispute, "POST", "/admin/cluster/repair", body)

    def rebalance(self) -> None:
        """Move the leadership of all shards to their preferred nodes now.

        `POST /admin/cluster/rebalance` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        self._run("POST", "/admin/cluster/rebalance")

    def accept_time(self) -> None:
        """Set the time of all shards to the clocks of the nodes.

        `POST /admin/cluster/time` needs the operator token, or the console's role `operator`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        self._run("POST", "/admin/cluster/time")
