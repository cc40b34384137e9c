/** The runs of an LDAP connection: their results and problems, and the confirmation of a held run. */

import { actionButton, Card, facts, Id, Notice, PAGE_SIZE, status, table, tags, time } from '../../components/index.js';
import { action, formatNumber, html, plural, request, t, useQuery } from '../../lib/index.js';

const POLL_MS = 2000;

/** @type {Record<string, () => Markup>} */
const STATUSES = {
  running: () => status('neutral', t('Running'), 'clock'),
  succeeded: () => status('good', t('Succeeded')),
  failed: () => status('bad', t('Failed')),
  held: () => status('warn', t('Held'), 'alert'),
};

/** @type {Column<Api.LdapRun>[]} */
const COLUMNS = [
  {
    label: t('Status'),
    cell: (run) => html`<div class="actions">${STATUSES[run.status]?.()}${run.dryRun && tags([t('Dry run')])}</div>`,
  },
  { label: t('Started'), cell: (run) => time(run.startedAt) },
  { label: t('New users'), cell: (run) => formatNumber(run.created) },
  { label: t('Updated users'), cell: (run) => formatNumber(run.updated) },
  { label: t('Suspended users'), cell: (run) => formatNumber(run.suspended) },
  {
    label: t('Problems'),
    cell: ({ problemCount }) => problemCount && status('warn', formatNumber(problemCount), 'alert'),
  },
];

/** @param {import('./connections.js').TabProps} props */
export function Runs({ connection: { id: ldapId, enabled }, params: { cursor } }) {
  const page = request('GET /ldap-connections/{ldapId}/runs', {
    path: { ldapId },
    query: { cursor, limit: PAGE_SIZE },
  });
  const query = useQuery(page, { pollMs: POLL_MS });
  const runs = query.data?.runs;
  const start = action({
    operation: 'POST /ldap-connections/{ldapId}/sync',
    path: { ldapId },
    role: 'admin',
    label: t('Sync now'),
    obstacle: enabled ? undefined : t('Enable the connection first.'),
    isImmediate: true,
    success: t('Run started.'),
  });
  const dryRun = { ...start, label: t('Dry run'), query: { dryRun: true }, obstacle: undefined };
  const last = cursor ? undefined : runs?.find((run) => !run.dryRun && run.status !== 'running');
  const description = t('A run copies users and groups, and deletes no account. A dry run only counts the changes.');
  return html`
    ${last?.status === 'held' && heldNotice(last, start)}
    ${last?.error && html`<${Notice} tone="bad"><p class="name">${t('The last run has failed.')}</p><p>${last.error}</p><//>`}
    <${Card} title=${t('Synchronization')} description=${description} actions=${[actionButton(dryRun), actionButton(start)]}>
      ${table({
        query,
        rows: runs,
        columns: COLUMNS,
        details: { id: (run) => run.id, content: details },
        empty: { icon: 'refresh', text: t('There are no runs yet.'), action: dryRun },
      })}
    <//>`;
}

/** @type {(run: Api.LdapRun, start: Action) => Markup} */
function heldNotice({ id, missingUsers, missingMemberships }, start) {
  const numbers = { users: formatNumber(missingUsers), memberships: formatNumber(missingMemberships) };
  const confirm = {
    ...start,
    label: t('Confirm removals'),
    // The title identifies the action, so an open dialog never changes to a later run.
    title: t('Confirm {run}', { run: id }),
    description: t('Suspends up to {users} users, and ends up to {memberships} memberships.', numbers),
    isImmediate: false,
    isDestructive: true,
    body: () => ({ confirm: id }),
  };
  return html`
    <${Notice} tone="warn" action=${actionButton(confirm, 'plain small')}>
      <p class="name">${t('{users} users and {memberships} memberships are missing in the directory.', numbers)}</p>
      <p>${t('Janua has not removed them yet. If this is a mistake, correct the base DNs and filters. Otherwise, confirm the removals.')}</p>
    <//>`;
}

/** @param {Api.LdapRun} run */
function details({ id, error, missingUsers, missingMemberships, problems, problemCount }) {
  const further = problemCount - problems.length;
  return html`
    <div class="stack">
      ${error && html`<${Notice} tone="bad">${error}<//>`}
      ${facts([
        [t('ID'), html`<${Id} value=${id} />`],
        [t('Missing users'), formatNumber(missingUsers)],
        [t('Missing memberships'), formatNumber(missingMemberships)],
      ])}
      ${problems.map(({ dn, code, message }) => html`<div><p class="name">${dn}</p><p class="hint">${message} · <code>${code}</code></p></div>`)}
      ${further > 0 && html`<p class="hint">${plural(further, '{count} more problem', '{count} more problems')}</p>`}
    </div>`;
}
