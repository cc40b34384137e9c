import type { Body, Query } from '../api.js';
import type { CallOptions } from '../transport.js';
import { Resource } from './resource.js';

/** Organizations of the user, or with a secret key those of the tenant. */
export class Organizations extends Resource {
  readonly members = new Members(this.client);
  readonly invites = new Invites(this.client);
  readonly connections = new Connections(this.client);
  readonly domains = new Domains(this.client);
  readonly roleMapping = new RoleMappings(this.client);
  readonly setupLinks = new SetupLinks(this.client);
  readonly scimTokens = new ScimTokens(this.client);

  /**
   * Lists the organizations of the current user; for a server, all or those of `userId`.
   *
   * `GET /organizations` needs the access token of a session, or a secret key with the permission `organizations:read`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  list(query: Query<'GET /organizations'> = {}, options?: CallOptions) {
    return this.items('GET /organizations', 'organizations', { query }, options);
  }

  /**
   * The state of the organization's directory: its token, last request, users and groups.
   *
   * `GET /organizations/{orgId}/scim` needs the permission `scim:read` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  scimState(orgId: string, options?: CallOptions) {
    return this.request('GET /organizations/{orgId}/scim', { path: [orgId] }, options);
  }

  /**
   * Creates an organization; the current user becomes its owner.
   *
   * `POST /organizations` needs the access token of a session, or a secret key with the permission
   * `organizations:write`.
   * @throws JanuaError with `insufficient_permissions`, `external_id_taken`, `slug_taken` or a common code.
   */
  create(organization: Body<'POST /organizations'>, options?: CallOptions) {
    return this.request('POST /organizations', { body: organization }, options);
  }

  /**
   * Returns an organization.
   *
   * `GET /organizations/{orgId}` needs the permission `organizations:read` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  get(orgId: string, options?: CallOptions) {
    return this.request('GET /organizations/{orgId}', { path: [orgId] }, options);
  }

  /**
   * Changes an organization.
   *
   * `PATCH /organizations/{orgId}` needs the permission `organizations:write` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found`, `external_id_taken`, `slug_taken` or a common code.
   */
  update(orgId: string, changes: Body<'PATCH /organizations/{orgId}'>, options?: CallOptions) {
    return this.request('PATCH /organizations/{orgId}', { path: [orgId], body: changes }, options);
  }

  /**
   * Uploads the logo of an organization: a PNG, JPEG or WebP file of at most 32 KiB and 1,024 pixels a side, in Base64.
   *
   * `PUT /organizations/{orgId}/logo` needs the permission `organizations:write` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  uploadLogo(orgId: string, body: Body<'PUT /organizations/{orgId}/logo'>, options?: CallOptions) {
    return this.request('PUT /organizations/{orgId}/logo', { path: [orgId], body }, options);
  }

  /**
   * Removes the logo of an organization.
   *
   * `DELETE /organizations/{orgId}/logo` needs the permission `organizations:write` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  deleteLogo(orgId: string, options?: CallOptions) {
    return this.request('DELETE /organizations/{orgId}/logo', { path: [orgId] }, options);
  }

  /**
   * Deletes an organization; its members keep their accounts.
   *
   * `DELETE /organizations/{orgId}` needs the permission `organizations:delete` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  delete(orgId: string, options?: CallOptions) {
    return this.request('DELETE /organizations/{orgId}', { path: [orgId] }, options);
  }

  /**
   * Lists the organizations that the current user may join by the domain of their verified address.
   *
   * `GET /users/me/joinable-organizations` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  joinable(options?: CallOptions) {
    return this.request('GET /users/me/joinable-organizations', {}, options);
  }

  /**
   * Joins an organization by the domain of the current user's verified address.
   *
   * `POST /organizations/{orgId}/join` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions`, `sso_required`, `organization_not_found`, `resource_not_found`,
   * `member_already_exists`, `member_limit_reached`, `email_domain_not_allowed` or a common code.
   */
  join(orgId: string, options?: CallOptions) {
    return this.request('POST /organizations/{orgId}/join', { path: [orgId] }, options);
  }

  /**
   * Ends the current user's membership.
   *
   * `POST /organizations/{orgId}/leave` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions`, `organization_not_found`, `resource_not_found`, `last_owner`,
   * `member_provisioned` or a common code.
   */
  leave(orgId: string, options?: CallOptions) {
    return this.request('POST /organizations/{orgId}/leave', { path: [orgId] }, options);
  }

  /**
   * Makes another member the owner.
   *
   * `POST /organizations/{orgId}/transfer` needs the permission `organizations:delete` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  transfer(orgId: string, owner: Body<'POST /organizations/{orgId}/transfer'>, options?: CallOptions) {
    return this.request('POST /organizations/{orgId}/transfer', { path: [orgId], body: owner }, options);
  }

  /**
   * Selects the organization in which the session acts. Its access tokens then contain the roles there.
   *
   * `POST /organizations/{orgId}/switch` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  async switch(orgId: string, options?: CallOptions) {
    const tokens = await this.request('POST /organizations/{orgId}/switch', { path: [orgId] }, options);
    await this.client.session.update(tokens);
    return tokens;
  }
}

/** Members of an organization. */
export class Members extends Resource {
  readonly resources = new ResourceGrants(this.client);

  /**
   * Lists the members of an organization.
   *
   * `GET /organizations/{orgId}/members` needs the permission `members:read` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  list(orgId: string, query: Query<'GET /organizations/{orgId}/members'> = {}, options?: CallOptions) {
    return this.items('GET /organizations/{orgId}/members', 'members', { path: [orgId], query }, options);
  }

  /**
   * Adds a user to an organization without an invitation.
   *
   * `POST /organizations/{orgId}/members` needs the permission `members:write`.
   * @throws JanuaError with `insufficient_permissions`, `organization_not_found`, `resource_not_found`,
   * `member_already_exists`, `member_limit_reached`, `email_domain_not_allowed` or a common code.
   */
  add(orgId: string, member: Body<'POST /organizations/{orgId}/members'>, options?: CallOptions) {
    return this.request('POST /organizations/{orgId}/members', { path: [orgId], body: member }, options);
  }

  /**
   * Returns a member of an organization.
   *
   * `GET /organizations/{orgId}/members/{userId}` needs the permission `members:read` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  get(orgId: string, userId: string, options?: CallOptions) {
    return this.request('GET /organizations/{orgId}/members/{userId}', { path: [orgId, userId] }, options);
  }

  /**
   * Replaces all roles and direct permissions of a member. If `roleSource` is `groups`, it can only make an owner.
   *
   * `POST /organizations/{orgId}/members/{userId}/role` needs the permission `members:write` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `managed_by_directory`, `mfa_required`,
   * `sso_required`, `organization_not_found`, `resource_not_found`, `last_owner` or a common code.
   */
  updateRole(
    orgId: string,
    userId: string,
    role: Body<'POST /organizations/{orgId}/members/{userId}/role'>,
    options?: CallOptions,
  ) {
    const path = { orgId, userId };
    return this.request('POST /organizations/{orgId}/members/{userId}/role', { path, body: role }, options);
  }

  /**
   * Removes a member from an organization.
   *
   * `DELETE /organizations/{orgId}/members/{userId}` needs the permission `members:write` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found`, `last_owner`, `member_provisioned` or a common code.
   */
  remove(orgId: string, userId: string, options?: CallOptions) {
    return this.request('DELETE /organizations/{orgId}/members/{userId}', { path: [orgId, userId] }, options);
  }
}

/** Permissions of a member for single resources. A check with `context.resourceId` reads them. */
export class ResourceGrants extends Resource {
  /**
   * Lists the permissions of a member for single resources.
   *
   * `GET /organizations/{orgId}/members/{userId}/resources` needs the permission `members:read` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  list(
    orgId: string,
    userId: string,
    query: Query<'GET /organizations/{orgId}/members/{userId}/resources'> = {},
    options?: CallOptions,
  ) {
    const path = { orgId, userId };
    return this.items('GET /organizations/{orgId}/members/{userId}/resources', 'resources', { path, query }, options);
  }

  /**
   * Replaces the permissions for a resource.
   *
   * `PUT /organizations/{orgId}/members/{userId}/resources/{resourceId}` needs the permission `members:write` in the
   * organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  set(
    orgId: string,
    userId: string,
    resourceId: string,
    grant: Body<'PUT /organizations/{orgId}/members/{userId}/resources/{resourceId}'>,
    options?: CallOptions,
  ) {
    const input = { path: { orgId, userId, resourceId }, body: grant };
    return this.request('PUT /organizations/{orgId}/members/{userId}/resources/{resourceId}', input, options);
  }

  /**
   * Removes the permissions of a member for a resource.
   *
   * `DELETE /organizations/{orgId}/members/{userId}/resources/{resourceId}` needs the permission `members:write` in the
   * organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  remove(orgId: string, userId: string, resourceId: string, options?: CallOptions) {
    const path = { orgId, userId, resourceId };
    return this.request('DELETE /organizations/{orgId}/members/{userId}/resources/{resourceId}', { path }, options);
  }
}

/** Invitations to an organization. */
export class Invites extends Resource {
  /**
   * Lists the invitations that were not accepted yet.
   *
   * `GET /organizations/{orgId}/invites` needs the permission `invites:read` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  list(orgId: string, query: Query<'GET /organizations/{orgId}/invites'> = {}, options?: CallOptions) {
    return this.items('GET /organizations/{orgId}/invites', 'invites', { path: [orgId], query }, options);
  }

  /**
   * Invites an email address to an organization; replaces its earlier invitation.
   *
   * `POST /organizations/{orgId}/invites` needs the permission `invites:write` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found`, `member_already_exists`, `member_limit_reached`,
   * `email_domain_not_allowed` or a common code.
   */
  create(orgId: string, invite: Body<'POST /organizations/{orgId}/invites'>, options?: CallOptions) {
    return this.request('POST /organizations/{orgId}/invites', { path: [orgId], body: invite }, options);
  }

  /**
   * Sends an invitation again, with another link.
   *
   * `POST /organizations/{orgId}/invites/{inviteId}/resend` needs the permission `invites:write` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found`, `mail_not_configured` or a common code.
   */
  resend(orgId: string, inviteId: string, options?: CallOptions) {
    return this.request('POST /organizations/{orgId}/invites/{inviteId}/resend', { path: [orgId, inviteId] }, options);
  }

  /**
   * Revokes an invitation.
   *
   * `DELETE /organizations/{orgId}/invites/{inviteId}` needs the permission `invites:write` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  revoke(orgId: string, inviteId: string, options?: CallOptions) {
    return this.request('DELETE /organizations/{orgId}/invites/{inviteId}', { path: [orgId, inviteId] }, options);
  }

  /**
   * Returns the invitation that a mailed link contains.
   *
   * `GET /organizations/invites/{token}` needs no key where there is a default tenant.
   * @throws JanuaError with `token_used`, `organization_not_found`, `resource_not_found` or a common code.
   */
  get(token: string, options?: CallOptions) {
    return this.request('GET /organizations/invites/{token}', { path: [token] }, options);
  }

  /**
   * Accepts an invitation. With a password, it also creates the account and signs in.
   *
   * `POST /organizations/invites/accept` needs no key where there is a default tenant.
   * @throws JanuaError with `token_used`, `denied_by_hook`, `email_domain_not_allowed`, `insufficient_permissions`,
   * `login_method_disabled`, `sso_required`, `organization_not_found`, `email_already_exists`, `member_already_exists`,
   * `member_limit_reached`, `username_taken`, `email_domain_not_allowed`, `password_breached`, `weak_password`,
   * `hook_failed` or a common code.
   */
  accept(invite: Body<'POST /organizations/invites/accept'>, options?: CallOptions) {
    return this.request('POST /organizations/invites/accept', { body: invite }, options);
  }
}

/** Identity providers of an organization, for single sign-on with OpenID Connect or SAML. */
export class Connections extends Resource {
  /**
   * Lists the connections of an organization to its identity providers.
   *
   * `GET /organizations/{orgId}/connections` needs the permission `settings:read` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  list(orgId: string, query: Query<'GET /organizations/{orgId}/connections'> = {}, options?: CallOptions) {
    return this.items('GET /organizations/{orgId}/connections', 'connections', { path: [orgId], query }, options);
  }

  /**
   * Connects an identity provider; register redirectUri (OIDC) or spMetadataUrl (SAML) there.
   *
   * `POST /organizations/{orgId}/connections` needs the permission `settings:write` in the organization.
   * @throws JanuaError with `email_not_verified`, `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`,
   * `mfa_required`, `sso_required`, `organization_not_found`, `resource_not_found` or a common code.
   */
  create(orgId: string, connection: Body<'POST /organizations/{orgId}/connections'>, options?: CallOptions) {
    return this.request('POST /organizations/{orgId}/connections', { path: [orgId], body: connection }, options);
  }

  /**
   * Returns a connection.
   *
   * `GET /organizations/{orgId}/connections/{connectionId}` needs the permission `settings:read` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  get(orgId: string, connectionId: string, options?: CallOptions) {
    const path = { orgId, connectionId };
    return this.request('GET /organizations/{orgId}/connections/{connectionId}', { path }, options);
  }

  /**
   * Changes a connection; absent fields stay unchanged.
   *
   * `PATCH /organizations/{orgId}/connections/{connectionId}` needs the permission `settings:write` in the
   * organization.
   * @throws JanuaError with `email_not_verified`, `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`,
   * `mfa_required`, `sso_required`, `organization_not_found`, `resource_not_found` or a common code.
   */
  update(
    orgId: string,
    connectionId: string,
    changes: Body<'PATCH /organizations/{orgId}/connections/{connectionId}'>,
    options?: CallOptions,
  ) {
    const path = { orgId, connectionId };
    return this.request('PATCH /organizations/{orgId}/connections/{connectionId}', { path, body: changes }, options);
  }

  /**
   * Deletes a connection; users can no longer sign in with it.
   *
   * `DELETE /organizations/{orgId}/connections/{connectionId}` needs the permission `settings:write` in the
   * organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  delete(orgId: string, connectionId: string, options?: CallOptions) {
    const path = { orgId, connectionId };
    return this.request('DELETE /organizations/{orgId}/connections/{connectionId}', { path }, options);
  }
}

/** Email domains of an organization. */
export class Domains extends Resource {
  /**
   * Lists the domains of an organization.
   *
   * `GET /organizations/{orgId}/domains` needs the permission `settings:read` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  list(orgId: string, query: Query<'GET /organizations/{orgId}/domains'> = {}, options?: CallOptions) {
    return this.items('GET /organizations/{orgId}/domains', 'domains', { path: [orgId], query }, options);
  }

  /**
   * Adds a domain. The result has the DNS record that verifies it.
   *
   * `POST /organizations/{orgId}/domains` needs the permission `settings:write` in the organization.
   * @throws JanuaError with `email_not_verified`, `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`,
   * `mfa_required`, `sso_required`, `organization_not_found`, `resource_not_found`, `domain_taken` or a common code.
   */
  add(orgId: string, domain: Body<'POST /organizations/{orgId}/domains'>, options?: CallOptions) {
    return this.request('POST /organizations/{orgId}/domains', { path: [orgId], body: domain }, options);
  }

  /**
   * Looks up the TXT record of a domain, which proves that the organization owns it.
   *
   * `POST /organizations/{orgId}/domains/{domain}/verify` needs the permission `settings:write` in the organization.
   * @throws JanuaError with `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
   * `sso_required`, `organization_not_found`, `resource_not_found`, `domain_taken`, `domain_not_verified` or a common
   * code.
   */
  verify(orgId: string, domain: string, options?: CallOptions) {
    return this.request('POST /organizations/{orgId}/domains/{domain}/verify', { path: [orgId, domain] }, options);
  }

  /**
   * Turns joining by a verified domain on or off.
   *
   * `PATCH /organizations/{orgId}/domains/{domain}` needs the permission `settings:write` in the organization.
   * @throws JanuaError with `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
   * `sso_required`, `organization_not_found`, `resource_not_found`, `domain_not_verified` or a common code.
   */
  update(
    orgId: string,
    domain: string,
    changes: Body<'PATCH /organizations/{orgId}/domains/{domain}'>,
    options?: CallOptions,
  ) {
    return this.request(
      'PATCH /organizations/{orgId}/domains/{domain}',
      { path: [orgId, domain], body: changes },
      options,
    );
  }

  /**
   * Removes a domain from an organization.
   *
   * `DELETE /organizations/{orgId}/domains/{domain}` needs the permission `settings:write` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found`, `domain_in_use` or a common code.
   */
  remove(orgId: string, domain: string, { force, ...options }: CallOptions & { force?: boolean } = {}) {
    const query = { force };
    return this.request('DELETE /organizations/{orgId}/domains/{domain}', { path: [orgId, domain], query }, options);
  }
}

/** The roles that an organization gives through single sign-on and its directory. */
export class RoleMappings extends Resource {
  /**
   * Returns the default role, and the role of each mapped group.
   *
   * `GET /organizations/{orgId}/role-mapping` needs the permission `settings:read` in the organization.
   * @throws JanuaError with `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
   * `sso_required`, `organization_not_found`, `resource_not_found` or a common code.
   */
  get(orgId: string, options?: CallOptions) {
    return this.request('GET /organizations/{orgId}/role-mapping', { path: [orgId] }, options);
  }

  /**
   * Replaces the mapping. With an entry in `groups`, the groups decide the roles of members who use single sign-on or
   * come from the directory. These members lose their other roles and direct permissions, unless they are owners.
   *
   * `PUT /organizations/{orgId}/role-mapping` needs the permission `settings:write` in the organization.
   * @throws JanuaError with `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
   * `sso_required`, `organization_not_found`, `resource_not_found`, `precondition_failed` or a common code.
   */
  set(orgId: string, mapping: Body<'PUT /organizations/{orgId}/role-mapping'>, options?: CallOptions) {
    return this.request('PUT /organizations/{orgId}/role-mapping', { path: [orgId], body: mapping }, options);
  }
}

/** Links with which an administrator sets up single sign-on and provisioning. */
export class SetupLinks extends Resource {
  /**
   * Creates a link by which a customer verifies a domain and connects an identity provider.
   *
   * `POST /organizations/{orgId}/setup-links` needs the permission `settings:write` in the organization.
   * @throws JanuaError with `email_not_verified`, `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`,
   * `mfa_required`, `sso_required`, `organization_not_found`, `resource_not_found` or a common code.
   */
  create(orgId: string, link: Body<'POST /organizations/{orgId}/setup-links'> = {}, options?: CallOptions) {
    return this.request('POST /organizations/{orgId}/setup-links', { path: [orgId], body: link }, options);
  }

  /**
   * Revokes all setup links of an organization.
   *
   * `DELETE /organizations/{orgId}/setup-links` needs the permission `settings:write` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  revoke(orgId: string, options?: CallOptions) {
    return this.request('DELETE /organizations/{orgId}/setup-links', { path: [orgId] }, options);
  }
}

/** The token with which a directory provisions users and groups (SCIM). */
export class ScimTokens extends Resource {
  /**
   * Creates a token. It replaces the previous one.
   *
   * `POST /organizations/{orgId}/scim/token` needs the permission `scim:write` in the organization.
   * @throws JanuaError with `email_not_verified`, `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`,
   * `mfa_required`, `sso_required`, `organization_not_found`, `resource_not_found` or a common code.
   */
  create(orgId: string, token: Body<'POST /organizations/{orgId}/scim/token'> = {}, options?: CallOptions) {
    return this.request('POST /organizations/{orgId}/scim/token', { path: [orgId], body: token }, options);
  }

  /**
   * Revokes the SCIM tokens of an organization.
   *
   * `DELETE /organizations/{orgId}/scim/token` needs the permission `scim:write` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  revoke(orgId: string, options?: CallOptions) {
    return this.request('DELETE /organizations/{orgId}/scim/token', { path: [orgId] }, options);
  }
}
