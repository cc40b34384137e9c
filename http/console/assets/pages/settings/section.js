/** Forms for the settings of a tenant. */

import { action } from '../../lib/actions.js';
import { t } from '../../lib/i18n.js';
import { valueAt } from '../../lib/values.js';

/** Settings whose defaults come from `cluster.toml`. */
const CONFIGURED = /^settings\.(tokens\.(accessTtl|sessionTtl|signingAlgorithm)|webauthn\.|mail\.from)/;

/** @typedef {{ title: string, description?: string, fields: FieldOf<'PATCH /tenant'>[] }} Section */

/**
 * Returns the action that saves a section. Each field shows its default and its source.
 * @param {Tenant} tenant
 * @param {Section} section
 */
export function saveSection(tenant, { title, description, fields }) {
  /** @param {string} name */
  const fallback = (name) => ({
    value: valueAt({ settings: tenant.defaults }, name),
    source: CONFIGURED.test(name) ? t('From the cluster configuration') : t('Built in'),
    isReplaced: tenant.overrides.includes(name),
  });
  return action({
    operation: 'PATCH /tenant',
    role: 'admin',
    label: t('Save'),
    title,
    description,
    current: tenant,
    fields: fields.map((field) => ({ isHalf: true, ...field, fallback: fallback(field.name) })),
    success: t('Saved {name}.', { name: title }),
  });
}
