/** The expanded row of an event: its details with labels, and with names instead of ids. */

import { facts, Id, Json, none, time } from '../../components/index.js';
import { capitalize, deviceName, formatBytes, formatExact, html, link, t } from '../../lib/index.js';

/** @type {Record<string, string>} Other details have their name in words as label. */
const LABELS = {
  actor: t('Actor'),
  administratorId: t('Administrator'),
  accessKeyId: t('Access key'),
  apiKeyId: t('API key'),
  clientId: t('Application'),
  connectionId: t('Identity provider'),
  credentialId: t('Passkey'),
  domain: t('Domain'),
  email: t('Email address'),
  username: t('Username'),
  expiresAt: t('Expires'),
  fields: t('Changed'),
  group: t('Group'),
  groupId: t('Group'),
  id: t('Event'),
  memberCount: t('Members'),
  method: t('Method'),
  name: t('Name'),
  organizationId: t('Organization'),
  permission: t('Permission'),
  permissions: t('Permissions'),
  previousRole: t('Previous role'),
  provider: t('Provider'),
  reason: t('Reason'),
  issuerId: t('Issuer'),
  resourceServerId: t('API'),
  role: t('Role'),
  roleId: t('Role'),
  rule: t('Rule'),
  sessionId: t('Session'),
  success: t('Succeeded'),
  tenantId: t('Tenant'),
  until: t('Expires'),
  userId: t('User'),
  point: t('Hook'),
  webhookId: t('Webhook'),
};

/** @type {Record<string, string>} The page of an object, by the prefix of its id. */
const PAGES = { usr: 'users', org: 'organizations', cli: 'applications', wh: 'webhooks' };

/** Actors that have no account. */
export const FIXED_ACTORS = new Map([
  ['operator', t('Operator token')],
  ['scim', t('Directory sync')],
  ['setup_link', t('Setup link')],
  ['sso', t('Single sign-on')],
  ['schedule', t('Schedule')],
]);

/**
 * Returns the name for an id. The API adds a person's address in parentheses.
 * @param {string} id
 * @param {Record<string, string>} names
 */
export function shortName(id, names) {
  return FIXED_ACTORS.get(id) ?? (Object.hasOwn(names, id) ? names[id]?.replace(/ \(\S+@\S+\)$/, '') : undefined);
}

/**
 * A name, with a link if it has a page.
 * @param {string | null} id
 * @param {Record<string, string>} names
 */
export function named(id, names) {
  const name = id && shortName(id, names);
  if (!name) return undefined;
  const page = PAGES[id.match(/^([a-z]{2,4})_/)?.[1] ?? ''];
  return page
    ? html`<a class="name" href=${link(`${page}/${id}`)} title=${names[id]}>${name}</a>`
    : html`<b>${name}</b>`;
}

/** @type {(name: string) => string} */
const inWords = (name) => capitalize(name.replace(/_|(?=[A-Z])/g, ' ').toLowerCase());

/** @type {(name: string, value: unknown, names: Record<string, string>) => Markup} */
function describe(name, value, names) {
  if (Array.isArray(value)) return value.join(', ') || none();
  if (typeof value === 'boolean') return value ? t('Yes') : t('No');
  if (typeof value === 'number') return /bytes|storage/i.test(name) ? formatBytes(value) : value;
  // An erased value is a digest, not a text.
  if (typeof value !== 'string') return none();
  if (/^(method|reason|kind)$/.test(name)) return inWords(value);
  if (/^until$|At$/.test(name)) return time(value);
  if (!/^(id|actor)$|Id$|[rR]ole$/.test(name)) return value.replaceAll(/, ?/g, ', ');
  return named(value, names) ?? (value.includes('_') ? html`<${Id} value=${value} />` : value);
}

/**
 * @param {Api.AuditEvent} event
 * @param {Record<string, string>} names
 */
export function eventDetails(event, names) {
  const { id, userId, organizationId, details, eventType, userAgent, timestamp } = event;
  /** @type {[string, Markup][]} */
  const entries = Object.entries({ userId, organizationId, ...details, id })
    .filter(([, value]) => value !== null)
    .map(([name, value]) => [LABELS[name] ?? inWords(name), describe(name, value, names)]);
  if (userAgent) entries.push([t('Device'), deviceName(userAgent)]);
  return html`
    <div class="stack">
      ${facts([...entries, [t('Type'), html`<code>${eventType}</code>`], [t('Time'), formatExact(timestamp)]])}
      <details><summary>JSON</summary><${Json} value=${event} /></details>
    </div>`;
}
