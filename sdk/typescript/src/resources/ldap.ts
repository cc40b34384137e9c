import type { Body, Query } from '../api.js';
import type { CallOptions } from '../transport.js';
import { Resource } from './resource.js';

/** Connections to LDAP directories, such as Active Directory. Requires a secret key. */
export class LdapConnections extends Resource {
  /**
   * Lists the LDAP connections.
   *
   * `GET /ldap-connections` needs the permission `tenant:read`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  list(query: Query<'GET /ldap-connections'> = {}, options?: CallOptions) {
    return this.items('GET /ldap-connections', 'connections', { query }, options);
  }

  /**
   * Connects a directory, and starts its first run.
   *
   * `POST /ldap-connections` needs the permission `tenant:write`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  create(connection: Body<'POST /ldap-connections'>, options?: CallOptions) {
    return this.request('POST /ldap-connections', { body: connection }, options);
  }

  /**
   * Returns an LDAP connection.
   *
   * `GET /ldap-connections/{ldapId}` needs the permission `tenant:read`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  get(ldapId: string, options?: CallOptions) {
    return this.request('GET /ldap-connections/{ldapId}', { path: [ldapId] }, options);
  }

  /**
   * Other `urls`, `bindDn` or `caCertificate` need `bindPassword` again.
   *
   * `PATCH /ldap-connections/{ldapId}` needs the permission `tenant:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
   */
  update(ldapId: string, changes: Body<'PATCH /ldap-connections/{ldapId}'>, options?: CallOptions) {
    return this.request('PATCH /ldap-connections/{ldapId}', { path: [ldapId], body: changes }, options);
  }

  /**
   * Deletes a connection. Its accounts remain, but nobody can sign in to them.
   *
   * `DELETE /ldap-connections/{ldapId}` needs the permission `tenant:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
   */
  delete(ldapId: string, options?: CallOptions) {
    return this.request('DELETE /ldap-connections/{ldapId}', { path: [ldapId] }, options);
  }

  /**
   * Tries the steps of a login. A wrong password counts in the lockout.
   *
   * `POST /ldap-connections/{ldapId}/test` needs the permission `tenant:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  test(ldapId: string, user: Body<'POST /ldap-connections/{ldapId}/test'>, options?: CallOptions) {
    return this.request('POST /ldap-connections/{ldapId}/test', { path: [ldapId], body: user }, options);
  }

  /**
   * Starts a run, whose result appears in `runs`. `confirm` is the id of a held run.
   *
   * `POST /ldap-connections/{ldapId}/sync` needs the permission `tenant:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `run_in_progress` or a common code.
   */
  sync(ldapId: string, { dryRun, confirm }: { dryRun?: boolean; confirm?: string } = {}, options?: CallOptions) {
    return this.request(
      'POST /ldap-connections/{ldapId}/sync',
      { path: [ldapId], query: { dryRun }, body: { confirm } },
      options,
    );
  }

  /**
   * Lists the last runs, newest first.
   *
   * `GET /ldap-connections/{ldapId}/runs` needs the permission `tenant:read`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  runs(ldapId: string, query: Query<'GET /ldap-connections/{ldapId}/runs'> = {}, options?: CallOptions) {
    return this.items('GET /ldap-connections/{ldapId}/runs', 'runs', { path: [ldapId], query }, options);
  }
}
