/** The features that a tenant grants to organizations. */

import { t } from '../../lib/index.js';

/** @type {Choice[]} */
export const FEATURES = [
  { value: 'sso', label: t('Single sign-on') },
  { value: 'scim', label: t('Directory sync') },
  { value: 'webhooks', label: t('Webhooks') },
];
