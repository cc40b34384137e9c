/** Converts between the values of the API and the input of fields. */

import { ApiError } from './api.js';
import { t } from './i18n.js';

/**
 * `format` returns the input for a value, and `parse` the value for an input. An empty input is `null`.
 * @typedef {{ format: (value: any) => any, parse: (input: any) => unknown }} FieldType
 */

/** @type {FieldType} */
const text = { format: (value) => String(value ?? ''), parse: (input) => input.trim() || null };
/** @type {FieldType} */
const number = { format: text.format, parse: (input) => (input === '' ? null : Number(input)) };
/** @type {FieldType} */
const list = { format: (value) => value ?? [], parse: (input) => input };
/** @type {FieldType} */
const single = { format: (value) => (value ? [value] : []), parse: (input) => input[0] ?? null };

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
  bytes: number,
  password: { format: () => '', parse: (input) => input || null },
  /** The content of a chosen file, in Base64. */
  image: { format: () => '', parse: (input) => input || null },
  checkbox: { format: Boolean, parse: Boolean },
  /** Any number of `choices`. */
  checks: list,
  /** Ids of any number of the tenant's groups, users or organizations. */
  groups: list,
  users: list,
  organizations: list,
  /** An object whose keys are typed, and whose values are `choices`. */
  mapping: {
    format: (value) => Object.entries(value ?? {}),
    parse: (/** @type {[string, string][]} */ input) =>
      Object.fromEntries(input.map(([key, value]) => [key.trim(), value]).filter(([key]) => key)),
  },
  /** A list with one item on each line. */
  lines: {
    format: (value) => (value ?? []).join('\n'),
    parse: (/** @type {string} */ input) => input.split('\n').flatMap((line) => line.trim() || []),
  },
  /** A list of PEM blocks. */
  pem: {
    format: (value) => (value ?? []).join('\n'),
    parse: (/** @type {string} */ input) => input.split(/(?=-----BEGIN)/).flatMap((block) => block.trim() || []),
  },
  json: {
    format: (value) => (value ? JSON.stringify(value, null, 2) : ''),
    parse: (input) => (input.trim() ? JSON.parse(input) : null),
  },
  time: { format: toLocalTime, parse: (input) => (input ? new Date(input).toISOString() : null) },
};

/** @type {(field: Field) => FieldType} */
const typeOf = ({ type = 'text', isSingle }) => (isSingle ? single : FIELD_TYPES[type]);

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
  return typeOf(field).format(value);
}

/**
 * Returns the value that an input stands for.
 * @param {Field} field
 * @param {unknown} input
 */
export function toValue(field, input) {
  return typeOf(field).parse(input);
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
    shown.push({ field, input, original });
    try {
      const value = toValue(field, input);
      if (field.taken?.includes(String(value)))
        invalid.push({ field: field.name, message: t('This name is in use. Choose another one.') });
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
