/** The usual kinds of OpenID clients. */

import { t } from '../../lib/i18n.js';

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

export const PRESETS = [WEB, SINGLE_PAGE, NATIVE, SERVICE];

/**
 * Returns the preset that is closest to a client. The server stores none.
 * @param {import('./list.js').Client} client
 */
export function presetOf({ authMethod, grantTypes, redirectUris }) {
  if (authMethod !== 'none') return grantTypes.includes('authorization_code') ? WEB : SERVICE;
  const usesDevice = grantTypes.some((type) => type.endsWith('device_code'));
  return usesDevice || redirectUris.some((uri) => !uri.startsWith('http')) ? NATIVE : SINGLE_PAGE;
}
