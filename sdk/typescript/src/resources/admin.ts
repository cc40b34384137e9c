import type { Body, Query } from '../api.js';
import type { CallOptions } from '../transport.js';
import { Administrators } from './administrators.js';
import { Resource } from './resource.js';

/** For operators of the cluster. Requires the operator token: `janua.withToken('jop_…').admin`. */
export class Admin extends Resource {
  readonly administrators = new Administrators(this.client);
  readonly tenants = new Tenants(this.client);
  readonly cluster = new Cluster(this.client);

  /**
   * Mails that the server has kept, because it has no mail server.
   *
   * `GET /admin/outbox` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  outbox(query: Query<'GET /admin/outbox'> = {}, options?: CallOptions) {
    return this.items('GET /admin/outbox', 'mails', { query }, options);
  }

  /**
   * Creates an encrypted backup of the cluster.
   *
   * `GET /admin/backup` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions`, `recovery_key_conflict` or a common code.
   */
  backup(options?: CallOptions) {
    return this.client.open('GET /admin/backup', {}, options);
  }

  /**
   * Creates a backup of the cluster, encrypted to a recovery key that is not stored.
   *
   * `POST /admin/backup` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  backupWithKey(key: Body<'POST /admin/backup'>, options?: CallOptions) {
    return this.client.open('POST /admin/backup', { body: key }, options);
  }

  /**
   * The last 50 backups, newest first.
   *
   * `GET /admin/backups` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  backups(query: Query<'GET /admin/backups'> = {}, options?: CallOptions) {
    return this.items('GET /admin/backups', 'backups', { query }, options);
  }

  /**
   * Starts a backup to the store. The list shows its result.
   *
   * `POST /admin/backups` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions`, `backups_disabled`, `recovery_key_conflict`, `run_in_progress`
   * or a common code.
   */
  startBackup(options?: CallOptions) {
    return this.request('POST /admin/backups', {}, options);
  }

  /**
   * Lists the automatic certificates.
   *
   * `GET /admin/certificates` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  certificates(options?: CallOptions) {
    return this.request('GET /admin/certificates', {}, options);
  }

  /**
   * Orders the certificate of a host now.
   *
   * `POST /admin/certificates/{host}/renew` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  renewCertificate(host: string, options?: CallOptions) {
    return this.request('POST /admin/certificates/{host}/renew', { path: [host] }, options);
  }

  /**
   * Returns the state of the mail server.
   *
   * `GET /admin/mail` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  mailStatus(options?: CallOptions) {
    return this.request('GET /admin/mail', {}, options);
  }

  /**
   * Sends a test mail, and returns the reply of the mail server.
   *
   * `POST /admin/mail/test` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  sendTestMail(mail: Body<'POST /admin/mail/test'>, options?: CallOptions) {
    return this.request('POST /admin/mail/test', { body: mail }, options);
  }

  /**
   * Returns the recovery key of backups.
   *
   * `GET /admin/backup/recovery-key` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  recoveryKey(options?: CallOptions) {
    return this.request('GET /admin/backup/recovery-key', {}, options);
  }

  /**
   * Sets the recovery key of backups.
   *
   * `PUT /admin/backup/recovery-key` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions`, `recovery_key_conflict` or a common code.
   */
  setRecoveryKey(key: Body<'PUT /admin/backup/recovery-key'>, options?: CallOptions) {
    return this.request('PUT /admin/backup/recovery-key', { body: key }, options);
  }
}

export class Tenants extends Resource {
  /**
   * Lists or searches the tenants; an administrator sees those of the own roles.
   *
   * `GET /admin/tenants` needs the operator token, or at least the console's role `viewer`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  list(query: Query<'GET /admin/tenants'> = {}, options?: CallOptions) {
    return this.items('GET /admin/tenants', 'tenants', { query }, options);
  }

  /**
   * Creates a tenant. Only this result contains its API keys.
   *
   * `POST /admin/tenants` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions`, `slug_taken` or a common code.
   */
  create(tenant: Body<'POST /admin/tenants'>, options?: CallOptions) {
    return this.request('POST /admin/tenants', { body: tenant }, options);
  }

  /**
   * Returns a tenant and its settings.
   *
   * `GET /admin/tenants/{tenantId}` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  get(tenantId: string, options?: CallOptions) {
    return this.request('GET /admin/tenants/{tenantId}', { path: [tenantId] }, options);
  }

  /**
   * Changes the name and the given settings.
   *
   * `PATCH /admin/tenants/{tenantId}` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `domain_in_use`, `identifier_taken`,
   * `managed_resource`, `precondition_failed` or a common code.
   */
  update(tenantId: string, changes: Body<'PATCH /admin/tenants/{tenantId}'>, options?: CallOptions) {
    return this.request('PATCH /admin/tenants/{tenantId}', { path: [tenantId], body: changes }, options);
  }

  /**
   * Suspends a tenant, and erases it after a waiting time. `purge` erases it at once.
   *
   * `DELETE /admin/tenants/{tenantId}` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  delete(tenantId: string, query: Query<'DELETE /admin/tenants/{tenantId}'> = {}, options?: CallOptions) {
    return this.request('DELETE /admin/tenants/{tenantId}', { path: [tenantId], query }, options);
  }

  /**
   * Rejects all requests of a tenant, and pauses its webhooks and mail.
   *
   * `POST /admin/tenants/{tenantId}/suspend` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  suspend(tenantId: string, options?: CallOptions) {
    return this.request('POST /admin/tenants/{tenantId}/suspend', { path: [tenantId], body: {} }, options);
  }

  /**
   * Ends the suspension of a tenant, or cancels its deletion.
   *
   * `POST /admin/tenants/{tenantId}/reactivate` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  reactivate(tenantId: string, options?: CallOptions) {
    return this.request('POST /admin/tenants/{tenantId}/reactivate', { path: [tenantId], body: {} }, options);
  }

  /**
   * Ends all sessions, OAuth tokens, single-use tokens and signing keys of a tenant.
   *
   * `POST /admin/tenants/{tenantId}/sign-out` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  signOut(tenantId: string, options?: CallOptions) {
    return this.request('POST /admin/tenants/{tenantId}/sign-out', { path: [tenantId], body: {} }, options);
  }

  /**
   * Lets a restored copy call its webhooks, hooks, mail server and directories.
   *
   * `POST /admin/tenants/{tenantId}/resume` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  resume(tenantId: string, options?: CallOptions) {
    return this.request('POST /admin/tenants/{tenantId}/resume', { path: [tenantId], body: {} }, options);
  }

  /**
   * Creates a backup of one tenant, encrypted to a recovery key of its own.
   *
   * `POST /admin/tenants/{tenantId}/backup` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  backup(tenantId: string, key: Body<'POST /admin/tenants/{tenantId}/backup'>, options?: CallOptions) {
    return this.client.open('POST /admin/tenants/{tenantId}/backup', { path: { tenantId }, body: key }, options);
  }

  /**
   * Starts the restore of a tenant, as `janua tenant restore` does.
   *
   * `POST /admin/tenant-restores` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions`, `move_in_progress`, `slug_taken` or a common code.
   */
  beginRestore(restore: Body<'POST /admin/tenant-restores'>, options?: CallOptions) {
    return this.request('POST /admin/tenant-restores', { body: restore }, options);
  }

  /**
   * Sends the next records of a restore, or completes it.
   *
   * `POST /admin/tenant-restores/continue` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions`, `slug_taken` or a common code.
   */
  continueRestore(step: Body<'POST /admin/tenant-restores/continue'>, options?: CallOptions) {
    return this.request('POST /admin/tenant-restores/continue', { body: step }, options);
  }

  /**
   * Starts to move a tenant to another shard. Its present shard cancels a move.
   *
   * `POST /admin/tenants/{tenantId}/move` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `move_in_progress`, `shard_disputed` or a
   * common code.
   */
  move(tenantId: string, target: Body<'POST /admin/tenants/{tenantId}/move'>, options?: CallOptions) {
    return this.request('POST /admin/tenants/{tenantId}/move', { path: [tenantId], body: target }, options);
  }

  /**
   * Returns a page of users with their credentials, in the format of an import.
   *
   * `POST /admin/tenants/{tenantId}/users/export` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  exportUsers(tenantId: string, page: Body<'POST /admin/tenants/{tenantId}/users/export'> = {}, options?: CallOptions) {
    return this.request('POST /admin/tenants/{tenantId}/users/export', { path: [tenantId], body: page }, options);
  }

  /**
   * Returns a page of the imported users, with their former ids and organizations.
   *
   * `GET /admin/tenants/{tenantId}/users/imported` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  importedUsers(
    tenantId: string,
    query: Query<'GET /admin/tenants/{tenantId}/users/imported'> = {},
    options?: CallOptions,
  ) {
    return this.request('GET /admin/tenants/{tenantId}/users/imported', { path: [tenantId], query }, options);
  }

  /**
   * Rotates the signing key; the old key stays published until its tokens expire.
   *
   * `POST /admin/tenants/{tenantId}/signing-keys/rotate` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  rotateSigningKey(tenantId: string, options?: CallOptions) {
    return this.request('POST /admin/tenants/{tenantId}/signing-keys/rotate', { path: [tenantId] }, options);
  }

  /**
   * Replaces all signing keys at once, after a leak. Access tokens end, and refresh tokens remain valid.
   *
   * `POST /admin/tenants/{tenantId}/signing-keys/revoke` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  revokeSigningKeys(tenantId: string, options?: CallOptions) {
    return this.request('POST /admin/tenants/{tenantId}/signing-keys/revoke', { path: [tenantId] }, options);
  }
}

export class Cluster extends Resource {
  /**
   * Returns the health of the cluster, its nodes, and the replicas of each shard.
   *
   * `GET /admin/cluster` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  get(options?: CallOptions) {
    return this.request('GET /admin/cluster', {}, options);
  }

  /**
   * Returns the view of one node, which needs no quorum and no token.
   *
   * `GET /health/cluster` needs no credential.
   * @throws JanuaError with a common code.
   */
  localView(options?: CallOptions) {
    return this.request('GET /health/cluster', {}, options);
  }

  /**
   * Returns requests and latencies of each node in the last hour.
   *
   * `GET /admin/cluster/metrics` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  metrics(options?: CallOptions) {
    return this.request('GET /admin/cluster/metrics', {}, options);
  }

  /**
   * Resumes deliveries, backups and erasures after a restore.
   *
   * `POST /admin/cluster/resume` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  resume(options?: CallOptions) {
    return this.request('POST /admin/cluster/resume', {}, options);
  }

  /**
   * Changes replicas, leader zones or read replicas.
   *
   * `PATCH /admin/cluster` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  update(changes: Body<'PATCH /admin/cluster'>, options?: CallOptions) {
    return this.request('PATCH /admin/cluster', { body: changes }, options);
  }

  /**
   * Moves all replicas away from a node and removes it from the cluster.
   *
   * `DELETE /admin/cluster/nodes/{id}` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  removeNode(id: number, query: Query<'DELETE /admin/cluster/nodes/{id}'> = {}, options?: CallOptions) {
    return this.request('DELETE /admin/cluster/nodes/{id}', { path: [id], query }, options);
  }

  /**
   * Keeps a node whose removal has not finished.
   *
   * `DELETE /admin/cluster/nodes/{id}/removal` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  cancelRemoval(id: number, options?: CallOptions) {
    return this.request('DELETE /admin/cluster/nodes/{id}/removal', { path: [id] }, options);
  }

  /**
   * Compares the replicas of a disputed shard. With `keep`, repeat it until `sides` is empty.
   *
   * `POST /admin/cluster/repair` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  repair(step: Body<'POST /admin/cluster/repair'>, options?: CallOptions) {
    return this.request('POST /admin/cluster/repair', { body: step }, options);
  }

  /**
   * Moves the leadership of all shards to their preferred nodes.
   *
   * `POST /admin/cluster/rebalance` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  rebalance(options?: CallOptions) {
    return this.request('POST /admin/cluster/rebalance', {}, options);
  }

  /**
   * Sets the time of all shards to the clocks of the nodes.
   *
   * `POST /admin/cluster/time` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  acceptTime(options?: CallOptions) {
    return this.request('POST /admin/cluster/time', {}, options);
  }
}
