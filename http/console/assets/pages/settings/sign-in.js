/** Sign-in: the rules of registration and login. */

import {
  actionButton,
  actionCard,
  Card,
  CopyField,
  ExternalLink,
  FormCard,
  Id,
  logoOf,
  Notice,
  Page,
  plainTable,
  rowActions,
  status,
  subject,
  tabs,
} from '../../components/index.js';
import { action, html, link, providerName, t } from '../../lib/index.js';
import { Claims } from '../applications/claims.js';
import { FEATURES } from '../organizations/settings.js';
import { enabledStatus, failureNotices, useFailures } from '../failures.js';
import { signInUrl } from '../overview/overview.js';
import {
  ACCOUNT,
  BOTS,
  DEVICES,
  DOMAINS,
  IMPERSONATION,
  lastMethodQuestion,
  METHODS,
  MFA,
  REGISTRATION,
  TERMS,
  TRUST_MFA,
  USERNAMES,
} from './policy.js';
import { placesOf, saveSection } from './section.js';

/** @import { Section } from './section.js' */

/** @type {Section} */
const SELF_SERVICE = {
  title: t('Features of organizations'),
  description: t('Grant further features in the settings of each organization.'),
  fields: [
    {
      name: 'settings.organizations.creation',
      label: t('Who can create organizations'),
      type: 'select',
      choices: [
        { value: 'anyone', label: t('Every user') },
        { value: 'servers', label: t('Only your servers') },
      ],
    },
    {
      name: 'settings.organizations.maxMembers',
      label: t('Seats of a new organization'),
      type: 'number',
      placeholder: t('Unlimited'),
    },
    { name: 'settings.organizations.storageQuota', label: t('Storage quota of each organization'), type: 'bytes' },
    {
      name: 'settings.organizations.selfService',
      label: t('Owners of every organization can set up'),
      type: 'checks',
      choices: FEATURES,
      isHalf: false,
    },
  ],
};

/** @type {Section} */
const PASSWORDS = {
  title: t('Passwords'),
  fields: [
    { name: 'settings.passwords.minLength', label: t('Minimum length'), type: 'number' },
    { name: 'settings.passwords.minScore', label: t('Minimum strength (0 to 4)'), type: 'number' },
    { name: 'settings.passwords.breachCheck', label: t('Reject breached passwords'), type: 'checkbox' },
    { name: 'settings.passwords.reset', label: t('Allow a reset by email'), type: 'checkbox' },
  ],
};

/** @type {Section} */
const LOCKOUT = {
  title: t('Lockout'),
  description: t('Failed logins lock an account for a while. 0 attempts turn this off.'),
  fields: [
    { name: 'settings.lockout.attempts', label: t('Failed attempts'), type: 'number' },
    { name: 'settings.lockout.window', label: t('Counted within'), type: 'seconds' },
    { name: 'settings.lockout.duration', label: t('Duration of the lock'), type: 'seconds' },
  ],
};

/** @type {Section} */
const PASSKEYS = {
  title: t('Passkeys'),
  description: t(
    'Passkeys belong to a domain. It can change only if they are removed, and their users then receive an email.',
  ),
  fields: [
    { name: 'settings.webauthn.rpId', label: t('Domain') },
    { name: 'settings.webauthn.rpName', label: t('Name in authenticators') },
    { name: 'force', label: t('Remove all passkeys if the domain changes'), type: 'checkbox', isHalf: false },
    { name: 'settings.webauthn.origins', label: t('Origins with passkeys'), type: 'lines', isHalf: false },
    {
      name: 'settings.webauthn.appleAppIds',
      label: t('Apple apps'),
      type: 'lines',
      isHalf: false,
      placeholder: 'A1B2C3D4E5.com.example.app',
      hint: t('One per line: the team ID, a dot and the bundle ID.'),
    },
    {
      name: 'settings.webauthn.androidApps',
      label: t('Android apps'),
      type: 'json',
      isHalf: false,
      placeholder: '[{"packageName": "com.example.app", "sha256Fingerprints": ["14:6D:E9:…"]}]',
      hint: t('A JSON list. Each app has packageName and sha256Fingerprints.'),
    },
  ],
};

/** @type {Section} */
const TOKENS = {
  title: t('Tokens and sessions'),
  keywords: { accessTtl: 'JWT', signingAlgorithm: 'JWT' },
  fields: [
    { name: 'settings.tokens.accessTtl', label: t('Lifetime of access tokens'), type: 'seconds' },
    { name: 'settings.tokens.sessionTtl', label: t('Lifetime of sessions'), type: 'seconds' },
    {
      name: 'settings.tokens.idleTtl',
      label: t('Idle timeout'),
      type: 'seconds',
      hint: t('Leave it empty for no limit. Offline access is exempt.'),
    },
    {
      name: 'settings.tokens.signingAlgorithm',
      label: t('Signing algorithm'),
      type: 'select',
      choices: ['ES256', 'EdDSA', 'RS256', 'HS256'].map((value) => ({ value, label: value })),
    },
    { name: 'settings.tokens.audience', label: t('Audience') },
    { name: 'settings.tokens.slidingSession', label: t('Extend a session with each use'), type: 'checkbox' },
  ],
};

/** @type {Section} */
const ACCESS_KEYS = {
  title: t('Access keys'),
  description: t('Users and organizations create keys for your API. No key is valid while this is off.'),
  fields: [
    { name: 'settings.accessKeys.enabled', label: t('Allow access keys'), type: 'checkbox' },
    { name: 'settings.accessKeys.maxTtl', label: t('Longest lifetime of a new key'), type: 'seconds' },
  ],
};

/** @type {Section} */
const SMS = {
  title: t('Text messages'),
  description: t(
    'To verify a phone number, Janua sends a code to your server in a signed request. Your server sends the text message.',
  ),
  showsDefaults: false,
  fields: [
    { name: 'settings.sms.webhookUrl', label: t('SMS webhook'), type: 'url', placeholder: 'https://' },
    { name: 'settings.sms.secret', label: t('Signing secret'), type: 'password' },
  ],
};

const rotateKey = action({
  operation: 'POST /tenant/signing-keys/rotate',
  role: 'admin',
  label: t('Rotate signing key'),
  description: t('A new key signs all further tokens. Existing tokens stay valid until they expire.'),
  result: ({ kid }) => html`<${CopyField} label=${t('ID of the new key')} value=${kid} />`,
});

/** @param {{ tenant: Tenant }} props */
function ClaimsAndKey({ tenant }) {
  return html`
    <${Claims} claims=${tenant.settings.tokens.claims} owner=${{ operation: 'PATCH /tenant' }} />
    ${actionCard(t('Signing key'), [rotateKey])}`;
}

function SmsFailure() {
  return failureNotices(useFailures('sms'));
}

const TABS = [
  { name: 'methods', label: t('Methods'), sections: [METHODS, PASSWORDS, PASSKEYS] },
  { name: 'providers', label: t('Providers'), sections: [], Rest: Providers },
  {
    name: 'registration',
    label: t('Registration'),
    sections: [REGISTRATION, ACCOUNT, USERNAMES, DOMAINS, TERMS, SMS, SELF_SERVICE],
  },
  { name: 'security', label: t('MFA and protection'), sections: [MFA, DEVICES, LOCKOUT, BOTS, IMPERSONATION] },
  { name: 'tokens', label: t('Tokens'), sections: [TOKENS, ACCESS_KEYS], Rest: ClaimsAndKey },
].map(({ Rest, ...tab }) => ({
  ...tab,
  /** @param {{ tenant: Tenant }} props */
  component: ({ tenant }) => [
    tab.sections.includes(SMS) && html`<${SmsFailure} />`,
    tab.sections.map((section) => html`<${FormCard} action=${saveSection(tenant, section)} />`),
    Rest && html`<${Rest} tenant=${tenant} />`,
  ],
}));

/** @param {Tenant} tenant */
export function signInPlaces({ providers }) {
  return [
    ...TABS.flatMap(({ name, sections }) => sections.flatMap((section) => placesOf(section, { tab: name }))),
    ...providers.map(({ name }) => ({ label: name, section: t('Providers'), tab: 'providers' })),
    { label: TRUST_MFA.label, section: t('Providers'), tab: 'providers' },
    { label: t('Custom claims'), keywords: 'JWT template', tab: 'tokens' },
    { label: rotateKey.label, tab: 'tokens' },
  ];
}

/** @param {PageProps} props */
export function SignIn({ tenant, id: tab }) {
  const open = html`<${ExternalLink} href=${signInUrl(tenant)}>${t('Open sign-in page')}<//>`;
  return html`
    <${Page} title=${t('Sign-in')} lead=${t('The rules for signing up and signing in.')} actions=${open}>
      ${providerWarning(tenant)}
      ${idleWarning(tenant.settings.tokens)}
      ${tabs(TABS, { selected: tab, href: (tab) => link(`sign-in/${tab}`), props: { tenant } })}
    <//>`;
}

/**
 * The method `provider` and the list of providers work only together.
 * @param {Tenant} tenant
 */
function providerWarning({ providers, settings }) {
  const { methods } = settings.login;
  const text = providers.some(({ enabled }) => enabled)
    ? !methods.includes('provider') && t('Providers are off under "Methods", so users cannot sign in with them.')
    : String(methods) === 'provider' && t('Users cannot sign in: providers are the only method, and none is enabled.');
  return text && html`<${Notice} tone="warn">${text}<//>`;
}

/**
 * An application that only verifies signatures shows its activity by a refresh.
 * @param {Tenant['settings']['tokens']} tokens
 */
function idleWarning({ idleTtl, accessTtl }) {
  const text = t(
    'Make the lifetime of access tokens shorter than the idle timeout, or active users may be signed out.',
  );
  return accessTtl >= (idleTtl ?? Infinity) && html`<${Notice} tone="warn">${text}<//>`;
}

/** @typedef {Tenant['providers'][number]} Provider */

const SOURCES = { cluster: t('From the cluster configuration'), tenant: t('Set by this tenant') };

/** Providers that need no issuer, and that the API lists only after their configuration. */
const BUILT_IN = ['apple', 'discord', 'facebook', 'gitlab', 'linkedin', 'slack', 'spotify', 'twitch', 'x'];

/** @param {string} url */
function callbackField(url) {
  const hint = t('Register it with the provider, which then issues the client ID and the secret.');
  return html`<${CopyField} label=${t('Callback URL')} value=${url} hint=${hint} />`;
}

/**
 * Apple issues a key, and every other provider a secret.
 * @param {string | undefined} id
 * @param {'local' | `settings.oauth.${string}`} at
 * @param {boolean} isStored
 * @returns {FieldOf<'PATCH /tenant'>[]}
 */
function secretFields(id, at, isStored) {
  const isRequired = !isStored;
  const hint = isStored && t('Leave it empty to keep the stored secret.');
  if (id !== 'apple')
    return [{ name: `${at}.clientSecret`, label: t('Client secret'), type: 'password', isRequired, hint }];
  return [
    { name: `${at}.teamId`, label: t('Team ID'), isRequired, isHalf: true },
    { name: `${at}.keyId`, label: t('Key ID'), isRequired, isHalf: true },
    {
      name: `${at}.privateKey`,
      label: t('Private key'),
      type: 'textarea',
      isSecret: true,
      isRequired,
      hint: hint || t('The text of the .p8 file from Apple.'),
    },
  ];
}

/** @type {(providers: Provider[]) => FieldOf<'PATCH /tenant'>[]} */
const otherProvider = (providers) => [
  {
    name: 'local.id',
    sentAs: 'settings.oauth',
    taken: providers.map(({ id }) => id),
    label: t('Name'),
    placeholder: 'keycloak',
    hint: t('It becomes a part of the callback URL.'),
    isRequired: true,
  },
  { name: 'local.issuer', label: t('Issuer'), type: 'url', isRequired: true },
];

/**
 * @param {Tenant} tenant
 * @param {string} [builtIn] without one, the form asks for a name and an issuer
 */
function createProvider({ publicUrl, providers }, builtIn) {
  const idOf = (/** @type {Values} */ { local }) => builtIn ?? local?.id ?? 'NAME';
  return action({
    operation: 'PATCH /tenant',
    role: 'admin',
    label: builtIn ? providerName(builtIn) : 'OpenID Connect',
    submitLabel: t('Add provider'),
    icon: logoOf(builtIn ?? 'openid', 'globe'),
    fields: [
      ...(builtIn ? [] : otherProvider(providers)),
      {
        name: 'local.clientId',
        label: t('Client ID'),
        isRequired: true,
        before: (values) => callbackField(`${publicUrl}/auth/oauth/${idOf(values)}/callback`),
      },
      ...secretFields(builtIn, 'local', false),
      { name: 'local.trustMfa', ...TRUST_MFA },
    ],
    body: (values) => ({ settings: { oauth: { [idOf(values)]: { ...values.local, id: undefined, enabled: true } } } }),
    success: t('Provider saved.'),
  });
}

/**
 * @param {Tenant} tenant
 * @returns {Action}
 */
function addProvider(tenant) {
  const absent = BUILT_IN.filter((id) => !tenant.providers.some((provider) => provider.id === id));
  const actions = [...absent, undefined].map((id) => createProvider(tenant, id));
  return {
    ...createProvider(tenant),
    label: t('Add provider'),
    icon: 'plus',
    variants: [{ label: t('Provider'), actions }],
  };
}

/** @type {(tenant: Tenant, provider: Provider) => boolean} */
const hasSecret = ({ overrides }, { id, source }) =>
  source === 'cluster' ||
  ['clientSecret', 'privateKey'].some((name) => overrides.includes(`settings.oauth.${id}.${name}`));

/** @param {{ tenant: Tenant }} props */
function Providers({ tenant }) {
  const failures = useFailures('provider');
  const providers = tenant.providers.toSorted((first, second) => Number(second.enabled) - Number(first.enabled));
  const description = t('Register the callback URL with the provider, and enter the credentials that it issues.');
  return html`
    ${failureNotices(failures)}
    <${Card} title=${t('Providers')} description=${description} actions=${actionButton(addProvider(tenant))}>
      ${plainTable(providers, [
        {
          label: t('Provider'),
          cell: ({ id, name, source }) =>
            subject({ icon: logoOf(id, 'globe'), name, detail: source && SOURCES[source] }),
        },
        {
          label: t('Status'),
          cell(provider) {
            if (!provider.enabled) return status('neutral', t('Disabled'));
            // An export has no secrets, so each provider of a copy lacks its own.
            const isFailing = failures?.some(({ id }) => id === provider.id);
            if (!hasSecret(tenant, provider) && !isFailing) return status('warn', t('No secret'));
            return enabledStatus(failures, provider.id);
          },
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
function providerActions(tenant, provider) {
  const { id, name, enabled, source, callbackUrl } = provider;
  const { settings } = tenant;
  const question = () => lastMethodQuestion(tenant, { withoutProvider: id });
  const own = settings.oauth[id];
  // Another issuer does not inherit the trust.
  const isSameIssuer = (/** @type {Values} */ values) =>
    !own?.issuer || values.settings.oauth[id].issuer === own.issuer;
  const isCustom = (/** @type {Values} */ values) => Boolean(own?.issuer) && isSameIssuer(values);
  const configure = action({
    operation: 'PATCH /tenant',
    role: 'admin',
    label: enabled ? t('Edit') : t('Enable'),
    submitLabel: t('Save'),
    title: name,
    question: (values) => (values.settings.oauth[id].enabled ? undefined : question()),
    initial: { settings: { oauth: { [id]: { ...own, enabled: true } } } },
    body: (values) => ({ settings: { oauth: { [id]: { registration: null, ...values.settings.oauth[id] } } } }),
    fields: [
      {
        name: `settings.oauth.${id}.clientId`,
        label: t('Client ID'),
        isRequired: source !== 'cluster' && !own?.nativeClientIds.length,
        before: () => callbackField(callbackUrl),
      },
      ...secretFields(id, `settings.oauth.${id}`, hasSecret(tenant, provider)),
      { name: `settings.oauth.${id}.issuer`, label: t('Issuer'), type: 'url', isShown: () => Boolean(own?.issuer) },
      { name: `settings.oauth.${id}.enabled`, label: t('Offer it on the sign-in page'), type: 'checkbox' },
      {
        name: `settings.oauth.${id}.registration`,
        label: t('Who can sign up'),
        type: 'select',
        choices: [
          { value: '', label: t('As under "Registration"') },
          { value: 'open', label: t('Everybody') },
          { value: 'closed', label: t('Nobody') },
        ],
      },
      {
        name: `settings.oauth.${id}.scopes`,
        label: t('Further scopes'),
        type: 'lines',
        hint: t('One per line. Each login asks for them.'),
      },
      {
        name: `settings.oauth.${id}.storeTokens`,
        label: t('Store its tokens'),
        type: 'checkbox',
        hint: t(
          'Your backend can then call its API for a user. Turning this off, or changing the client ID or issuer, deletes the tokens.',
        ),
      },
      {
        name: `settings.oauth.${id}.nativeClientIds`,
        label: t('Client IDs of mobile apps'),
        type: 'lines',
        hint: t('One per line. These apps sign users in with the ID token from the dialog of the phone.'),
        isShown: () =>
          ['apple', 'google', 'microsoft'].includes(id) || Boolean(own?.issuer || own?.nativeClientIds.length),
      },
      { name: `settings.oauth.${id}.trustMfa`, ...TRUST_MFA, isShown: isSameIssuer },
      {
        name: `settings.oauth.${id}.trustEmail`,
        label: t('Trust email addresses without a verification status'),
        type: 'checkbox',
        hint: t('They count as verified. Turn this on only if its users cannot choose their address.'),
        isShown: isCustom,
      },
      {
        name: `settings.oauth.${id}.requireNonce`,
        label: t('Require a nonce in ID tokens'),
        type: 'checkbox',
        isShown: isCustom,
      },
      {
        name: `settings.oauth.${id}.trustedAudiences`,
        label: t('Further audiences of ID tokens'),
        type: 'lines',
        hint: t('One per line.'),
        isShown: isCustom,
      },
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
    question,
    body: () => ({ settings: { oauth: { [id]: null } } }),
    success: t('Removed {name}.', { name }),
  });
  return rowActions(configure, source === 'tenant' && remove);
}
