/** Applications: the tenant's OpenID clients, and the APIs (resource servers) for which they request tokens. */

import {
  actionButton,
  Card,
  CopyField,
  FormCard,
  Id,
  Page,
  PAGE_SIZE,
  rowActions,
  Secret,
  status,
  subject,
  table,
  tabs,
  tags,
  time,
} from '../../components/index.js';
import { action, html, link, request, t, useQuery } from '../../lib/index.js';
import { saveSection } from '../settings/section.js';

/** @typedef {Choice & { icon: IconName, settings: Partial<BodyOf<'POST /clients'>> }} Preset */

/** @type {Preset} */
const WEB = {
  value: 'web',
  icon: 'globe',
  label: t('Web application'),
  hint: t('Runs on a server and keeps a secret.'),
  settings: { authMethod: 'client_secret_basic' },
};

/** @type {Preset} */
const SINGLE_PAGE = {
  value: 'single-page',
  icon: 'code',
  label: t('Single-page application'),
  hint: t('Runs in the browser, with PKCE.'),
  settings: { authMethod: 'none' },
};

/** @type {Preset} */
const NATIVE = {
  value: 'native',
  icon: 'phone',
  label: t('Native application'),
  hint: t('Mobile, desktop or command line.'),
  settings: {
    authMethod: 'none',
    grantTypes: ['authorization_code', 'refresh_token', 'urn:ietf:params:oauth:grant-type:device_code'],
  },
};

/** @type {Preset} */
const SERVICE = {
  value: 'service',
  icon: 'server',
  label: t('Service'),
  hint: t('Calls your APIs without a user.'),
  settings: { authMethod: 'client_secret_basic', grantTypes: ['client_credentials'] },
};

const PRESETS = [WEB, SINGLE_PAGE, NATIVE, SERVICE];

/**
 * Returns the preset that is closest to a client. The server stores none.
 * @param {Client} client
 */
export function presetOf({ authMethod, grantTypes, redirectUris }) {
  if (authMethod !== 'none') return grantTypes.includes('authorization_code') ? WEB : SERVICE;
  const usesDevice = grantTypes.some((type) => type.endsWith('device_code'));
  return usesDevice || redirectUris.some((uri) => !uri.startsWith('http')) ? NATIVE : SINGLE_PAGE;
}

/** @typedef {Output<'GET /clients/{clientId}'>} Client */

/** @type {Column<Client>[]} */
const COLUMNS = [
  {
    label: t('Application'),
    cell: (client) => {
      const { icon, label } = presetOf(client);
      const detail = client.source === 'api' ? label : t('Self-registered');
      return subject({ icon, name: client.name, detail, href: link(`applications/${client.id}`) });
    },
  },
  { label: t('Client ID'), cell: ({ id }) => html`<${Id} value=${id} />` },
  { label: t('Status'), cell: clientStatus },
  { label: t('Created'), cell: (client) => time(client.createdAt) },
];

const TABS = [
  { name: '', label: t('Applications'), component: Clients },
  { name: 'apis', label: t('APIs'), component: ResourceServers },
  { name: 'settings', label: t('Settings'), component: ProviderSettings },
];

/** @param {PageProps} props */
export function Applications(props) {
  const { view } = props.params;
  const create =
    view !== 'settings' && actionButton(view === 'apis' ? createResourceServer : createClient(props.tenant), 'primary');
  return html`
    <${Page} title=${t('Applications')} lead=${t('Software that signs users in with OpenID Connect.')} actions=${create}>
      ${tabs(TABS, { selected: view, href: (view) => link('applications', { view }), props })}
    <//>`;
}

/** @param {PageProps} props */
function Clients({ tenant, params: { cursor } }) {
  const query = useQuery(request('GET /clients', { query: { cursor, limit: PAGE_SIZE } }));
  const example = { name: 'Wiki', redirectUris: ['https://wiki.example.com/callback'] };
  return html`
    <${Card}>
      ${table({
        query,
        rows: query.data?.clients,
        columns: COLUMNS,
        empty: { icon: 'apps', text: t('No application is registered yet.'), action: createClient(tenant), example },
      })}
    <//>`;
}

/** @param {PageProps} props */
function ProviderSettings({ tenant }) {
  const save = saveSection(tenant, {
    title: t('OpenID provider'),
    description: t('Self-registered clients, such as MCP clients, can use only the APIs that allow them.'),
    fields: [
      {
        name: 'settings.openidProvider.dynamicRegistration',
        label: t('Allow dynamic client registration'),
        type: 'checkbox',
      },
      {
        name: 'settings.openidProvider.clientMetadataDocuments',
        label: t('Accept client ID metadata documents'),
        type: 'checkbox',
      },
      { name: 'settings.openidProvider.offlineTtl', label: t('Lifetime of offline access'), type: 'seconds' },
    ],
  });
  return html`<${FormCard} action=${save} />`;
}

/** @param {Tenant} tenant */
export function issuerOf({ publicUrl, id }) {
  return `${publicUrl}/tenants/${id}`;
}

/** @param {Client} client */
export function clientStatus({ enabled }) {
  return enabled ? status('good', t('Enabled')) : status('neutral', t('Disabled'), 'ban');
}

/** @param {Tenant} tenant */
function createClient(tenant) {
  const hasUsers = (/** @type {Values} */ values) => values.local.preset !== 'service';
  return action({
    operation: 'POST /clients',
    role: 'admin',
    label: t('Create application'),
    icon: 'plus',
    initial: { local: { preset: 'web' }, firstParty: true },
    fields: [
      { name: 'name', label: t('Name'), isRequired: true },
      { name: 'local.preset', label: t('Type'), type: 'radios', choices: PRESETS },
      {
        name: 'redirectUris',
        label: t('Redirect URIs'),
        type: 'lines',
        placeholder: 'https://app.example.com/callback',
        hint: t('Logins may return to these addresses. One per line.'),
        isRequired: true,
        isShown: hasUsers,
      },
      {
        name: 'firstParty',
        label: t('First-party: skip the consent page'),
        type: 'checkbox',
        isShown: hasUsers,
      },
    ],
    body: ({ local, ...client }) => ({ ...client, ...PRESETS.find(({ value }) => value === local?.preset)?.settings }),
    result: ({ id, secret }) => html`
      <${CopyField} label=${t('Issuer')} value=${issuerOf(tenant)} />
      <${CopyField} label=${t('Client ID')} value=${id} />
      ${secret && html`<${Secret} label=${t('Client secret')} value=${secret} />`}`,
    next: ({ id }) => link(`applications/${id}`),
  });
}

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
    hint: t('One per line: its name, then the text for the consent page.'),
  },
  { name: 'accessTtl', label: t('Lifetime of access tokens'), type: 'seconds', placeholder: t('Tenant default') },
  { name: 'allowsSelfRegistered', label: t('Allow self-registered clients, such as MCP clients'), type: 'checkbox' },
];

/** @type {Column<Server>[]} */
const SERVER_COLUMNS = [
  { label: t('API'), cell: ({ name }) => subject({ icon: 'server', name }) },
  { label: t('Identifier'), cell: ({ identifier }) => html`<${Id} value=${identifier} />` },
  { label: t('Scopes'), cell: ({ scopes }) => tags(scopes.map(({ name }) => name)) },
  { label: t('Actions'), isActions: true, cell: serverActions },
];

const createResourceServer = action({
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
function ResourceServers({ params: { cursor } }) {
  const query = useQuery(request('GET /resource-servers', { query: { cursor, limit: PAGE_SIZE } }));
  const example = { name: 'Orders', identifier: 'https://api.example.com' };
  return html`
    <${Card}>
      ${table({
        query,
        rows: query.data?.resourceServers,
        columns: SERVER_COLUMNS,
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
