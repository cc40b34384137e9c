/** The one dialog that connects an application: with an SDK, with OpenID Connect or SAML, or behind a proxy. */

import { CodeBlock, CopyField, logoOf, Secret, ShownOnce } from '../../components/index.js';
import { action, html, link, t } from '../../lib/index.js';
import { accessOf, AUDIENCE_FIELDS } from './audience.js';
import { FRAMEWORKS, PRODUCTS, SDK_CALLBACK } from './frameworks.js';
import { connectSaml, SAML } from './saml.js';

/** @typedef {{ label: string, hint: string, icon: IconName, settings: Partial<BodyOf<'POST /clients'>> }} Preset */

/** @type {Preset} */
const WEB = {
  icon: 'globe',
  label: t('Web application'),
  hint: t('Runs on a server and keeps a secret.'),
  settings: { authMethod: 'client_secret_basic' },
};

/** @type {Preset} */
const SINGLE_PAGE = {
  icon: 'code',
  label: t('Single-page application'),
  hint: t('Runs in the browser, with PKCE.'),
  settings: { authMethod: 'none' },
};

/** @type {Preset} */
const NATIVE = {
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
  icon: 'server',
  label: t('Service'),
  hint: t('Calls your APIs without a user.'),
  settings: { authMethod: 'client_secret_basic', grantTypes: ['client_credentials'] },
};

/** @type {Preset} */
const PROXY = {
  icon: 'shield',
  label: t('Reverse proxy'),
  hint: t('Caddy, Traefik or nginx puts a login in front of an application.'),
  settings: {},
};

const SDK = { icon: /** @type {IconName} */ ('code'), label: 'SDK' };

const PRESETS = [WEB, SINGLE_PAGE, NATIVE, SERVICE];

/**
 * Returns the preset that is closest to a client. The server stores none.
 * @param {import('./list.js').Client} client
 */
export function presetOf({ authMethod, grantTypes, redirectUris, forwardAuth, sdk, saml }) {
  if (saml) return SAML;
  if (sdk) return SDK;
  if (forwardAuth) return PROXY;
  if (authMethod !== 'none') return grantTypes.includes('authorization_code') ? WEB : SERVICE;
  const usesDevice = grantTypes.some((type) => type.endsWith('device_code'));
  return usesDevice || redirectUris.some((uri) => !uri.startsWith('http')) ? NATIVE : SINGLE_PAGE;
}

/** @param {Pick<import('./list.js').Client, 'sdk'>} client */
export function callbackOf({ sdk }) {
  return sdk ? `${sdk.origin}${sdk.callbackPath}` : undefined;
}

/** @param {Tenant} tenant */
export function issuerOf({ publicUrl, issuerPath, id }) {
  return publicUrl + (issuerPath ?? `/tenants/${id}`);
}

/**
 * @param {Tenant} tenant
 * @returns {Action}
 */
export function connectApplication(tenant) {
  return {
    ...createClient(tenant, WEB),
    label: t('Connect application'),
    title: undefined,
    description: t('Choose your framework or product.'),
    icon: 'plus',
    variants: [
      { label: t('Your code, with an SDK'), actions: FRAMEWORKS.map((one) => connectFramework(tenant, one)) },
      { label: t('Products'), actions: [...PRODUCTS.map((one) => connectProduct(tenant, one)), connectProxy] },
      { label: t('Anything else, with OpenID Connect'), actions: PRESETS.map((one) => createClient(tenant, one)) },
      { label: 'SAML 2.0', actions: [connectSaml(issuerOf(tenant))] },
    ],
  };
}

/** @type {Field<'local.url'>} */
const ADDRESS = {
  name: 'local.url',
  label: t('Application URL'),
  type: 'url',
  pattern: 'https?://.+',
  placeholder: 'http://localhost:4100',
  hint: t('As browsers see it. Janua registers the callback for you.'),
  isRequired: true,
};

/**
 * Returns the entered URL. The `curl` command needs one also while the input is incomplete.
 * @param {Values} values
 */
function urlOf({ local }) {
  return new URL(/^https?:/.test(local?.url) && URL.canParse(local.url) ? local.url : String(ADDRESS.placeholder));
}

const connectProxy = action({
  operation: 'POST /clients',
  role: 'admin',
  label: PROXY.label,
  submitLabel: t('Connect'),
  description: PROXY.hint,
  icon: PROXY.icon,
  fields: [{ name: 'name', label: t('Name'), isRequired: true }, ADDRESS, ...AUDIENCE_FIELDS],
  body: (values) => ({
    name: values.name,
    forwardAuth: { origin: urlOf(values).href.replace(/\/$/, '') },
    access: accessOf(values),
  }),
  success: ({ name }) => t('Created {name}.', { name }),
  next: ({ id }) => link(`applications/${id}/proxy`),
});

/** @param {Record<string, string | undefined>} blocks code by its heading */
function instructions(blocks) {
  return Object.entries(blocks).map(
    ([name, code]) =>
      code && html`<div class="copy-field"><p class="name">${name}</p><${CodeBlock} code=${code} /></div>`,
  );
}

const shownOnce = (/** @type {string} */ secret) => html`<${ShownOnce} secrets=${[secret]} />`;

/**
 * @param {Tenant} tenant
 * @param {import('./frameworks.js').Framework} framework
 */
function connectFramework(tenant, framework) {
  const { name, callback, install } = framework;
  /** @param {Values} values */
  function sdkOf(values) {
    const { origin, pathname } = urlOf(values);
    // A plain page without an SDK is its own callback.
    return { origin, callbackPath: install ? (callback ?? SDK_CALLBACK) : pathname.replace(/\/$/, '/index.html') };
  }
  return action({
    operation: 'POST /clients',
    role: 'admin',
    label: name,
    title: t('Connect {name}', { name }),
    submitLabel: t('Connect'),
    icon: logoOf(name, 'code'),
    description: t('Every user can sign in to it until you restrict its access.'),
    fields: [
      ADDRESS,
      { name: 'name', label: t('Name'), placeholder: name, hint: t('Users see it when they sign in.') },
    ],
    body: (values) => ({ name: values.name ?? name, sdk: sdkOf(values) }),
    result: ({ secretKey = '' }, values) => [
      callback && shownOnce(secretKey),
      frameworkInstructions(tenant, framework, sdkOf(values), { secretKey, cookieSecret: newCookieSecret() }),
    ],
    next: ({ id }) => link(`applications/${id}`),
  });
}

const newCookieSecret = () => btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(33))));

/**
 * @param {Tenant} tenant
 * @param {import('./frameworks.js').Framework} framework
 * @param {NonNullable<import('./list.js').Client['sdk']>} sdk
 * @param {{ secretKey: string, cookieSecret: string }} secrets
 */
export function frameworkInstructions(tenant, { callback, install, files }, sdk, { secretKey, cookieSecret }) {
  const variables = `export JANUA_URL=${tenant.publicUrl}
export JANUA_APP_KEY=${secretKey}
export JANUA_APP_URL=${sdk.origin}
export JANUA_COOKIE_SECRET=${cookieSecret}`;
  return instructions({
    [t('Install')]: install && `# ${t('CHECKOUT is your clone of Janua.')}\n${install}`,
    [t('Environment variables')]: callback && variables,
    ...files(tenant, String(callbackOf({ sdk }))),
  });
}

/**
 * @param {Tenant} tenant
 * @param {import('./frameworks.js').Product} product
 */
function connectProduct(tenant, { name, callback, settings, files }) {
  const baseOf = (/** @type {Values} */ values) => urlOf(values).href.replace(/\/?([?#].*)?$/, '');
  return action({
    operation: 'POST /clients',
    role: 'admin',
    label: name,
    title: t('Connect {name}', { name }),
    submitLabel: t('Connect'),
    icon: logoOf(name, 'apps'),
    description: t('Every user can sign in to it until you restrict its access.'),
    fields: [ADDRESS],
    body: (values) => ({ ...settings, name, firstParty: true, redirectUris: [baseOf(values) + callback] }),
    result: ({ id, secret }, values) => [
      shownOnce(String(secret)),
      instructions(files({ issuer: issuerOf(tenant), id, secret: String(secret), url: baseOf(values) })),
    ],
    next: ({ id }) => link(`applications/${id}`),
  });
}

/**
 * @param {Tenant} tenant
 * @param {Preset} preset
 */
function createClient(tenant, preset) {
  const hasUsers = () => preset !== SERVICE;
  return action({
    operation: 'POST /clients',
    role: 'admin',
    label: preset.label,
    submitLabel: t('Connect'),
    description: preset.hint,
    icon: preset.icon,
    initial: { firstParty: true },
    fields: [
      { name: 'name', label: t('Name'), isRequired: true },
      {
        name: 'redirectUris',
        label: t('Redirect URIs'),
        type: 'lines',
        placeholder: 'https://app.example.com/callback',
        hint: t('The URLs to which users can return after they sign in. One per line.'),
        isRequired: true,
        isShown: hasUsers,
      },
      {
        name: 'firstParty',
        label: t('First-party: skip the consent page'),
        type: 'checkbox',
        isShown: hasUsers,
      },
      { name: 'clientId', label: t('Client ID'), placeholder: t('Automatic'), isHalf: true },
      {
        name: 'secret',
        label: t('Client secret'),
        type: 'password',
        placeholder: t('Automatic'),
        isHalf: true,
        isShown: () => preset.settings.authMethod !== 'none',
      },
    ],
    body: (client) => ({ ...client, ...preset.settings }),
    result: ({ clientId, secret }) => html`
      <${CopyField} label=${t('Issuer')} value=${issuerOf(tenant)} />
      <${CopyField} label=${t('Client ID')} value=${clientId} />
      ${secret && html`<${Secret} label=${t('Client secret')} value=${secret} />`}`,
    next: ({ id }) => link(`applications/${id}`),
  });
}
