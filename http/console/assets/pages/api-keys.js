/** API keys: create, rotate and revoke. */

import {
  actionButton,
  Card,
  facts,
  Id,
  listFilter,
  none,
  Page,
  rowActions,
  Secret,
  status,
  subject,
  table,
  tags,
  time,
  useList,
} from '../components/index.js';
import { action, html, link, request, t, useQuery } from '../lib/index.js';

/** Scopes that `GET /permissions` omits, because no role of an organization can grant them. */
const SERVER_SCOPES = [
  { id: 'users:support', name: t('Help users to sign in'), privileged: false },
  { id: 'users:impersonate', name: t('Impersonate users'), privileged: true },
  { id: 'provider_tokens:read', name: t('Read the tokens of providers'), privileged: true },
  { id: 'audit:write', name: t('Record events of your product'), privileged: false },
  { id: 'tenant:read', name: t('View settings'), privileged: false },
  { id: 'tenant:write', name: t('Change settings'), privileged: true },
  { id: 'clients:read', name: t('View applications'), privileged: false },
  { id: 'clients:write', name: t('Change applications'), privileged: true },
  { id: 'groups:read', name: t('View groups'), privileged: false },
  { id: 'groups:write', name: t('Change groups'), privileged: false },
];

const PRIVILEGED_HINT = t('A key with a privileged scope can be used to sign in as your users.');

const privilegedTag = () => status('warn', t('Privileged'), 'shield');

/** @type {Field<`local.${string}`>[]} */
const RATE = [
  {
    name: 'local.rateLimit',
    label: t('Rate limit'),
    type: 'number',
    placeholder: t('From the cluster configuration'),
    hint: t('Number of requests. 0 is unlimited.'),
    isHalf: true,
  },
  {
    name: 'local.period',
    label: t('Period'),
    type: 'select',
    choices: [
      { value: 'second', label: t('per second') },
      { value: 'min', label: t('per minute') },
      { value: 'hour', label: t('per hour') },
      { value: 'day', label: t('per day') },
    ],
    isHalf: true,
  },
];

/** @param {Values} values */
function withRate({ local: { rateLimit = null, period = '' } = {}, ...key }) {
  return { ...key, rateLimit: rateLimit === null ? null : `${rateLimit}/${period}` };
}

const TYPES = { secret: t('Secret'), publishable: t('Publishable') };

/** @type {Column<Api.ApiKey>[]} */
const COLUMNS = [
  {
    label: t('Name'),
    cell: ({ name, prefix }) => subject({ icon: 'key', name, detail: html`<code>${prefix}…</code>` }),
  },
  { label: t('Type'), cell: (key) => TYPES[key.type] },
  {
    label: t('Scopes'),
    cell: ({ scopes, privileged }) => [
      tags(scopes.includes('*') ? [t('All scopes')] : scopes, 2),
      privileged && privilegedTag(),
    ],
  },
  { label: t('Last use'), cell: (key) => time(key.lastUsedAt) },
  {
    label: t('Expires'),
    cell: ({ expiresAt }) =>
      expiresAt && Date.parse(expiresAt) < Date.now() ? status('bad', t('Expired'), 'clock') : time(expiresAt),
  },
  { label: t('Actions'), isActions: true, cell: keyActions },
];

export function ApiKeys() {
  const list = useList('apiKeys', ['name', 'prefix', 'id', 'scopes'], (query) => request('GET /api-keys', { query }));
  const create = createKey();
  const lead = t('Credentials with which your code calls the API.');
  return html`
    <${Page} title=${t('API keys')} lead=${lead} actions=${actionButton(create, 'primary')}>
      ${listFilter()}
      <${Card}>
        ${table({
          ...list,
          columns: COLUMNS,
          details: { id: (key) => key.id, content: keyDetails },
          empty: {
            icon: 'key',
            text: t('There are no API keys.'),
            action: create,
            example: { name: 'Backend', type: 'secret', scopes: ['users:read'] },
          },
        })}
      <//>
    <//>`;
}

/** @param {Api.ApiKey} key */
function keyDetails({ id, createdAt, rateLimit, scopes, privileged }) {
  return facts([
    [t('ID'), html`<${Id} value=${id} />`],
    [t('Created'), time(createdAt)],
    [t('Rate limit'), rateLimit === '0' ? t('Unlimited') : (rateLimit ?? none(t('From the cluster configuration')))],
    [
      t('Scopes'),
      html`<div>${tags(scopes, Infinity)}${privileged && html`<p class="hint">${PRIVILEGED_HINT}</p>`}</div>`,
    ],
    [t('Audit log'), html`<a href=${link('audit', { actor: id })}>${t('View events')}</a>`],
  ]);
}

/** @returns {Choice[]} */
function useScopes() {
  const permissions = useQuery(request('GET /permissions', {})).data?.permissions ?? [];
  // Only the permissions that a tenant defines have `roles`. They are no scopes.
  const scopes = [...permissions.filter(({ roles }) => !roles), ...SERVER_SCOPES]
    .sort((one, other) => one.id.localeCompare(other.id))
    .map(({ id, name, privileged }) => ({ value: id, label: name, hint: id, mark: privileged && privilegedTag() }));
  return [{ value: '*', label: t('All scopes'), hint: '*', mark: privilegedTag() }, ...scopes];
}

/** @type {Field<'scopes'>} */
const SCOPES = { name: 'scopes', label: t('Scopes'), type: 'checks', hint: PRIVILEGED_HINT, useChoices: useScopes };

/** @type {Field<'name' | 'expiresAt'>[]} */
const GENERAL = [
  { name: 'name', label: t('Name'), isRequired: true, isHalf: true },
  { name: 'expiresAt', label: t('Expiry (optional)'), type: 'time', isHalf: true },
];

function createKey() {
  return action({
    operation: 'POST /api-keys',
    role: 'admin',
    label: t('Create API key'),
    icon: 'plus',
    initial: { type: 'secret', local: { period: 'hour' } },
    fields: [
      ...GENERAL,
      {
        name: 'type',
        label: t('Type'),
        type: 'radios',
        choices: [
          { value: 'secret', label: TYPES.secret, hint: t('For your backend. It can do only what its scopes allow.') },
          {
            value: 'publishable',
            label: TYPES.publishable,
            hint: t('For browsers and apps. It only identifies the tenant, so it can be public.'),
          },
        ],
      },
      { ...SCOPES, isShown: ({ type }) => type === 'secret' },
      ...RATE,
    ],
    body: withRate,
    result: showKey,
  });
}

/** @param {Api.NewKey} created */
function showKey({ name, key }) {
  return html`<${Secret} label=${name} value=${key} />`;
}

/** @param {Api.ApiKey} key */
function keyActions(key) {
  const { id: keyId, name, rateLimit: rate } = key;
  const [rateLimit, period = 'hour'] = rate?.split('/') ?? [];
  return rowActions(
    action({
      operation: 'PATCH /api-keys/{keyId}',
      path: { keyId },
      role: 'admin',
      label: t('Edit'),
      submitLabel: t('Save'),
      title: name,
      current: { ...key, local: { rateLimit, period } },
      fields: [...GENERAL, { ...SCOPES, isShown: () => key.type === 'secret' }, ...RATE],
      body: ({ local, ...others }) =>
        local ? withRate({ ...others, local: { rateLimit, period, ...local } }) : others,
      success: t('Saved {name}.', { name }),
    }),
    action({
      operation: 'POST /api-keys/{keyId}/rotate',
      path: { keyId },
      role: 'admin',
      label: t('Rotate'),
      title: t('Rotate {name}', { name }),
      description: t('Creates a new secret. The current one stays valid for 24 hours.'),
      result: showKey,
    }),
    action({
      operation: 'DELETE /api-keys/{keyId}',
      path: { keyId },
      role: 'admin',
      label: t('Revoke'),
      title: t('Revoke {name}', { name }),
      isDestructive: true,
      worksWhenManaged: true,
      description: t('All requests with this key will fail immediately.'),
      success: t('Revoked {name}.', { name }),
    }),
  );
}
