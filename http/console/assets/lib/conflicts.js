/**
 * Compares what a form has shown with what the server has now.
 *
 * Invariant: a form saves only over values that it has shown. Otherwise an administrator who adds one user to a list would
 * undo a colleague's removal of another.
 */

import { ApiError } from './api.js';
import { formatBytes, formatDuration } from './format.js';
import { t } from './i18n.js';
import { isSame, toInput, toValue } from './values.js';

/** @typedef {{ field: Field, input: any, original: any }} ShownField */

/**
 * Returns true if an action writes over stored values.
 * @param {Action} action
 */
export function replacesValues({ operation, current }) {
  return Boolean(current) || /^(PATCH|PUT) /.test(operation);
}

/**
 * Returns the input of a field as a text.
 * @param {Field} field
 * @param {any} input
 */
export function describeInput({ type, choices }, input) {
  if (type === 'checkbox') return input ? t('on') : t('off');
  if (type === 'seconds' && input !== '') return formatDuration(Number(input));
  if (type === 'bytes' && input !== '') return formatBytes(Number(input));
  if (Array.isArray(input)) {
    const chosen = choices?.filter(({ value }) => input.includes(value)) ?? [];
    return chosen.map(({ label }) => label).join(', ') || t('none');
  }
  return choices?.find(({ value }) => value === input)?.label ?? (input.replaceAll('\n', ', ') || t('none'));
}

/**
 * Applies the additions and removals of `own` to a list or an object that has changed meanwhile. Returns nothing for any
 * other value.
 * @type {(base: any, own: any, present: any) => unknown}
 */
function combine(base, own, present) {
  /** @type {(list: unknown[], item: unknown) => boolean} */
  const has = (list, item) => list.some((other) => isSame(other, item));
  if ([base, own, present].every(Array.isArray)) {
    const kept = present.filter((/** @type {unknown} */ item) => has(own, item) || !has(base, item));
    return [...kept, ...own.filter((/** @type {unknown} */ item) => !has(base, item) && !has(kept, item))];
  }
  if (![base, own, present].every((value) => value?.constructor === Object)) return undefined;
  const changed = Object.keys({ ...base, ...own }).filter((key) => !isSame(base[key], own[key]));
  const entries = Object.entries({ ...present, ...Object.fromEntries(changed.map((key) => [key, own[key]])) });
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}

/**
 * Finds the fields that somebody else has changed. Returns the error that marks them, and the input with which they continue.
 * @param {Record<string, unknown>} seen the stored value of each field that the administrator has seen, as its input
 * @param {ShownField[]} shown the fields with their present values
 * @param {Record<string, unknown>} edits
 */
export function findConflict(seen, shown, edits) {
  const combined = { ...edits };
  const details = [];
  for (const { field, input, original } of shown) {
    const { name } = field;
    if (!(name in seen) || isSame(seen[name], original)) continue;
    if (!(name in edits) || isSame(input, seen[name])) {
      delete combined[name];
      details.push({ field: name, message: t('Somebody else has changed this.') });
    } else if (!isSame(input, original)) {
      const both = combine(toValue(field, seen[name]), toValue(field, input), toValue(field, original));
      if (both) combined[name] = toInput(field, both);
      const message = both
        ? t('Somebody else has changed this. It now has their change and yours.')
        : t('Somebody else has changed this to: {value}', { value: describeInput(field, original) });
      details.push({ field: name, message });
    }
  }
  const rejection = { code: 'precondition_failed', message: '', details };
  return details.length > 0 ? { error: new ApiError(412, rejection), edits: combined } : undefined;
}

/**
 * Returns an error for the fields that were emptied and saved, and still have their values.
 * @param {ShownField[]} saved
 * @param {ShownField[]} shown the fields after the request
 */
export function findKeptValues(saved, shown) {
  const details = saved
    .filter(({ field, input, original }) => input === '' && original !== '' && !field.fallback)
    .filter(({ field, original }) => shown.some((now) => now.field.name === field.name && now.original === original))
    .map(({ field }) => ({ field: field.name, message: t('This cannot be empty, so it keeps its value.') }));
  const rejection = { code: 'value_kept', message: t('Not all changes were saved.'), details };
  return details.length > 0 ? new ApiError(400, rejection) : undefined;
}
