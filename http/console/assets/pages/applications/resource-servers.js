/** APIs: the resource servers that accept the tenant's access tokens. */

import { Card, Id, PAGE_SIZE, rowActions, subject, table, tags } from '../../components/index.js';
import { action, html, request, t, useQuery } from '../../lib/index.js';

/** @typedef {Output<'GET /resource-servers'>['resourceServers'][number]} Server */

/** @type {Field<'name'>} */
const NAME = { name: 'name', label: t('Name'), isRequired: true };

/** @type {Field<'local.scopes' | 'accessTtl' | 'allowsSelfRegistered'>[]} */
const SETTINGS = [
  {
    name: 'local.scopes',
    label: t('Scopes'),
    type: 'lines',
    placeholder: 'orders:read Read your orders',
    hint: t('One on each line: its name, then the text for the consent page.'),
  },
  { name: 'accessTtl', label: t('Lifetime of access tokens'), type: 'seconds', placeholder: t('As for the tenant') },
  { name: 'allowsSelfRegistered', label: t('Allow self-registered clients, such as MCP clients'), type: 'checkbox' },
];

/** @type {Column<Server>[]} */
const COLUMNS = [
  { label: t('API'), cell: ({ name }) => subject({ icon: 'server', name }) },
  { label: t('Identifier'), cell: ({ identifier }) => html`<${Id} value=${identifier} />` },
  { label: t('Scopes'), cell: ({ scopes }) => tags(scopes.map(({ name }) => name)) },
  { label: t('Actions'), isActions: true, cell: serverActions },
];

export const createResourceServer = action({
  operation: 'POST /resource-servers',
  role: 'admin',
  label: t('Create API'),
  icon: 'plus',
  fields: [
    NAME,
    {
      name: 'identifier',
      label: t('Identifier'),
      placeholder: 'https://api.example.com',
      hint: t('The audience of its tokens. It cannot be changed later.'),
      isRequired: true,
    },
    ...SETTINGS,
  ],
  body: withScopes,
  success: ({ name }) => t('Created {name}.', { name }),
});

/** @param {PageProps} props */
export function ResourceServers({ params: { cursor } }) {
  const query = useQuery(request('GET /resource-servers', { query: { cursor, limit: PAGE_SIZE } }));
  const example = { name: 'Orders', identifier: 'https://api.example.com' };
  return html`
    <${Card}>
      ${table({
        query,
        rows: query.data?.resourceServers,
        columns: COLUMNS,
        empty: { icon: 'server', text: t('No API is registered yet.'), action: createResourceServer, example },
      })}
    <//>`;
}

/**
 * Converts the lines of the field "Scopes".
 * @param {Values} values
 */
function withScopes({ local, ...others }) {
  const scopes = local?.scopes.map((/** @type {string} */ line) => {
    const [name, ...words] = line.split(/\s+/);
    return { name, description: words.join(' ') || name };
  });
  return { ...others, scopes };
}

/** @param {Server} server */
function serverActions(server) {
  const { name } = server;
  const path = { resourceServerId: server.id };
  const scopes = server.scopes.map((scope) => `${scope.name} ${scope.description}`);
  return rowActions(
    action({
      operation: 'PATCH /resource-servers/{resourceServerId}',
      path,
      role: 'admin',
      label: t('Edit'),
      submitLabel: t('Save'),
      title: name,
      current: { ...server, local: { scopes } },
      fields: [NAME, ...SETTINGS],
      body: withScopes,
      success: t('Saved {name}.', { name }),
    }),
    action({
      operation: 'DELETE /resource-servers/{resourceServerId}',
      path,
      role: 'admin',
      label: t('Delete'),
      title: t('Delete API'),
      isDestructive: true,
      description: t('Applications can no longer request tokens for {name}.', { name }),
      success: t('Deleted {name}.', { name }),
    }),
  );
}
