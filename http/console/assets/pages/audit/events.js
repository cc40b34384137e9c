/** Events as a table of sentences. In a sentence, `{user}` and `{organization}` are names; others are details. */

import { none, status, table, time } from '../../components/index.js';
import { fill, html, providerName, t } from '../../lib/index.js';
import { roleName } from '../organizations/roles.js';
import { eventDetails, named, shortName } from './details.js';

/**
 * The causes of events about sessions, as on the hosted audit page.
 * @type {Record<string, { types: string[], maxDelayMs: number }>}
 */
const CAUSES = {
  // An application starts its own session a moment after that of the browser.
  'session.created': { types: ['user.login', 'user.created'], maxDelayMs: 60_000 },
  'session.revoked': { types: ['user.logout'], maxDelayMs: 0 },
};

/** @type {Record<string, string>} */
const LOGIN_EVENTS = {
  'user.login': t('{user} signed in with {method}'),
  'user.login_failed': t('{user} failed to sign in with {method}'),
  'user.logout': t('{user} signed out'),
  'user.account_locked': t('{user} was locked after failed attempts'),
  'user.passkey_registered': t('{user} added a passkey'),
  'user.passkey_removed': t('A passkey of {user} was removed'),
  'user.mfa_enabled': t('{user} turned on a second factor'),
  'user.mfa_disabled': t('The second factor of {user} was removed'),
  'session.created': t('A session of {user} started'),
  'session.tokens_revoked': t('Tokens of {user} were revoked'),
  'session.revoked': t('A session of {user} was ended'),
  'tenant.created': t('A tenant was created'),
  'mail.failed': t('An email to {email} was not delivered'),
};

/** @type {Record<string, string>} */
export const TENANT_EVENTS = {
  ...LOGIN_EVENTS,
  'user.created': t('The account of {user} was created'),
  'user.updated': t('The profile of {user} was changed: {fields}'),
  'user.deleted': t('An account was deleted'),
  'user.suspended': t('{user} was suspended'),
  'user.impersonation_requested': t('A link to impersonate {user} was created'),
  'user.impersonation_started': t('{user} was impersonated'),
  'user.reactivated': t('{user} was reactivated'),
  'user.reset': t('The account of {user} was reset'),
  'user.terms_accepted': t('{user} accepted the terms'),
  'user.mail_sent': t('An email was sent to {user}'),
  'user.password_link_created': t('A password link was created for {user}'),
  'user.email_verified': t('{user} verified the email address'),
  'user.password_reset': t('{user} reset the password'),
  'user.password_changed': t('The password of {user} was changed'),
  'user.password_removed': t('The password of {user} was removed'),
  'user.oauth_linked': t('{user} linked {provider}'),
  'user.oauth_unlinked': t('{provider} was unlinked from {user}'),
  'user.provider_token_read': t('The {provider} token of {user} was read'),
  'session.reuse_detected': t('A refresh token of {user} was used twice'),
  'organization.created': t('{organization} was created'),
  'organization.updated': t('{organization} was changed: {fields}'),
  'organization.storage_quota_warning': t('{organization} uses 80% of its quota'),
  'organization.deleted': t('An organization was deleted'),
  'organization.member_added': t('{user} joined {organization} as {role}'),
  'organization.member_removed': t('{actor} removed {user} from {organization}'),
  'organization.member_suspended': t('{user} was suspended in {organization}'),
  'organization.member_reactivated': t('{user} was reactivated in {organization}'),
  'organization.role_changed': t('{user} received the role {role} in {organization}'),
  'organization.role_mapping_changed': t('The role mapping of {organization} was changed'),
  'organization.invite_created': t('{email} was invited to {organization}'),
  'organization.invite_resent': t('The invitation of {email} to {organization} was sent again'),
  'organization.invite_accepted': t('{user} accepted the invitation to {organization}'),
  'organization.invite_revoked': t('The invitation of {email} to {organization} was revoked'),
  'organization.resource_granted': t('{user} received access to a resource of {organization}'),
  'organization.resource_revoked': t('{user} lost access to a resource of {organization}'),
  'organization.scim_token_revoked': t('The SCIM token of {organization} was revoked'),
  'organization.connection_created': t('A connection of {organization} was created'),
  'organization.connection_updated': t('A connection of {organization} was changed'),
  'organization.connection_expiring': t('The certificate of a connection of {organization} expires soon'),
  'organization.connection_deleted': t('A connection of {organization} was deleted'),
  'organization.domain_added': t('A domain of {organization} was added'),
  'organization.domain_verified': t('A domain of {organization} was verified'),
  'organization.domain_updated': t('Joining by a domain of {organization} was turned on or off'),
  'organization.domain_removed': t('A domain of {organization} was removed'),
  'organization.setup_link_created': t('A setup link of {organization} was created'),
  'organization.setup_link_revoked': t('A setup link of {organization} was revoked'),
  'organization.setup_completed': t('{organization} completed its setup'),
  'role.created': t('A role of {organization} was created'),
  'role.updated': t('A role of {organization} was changed'),
  'role.deleted': t('A role of {organization} was deleted'),
  'group.created': t('A group was created'),
  'group.updated': t('A group was changed'),
  'group.deleted': t('A group was deleted'),
  'permission.created': t('A permission was defined'),
  'permission.updated': t('A permission was changed'),
  'permission.deleted': t('A permission was deleted'),
  'access_key.created': t('An access key was created'),
  'access_key.rotated': t('An access key was rotated'),
  'access_key.revoked': t('An access key was revoked'),
  'api_key.created': t('An API key was created'),
  'api_key.updated': t('An API key was changed or rotated'),
  'api_key.revoked': t('An API key was revoked'),
  'hook.created': t('A hook was created'),
  'hook.updated': t('A hook was changed'),
  'hook.deleted': t('A hook was deleted'),
  'ldap.connection_created': t('An LDAP connection was created'),
  'ldap.connection_updated': t('An LDAP connection was changed'),
  'ldap.connection_deleted': t('An LDAP connection was deleted'),
  'ldap.run_failed': t('An LDAP run failed'),
  'ldap.run_held': t('An LDAP run was held'),
  'ldap.run_confirmed': t('An LDAP run was confirmed'),
  'webhook.created': t('A webhook was created'),
  'webhook.updated': t('A webhook was changed'),
  'webhook.deleted': t('A webhook was deleted'),
  'webhook.disabled': t('A failing webhook was disabled'),
  'client.created': t('An application was registered'),
  'client.updated': t('An application was changed'),
  'client.deleted': t('An application was deleted'),
  'client.access_denied': t('{user} was refused by an application'),
  'client.authorized': t('{user} signed in to an application'),
  'resource_server.created': t('An API was registered'),
  'resource_server.updated': t('An API was changed'),
  'resource_server.deleted': t('An API was deleted'),
  'saml_certificate.created': t('A SAML certificate was added'),
  'saml_certificate.activated': t('A SAML certificate was activated'),
  'saml_certificate.deleted': t('A SAML certificate was deleted'),
  'trusted_issuer.created': t('A trusted issuer was added'),
  'trusted_issuer.updated': t('A trusted issuer was changed'),
  'trusted_issuer.deleted': t('A trusted issuer was deleted'),
  'grant.created': t('{user} authorized an application'),
  'grant.updated': t('{user} granted further access to an application'),
  'grant.revoked': t('An application lost its access to {user}'),
  'tenant.updated': t('Settings were changed: {fields}'),
  'tenant.signed_out': t('All users were signed out'),
  'tenant.signing_keys_revoked': t('All signing keys were revoked'),
  'configuration.applied': t('The configuration of {source} was applied'),
  'tenant.suspended': t('The tenant was suspended'),
  'tenant.reactivated': t('The tenant was reactivated'),
  'tenant.users_exported': t('Users were exported with their credentials'),
  'tenant.backed_up': t('A backup of the tenant was created'),
  'tenant.resumed': t('Outgoing calls of the restored copy were resumed'),
  'tenant.move_started': t('The move to shard {shard} began'),
  'tenant.move_cancelled': t('The move to shard {shard} was cancelled'),
  'tenant.moved': t('The tenant moved to shard {shard}'),
  'tenant.restored': t('The tenant was restored from an earlier state'),
};

/** @type {Record<string, string>} */
export const CONSOLE_EVENTS = {
  ...LOGIN_EVENTS,
  'administrator.created': t('{user} became an administrator'),
  'administrator.updated': t('The administrator {user} was changed'),
  'administrator.deleted': t('An administrator was removed'),
  'administrator.link_created': t('A setup link was created'),
  'administrator.link_redeemed': t('{user} used a setup link'),
  'tenant.deleted': t('A tenant was deleted'),
  'cluster.insufficient_storage': t('The disk of {name} is full'),
  'cluster.storage_recovered': t('The disk of {name} has space again'),
  'cluster.node_joined': t('The node {name} joined'),
  'cluster.node_draining': t('The node {name} began to leave'),
  'cluster.node_removal_cancelled': t('The removal of the node {name} was cancelled'),
  'cluster.node_removed': t('The node {name} left'),
  'cluster.placement_changed': t('The leader zones, read replicas or repair time were changed'),
  'cluster.replicas_changed': t('The number of replicas was set to {replicas}'),
  'cluster.rebalanced': t('The leaders were rebalanced'),
  'cluster.recovered': t('The cluster was recovered from a lost quorum'),
  'cluster.time_set': t('The time of the cluster was set'),
  'cluster.certificate_requested': t('A certificate was requested'),
  'cluster.deliveries_paused': t('Webhooks and emails were paused'),
  'cluster.deliveries_resumed': t('Webhooks and emails were resumed'),
  'cluster.operator_token_reset': t('The operator token was replaced'),
  'backup.started': t('A backup started'),
  'backup.completed': t('A backup completed'),
  'backup.failed': t('A backup failed'),
  'backup.recovery_key_set': t('The recovery key was set'),
};

const METHODS = new Map([
  ['password', t('a password')],
  ['passkey', t('a passkey')],
  ['totp', t('an authenticator app')],
  ['backup_code', t('a backup code')],
  ['email_code', t('a code by email')],
  ['magic_link', t('a magic link')],
  ['oauth', t('an identity provider')],
]);

/** @param {unknown} method */
export function methodName(method) {
  return METHODS.get(String(method)) ?? t('another method');
}

/**
 * @param {Api.AuditEvent} event
 * @param {Record<string, string>} names
 */
function sentence({ eventType, userId, organizationId, details }, names) {
  const hasLeft = eventType === 'organization.member_removed' && !details.actor;
  const template = hasLeft ? t('{user} left {organization}') : (TENANT_EVENTS[eventType] ?? CONSOLE_EVENTS[eventType]);
  if (eventType.startsWith('app.')) {
    const { name, id } = /** @type {{ name?: string, id?: string }} */ (details.target ?? {});
    const user = userId && (named(userId, names) ?? t('a deleted user'));
    return html`${user && [user, ': ']}<code>${eventType}</code> <bdi>${name ?? id}</bdi>`;
  }
  if (!template) return html`<code>${eventType}</code>`;
  // An erased value is a digest, not a text.
  const text = (/** @type {unknown} */ value) =>
    value == null || typeof value === 'object' ? undefined : String(value);
  const provider = details.provider ? providerName(String(details.provider)) : undefined;
  const someone = text(details.email ?? details.username) ?? (userId ? t('a deleted user') : t('an unknown user'));
  return fill(template, {
    user: named(userId, names) ?? someone,
    organization:
      named(organizationId, names) ?? (organizationId ? t('a deleted organization') : t('all organizations')),
    actor: named(String(details.actor), names) ?? t('A deleted account or key'),
    email: someone,
    provider,
    method: provider ?? methodName(details.method),
    role: String(details.role).startsWith('role_0')
      ? (names[String(details.role)] ?? t('a custom role'))
      : roleName(String(details.role)),
    fields: html`<code>${text(details.fields)?.replaceAll(/, ?/g, ', ')}</code>`,
    name: text(details.name),
    replicas: text(details.replicas),
    shard: text(details.shard),
    source: text(details.source),
  });
}

/**
 * The name of the key, application or other object that a sentence is about.
 * @param {Api.AuditEvent} event
 * @param {Record<string, string>} names
 */
function objectOf({ eventType, details }, names) {
  if (eventType.startsWith('app.')) return false;
  const keys = 'apiKeyId clientId groupId issuerId resourceServerId roleId webhookId domain permission point';
  const [id] = keys.split(' ').flatMap((key) => details[key] ?? []);
  return typeof id === 'string' && [': ', named(id, names) ?? html`<code>${id}</code>`];
}

/**
 * Returns the party that caused an event, unless that is the event's own user.
 * @param {Api.AuditEvent} event
 * @param {Record<string, string>} names
 */
function actorOf({ details: { actor } }, names) {
  if (typeof actor !== 'string') return undefined;
  return actor.startsWith('usr_') ? (named(actor, names) ?? t('Deleted')) : (shortName(actor, names) ?? t('Deleted'));
}

/**
 * Returns the login or sign-up that has started a session, or the logout that has ended it. Both events share one row.
 * @param {Api.AuditEvent} event
 * @param {Api.AuditEvent[]} events newest first
 */
function causeOf(event, events) {
  const rule = CAUSES[event.eventType];
  if (!rule || !event.verified) return undefined;
  return events.find(
    (cause) =>
      rule.types.includes(cause.eventType) &&
      cause.userId === event.userId &&
      cause.sequence < event.sequence &&
      Date.parse(event.timestamp) - Date.parse(cause.timestamp) <= rule.maxDelayMs,
  );
}

/**
 * @param {Query<Output<'POST /audit/events'>>} query
 * @param {{ filters?: string[], cursor?: false }} options
 */
export function eventTable(query, options) {
  const names = query.data?.names ?? {};
  const events = query.data?.events;
  /** @param {Api.AuditEvent} event */
  const withSessions = (event) => [event, ...(events?.filter((other) => causeOf(other, events) === event) ?? [])];
  return table({
    ...options,
    query,
    rows: events?.filter((event) => !causeOf(event, events)),
    columns: [
      {
        label: t('Event'),
        cell: (event) =>
          html`<p class="sentence">${sentence(event, names)}${objectOf(event, names)} ${!event.verified && status('bad', t('Altered'))}</p>`,
      },
      { label: t('Actor'), cell: (event) => actorOf(event, names) ?? none() },
      { label: t('IP address'), cell: (event) => event.ipAddress ?? none() },
      { label: t('Time'), cell: (event) => time(event.timestamp) },
    ],
    details: {
      id: (event) => event.id,
      content: (event) => html`<div class="stack">${withSessions(event).map((one) => eventDetails(one, names))}</div>`,
    },
    empty: { icon: 'list', text: t('Nothing has happened yet.') },
  });
}
