/** Applications, and the APIs (resource servers) for which they request tokens. */

import {
  actionButton,
  Card,
  FormCard,
  Id,
  listFilter,
  Page,
  PAGE_SIZE,
  rowActions,
  SearchFilter,
  status,
  subject,
  table,
  tabs,
  tags,
  time,
  useList,
} from '../../components/index.js';
import { action, html, link, request, t, useQuery } from '../../lib/index.js';
import { placesOf, saveSection } from '../settings/section.js';
import { Claims } from './claims.js';
import { callbackOf, connectApplication, issuerOf, presetOf } from './connect.js';
import { TrustedIssuers, trustIssuer } from './issuers.js';
import { SamlProvider } from './saml.js';
import { ScopeGroups } from './scope-groups.js';

/** @typedef {Output<'GET /clients/{clientId}'>} Client */

/** @type {Column<Client>[]} */
const COLUMNS = [
  {
    label: t('Application'),
    cell(client) {
      const { icon, label } = presetOf(client);
      const detail = client.source === 'api' ? label : t('Self-registered');
      return subject({ icon, name: client.name, detail, href: link(`applications/${client.id}`) });
    },
  },
  {
    label: t('Client ID or callback'),
    cell: (client) => html`<${Id} value=${callbackOf(client) ?? client.saml?.entityId ?? client.clientId} />`,
  },
  { label: t('Status'), cell: clientStatus },
  { label: t('Created'), cell: (client) => time(client.createdAt) },
];

const TABS = [
  { name: '', label: t('Applications'), component: Clients },
  { name: 'apis', label: t('APIs'), component: ResourceServers },
  { name: 'issuers', label: t('Trusted issuers'), component: TrustedIssuers },
  { name: 'saml', label: 'SAML', component: SamlProvider },
  { name: 'settings', label: t('Settings'), component: Settings },
];

/** @param {PageProps} props */
export function Applications(props) {
  const { view } = props.params;
  const ofView = { apis: createResourceServer, issuers: trustIssuer }[view ?? ''];
  const create = view !== 'settings' && actionButton(ofView ?? connectApplication(props.tenant), 'primary');
  return html`
    <${Page} title=${t('Applications')} lead=${t('Software that signs users in, with an SDK, OpenID Connect or SAML.')} actions=${create}>
      ${tabs(TABS, { selected: view, href: (view) => link('applications', { view }), props: { ...props, issuer: issuerOf(props.tenant) } })}
    <//>`;
}

/** @param {PageProps} props */
function Clients({ tenant, params: { search, cursor } }) {
  const query = useQuery(request('GET /clients', { query: { search, cursor, limit: PAGE_SIZE } }));
  const example = { name: 'Wiki', redirectUris: ['https://wiki.example.com/callback'] };
  return html`
    <div class="filters"><${SearchFilter} label=${t('Search applications')} /></div>
    <${Card}>
      ${table({
        query,
        rows: query.data?.clients,
        filters: ['search'],
        columns: COLUMNS,
        empty: {
          icon: 'apps',
          text: t('No application is registered yet.'),
          action: connectApplication(tenant),
          example,
        },
      })}
    <//>`;
}

/** @type {import('../settings/section.js').Section} */
const PROVIDER = {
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
};

/** @type {import('../settings/section.js').Section} */
const OTHER_URLS = {
  title: t('URLs without an application'),
  keywords: { allowedOrigins: 'CORS', redirectUrls: 'callback' },
  description: t('For your own login forms, which call the REST API. No access rule applies to these logins.'),
  fields: [
    {
      name: 'settings.redirectUrls',
      label: t('Redirect URLs'),
      type: 'lines',
      hint: t('The URLs to which users can return after they sign in. One per line.'),
    },
    {
      name: 'settings.allowedOrigins',
      label: t('Allowed origins'),
      type: 'lines',
      hint: t('Pages at these origins may call the API. One per line.'),
    },
    {
      name: 'settings.applicationUrl',
      label: t('Application URL'),
      type: 'url',
      hint: t('The account pages link back to this URL.'),
    },
  ],
};

const SECTIONS = [OTHER_URLS, PROVIDER];

export const applicationPlaces = () => [
  { label: t('APIs'), params: { view: 'apis' } },
  { label: t('Trusted issuers'), params: { view: 'issuers' } },
  { label: t('SAML certificates'), params: { view: 'saml' } },
  ...SECTIONS.flatMap((section) => placesOf(section, { params: { view: 'settings' } })),
];

/** @param {PageProps} props */
function Settings({ tenant }) {
  return SECTIONS.map((section) => html`<${FormCard} action=${saveSection(tenant, section)} />`);
}

/** @param {Client} client */
export function clientStatus({ enabled }) {
  return enabled ? status('good', t('Enabled')) : status('neutral', t('Disabled'), 'ban');
}

/** @typedef {Output<'GET /resource-servers'>['resourceServers'][number]} Server */

/** @type {Field<'name'>} */
const NAME = { name: 'name', label: t('Name'), isRequired: true };

/** @type {Field<'local.scopes' | 'accessTtl' | 'accessTokenAlgorithm' | 'allowsSelfRegistered'>[]} */
const SETTINGS = [
  {
    name: 'local.scopes',
    label: t('Scopes'),
    type: 'lines',
    placeholder: 'orders:read Read your orders',
    hint: t('One per line: its name, then the text for the consent page.'),
  },
  { name: 'accessTtl', label: t('Lifetime of access tokens'), type: 'seconds', placeholder: t('Tenant default') },
  {
    name: 'accessTokenAlgorithm',
    label: t('Algorithm of access tokens'),
    type: 'select',
    choices: ['', 'RS256', 'ES256'].map((value) => ({ value, label: value || t('Same as the application') })),
  },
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
  body: (values) => withScopes(values, []),
  success: ({ name }) => t('Created {name}.', { name }),
});

function ResourceServers() {
  const list = useList('resourceServers', ['name', 'identifier'], (query) =>
    request('GET /resource-servers', { query }),
  );
  const example = { name: 'Orders', identifier: 'https://api.example.com' };
  return html`
    ${listFilter()}
    <${Card}>
      ${table({
        ...list,
        columns: SERVER_COLUMNS,
        details: { id: ({ id }) => id, content: serverDetails },
        empty: { icon: 'server', text: t('No API is registered yet.'), action: createResourceServer, example },
      })}
    <//>`;
}

/**
 * Converts the lines of the field "Scopes".
 * @param {Values} values
 * @param {Server['scopes']} saved the present scopes, which keep their groups
 */
function withScopes({ local, ...others }, saved) {
  const scopes = local?.scopes.map((/** @type {string} */ line) => {
    const [name, ...words] = line.split(/\s+/);
    return { ...saved.find((scope) => scope.name === name), name, description: words.join(' ') || name };
  });
  return { ...others, scopes };
}

/** @param {Server} server */
function serverDetails(server) {
  const { id: resourceServerId, claims } = server;
  const owner = { operation: 'PATCH /resource-servers/{resourceServerId}', path: { resourceServerId } };
  return html`<div class="stack"><${ScopeGroups} server=${server} /><${Claims} claims=${claims} owner=${owner} /></div>`;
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
      body: (values) => withScopes(values, server.scopes),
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
