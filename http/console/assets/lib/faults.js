/** Translates an error of the API into the terms of a form: its inputs and their labels. */

import { capitalize } from './format.js';
import { t } from './i18n.js';

/** @import { ApiError } from './api.js' */

/** @type {Record<string, string>} The field that causes an error without details, by its code. */
const CAUSES = {
  domain_in_use: 'force',
  domain_taken: 'domain',
  email_already_exists: 'email',
  external_id_taken: 'externalId',
  name_taken: 'name',
  permission_already_exists: 'id',
  role_name_reserved: 'name',
  slug_taken: 'slug',
  username_taken: 'username',
};

/** @type {(path: string) => string} */
const lastName = (path) => path.replaceAll(/\[\d+\]/g, '').replace(/.*\./, '');

/**
 * Finds the field that has a value of the request, or the list that contains it. A `local.` field may be at any place.
 * @param {string} path
 * @param {Field[]} fields
 */
function fieldAt(path, fields) {
  const contains = (/** @type {string} */ name) => `${path}.`.replace('[', '.').startsWith(`${name}.`);
  return (
    fields.find(({ name }) => contains(name) || contains(name.replace(/^local\./, ''))) ??
    fields.find(({ name }) => name.startsWith('local.') && lastName(name) === lastName(path)) ??
    fields.find(({ sentAs }) => sentAs && contains(sentAs))
  );
}

/**
 * Replaces the names of the API in a text, such as `defaultRole`, by the labels of their fields.
 * @param {string} text
 * @param {Field[]} fields
 */
function withLabels(text, fields) {
  return text.replaceAll(/\b(?:[a-z]+\.)*[a-z]+[A-Z]\w*/g, (path) => {
    const label = fields.find(({ name }) => `.${name}`.endsWith(`.${path}`))?.label;
    return label ? `“${label}”` : path;
  });
}

/**
 * Returns the text of each invalid field by its name, and the message and details that stand below the form.
 * @param {ApiError | undefined} error
 * @param {Field[]} fields
 * @param {string} [item] the path of the list's item that the fields describe
 */
export function placeError(error, fields, item = '') {
  /** @type {Map<string, string>} */
  const faults = new Map();
  const details = [];
  // In a document, the path is the only way to find the value.
  const keepsPaths = fields.every(({ type }) => type === 'json' || type === 'checkbox');
  for (const detail of error?.details ?? []) {
    const path = detail.field?.replace(item, '') ?? '';
    const message = withLabels(detail.message ?? '', fields);
    const field = fieldAt(path, fields);
    const words = capitalize(lastName(path).replaceAll(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`));
    if (!field) details.push({ field: keepsPaths ? path : words, message });
    else if (!faults.has(field.name)) faults.set(field.name, message);
  }
  const cause = fields.find(({ name }) => lastName(name) === CAUSES[error?.code ?? '']);
  if (cause && !faults.has(cause.name)) faults.set(cause.name, '');
  const message =
    cause?.name === 'force'
      ? t('The following would stop working. To change the domain anyway, select “{label}”.', { label: cause.label })
      : withLabels(error?.message ?? '', fields);
  return { faults, details, message };
}
