/** Users: search, filter, sort, select, create and import. */

import { useEffect, useRef, useState } from 'preact/hooks';

import {
  actionButton,
  Card,
  closeDialog,
  CodeBlock,
  CopyButton,
  Dialog,
  Failure,
  GuardedButton,
  Page,
  PAGE_SIZE,
  person,
  plainTable,
  SearchFilter,
  SelectFilter,
  showDialog,
  status,
  table,
  tags,
  time,
} from '../../components/index.js';
import {
  action,
  ApiError,
  formatNumber,
  html,
  link,
  loginName,
  newIdempotencyKey,
  plural,
  providerName,
  refresh,
  request,
  send,
  t,
  toCurl,
  useQuery,
} from '../../lib/index.js';
import { selectionActions } from './selection.js';

/** @type {Record<string, NonNullable<Input<'GET /users'>['query']>>} */
const FILTERS = {
  active: { status: 'active' },
  pending: { status: 'pending' },
  suspended: { status: 'suspended' },
  unverified: { emailVerified: false },
  locked: { locked: true },
};

/** @type {Choice[]} */
const STATUSES = [
  { value: '', label: t('All statuses') },
  { value: 'active', label: t('Active') },
  { value: 'pending', label: t('Awaiting approval') },
  { value: 'suspended', label: t('Suspended') },
  { value: 'unverified', label: t('Unverified') },
  { value: 'locked', label: t('Locked') },
];

const ORDERS = [
  { value: '', label: t('Newest first') },
  { value: 'oldest', label: t('Oldest first') },
];

/** @type {Column<Api.ManagedUser>[]} */
const COLUMNS = [
  { label: t('Status'), cell: userStatus },
  { label: t('Login methods'), cell: (user) => tags(loginMethods(user)) },
  { label: t('Signed up'), cell: (user) => time(user.createdAt) },
  { label: t('Last activity'), cell: (user) => time(user.lastActiveAt) },
];

/** @type {Column<Api.ManagedUser>[]} */
const WAITING_COLUMNS = [
  {
    label: t('Email address'),
    cell: (user) => (user.emailVerified ? status('good', t('Verified')) : status('warn', t('Unverified'), 'mail')),
  },
  { label: t('Signed up'), cell: (user) => time(user.createdAt) },
  { label: t('Actions'), cell: (user) => actionButton(approveUser(user), 'plain small') },
];

/** @param {Api.ManagedUser} user */
export function approveUser(user) {
  return action({
    operation: 'POST /users/{userId}/reactivate',
    path: { userId: user.id },
    role: 'support',
    label: t('Approve'),
    description: t('{email} receives an email and can then sign in.', { email: loginName(user) }),
    success: t('User approved.'),
  });
}

/** @type {Choice[]} */
export const REQUIRED_ACTIONS = [
  { value: 'enroll_mfa', label: t('Set up a second factor') },
  { value: 'set_password', label: t('Replace the password') },
];

const createUser = action({
  operation: 'POST /users',
  role: 'admin',
  label: t('Create user'),
  icon: 'plus',
  fields: [
    { name: 'email', label: t('Email address'), type: 'email', isHalf: true },
    { name: 'username', label: t('Username'), isHalf: true },
    { name: 'firstName', label: t('First name'), isHalf: true },
    { name: 'lastName', label: t('Last name'), isHalf: true },
    {
      name: 'password',
      label: t('Password'),
      type: 'password',
      hint: t('Without a password, the user signs in by email.'),
    },
    { name: 'emailVerified', label: t('Mark the address as verified'), type: 'checkbox' },
    { name: 'sendWelcome', label: t('Send welcome email'), type: 'checkbox' },
    {
      name: 'requiredActions',
      label: t('At the next login, the user must'),
      type: 'checks',
      choices: REQUIRED_ACTIONS,
    },
  ],
  success: (user) => t('Created {name}.', { name: loginName(user) }),
  next: (user) => link(`users/${user.id}`),
});

/** @param {PageProps} props */
export function Users({ params: { search, status = '', order, cursor } }) {
  const sorted = order === 'oldest' ? order : 'newest';
  const query = useQuery(
    request('GET /users', { query: { search, ...FILTERS[status], order: sorted, limit: PAGE_SIZE, cursor } }),
  );
  const { selected, column } = useSelection(query);
  const importUsers = { role: 'admin', label: t('Import'), icon: 'upload' };
  const actions = html`
    <${GuardedButton} action=${importUsers} onClick=${() => showDialog(html`<${ImportDialog} />`)} />
    ${actionButton(createUser, 'primary')}`;
  return html`
    <${Page} title=${t('Users')} lead=${t('Everybody who has an account in this tenant.')} actions=${actions}>
      <div class="filters">
        <${SearchFilter} label=${t('Search by email, name or ID')} />
        <${SelectFilter} name="status" label=${t('Status')} choices=${STATUSES} />
        <${SelectFilter} name="order" label=${t('Order')} choices=${ORDERS} />
      </div>
      <${Card}>
        ${table({
          query,
          rows: query.data?.users,
          columns: [column, ...(status === 'pending' ? WAITING_COLUMNS : COLUMNS)],
          filters: ['search', 'status'],
          empty: {
            icon: 'users',
            text: t('Nobody has signed up yet.'),
            action: createUser,
            example: { email: 'ada@example.com' },
          },
        })}
      <//>
      ${
        selected.length > 0 &&
        html`
          <div class="card selection">
            <b class="grow" role="status">${t('Selected: {count}', { count: selected.length })}</b>${selectionActions(selected)}
          </div>`
      }
    <//>`;
}

/**
 * Returns the selected users, and the column that selects them. Another page or filter ends the selection.
 * @param {Query<Output<'GET /users'>>} query
 */
function useSelection({ request, data }) {
  const [ids, setIds] = useState(/** @type {string[]} */ ([]));
  useEffect(() => setIds([]), [request?.path]);
  const users = data?.users ?? [];
  const selected = users.filter(({ id }) => ids.includes(id));
  const isAll = selected.length === users.length;
  const toggleAll = () => setIds(isAll ? [] : users.map(({ id }) => id));
  /** @param {string} id */
  const toggle = (id) => setIds((ids) => (ids.includes(id) ? ids.filter((other) => other !== id) : [...ids, id]));
  /** @type {Column<Api.ManagedUser>} */
  const column = {
    label: t('User'),
    heading: html`
      <div class="selectable">
        <input type="checkbox" aria-label=${t('Select all on this page')} checked=${isAll} indeterminate=${!isAll && selected.length > 0} onChange=${toggleAll} />
        ${t('User')}
      </div>`,
    cell: (user) => html`
      <div class="selectable">
        <input type="checkbox" aria-label=${t('Select {name}', { name: loginName(user) })} checked=${ids.includes(user.id)} onChange=${() => toggle(user.id)} />
        ${person(user, link(`users/${user.id}`))}
      </div>`,
  };
  return { selected, column };
}

/** @param {Api.ManagedUser} user */
export function userStatus(user) {
  if (user.status === 'suspended') return status('bad', t('Suspended'), 'ban');
  if (user.status === 'pending') return status('warn', t('Awaiting approval'), 'clock');
  if (user.lockedUntil) return status('bad', t('Locked'), 'lock');
  return user.emailVerified || !user.email ? status('good', t('Active')) : status('warn', t('Unverified'), 'mail');
}

/** @param {Api.ManagedUser} user */
function loginMethods({ hasPassword, ldapConnectionId, passkeyCount, mfaEnabled, providers, email }) {
  const methods = [
    ldapConnectionId ? 'LDAP' : hasPassword && t('Password'),
    passkeyCount > 0 && t('Passkey'),
    ...providers.map(providerName),
    mfaEnabled && t('Second factor'),
  ].filter((method) => method !== false);
  return methods.length || !email ? methods : [t('Magic link')];
}

const CHUNK_LINES = 500;
const MAX_SHOWN_ERRORS = 200;
const EXAMPLE = '{"email": "ada@example.com", "firstName": "Ada", "emailVerified": true, "passwordHash": "$2b$12$…"}';

/** @typedef {Api.Imported & { key: string, lines: string[], position: number }} Import */

/** @type {Column<Api.ImportError>[]} */
const ERROR_COLUMNS = [
  { label: t('Line'), cell: (error) => error.line },
  { label: t('Problem'), cell: (error) => error.message },
];

/**
 * Sends the next chunk, and returns the new state.
 * @param {Import} state
 * @returns {Promise<Import>}
 */
async function importChunk(state) {
  const { key, lines, position } = state;
  const chunk = lines.slice(position, position + CHUNK_LINES);
  const idempotencyKey = `${key}-${position}`;
  const { imported, failed, errors } = await send(request('POST /users/import', { body: chunk.join('\n') }), {
    idempotencyKey,
  });
  return {
    ...state,
    position: position + chunk.length,
    imported: state.imported + imported,
    failed: state.failed + failed,
    errors: [...state.errors, ...errors.map((error) => ({ ...error, line: error.line + position }))],
  };
}

/** Each chunk of lines is one request, so the progress is real and a retry continues. */
function ImportDialog() {
  const file = useRef(/** @type {HTMLInputElement | null} */ (null));
  const [state, setState] = useState(/** @type {Import | undefined} */ (undefined));
  const [error, setError] = useState(/** @type {ApiError | undefined} */ (undefined));
  const isComplete = state && state.position === state.lines.length;

  useEffect(() => {
    if (isComplete) refresh();
    else if (state && !error) importChunk(state).then(setState, setError);
  }, [state, error]);

  /** @param {Event} event */
  async function start(event) {
    event.preventDefault();
    const lines = (await file.current?.files?.[0]?.text())?.trimEnd().split('\n') ?? [];
    setState({ key: newIdempotencyKey(), lines, position: 0, imported: 0, failed: 0, errors: [] });
  }

  const curl = toCurl(request('POST /users/import', { body: '@users.ndjson' }));
  const description = t('The file has one JSON object on each line. Password hashes of most systems keep working.');
  return html`
    <${Dialog} title=${t('Import users')} description=${description}>
      <form class="stack" onSubmit=${start}>
        ${
          state
            ? progress(state)
            : html`
              <div><label for="import-file">${t('File')}</label><input id="import-file" type="file" ref=${file} required /></div>
              <${CodeBlock} code=${EXAMPLE} />`
        }
        ${error && html`<${Failure} error=${error} onRetry=${() => setError(undefined)} />`}
        <footer>
          <${CopyButton} text=${curl} label=${t('Copy as curl')} icon="terminal" hasText />
          <span class="grow"></span>
          <button type="button" class="plain" onClick=${closeDialog}>${isComplete ? t('Done') : t('Cancel')}</button>
          ${!state && html`<button>${t('Import users')}</button>`}
        </footer>
      </form>
    <//>`;
}

/** @param {Import} state */
function progress({ lines, position, imported, failed, errors }) {
  const problems = plainTable(errors.slice(0, MAX_SHOWN_ERRORS), ERROR_COLUMNS);
  const hidden = errors.length - MAX_SHOWN_ERRORS;
  return html`
    <progress aria-label=${t('Progress')} value=${position} max=${lines.length} />
    <p role="status">
      ${t('{imported} imported, {failed} rejected', { imported: formatNumber(imported), failed: formatNumber(failed) })}
    </p>
    ${errors.length > 0 && html`<div class="scrolling" tabindex="0">${problems}</div>`}
    ${hidden > 0 && html`<p class="hint">${plural(hidden, '{count} more problem', '{count} more problems')}</p>`}`;
}
