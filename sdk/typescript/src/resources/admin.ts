import type { Body, Query } from '../api.js';
import type { CallOptions } from '../transport.js';
import { Administrators } from './administrators.js';
import { Resource } from './resource.js';

/** For operators of the cluster. Requires the operator token: `janua.withToken('jop_…').admin`. */
export class Admin extends Resource {
  readonly administrators = new Administrators(this.client);
  readonly tenants = new Tenants(this.client);
  readonly cluster = new Cluster(this.client);

  /** Mails that the server has kept, because it has no mail server. */
  outbox(query: Query<'GET /admin/outbox'> = {}, options?: CallOptions) {
    return this.items('GET /admin/outbox', 'mails', { query }, options);
  }

  /** Creates an encrypted backup of the cluster. */
  backup(options?: CallOptions) {
    return this.client.open('GET /admin/backup', {}, options);
  }

  /** The last 50 backups, newest first. */
  backups(query: Query<'GET /admin/backups'> = {}, options?: CallOptions) {
    return this.items('GET /admin/backups', 'backups', { query }, options);
  }

  /** Lists the automatic certificates. */
  certificates(options?: CallOptions) {
    return this.request('GET /admin/certificates', {}, options);
  }

  /** Orders the certificate of a host now. */
  renewCertificate(host: string, options?: CallOptions) {
    return this.request('POST /admin/certificates/{host}/renew', { path: { host } }, options);
  }

  /** Returns the state of the mail server. */
  mailStatus(options?: CallOptions) {
    return this.request('GET /admin/mail', {}, options);
  }

  /** Sends a test mail, and returns the reply of the mail server. */
  sendTestMail(mail: Body<'POST /admin/mail/test'>, options?: CallOptions) {
    return this.request('POST /admin/mail/test', { body: mail }, options);
  }

  recoveryKey(options?: CallOptions) {
    return this.request('GET /admin/backup/recovery-key', {}, options);
  }

  setRecoveryKey(key: Body<'PUT /admin/backup/recovery-key'>, options?: CallOptions) {
    return this.request('PUT /admin/backup/recovery-key', { body: key }, options);
  }
}

export class Tenants extends Resource {
  list(query: Query<'GET /admin/tenants'> = {}, options?: CallOptions) {
    return this.items('GET /admin/tenants', 'tenants', { query }, options);
  }

  /** Creates a tenant. Only this result contains its API keys. */
  create(tenant: Body<'POST /admin/tenants'>, options?: CallOptions) {
    return this.request('POST /admin/tenants', { body: tenant }, options);
  }

  get(tenantId: string, options?: CallOptions) {
    return this.request('GET /admin/tenants/{tenantId}', { path: { tenantId } }, options);
  }

  /** Changes the name and the given settings. */
  update(tenantId: string, changes: Body<'PATCH /admin/tenants/{tenantId}'>, options?: CallOptions) {
    return this.request('PATCH /admin/tenants/{tenantId}', { path: { tenantId }, body: changes }, options);
  }

  /** Suspends a tenant, and erases it after a waiting time. `purge` erases it at once. */
  delete(tenantId: string, query: Query<'DELETE /admin/tenants/{tenantId}'> = {}, options?: CallOptions) {
    return this.request('DELETE /admin/tenants/{tenantId}', { path: { tenantId }, query }, options);
  }

  /** Rejects all requests of a tenant, and pauses its webhooks and mail. */
  suspend(tenantId: string, options?: CallOptions) {
    return this.request('POST /admin/tenants/{tenantId}/suspend', { path: { tenantId }, body: {} }, options);
  }

  /** Ends the suspension of a tenant, or cancels its deletion. */
  reactivate(tenantId: string, options?: CallOptions) {
    return this.request('POST /admin/tenants/{tenantId}/reactivate', { path: { tenantId }, body: {} }, options);
  }

  /** Ends all sessions, OAuth tokens, single-use tokens and signing keys of a tenant. */
  signOut(tenantId: string, options?: CallOptions) {
    return this.request('POST /admin/tenants/{tenantId}/sign-out', { path: { tenantId }, body: {} }, options);
  }

  /** Lets a restored copy call its webhooks, hooks, mail server and directories. */
  resume(tenantId: string, options?: CallOptions) {
    return this.request('POST /admin/tenants/{tenantId}/resume', { path: { tenantId }, body: {} }, options);
  }

  /** Creates a backup of one tenant, encrypted to a recovery key of its own. */
  backup(tenantId: string, key: Body<'POST /admin/tenants/{tenantId}/backup'>, options?: CallOptions) {
    return this.client.open('POST /admin/tenants/{tenantId}/backup', { path: { tenantId }, body: key }, options);
  }

  /** Starts the restore of a tenant, as `janua tenant restore` does. */
  beginRestore(restore: Body<'POST /admin/tenant-restores'>, options?: CallOptions) {
    return this.request('POST /admin/tenant-restores', { body: restore }, options);
  }

  /** Sends the next records of a restore, or completes it. */
  continueRestore(step: Body<'POST /admin/tenant-restores/continue'>, options?: CallOptions) {
    return this.request('POST /admin/tenant-restores/continue', { body: step }, options);
  }

  /** Starts to move a tenant to another shard. Its present shard cancels a move. */
  move(tenantId: string, target: Body<'POST /admin/tenants/{tenantId}/move'>, options?: CallOptions) {
    return this.request('POST /admin/tenants/{tenantId}/move', { path: { tenantId }, body: target }, options);
  }

  /** Returns a page of users with their credentials, in the format of an import. */
  exportUsers(tenantId: string, page: Body<'POST /admin/tenants/{tenantId}/users/export'> = {}, options?: CallOptions) {
    return this.request('POST /admin/tenants/{tenantId}/users/export', { path: { tenantId }, body: page }, options);
  }

  rotateSigningKey(tenantId: string, options?: CallOptions) {
    return this.request('POST /admin/tenants/{tenantId}/signing-keys/rotate', { path: { tenantId } }, options);
  }

  /** Replaces all signing keys at once, after a leak. Access tokens end, and refresh tokens remain valid. */
  revokeSigningKeys(tenantId: string, options?: CallOptions) {
    return this.request('POST /admin/tenants/{tenantId}/signing-keys/revoke', { path: { tenantId } }, options);
  }
}

export class Cluster extends Resource {
  get(options?: CallOptions) {
    return this.request('GET /admin/cluster', {}, options);
  }

  /** Returns the view of one node, which needs no quorum and no token. */
  localView(options?: CallOptions) {
    return this.request('GET /health/cluster', {}, options);
  }

  /** Returns requests and latencies of each node in the last hour. */
  metrics(options?: CallOptions) {
    return this.request('GET /admin/cluster/metrics', {}, options);
  }

  /** Resumes webhooks, mail and other deliveries after a restore. */
  resume(options?: CallOptions) {
    return this.request('POST /admin/cluster/resume', {}, options);
  }

  /** Changes replicas, leader zones or read replicas. */
  update(changes: Body<'PATCH /admin/cluster'>, options?: CallOptions) {
    return this.request('PATCH /admin/cluster', { body: changes }, options);
  }

  removeNode(id: number, query: Query<'DELETE /admin/cluster/nodes/{id}'> = {}, options?: CallOptions) {
    return this.request('DELETE /admin/cluster/nodes/{id}', { path: { id }, query }, options);
  }

  /** Keeps a node whose removal has not finished. */
  cancelRemoval(id: number, options?: CallOptions) {
    return this.request('DELETE /admin/cluster/nodes/{id}/removal', { path: { id } }, options);
  }

  /** Compares the replicas of a disputed shard. With `keep`, repeat it until `sides` is empty. */
  repair(step: Body<'POST /admin/cluster/repair'>, options?: CallOptions) {
    return this.request('POST /admin/cluster/repair', { body: step }, options);
  }

  /** Moves the leadership of all shards to their preferred nodes. */
  rebalance(options?: CallOptions) {
    return this.request('POST /admin/cluster/rebalance', {}, options);
  }

  /** Sets the time of all shards to the clocks of the nodes. */
  acceptTime(options?: CallOptions) {
    return this.request('POST /admin/cluster/time', {}, options);
  }
}
