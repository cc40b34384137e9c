/** One application: credentials, settings and the users who have authorized it. */

import {
  actionButton,
  actionCard,
  Card,
  CopyField,
  ExternalLink,
  FormCard,
  Icon,
  loaded,
  Page,
  PAGE_SIZE,
  rowActions,
  Secret,
  subject,
  table,
  tabs,
  tags,
  time,
} from '../../components/index.js';
import { action, html, link, request, t, useQuery } from '../../lib/index.js';
import { Access } from './access.js';
import { Claims } from './claims.js';
import { issuerOf, presetOf } from './connect.js';
import { Delegation } from './delegation.js';
import { ForwardAuth } from './forward-auth.js';
import { clientStatus } from './list.js';
import { RedirectPatterns } from './redirect-patterns.js';
import { SamlAttributes } from './saml-attributes.js';
import { SAML_FIELDS, SAML_SESSIONS, SamlSetup } from './saml.js';
import { SdkSetup } from './sdk.js';

/** @typedef {{ client: import('./list.js').Client, tenant: Tenant, params: PageProps['params'] }} TabProps */

const TABS = [
  { name: 'credentials', label: t('Credentials'), component: Credentials },
  { name: 'access', label: t('Access'), component: Access },
  { name: 'claims', label: 'Claims', component: ClientClaims },
  { name: 'delegation', label: t('Delegation'), component: Delegation },
  { name: 'settings', label: t('Settings'), component: Settings },
  { name: 'grants', label: t('Grants'), component: Grants },
];

const PROXY_TABS = [...TABS, { name: 'proxy', label: 'Proxy', component: ForwardAuth }];

const SDK_TABS = [
  { name: 'setup', label: t('Setup'), component: SdkSetup },
  ...TABS.filter(({ name }) => ['access', 'claims', 'settings'].includes(name)),
];

const SAML_TABS = [
  { name: 'setup', label: t('Setup'), component: SamlSetup },
  { name: 'attributes', label: t('Attributes'), component: SamlAttributes },
  ...TABS.filter(({ name }) => ['access', 'settings'].includes(name)),
];

/** @param {TabProps['client']} client */
function tabsOf({ saml, sdk, forwardAuth }) {
  if (saml) return SAML_TABS;
  if (sdk) return SDK_TABS;
  return forwardAuth ? PROXY_TABS : TABS;
}

/** @param {PageProps} props */
export function Application({ tenant, id, tab, params }) {
  const query = useQuery(request('GET /clients/{clientId}', { path: { clientId: id } }));
  const shown = query.data;
  const href = (/** @type {string} */ tab) => link(`applications/${id}/${tab}`);
  return html`
    <${Page}
      title=${shown?.name ?? t('Application')}
      lead=${shown && html`<div class="actions">${presetOf(shown).label}${clientStatus(shown)}</div>`}
      picture=${shown && html`<span class="tile large"><${Icon} name=${presetOf(shown).icon} /></span>`}
      parent=${{ href: link('applications'), label: t('Applications') }}
      actions=${shown?.homeUrl && html`<${ExternalLink} href=${shown.homeUrl}>${t('Open application')}<//>`}
    >
      ${loaded(query, (client) => tabs(tabsOf(client), { selected: tab, href, props: { client, tenant, params } }))}
    <//>`;
}

/** @param {TabProps} props */
function Credentials({ client, tenant }) {
  const issuer = issuerOf(tenant);
  const hasSecret = client.authMethod.startsWith('client_secret');
  const rotate = action({
    operation: 'POST /clients/{clientId}/rotate-secret',
    path: { clientId: client.id },
    role: 'admin',
    label: t('Rotate secret'),
    icon: 'refresh',
    description: t('Creates a new secret. The current one stays valid for 24 hours.'),
    result: ({ secret }) => html`<${Secret} label=${t('Client secret')} value=${secret} />`,
  });
  const description = hasSecret
    ? t('The secret was shown once. If it is lost, rotate it.')
    : t('This application has no secret.');
  return html`
    <${RedirectPatterns} client=${client} />
    <${Card} title=${t('Credentials')} description=${description} actions=${hasSecret && actionButton(rotate)}>
      <div class="stack">
        <${CopyField} label=${t('Issuer')} value=${issuer} />
        <${CopyField} label=${t('Client ID')} value=${client.clientId} />
      </div>
    <//>
    <${Card} title=${t('Endpoints')} description=${t('Most libraries discover them from the issuer URL.')}>
      <div class="stack">
        <${CopyField} label=${t('Discovery document')} value="${issuer}/.well-known/openid-configuration" />
        <${CopyField} label=${t('Authorization endpoint')} value="${issuer}/oauth/authorize" />
        <${CopyField} label=${t('Token endpoint')} value="${issuer}/oauth/token" />
        <${CopyField} label=${t('Userinfo endpoint')} value="${issuer}/oauth/userinfo" />
        <${CopyField} label=${t('Public keys')} value="${issuer}/oauth/jwks" />
      </div>
    <//>`;
}

/** @param {TabProps} props */
function ClientClaims({ client: { id: clientId, claims, sdk } }) {
  const owner = { operation: 'PATCH /clients/{clientId}', path: { clientId } };
  return html`<${Claims} claims=${claims} owner=${owner} clientId=${clientId} isOfSession=${Boolean(sdk)} />`;
}

const SCOPES = new Map([
  ['openid', t('Sign-in')],
  ['profile', t('Profile')],
  ['email', t('Email address')],
  ['phone', t('Phone number')],
  ['organization', t('Organization')],
  ['groups', t('Groups')],
  ['offline_access', t('Access after logout')],
]);

/** @param {TabProps} props */
function Grants({ client, params: { cursor } }) {
  const query = useQuery(
    request('GET /clients/{clientId}/grants', { path: { clientId: client.id }, query: { cursor, limit: PAGE_SIZE } }),
  );
  const servers = useQuery(request('GET /resource-servers', { query: { limit: 100 } })).data?.resourceServers;
  const defined = servers?.flatMap(({ scopes }) => scopes);
  /** @param {string} scope */
  const inWords = (scope) => SCOPES.get(scope) ?? (defined?.find(({ name }) => name === scope)?.description || scope);
  /** @param {Api.Grant} grant */
  const revoke = ({ id: grantId, userId = '' }) =>
    action({
      operation: 'DELETE /users/{userId}/grants/{grantId}',
      path: { userId, grantId },
      role: 'admin',
      label: t('Revoke'),
      title: t('Revoke grant'),
      isDestructive: true,
      description: t('Revokes this user’s tokens and consent for {name}.', { name: client.name }),
      success: t('Grant revoked.'),
    });
  return html`
    <${Card}>
      ${table({
        query,
        rows: query.data?.grants,
        columns: [
          {
            label: t('User'),
            cell: ({ userId = '', userEmail }) => subject({ name: userEmail ?? userId, href: link(`users/${userId}`) }),
          },
          { label: t('Scopes'), cell: (grant) => tags(grant.scopes.map(inWords), 4) },
          { label: t('Granted'), cell: (grant) => time(grant.createdAt) },
          { label: t('Last use'), cell: (grant) => time(grant.lastUsedAt) },
          { label: t('Actions'), isActions: true, cell: (grant) => rowActions(revoke(grant)) },
        ],
        empty: { icon: 'users', text: t('Nobody has signed in to this application yet.') },
      })}
    <//>`;
}

/**
 * @typedef {FieldOf<'PATCH /clients/{clientId}'>[]} Fields
 * @typedef {Output<'GET /resource-servers'>['resourceServers']} Servers
 */

const choices = (/** @type {string[]} */ ...values) => values.map((value) => ({ value, label: value }));

/** @type {Fields[number]} */
const ORGANIZATION = {
  name: 'organizationId',
  label: t('Restrict to an organization'),
  type: 'organizations',
  isSingle: true,
};

/** @type {Fields[number]} */
const SUBJECT = {
  name: 'subject',
  label: t('Subject in tokens'),
  type: 'select',
  isHalf: true,
  choices: [
    { value: 'id', label: t('User ID') },
    { value: 'externalId', label: t('External ID') },
    { value: 'formerId', label: t('ID before the import') },
  ],
};

/** @type {Fields} */
const PROFILE = [
  { name: 'name', label: t('Name'), isRequired: true, isHalf: true },
  { name: 'logoUrl', label: t('Logo URL'), type: 'url', isHalf: true },
  { name: 'homeUrl', label: t('Home URL'), type: 'url', hint: t('Admitted users see this link in their account.') },
  { name: 'requireVerifiedEmail', label: t('Require a verified email address'), type: 'checkbox' },
];

/** @type {Fields} */
const CALLBACK = [
  { name: 'sdk.origin', label: t('Application URL'), type: 'url', isRequired: true, isHalf: true },
  { name: 'sdk.callbackPath', label: t('Callback path'), isRequired: true, isHalf: true },
];

/** @type {Fields} */
const GENERAL = [
  ...PROFILE,
  { name: 'redirectUris', label: t('Redirect URIs'), type: 'lines', hint: t('One per line.'), isHalf: true },
  {
    name: 'postLogoutRedirectUris',
    label: t('Redirect URIs after logout'),
    type: 'lines',
    hint: t('One per line.'),
    isHalf: true,
  },
  {
    name: 'redirectOrigins',
    label: t('Origins at which every URL is a redirect URI'),
    type: 'lines',
    hint: t(
      'One per line. Prefer exact URIs, as RFC 9700 demands: an open redirect in the application can leak a code.',
    ),
  },
  { name: 'backchannelLogoutUri', label: t('Back-channel logout URI'), type: 'url' },
  ORGANIZATION,
  {
    name: 'firstParty',
    label: t('First-party: skip the consent page'),
    type: 'checkbox',
    isHalf: true,
  },
];

/** @type {Fields} */
const PROTOCOL = [
  {
    name: 'grantTypes',
    label: t('Grant types'),
    type: 'checks',
    choices: [
      { value: 'authorization_code', label: 'Authorization code' },
      { value: 'refresh_token', label: 'Refresh token' },
      { value: 'client_credentials', label: 'Client credentials' },
      { value: 'urn:ietf:params:oauth:grant-type:device_code', label: 'Device code' },
      { value: 'urn:ietf:params:oauth:grant-type:token-exchange', label: 'Token exchange' },
    ],
  },
  {
    name: 'authMethod',
    label: t('Client authentication'),
    type: 'select',
    choices: choices('client_secret_basic', 'client_secret_post', 'private_key_jwt', 'federated_jwt', 'none'),
    isHalf: true,
  },
  {
    name: 'jwksUri',
    label: t('JWKS URL'),
    type: 'url',
    isShown: (values) => values.authMethod === 'private_key_jwt',
    isHalf: true,
  },
  {
    name: 'jwks',
    label: t('Public keys'),
    type: 'json',
    isShown: (values) => values.authMethod === 'private_key_jwt' && !values.jwksUri,
  },
  {
    name: 'idTokenAlgorithm',
    label: t('Algorithm of ID tokens'),
    type: 'select',
    choices: choices('RS256', 'ES256'),
    isHalf: true,
  },
  {
    name: 'accessTokenAlgorithm',
    label: t('Algorithm of access tokens'),
    type: 'select',
    choices: choices('RS256', 'ES256'),
    isHalf: true,
  },
  {
    name: 'accessTokenType',
    label: t('Type of access tokens'),
    type: 'select',
    choices: choices('at+jwt', 'JWT'),
    hint: t('Choose JWT for the default decoder of Spring Security.'),
    isHalf: true,
  },
  {
    name: 'accessTtl',
    label: t('Lifetime of access tokens'),
    type: 'seconds',
    placeholder: t('Tenant default'),
    isHalf: true,
  },
  {
    name: 'username',
    label: t('Username in tokens'),
    type: 'select',
    isHalf: true,
    choices: [
      { value: 'username', label: t('Username, else email address') },
      { value: 'email', label: t('Email address') },
      { value: 'id', label: t('User ID') },
    ],
  },
  SUBJECT,
  {
    name: 'defaultScopes',
    label: t('Scopes added to every request'),
    type: 'lines',
    hint: t('One per line.'),
    isHalf: true,
  },
  {
    name: 'deniedScopes',
    label: t('Scopes dropped from every request'),
    type: 'lines',
    hint: t('One per line.'),
    isHalf: true,
  },
  {
    name: 'additionalAudiences',
    label: t('Further audiences of access tokens'),
    placeholder: "['billing']",
    hint: t('A CEL expression that returns a list.'),
  },
  {
    name: 'roleClaims',
    label: t('Role claims'),
    type: 'json',
    placeholder: '{"visibleRoles": ["role:realm:staff"]}',
    hint: t(
      'Builds realm_access and resource_access from the groups named role:…. An empty object includes all roles.',
    ),
  },
  { name: 'audienceIncludesClient', label: t('Name the client in the audience of access tokens'), type: 'checkbox' },
  { name: 'rotatesRefreshTokens', label: t('Rotate refresh tokens'), type: 'checkbox' },
  { name: 'requirePkce', label: t('Require PKCE'), type: 'checkbox' },
  { name: 'requirePar', label: t('Require pushed authorization requests'), type: 'checkbox' },
  { name: 'requireDpop', label: t('Require DPoP'), type: 'checkbox' },
];

/** @param {TabProps['client']} client */
function formsOf({ saml, sdk }) {
  const general = (/** @type {Fields} */ fields) => ({ title: t('General'), fields });
  const nameId = { ...SUBJECT, label: t('Persistent NameID') };
  if (saml) return [general([...PROFILE, ORGANIZATION]), { title: 'SAML', fields: [...SAML_FIELDS, nameId] }];
  if (!sdk) return [general(GENERAL), { title: t('Protocol'), fields: PROTOCOL }];
  const description = t('Users return to this URL after they sign in. If you change it, update your code too.');
  return [general(PROFILE), { title: t('Callback URL'), description, fields: CALLBACK }];
}

/** @param {TabProps} props */
function Settings({ client }) {
  const { name, enabled } = client;
  const path = { clientId: client.id };
  const apis = client.sdk || client.saml ? undefined : request('GET /resource-servers', { query: { limit: 100 } });
  const servers = useQuery(apis).data?.resourceServers;

  /** @param {Pick<Action<'PATCH /clients/{clientId}'>, 'title' | 'description' | 'fields' | 'current' | 'body'>} form */
  const section = (form) =>
    action({
      operation: 'PATCH /clients/{clientId}',
      path,
      role: 'admin',
      label: t('Save'),
      current: client,
      success: t('Saved {name}.', { name }),
      ...form,
    });
  const samlEffect = client.saml && SAML_SESSIONS;
  const toggle = action({
    operation: 'PATCH /clients/{clientId}',
    path,
    role: 'admin',
    label: enabled ? t('Disable') : t('Enable'),
    isDestructive: enabled,
    worksWhenManaged: enabled,
    description: enabled
      ? (samlEffect ?? t('Revokes all tokens of the application. Nobody can sign in to it.'))
      : t('The application can sign users in again.'),
    body: () => ({ enabled: !enabled }),
    success: t('Saved {name}.', { name }),
  });
  const remove = action({
    operation: 'DELETE /clients/{clientId}',
    path,
    role: 'admin',
    label: t('Delete application'),
    isDestructive: true,
    description: samlEffect ?? t('Permanently revokes all tokens and grants of the application.'),
    confirmation: name,
    success: t('Deleted {name}.', { name }),
    next: () => link('applications'),
  });
  return html`
    ${formsOf(client).map((form) => html`<${FormCard} action=${section(form)} />`)}
    ${servers?.length ? html`<${FormCard} action=${section(apiAccess(client, servers))} />` : null}
    ${actionCard(t('Danger zone'), [toggle, remove])}`;
}

/**
 * The form for `resources`. A choice is an API, or one of its scopes after a space.
 * @param {import('./list.js').Client} client
 * @param {Servers} servers
 */
function apiAccess({ resources, introspects }, servers) {
  /** @type {(identifier: string, scopes: string[]) => string[]} */
  const values = (identifier, scopes) =>
    scopes.length ? scopes.map((scope) => `${identifier} ${scope}`) : [identifier];
  const scopeChoices = servers.flatMap(({ name, identifier, scopes }) =>
    values(
      identifier,
      scopes.map((scope) => scope.name),
    ).map((value) => ({ value, label: value.replace(' ', ' · ').replace(identifier, () => name) })),
  );
  const serverChoices = servers.map(({ identifier, name }) => ({ value: identifier, label: name }));

  /** @param {string[]} selected */
  function toResources(selected) {
    const pairs = selected.map((value) => value.split(' '));
    return [...new Set(pairs.map(([identifier = '']) => identifier))].map((identifier) => ({
      identifier,
      scopes: pairs.flatMap(([own, scope]) => (own === identifier && scope) || []),
    }));
  }
  return {
    title: t('Access to APIs'),
    current: {
      introspects,
      local: { resources: resources.flatMap(({ identifier, scopes = [] }) => values(identifier, scopes)) },
    },
    fields: /** @satisfies {Fields} */ ([
      { name: 'local.resources', label: t('May request tokens for'), type: 'checks', choices: scopeChoices },
      { name: 'introspects', label: t('May introspect tokens for'), type: 'checks', choices: serverChoices },
    ]),
    body: (/** @type {Values} */ { local, ...others }) => ({
      ...others,
      resources: local && toResources(local.resources),
    }),
  };
}
