/** Users: search, filter, create and import. */

import { actionButton, GuardedButton } from '../../components/action.js';
import { showDialog } from '../../components/dialog.js';
import { person, status, tags, time } from '../../components/display.js';
import { SearchFilter, SelectFilter } from '../../components/filters.js';
import { Card, Page } from '../../components/layout.js';
import { PAGE_SIZE, table } from '../../components/table.js';
import { action } from '../../lib/actions.js';
import { request } from '../../lib/api.js';
import { providerName } from '../../lib/format.js';
import { html } from '../../lib/html.js';
import { t } from '../../lib/i18n.js';
import { useQuery } from '../../lib/query.js';
import { link } from '../../lib/router.js';
import { ImportDialog } from './import.js';

/** @type {Record<string, NonNullable<Input<'GET /users'>['query']>>} */
const FILTERS = {
  active: { status: 'active' },
  suspended: { status: 'suspended' },
  unverified: { emailVerified: false },
};

/** @type {Choice[]} */
const STATUSES = [
  { value: '', label: t('All statuses') },
  { value: 'active', label: t('Active') },
  { value: 'suspended', label: t('Suspended') },
  { value: 'unverified', label: t('Unverified') },
];

/** @type {Column<Api.ManagedUser>[]} */
const COLUMNS = [
  { label: t('User'), cell: (user) => person(user, link(`users/${user.id}`)) },
  { label: t('Status'), cell: userStatus },
  { label: t('Login methods'), cell: (user) => tags(loginMethods(user)) },
  { label: t('Last activity'), cell: (user) => time(user.lastActiveAt) },
];

const createUser = action({
  operation: 'POST /users',
  role: 'admin',
  label: t('Create user'),
  icon: 'plus',
  fields: [
    { name: 'email', label: t('Email address'), type: 'email', isRequired: true },
    { name: 'firstName', label: t('First name'), isHalf: true },
    { name: 'lastName', label: t('Last name'), isHalf: true },
    {
      name: 'password',
      label: t('Password'),
      type: 'password',
      hint: t('Without a password, the user signs in by mail.'),
    },
    { name: 'emailVerified', label: t('Mark the address as verified'), type: 'checkbox' },
  ],
  success: (user) => t('Created {name}.', { name: user.email }),
  next: (user) => link(`users/${user.id}`),
});

/** @param {PageProps} props */
export function Users({ params: { search, status = '', cursor } }) {
  const query = useQuery(
    request('GET /users', { query: { prefix: search, ...FILTERS[status], order: 'newest', limit: PAGE_SIZE, cursor } }),
  );
  const importUsers = { role: 'admin', label: t('Import'), icon: 'upload' };
  const actions = html`
    <${GuardedButton} action=${importUsers} onClick=${() => showDialog(html`<${ImportDialog} />`)} />
    ${actionButton(createUser, 'primary')}`;
  return html`
    <${Page} title=${t('Users')} lead=${t('Everybody who has an account in this tenant.')} actions=${actions}>
      <div class="filters">
        <${SearchFilter} label=${t('Search by email, name or ID')} />
        <${SelectFilter} name="status" label=${t('Status')} choices=${STATUSES} />
      </div>
      <${Card}>
        ${table({
          query,
          rows: query.data?.users,
          columns: COLUMNS,
          filters: ['search', 'status'],
          empty: {
            icon: 'users',
            text: t('Nobody has signed up yet.'),
            action: createUser,
            example: { email: 'ada@example.com' },
          },
        })}
      <//>
    <//>`;
}

/** @param {Api.ManagedUser} user */
export function userStatus(user) {
  if (user.status === 'suspended') return status('bad', t('Suspended'), 'ban');
  if (user.lockedUntil) return status('bad', t('Locked'), 'lock');
  return user.emailVerified ? status('good', t('Active')) : status('warn', t('Unverified'), 'mail');
}

/** @param {Api.ManagedUser} user */
function loginMethods({ hasPassword, passkeyCount, mfaEnabled, providers }) {
  const methods = [
    hasPassword && t('Password'),
    passkeyCount > 0 && t('Passkey'),
    ...providers.map(providerName),
    mfaEnabled && t('Second factor'),
  ].filter((method) => method !== false);
  return methods.length ? methods : [t('Magic link')];
}
