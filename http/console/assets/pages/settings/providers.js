/** External providers such as Google and GitHub, each with its callback URL. */

import { actionButton, rowActions } from '../../components/action.js';
import { Id } from '../../components/copy.js';
import { status, subject } from '../../components/display.js';
import { Card } from '../../components/layout.js';
import { plainTable } from '../../components/table.js';
import { action } from '../../lib/actions.js';
import { providerName } from '../../lib/format.js';
import { html } from '../../lib/html.js';
import { fill, t } from '../../lib/i18n.js';

/** @typedef {Tenant['providers'][number]} Provider */

const SOURCES = { cluster: t('From the cluster configuration'), tenant: t('Set by this tenant') };

/** Providers that need no issuer, and that the API lists only after their configuration. */
const BUILT_IN = ['apple', 'discord', 'facebook', 'gitlab', 'linkedin', 'slack', 'spotify', 'twitch', 'x'];

const isOther = (/** @type {Values} */ { local }) => !local.builtIn;

const addProvider = action({
  operation: 'PATCH /tenant',
  role: 'admin',
  label: t('Add provider'),
  icon: 'plus',
  description: t('Its callback URL then appears in the list.'),
  fields: [
    {
      name: 'local.builtIn',
      label: t('Provider'),
      type: 'select',
      choices: [
        { value: '', label: 'OpenID Connect' },
        ...BUILT_IN.map((value) => ({ value, label: providerName(value) })),
      ],
    },
    {
      name: 'local.id',
      label: t('Name'),
      placeholder: 'keycloak',
      hint: t('It becomes a part of the callback URL.'),
      isRequired: true,
      isShown: isOther,
    },
    { name: 'local.issuer', label: t('Issuer'), type: 'url', isRequired: true, isShown: isOther },
    { name: 'local.clientId', label: t('Client ID'), isRequired: true },
    { name: 'local.clientSecret', label: t('Client secret'), type: 'password', isRequired: true },
  ],
  body: ({ local: { builtIn = '', id = builtIn, ...provider } = {} }) => ({
    settings: { oauth: { [id]: { ...provider, enabled: true } } },
  }),
  success: t('Provider saved.'),
});

/** @param {{ tenant: Tenant }} props */
export function Providers({ tenant }) {
  const providers = tenant.providers.toSorted((first, second) => Number(second.enabled) - Number(first.enabled));
  const description = t('Register the callback URL with the provider, and enter the credentials that it issues.');
  return html`
    <${Card} title=${t('Providers')} description=${description} actions=${actionButton(addProvider)}>
      ${plainTable(providers, [
        { label: t('Provider'), cell: ({ name, source }) => subject({ name, detail: source && SOURCES[source] }) },
        {
          label: t('Status'),
          cell: ({ enabled }) => (enabled ? status('good', t('Enabled')) : status('neutral', t('Disabled'))),
        },
        { label: t('Callback URL'), cell: ({ callbackUrl }) => html`<${Id} value=${callbackUrl} />` },
        { label: t('Actions'), isActions: true, cell: (provider) => providerActions(tenant, provider) },
      ])}
    <//>`;
}

/**
 * @param {Tenant} tenant
 * @param {Provider} provider
 */
function providerActions({ settings, overrides }, { id, name, enabled, source, callbackUrl }) {
  const hasSecret = source === 'cluster' || overrides.includes(`settings.oauth.${id}.clientSecret`);
  const own = settings.oauth[id];
  const configure = action({
    operation: 'PATCH /tenant',
    role: 'admin',
    label: enabled ? t('Edit') : t('Enable'),
    submitLabel: t('Save'),
    title: name,
    description: fill(t('Callback URL: {url}'), { url: html`<${Id} value=${callbackUrl} />` }),
    initial: { settings: { oauth: { [id]: { ...own, enabled: true } } } },
    fields: [
      { name: `settings.oauth.${id}.clientId`, label: t('Client ID'), isRequired: source !== 'cluster' },
      {
        name: `settings.oauth.${id}.clientSecret`,
        label: t('Client secret'),
        type: 'password',
        isRequired: !hasSecret,
        hint: hasSecret && t('Leave it empty to keep the stored secret.'),
      },
      { name: `settings.oauth.${id}.issuer`, label: t('Issuer'), type: 'url', isShown: () => Boolean(own?.issuer) },
      { name: `settings.oauth.${id}.enabled`, label: t('Offer it on the sign-in page'), type: 'checkbox' },
    ],
    success: t('Saved {name}.', { name }),
  });
  const remove = action({
    operation: 'PATCH /tenant',
    role: 'admin',
    label: t('Remove'),
    title: t('Remove {name}', { name }),
    isDestructive: true,
    description: t('Deletes the credentials of this tenant. Users can no longer sign in with them.'),
    body: () => ({ settings: { oauth: { [id]: null } } }),
    success: t('Removed {name}.', { name }),
  });
  return rowActions(configure, source === 'tenant' && remove);
}
