/** The custom claims of an application, of an API or of session tokens, with their values for one user. */

import { useState } from 'preact/hooks';

import { actionButton, Card, CodeBlock, Json, loaded, plainTable, rowActions, time } from '../../components/index.js';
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
  const isShown = () => !isOfSession;
  /** @type {Field[]} */
  const fields = [
    { name: 'in', label: t('Tokens'), type: 'checks', choices: TARGETS, isShown },
    { name: 'scope', label: t('Only with this scope'), isShown },
    { name: 'omitEmpty', label: t('Leave out empty lists and objects'), type: 'checkbox' },
  ];
  const path = owner.path ? 'claims' : 'settings.tokens.claims';
  const initial = { in: TARGETS.map(({ value }) => value) };
  const card = { title: t('Custom claims'), description: t('Add your own data to tokens, such as a plan or a role.') };
  return html`
    <${Expressions} items=${claims} path=${path} owner=${owner} fields=${fields} initial=${initial} card=${card} addLabel=${t('Add claim')} />
    ${claims.length > 0 && html`<${Preview} claims=${claims} clientId=${clientId} />`}`;
}

/**
 * A card that edits a list of named expressions.
 * @param {object} props
 * @param {Api.CustomClaim[]} props.items
 * @param {string} props.path the place of the list in the request
 * @param {Pick<Action, 'operation' | 'path'>} props.owner
 * @param {Field[]} props.fields further fields of an item
 * @param {Values} props.initial
 * @param {{ title: string, description?: string, actions?: Markup }} props.card
 * @param {string} props.addLabel
 */
export function Expressions({ items, path, owner, fields, initial, card, addLabel }) {
  /** @type {(index: number, ...replacement: Values[]) => Values} */
  function replace(index, ...replacement) {
    const list = /** @type {Values} */ (items.toSpliced(index, 1, ...replacement));
    return path.split('.').reduceRight((inner, name) => ({ [name]: inner }), list);
  }
  /** @type {(label: string, rest: Partial<Action>) => Action} */
  const save = (label, rest) => ({
    ...owner,
    role: 'admin',
    label,
    success: t('Saved {name}.', { name: card.title.toLowerCase() }),
    ...rest,
  });

  /** @type {(label: string, index: number) => Action} */
  function edit(label, index) {
    return save(label, {
      title: items[index]?.name,
      submitLabel: t('Save'),
      initial: items[index] ?? initial,
      item: `${path}[${index}].`,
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
        ...fields,
        { name: 'userInput', label: t('Read user.metadata, which users write themselves'), type: 'checkbox' },
      ],
      body: (item) => replace(index, item),
    });
  }

  /** @type {Column<Api.CustomClaim & { friendlyName?: string }>[]} */
  const columns = [
    { label: t('Name'), cell: ({ name, friendlyName }) => (friendlyName ? `${friendlyName} (${name})` : name) },
    {
      label: t('CEL expression'),
      cell: ({ value, lastFailure: last }) =>
        html`<div><code>${value}</code>${last && html`<p class="fault">${last.message} · ${time(last.at)}</p>`}</div>`,
    },
    {
      label: t('Actions'),
      isActions: true,
      cell(item) {
        const index = items.indexOf(item);
        const title = t('Remove {name}', { name: item.name });
        return rowActions(
          edit(t('Edit'), index),
          save(t('Remove'), { title, isDestructive: true, body: () => replace(index) }),
        );
      },
    },
  ];
  const actions = [card.actions, actionButton(edit(addLabel, items.length))];
  return html`<${Card} ...${card} actions=${actions}>${items.length > 0 && plainTable(items, columns)}<//>`;
}

/** @param {Output<'POST /claims/preview'>} preview */
function assertionOf({ assertion, errors }) {
  return html`
    ${errors.map(({ name, message }) => html`<p class="fault">${name}: ${message}</p>`)}
    ${assertion ? html`<${CodeBlock} code=${assertion.replaceAll('><', '>\n<')} />` : t('This user lacks the value of the NameID.')}`;
}

/** @param {{ claims?: Api.CustomClaim[], clientId?: string }} props without `claims` for a SAML application */
export function Preview(props) {
  const [text, setText] = useState('');
  const search = useDebounced(text.trim());
  const users = useQuery(search ? request('GET /users', { query: { search, limit: 1 } }) : undefined).data?.users;
  const user = users?.[0];
  const memberships = useQuery(user && request('GET /users/{userId}/overview', { path: { userId: user.id } }));
  const organization = props.claims && memberships.data?.organizations[0];
  const preview = useQuery(
    user && request('POST /claims/preview', { body: { ...props, userId: user.id, organizationId: organization?.id } }),
  );
  const type = (/** @type {{ currentTarget: HTMLInputElement }} */ event) => setText(event.currentTarget.value);
  return html`
    <${Card} title=${t('Preview')}>
      <div class="stack">
        <input type="search" aria-label=${t('Check a user')} placeholder=${t('Search by email, name or ID')} value=${text} onInput=${type} />
        ${users && html`<p class="hint">${user?.email ?? user?.username ?? t('Nothing found')}${organization && ` · ${organization.name}`}</p>`}
        ${user && loaded(preview, props.claims ? (data) => html`<${Json} value=${data} />` : assertionOf)}
      </div>
    <//>`;
}
