/** The custom claims of an application, of an API or of session tokens, with their values for one user. */

import { useState } from 'preact/hooks';

import { actionButton, Card, Json, loaded, plainTable, rowActions, time } from '../../components/index.js';
import { html, request, t, useDebounced, useQuery } from '../../lib/index.js';

const TARGETS = [
  { value: 'accessToken', label: t('Access token') },
  { value: 'idToken', label: t('ID token') },
  { value: 'userinfo', label: 'Userinfo' },
];

/**
 * @param {object} props
 * @param {Api.CustomClaim[]} props.claims
 * @param {Pick<Action, 'operation' | 'path'>} props.owner the request that saves them
 * @param {string} [props.clientId]
 * @param {boolean} [props.isOfSession] the claims are only for the access tokens of sessions
 */
export function Claims({ claims, owner, clientId, isOfSession = !owner.path }) {
  const isSetting = !owner.path;
  /** @type {(index: number, ...replacement: Values[]) => Values} */
  function replace(index, ...replacement) {
    const body = { claims: [...claims.slice(0, index), ...replacement, ...claims.slice(index + 1)] };
    return isSetting ? { settings: { tokens: body } } : body;
  }
  /** @type {(label: string, rest: Partial<Action>) => Action} */
  const save = (label, rest) => ({
    ...owner,
    role: 'admin',
    label,
    success: t('Saved {name}.', { name: 'claims' }),
    ...rest,
  });

  /** @type {(label: string, index: number) => Action} */
  function edit(label, index) {
    const isShown = () => !isOfSession;
    return save(label, {
      title: claims[index]?.name,
      submitLabel: t('Save'),
      initial: claims[index] ?? { in: TARGETS.map(({ value }) => value) },
      item: `${isSetting ? 'settings.tokens.' : ''}claims[${index}].`,
      fields: [
        { name: 'name', label: t('Name'), placeholder: 'role', isRequired: true },
        {
          name: 'value',
          label: t('CEL expression'),
          type: 'textarea',
          placeholder: "'admins' in user.groups ? 'Admin' : 'Viewer'",
          hint: 'Variables: user, organization, member, session, client, scopes',
          isRequired: true,
        },
        { name: 'in', label: t('Tokens'), type: 'checks', choices: TARGETS, isShown },
        { name: 'scope', label: t('Only with this scope'), isShown },
        { name: 'userInput', label: t('Read user.metadata, which users write themselves'), type: 'checkbox' },
        { name: 'omitEmpty', label: t('Leave out empty lists and objects'), type: 'checkbox' },
      ],
      body: (claim) => replace(index, claim),
    });
  }

  /** @type {Column<Api.CustomClaim>[]} */
  const columns = [
    { label: t('Name'), cell: ({ name }) => name },
    {
      label: t('CEL expression'),
      cell: ({ value, lastFailure: last }) =>
        html`<div><code>${value}</code>${last && html`<p class="fault">${last.message} · ${time(last.at)}</p>`}</div>`,
    },
    {
      label: t('Actions'),
      isActions: true,
      cell(claim) {
        const index = claims.indexOf(claim);
        const title = t('Remove {name}', { name: claim.name });
        return rowActions(
          edit(t('Edit'), index),
          save(t('Remove'), { title, isDestructive: true, body: () => replace(index) }),
        );
      },
    },
  ];
  const add = actionButton(edit(t('Add claim'), claims.length));
  return html`
    <${Card} title=${t('Custom claims')} description=${t('Add your own data to tokens, such as a plan or a role.')} actions=${add}>
      ${claims.length > 0 && plainTable(claims, columns)}
    <//>
    ${claims.length > 0 && html`<${Preview} claims=${claims} clientId=${clientId} />`}`;
}

/** @param {{ claims: Api.CustomClaim[], clientId?: string }} props */
function Preview(props) {
  const [text, setText] = useState('');
  const search = useDebounced(text.trim());
  const users = useQuery(search ? request('GET /users', { query: { search, limit: 1 } }) : undefined).data?.users;
  const user = users?.[0];
  const memberships = useQuery(user && request('GET /users/{userId}/overview', { path: { userId: user.id } }));
  const organization = memberships.data?.organizations[0];
  const preview = useQuery(
    user && request('POST /claims/preview', { body: { ...props, userId: user.id, organizationId: organization?.id } }),
  );
  const type = (/** @type {{ currentTarget: HTMLInputElement }} */ event) => setText(event.currentTarget.value);
  return html`
    <${Card} title=${t('Preview')}>
      <div class="stack">
        <input type="search" aria-label=${t('Check a user')} placeholder=${t('Search by email, name or ID')} value=${text} onInput=${type} />
        ${users && html`<p class="hint">${user?.email ?? user?.username ?? t('Nothing found')}${organization && ` · ${organization.name}`}</p>`}
        ${user && loaded(preview, (data) => html`<${Json} value=${data} />`)}
      </div>
    <//>`;
}
