/** Scopes that only the members of some groups receive: those of an API, and `offline_access`. */

import { Card, FormCard, NameOf, rowActions, table } from '../../components/index.js';
import { action, html, t } from '../../lib/index.js';

/** @type {Field<'local.audience' | 'local.groupIds'>[]} */
const FIELDS = [
  {
    name: 'local.audience',
    label: t('Who receives this scope'),
    type: 'radios',
    choices: [
      { value: 'all', label: t('Everybody'), hint: t('Includes people who register themselves.') },
      { value: 'selected', label: t('Members of some groups'), hint: t('If you select no group, nobody receives it.') },
    ],
  },
  { name: 'local.groupIds', label: t('Groups'), type: 'groups', isShown: ({ local }) => local.audience === 'selected' },
];

/** @param {string[] | null} [saved] */
const valuesOf = (saved) => ({ local: { audience: saved ? 'selected' : 'all', groupIds: saved ?? [] } });

/** @type {(changes: Values, saved?: string[] | null) => string[] | null} */
function groupIdsOf(changes, saved) {
  const { audience, groupIds } = { ...valuesOf(saved).local, ...changes.local };
  return audience === 'all' ? null : (groupIds ?? []);
}

/** @param {{ client: import('./list.js').Client }} props */
export function OfflineAccess({ client: { id: clientId, name, offlineGroupIds: saved } }) {
  const save = action({
    operation: 'PATCH /clients/{clientId}',
    path: { clientId },
    role: 'admin',
    label: t('Save'),
    title: t('Offline access'),
    description: t(
      'With the scope "offline_access", tokens stay valid after the user signs out. If you select groups, the tokens end when the user is no longer in any of them.',
    ),
    current: valuesOf(saved),
    fields: FIELDS,
    body: (changes) => ({ offlineGroupIds: groupIdsOf(changes, saved) }),
    success: t('Saved {name}.', { name }),
  });
  return html`<${FormCard} action=${save} />`;
}

/** @param {{ server: import('./list.js').Server }} props */
export function ScopeGroups({ server: { id: resourceServerId, scopes } }) {
  /** @param {(typeof scopes)[number]} scope */
  const limit = (scope) =>
    action({
      operation: 'PATCH /resource-servers/{resourceServerId}',
      path: { resourceServerId },
      role: 'admin',
      label: t('Choose groups'),
      submitLabel: t('Save'),
      title: scope.name,
      current: valuesOf(scope.groupIds),
      fields: FIELDS,
      body: (changes) => ({
        scopes: scopes.map((one) => (one === scope ? { ...one, groupIds: groupIdsOf(changes, one.groupIds) } : one)),
      }),
      success: t('Saved {name}.', { name: scope.name }),
    });
  /** @param {string[]} ids */
  const names = (ids) => (ids.length ? ids.map((id) => html`<div><${NameOf} id=${id} /></div>`) : t('Nobody'));
  return html`
    <${Card} title=${t('Scopes')}>
      ${table({
        query: { data: {} },
        rows: scopes,
        cursor: false,
        columns: [
          { label: t('Name'), cell: ({ name }) => name },
          {
            label: t('Who receives this scope'),
            cell: ({ groupIds }) => (groupIds ? names(groupIds) : t('Everybody')),
          },
          { label: t('Actions'), isActions: true, cell: (scope) => rowActions(limit(scope)) },
        ],
        empty: { icon: 'server', text: t('The API has no scopes.') },
      })}
    <//>`;
}
