/** Forms for the settings of a tenant. */

import { action, t, valueAt } from '../../lib/index.js';

/** Settings whose defaults come from `cluster.toml`. */
const CONFIGURED =
  /^settings\.(tokens\.(accessTtl|sessionTtl|signingAlgorithm)|webauthn\.(rp|origins)|mail\.from|organizations\.selfService)/;

/**
 * @typedef {object} Section
 * @property {string} title
 * @property {string} [description]
 * @property {Record<string, string>} [keywords] further words that find a field, by the end of its name
 * @property {FieldOf<'PATCH /tenant'>[]} fields
 * @property {boolean} [showsDefaults]
 * @property {(tenant: Tenant, values: Values) => string | undefined} [question] asked before the values are saved
 * @property {(tenant: Tenant) => Values} [local] the values of the `local.` fields
 * @property {(local: Values) => Values} [settingsOf] the settings for those values
 */

/**
 * Returns an entry of the search for each field. Its choices and its name in the API also find it.
 * @param {Section} section
 * @param {{ tab?: string, params?: Record<string, string> }} [address]
 * @returns {import('../index.js').Place[]}
 */
export function placesOf({ title, fields, keywords }, { tab, params } = {}) {
  return fields.map(({ name, label, choices = [] }) => ({
    label,
    section: title,
    keywords: [name, keywords?.[name.replace(/.*\./, '')], ...choices.map((choice) => choice.label)].join(' '),
    tab,
    params: { ...params, field: name },
  }));
}

/**
 * Returns the action that saves a section. Its fields show their defaults and their sources.
 * @param {Tenant} tenant
 * @param {Section} section
 */
export function saveSection(tenant, { title, description, fields, showsDefaults = true, local, settingsOf, question }) {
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
    question: (values) => question?.(tenant, values),
    current: { ...tenant, local: local?.(tenant) },
    body: settingsOf && ((values) => ({ settings: settingsOf({ ...local?.(tenant), ...values.local }) })),
    fields: fields.map((field) => ({
      isHalf: true,
      ...field,
      fallback: showsDefaults && field.name !== 'force' ? fallback(field.name) : undefined,
    })),
    success: t('Saved {name}.', { name: title }),
  });
}
