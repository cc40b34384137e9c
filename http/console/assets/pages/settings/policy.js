/** The sections of the login policy: methods, second factors, registration and protection. */

import { t } from '../../lib/index.js';

/** @import { Section } from './section.js' */

/**
 * Returns a question if a change ends the last login method that works.
 * @param {Tenant} tenant
 * @param {{ methods?: string[], withoutProvider?: string }} change
 */
export function lastMethodQuestion({ settings, providers, mailServer }, change) {
  /** @param {typeof change} state */
  const hasLogin = ({ methods = settings.login.methods, withoutProvider }) =>
    methods.some((method) => {
      if (method === 'provider') return providers.some(({ id, enabled }) => enabled && id !== withoutProvider);
      return mailServer !== 'none' || (method !== 'magicLink' && method !== 'emailCode');
    });
  return hasLogin({}) && !hasLogin(change)
    ? t('This turns off the last login method that works. Most users can then no longer sign in. Continue?')
    : undefined;
}

/** @type {Section} */
export const METHODS = {
  question: (tenant, { settings }) => lastMethodQuestion(tenant, { methods: settings.login.methods }),
  title: t('Login methods'),
  description: t('These settings do not turn off invitations, or the single sign-on of an organization.'),
  fields: [
    {
      name: 'settings.login.methods',
      label: t('Users can sign in with'),
      type: 'checks',
      isHalf: false,
      choices: [
        { value: 'password', label: t('Password'), icon: 'lock', hint: t('With an optional reset by email.') },
        { value: 'magicLink', label: t('Magic link'), icon: 'link', hint: t('Signs the user in once.') },
        { value: 'emailCode', label: t('Email code'), icon: 'mail', hint: t('Eight digits, for any device.') },
        { value: 'passkey', label: t('Passkey'), icon: 'key', hint: t('Fingerprint, face or security key.') },
        { value: 'provider', label: t('Providers'), icon: 'globe', hint: t('Those that you enable, such as Google.') },
      ],
    },
  ],
};

/** @type {Section} */
export const MFA = {
  title: t('Multi-factor authentication (MFA)'),
  keywords: { mfa: '2FA two-factor TOTP' },
  description: t('A new rule also ends the sessions without a second factor, at their next refresh.'),
  fields: [
    {
      name: 'settings.login.mfa',
      label: t('Second factor'),
      type: 'radios',
      isHalf: false,
      choices: [
        { value: 'optional', label: t('Optional'), hint: t('Users decide for themselves.') },
        { value: 'required', label: t('Required for everyone'), hint: t('Users set one up at their next login.') },
      ],
    },
    {
      name: 'settings.login.mfaGroupIds',
      label: t('Required for these groups'),
      type: 'groups',
      isHalf: false,
      isShown: ({ settings }) => settings.login.mfa !== 'required',
    },
  ],
};

/** @type {Section} */
export const DEVICES = {
  title: t('Devices'),
  fields: [
    {
      name: 'settings.login.rememberMfaDays',
      label: t('Remember a device for'),
      type: 'number',
      unit: t('days'),
      hint: t('Users may skip the second factor there. 0 turns this off.'),
    },
    { name: 'settings.login.notifyNewDevice', label: t('Email users after a login on a new device'), type: 'checkbox' },
  ],
};

/** @type {Section} */
export const BOTS = {
  title: t('Bot protection'),
  description: t('Browsers solve a short, invisible puzzle before they sign up or request an email.'),
  fields: [
    {
      name: 'settings.botProtection',
      label: t('Proof of work'),
      type: 'radios',
      isHalf: false,
      choices: [
        { value: 'off', label: t('Never'), hint: t('Only rate limits apply.') },
        { value: 'adaptive', label: t('Adaptive'), hint: t('When there are more than 60 such requests a minute.') },
        { value: 'always', label: t('Always'), hint: t('For each such request.') },
      ],
    },
  ],
};

/** @type {Section} */
export const IMPERSONATION = {
  title: t('Impersonation'),
  description: t('Switching it off ends all impersonated sessions.'),
  fields: [{ name: 'settings.impersonation.enabled', label: t('Allow impersonation'), type: 'checkbox' }],
};

/** @type {Section} */
export const REGISTRATION = {
  title: t('Registration'),
  fields: [
    {
      name: 'settings.registration',
      label: t('Who can sign up'),
      type: 'radios',
      isHalf: false,
      choices: [
        { value: 'open', label: t('Everybody'), hint: t('New users can sign in at once.') },
        { value: 'approval', label: t('With approval'), hint: t('New users wait until you approve them.') },
        { value: 'invite', label: t('Invited people'), hint: t('Organizations invite their members.') },
        { value: 'closed', label: t('Nobody'), hint: t('You create or import all users.') },
      ],
    },
    { name: 'settings.requireVerifiedEmail', label: t('Require a verified email address'), type: 'checkbox' },
    { name: 'settings.magicLinkSignup', label: t('Allow sign-up by magic link or email code'), type: 'checkbox' },
    { name: 'settings.hideExistingAccounts', label: t('Hide whether an address has an account'), type: 'checkbox' },
    {
      name: 'settings.defaultGroupIds',
      label: t('Groups of new users'),
      type: 'groups',
      isHalf: false,
      hint: t('Does not apply to users who are imported, or added by an organization.'),
    },
  ],
};

/** @type {Section} */
export const ACCOUNT = {
  title: t('Changes by users'),
  description: t('You and your backend can always change or delete an account.'),
  fields: [
    {
      name: 'settings.account.editable',
      label: t('Users can change'),
      type: 'checks',
      isHalf: false,
      choices: [
        { value: 'email', label: t('Email address') },
        { value: 'name', label: t('Name') },
        { value: 'avatar', label: t('Picture') },
        { value: 'phoneNumber', label: t('Phone number') },
        { value: 'metadata', label: t('Metadata') },
      ],
    },
    { name: 'settings.account.deletion', label: t('Users can delete their account'), type: 'checkbox' },
  ],
};

/** @type {Section} */
export const USERNAMES = {
  title: t('Usernames'),
  description: t('Users sign in with their username or their email address.'),
  fields: [
    {
      name: 'settings.usernames.assignedBy',
      label: t('Who assigns usernames'),
      type: 'radios',
      isHalf: false,
      choices: [
        { value: 'servers', label: t('Only you'), hint: t('By the console, the API, an import or LDAP.') },
        {
          value: 'users',
          label: t('Users too'),
          hint: t('Users choose it once, at sign-up. Anyone can take any available name, even “admin”.'),
        },
      ],
    },
    { name: 'settings.usernames.emailOptional', label: t('Allow accounts without an email address'), type: 'checkbox' },
  ],
};

/** @type {Section} */
export const DOMAINS = {
  title: t('Email domains'),
  description: t('The rule applies to sign-ups and to changes of the email address.'),
  showsDefaults: false,
  fields: [
    {
      name: 'local.rule',
      label: t('Allowed email domains'),
      type: 'select',
      choices: [
        { value: 'any', label: t('All domains') },
        { value: 'allow', label: t('Only these domains') },
        { value: 'deny', label: t('All except these domains') },
      ],
    },
    {
      name: 'local.domains',
      label: t('Domains'),
      type: 'lines',
      placeholder: 'example.com',
      hint: t('One per line. Subdomains need their own line.'),
      isRequired: true,
      isShown: ({ local }) => local.rule !== 'any',
    },
  ],
  local({ settings }) {
    const [rule = 'any', domains] = Object.entries(settings.registrationDomains ?? {}).find(([, list]) => list) ?? [];
    return { rule, domains };
  },
  settingsOf: ({ rule, domains }) => ({
    registrationDomains: rule === 'any' ? null : { allow: null, deny: null, [rule]: domains },
  }),
};

/** @type {Section} */
export const TERMS = {
  title: t('Terms of service'),
  description: t('Each user accepts each version once, at the next login.'),
  fields: [
    { name: 'settings.terms.version', label: t('Version of the terms'), placeholder: '2027-01' },
    { name: 'settings.branding.termsUrl', label: t('Terms URL'), type: 'url', placeholder: 'https://' },
  ],
};

/**
 * The option `trustMfa` of a provider or connection.
 * @type {Omit<Field, 'name'>}
 */
export const TRUST_MFA = {
  label: t('Trust its MFA'),
  type: 'checkbox',
  hint: t(
    'Signing in with this provider satisfies your MFA rule. Turn this on only if the provider always requires a second factor.',
  ),
};
