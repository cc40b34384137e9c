/**
 * Translation. The English text is the key of `locales/es.js`; a test finds missing and unused entries.
 * The language is fixed until the next load of the page, so modules may translate their constants.
 */

import { preference } from './preferences.js';

const wanted = [preference('language'), ...navigator.languages].map((tag) => tag.slice(0, 2));

export const language = wanted.find((tag) => tag === 'en' || tag === 'es') ?? 'en';

/** @type {Record<string, string>} */
const texts = language === 'es' ? (await import('../locales/es.js')).default : {};

/**
 * Translates a text. With `values`, it also replaces each `{name}`.
 * @param {string} text
 * @param {Record<string, string | number>} [values]
 */
export function t(text, values) {
  const translated = texts[text] ?? text;
  return values ? fill(translated, values).join('') : translated;
}

/**
 * Translates the singular or the plural, and replaces `{count}`.
 * @param {number} count
 * @param {string} one
 * @param {string} other
 */
export function plural(count, one, other) {
  return t(count === 1 ? one : other, { count: count.toLocaleString(language) });
}

/**
 * Replaces each `{name}` of a translated text by markup.
 * @param {string} text
 * @param {Record<string, Markup>} values
 */
export function fill(text, values) {
  return text.split(/{(\w+)}/).map((part, index) => (index % 2 ? values[part] : part));
}
