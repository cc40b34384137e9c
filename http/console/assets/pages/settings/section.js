/** Forms for the settings of a tenant. */

import { action, t, valueAt } from '../../lib/index.js';

/** Settings whose defaults come from `cluster.toml`. */
const CONFIGURED =
  /^settings\.(tokens\.(accessTtl|sessionTtl|signingAlgorithm)|webauthn\.|mail\.from|organizations\.selfService)/;

/** @typedef {{ title: string, description?: string, fields: FieldOf<'PATCH /tenant'>[], showsDefaults?: boolean }} Section */

/**
 * Returns the action that saves a section. Its fields show their defaults and their sources.
 * @param {Tenant} tenant
 * @param {Section} section
 */
export function saveSection(tenant, { title, description, fields, showsDefaults = true }) {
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
    fields: fields.map((field) => ({
      isHalf: true,
      ...field,
      fallback: showsDefaults ? fallback(field.name) : undefined,
    })),
    success: t('Saved {name}.', { name: title }),
  });
}
