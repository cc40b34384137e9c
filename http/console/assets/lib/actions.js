/** Actions: operations of the API, and the input of their forms. `types.d.ts` describes their members. */

import { ApiError, outage, request, send } from './api.js';
import { t } from './i18n.js';
import { route } from './router.js';
import { allows, requiresRole } from './session.js';

/**
 * Declares an action. The type checker compares its fields and results with the operation.
 * @template {Operation} O
 * @param {Action<O>} declaration
 * @returns {Action}
 */
export function action(declaration) {
  return /** @type {Action} */ (declaration);
}

/**
 * Returns a text that identifies an action across loads of the page.
 * @param {Action} action
 */
export function actionId({ operation, path, label, title }) {
  return JSON.stringify([route.value.tenant, operation, path, title ?? label]);
}

/**
 * Returns the reason for which an action is disabled, if there is one.
 * @param {Pick<Action, 'role' | 'obstacle'>} action
 */
export function obstacleOf({ role, obstacle }) {
  if (!allows(role)) return requiresRole(role);
  return outage.value ? t('Unavailable until the cluster recovers.') : obstacle;
}

/**
 * @param {Action} action
 * @param {Values} values
 */
export function requestOf({ operation, path, organization, fields, body }, values) {
  return request(operation, { path, query: undefined, organization, body: body ? body(values) : fields && values });
}

/**
 * Sends the request of an action, and saves the response if it is a download.
 * @param {Action} action
 * @param {Values} values
 * @param {string} idempotencyKey
 */
export async function perform(action, values, idempotencyKey) {
  const result = await send(requestOf(action, values), { idempotencyKey });
  if (action.download && result instanceof Blob) {
    const href = URL.createObjectURL(result);
    Object.assign(document.createElement('a'), { href, download: action.download }).click();
    setTimeout(URL.revokeObjectURL, 60_000, href);
  }
  return result;
}

/**
 * `format` returns the input for a value, and `parse` the value for an input. An empty input is `null`.
 * @typedef {{ format: (value: any) => any, parse: (input: any) => unknown }} FieldType
 */

/** @type {FieldType} */
const text = { format: (value) => String(value ?? ''), parse: (input) => input.trim() || null };
/** @type {FieldType} */
const number = { format: text.format, parse: (input) => (input === '' ? null : Number(input)) };

/** @satisfies {Record<string, FieldType>} */
export const FIELD_TYPES = {
  text,
  email: text,
  url: text,
  color: text,
  textarea: text,
  select: text,
  /** One of `choices`, each with its explanation. */
  radios: text,
  number,
  seconds: number,
  password: { format: () => '', parse: (input) => input || null },
  checkbox: { format: Boolean, parse: Boolean },
  /** Any number of `choices`. */
  checks: { format: (value) => value ?? [], parse: (input) => input },
  /** A list with one item on each line. */
  lines: {
    format: (value) => (value ?? []).join('\n'),
    parse: (/** @type {string} */ input) => input.split('\n').flatMap((line) => line.trim() || []),
  },
  json: {
    format: (value) => (value ? JSON.stringify(value, null, 2) : ''),
    parse: (input) => (input.trim() ? JSON.parse(input) : null),
  },
  time: { format: toLocalTime, parse: (input) => (input ? new Date(input).toISOString() : null) },
};

/**
 * Returns a time in the format of `<input type="datetime-local">`.
 * @param {string | number | null | undefined} time
 */
function toLocalTime(time) {
  const date = new Date(time || NaN);
  if (Number.isNaN(date.getTime())) return '';
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
}

/**
 * @param {Values} values
 * @param {string} path such as `settings.tokens.accessTtl`
 */
export function valueAt(values, path) {
  return path.split('.').reduce((parent, name) => parent?.[name], values);
}

/**
 * @param {Values} values
 * @param {string} path
 * @param {unknown} value
 */
function setValueAt(values, path, value) {
  const names = path.split('.');
  const last = String(names.pop());
  names.reduce((parent, name) => (parent[name] ??= {}), values)[last] = value;
}

/**
 * @param {unknown} first
 * @param {unknown} second
 */
export function isSame(first, second) {
  return JSON.stringify(first) === JSON.stringify(second);
}

/**
 * Returns the input that stands for a value.
 * @param {Field} field
 * @param {unknown} value
 */
export function toInput(field, value) {
  return FIELD_TYPES[field.type ?? 'text'].format(value);
}

/**
 * Reads a form.
 * @param {Action} action
 * @param {Record<string, unknown>} edits input of the fields that the administrator has touched
 */
export function readForm({ fields = [], initial, current }, edits) {
  /** @type {Values} The values of all fields. */
  const values = {};
  /** @type {Values} The values for the request. */
  const submitted = {};
  const shown = [];
  const invalid = [];
  for (const field of /** @type {Field[]} */ (fields)) {
    if (field.isShown && !field.isShown(values)) continue;
    const original = toInput(field, valueAt(current ?? initial, field.name));
    const input = edits[field.name] ?? original;
    shown.push({ field, input });
    try {
      const value = FIELD_TYPES[field.type ?? 'text'].parse(input);
      setValueAt(values, field.name, value);
      if (current ? isSame(input, original) : value === null) continue;
      // `null` restores the default of a setting, which then follows the configuration again.
      setValueAt(submitted, field.name, field.fallback && isSame(value, field.fallback.value) ? null : value);
    } catch {
      invalid.push({ field: field.name, message: t('Enter valid JSON.') });
    }
  }
  const rejection = { code: 'validation_error', message: '', details: invalid };
  return { shown, values, submitted, error: invalid.length ? new ApiError(400, rejection) : undefined };
}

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
