/** The token exchanges of an application, and the workloads that authenticate as it. */

import { actionButton, Card, Id, loaded, plainTable, rowActions, tags } from '../../components/index.js';
import { html, link, request, t, useQuery } from '../../lib/index.js';

/** @typedef {import('./list.js').Client} Client */

const EXCHANGE = 'urn:ietf:params:oauth:grant-type:token-exchange';

/** @param {{ client: Client }} props */
export function Delegation({ client }) {
  const servers = useQuery(request('GET /resource-servers', { query: { limit: 100 } }));
  const issuers = useQuery(request('GET /trusted-issuers', { query: { limit: 100 } }));
  return html`
    ${loaded(servers, (page) => exchanges(client, page.resourceServers))}
    ${loaded(issuers, (page) => workloads(client, page.trustedIssuers))}`;
}

/**
 * The actions on a list of a client.
 * @param {Client} client
 * @param {'exchanges' | 'federation'} name
 * @param {Partial<Action> & { label: string }} form the form of an entry
 * @param {Values} needed the settings without which an entry has no effect
 */
function editor(client, name, form, needed) {
  /** @type {Values[]} */
  const list = client[name];
  /** @type {Omit<Action, 'label'>} */
  const save = {
    operation: 'PATCH /clients/{clientId}',
    path: { clientId: client.id },
    role: 'admin',
    success: t('Saved {name}.', { name: client.name }),
  };
  /** @type {(index: number, ...entries: Values[]) => Values} */
  const replace = (index, ...entries) => ({ [name]: [...list.slice(0, index), ...entries, ...list.slice(index + 1)] });
  /** @type {(index: number, label: string) => Action} */
  const edit = (index, label) => ({
    ...save,
    ...form,
    label,
    submitLabel: t('Save'),
    initial: list[index] ?? form.initial,
    item: `${name}[${index}].`,
    body: (entry) => ({ ...needed, ...replace(index, entry) }),
  });
  /** @param {Values} entry */
  const cell = (entry) =>
    rowActions(edit(list.indexOf(entry), t('Edit')), {
      ...save,
      label: t('Remove'),
      title: t('Remove {name}', { name: entry.subject ?? entry.to }),
      description: t('Its tokens are revoked immediately.'),
      isDestructive: true,
      body: () => replace(list.indexOf(entry)),
    });
  return { add: actionButton(edit(list.length, form.label)), column: { label: t('Actions'), isActions: true, cell } };
}

/**
 * @param {Client} client
 * @param {Api.ResourceServer[]} servers
 */
function exchanges(client, servers) {
  const choices = servers.map(({ identifier, name }) => ({ value: identifier, label: name }));
  const isAllowed = client.source === 'api' && client.authMethod !== 'none';
  const { add, column } = editor(
    client,
    'exchanges',
    {
      label: t('Add exchange'),
      description: t('Users are not asked for consent.'),
      obstacle: isAllowed ? undefined : t('Public and self-registered applications cannot exchange tokens.'),
      initial: { from: choices[0]?.value, to: choices.at(-1)?.value },
      fields: [
        { name: 'from', label: t('Receives tokens for'), type: 'select', choices, isRequired: true },
        { name: 'to', label: t('May request tokens for'), type: 'select', choices, isRequired: true },
        { name: 'scopes', label: t('Scopes'), type: 'lines', placeholder: 'files:read', hint: t('One per line.') },
      ],
    },
    { grantTypes: [...new Set([...client.grantTypes, EXCHANGE])] },
  );
  /** @type {Column<Api.ClientExchange>[]} */
  const columns = [
    { label: t('Receives tokens for'), cell: ({ from }) => html`<${Id} value=${from} />` },
    { label: t('May request tokens for'), cell: ({ to }) => html`<${Id} value=${to} />` },
    { label: t('Scopes'), cell: ({ scopes = [] }) => tags(scopes) },
    column,
  ];
  const first = html`<a href=${link('applications', { view: 'apis' })}>${t('Create API')}</a>`;
  return html`
    <${Card} title=${t('Token exchange')} description=${t('Call another API on behalf of the user.')} actions=${servers.length ? add : first}>
      ${client.exchanges.length > 0 && plainTable(client.exchanges, columns)}
    <//>`;
}

/**
 * @param {Client} client
 * @param {Api.TrustedIssuer[]} issuers
 */
function workloads(client, issuers) {
  // Two clusters may have the same issuer.
  const choices = issuers.map(({ id, issuer }) => ({ value: id, label: `${issuer} (…${id.slice(-4)})` }));
  const isService = client.grantTypes.every((type) => type === 'client_credentials' || type === EXCHANGE);
  const { add, column } = editor(
    client,
    'federation',
    {
      label: t('Add workload'),
      description: t('The application then accepts only its workloads, and no secret.'),
      obstacle: isService ? undefined : t('An application that signs users in cannot have workloads.'),
      initial: { issuerId: choices[0]?.value },
      fields: [
        { name: 'issuerId', label: t('Issuer'), type: 'select', choices, isRequired: true },
        {
          name: 'subject',
          label: t('Subject in tokens'),
          placeholder: 'system:serviceaccount:shop:billing',
          hint: t('It must match exactly. There are no wildcards.'),
          isRequired: true,
        },
        { name: 'claims', label: t('Required claims'), type: 'json', placeholder: '{"repository_id": "4711"}' },
      ],
    },
    { authMethod: 'federated_jwt' },
  );
  /** @type {Column<Api.ClientWorkload>[]} */
  const columns = [
    { label: t('Subject in tokens'), cell: ({ subject }) => html`<${Id} value=${subject} />` },
    { label: t('Issuer'), cell: ({ issuerId }) => issuers.find(({ id }) => id === issuerId)?.issuer ?? issuerId },
    { label: t('Required claims'), cell: ({ claims }) => tags(Object.keys(claims ?? {})) },
    column,
  ];
  const first = html`<a href=${link('applications', { view: 'issuers' })}>${t('Trust an issuer')}</a>`;
  return html`
    <${Card} title=${t('Workload identity')} description=${t('Let Kubernetes pods and CI jobs authenticate without a secret.')} actions=${issuers.length ? add : first}>
      ${client.federation.length > 0 && plainTable(client.federation, columns)}
    <//>`;
}
