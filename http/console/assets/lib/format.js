/** Numbers, times and names as text in the reader's language. */

import { language, t } from './i18n.js';

/** @type {[Intl.RelativeTimeFormatUnit, number][]} */
const SECONDS_BY_UNIT = [
  ['year', 31_536_000],
  ['month', 2_592_000],
  ['day', 86_400],
  ['hour', 3600],
  ['minute', 60],
  ['second', 1],
];

/** Each unit is 1024 times the one before it. */
export const BYTE_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];

const relative = new Intl.RelativeTimeFormat(language);
const exact = new Intl.DateTimeFormat(language, { dateStyle: 'medium', timeStyle: 'long' });

/** @param {number} value */
export function formatNumber(value) {
  return value.toLocaleString(language, { maximumFractionDigits: 1 });
}

/** @param {number} bytes */
export function formatBytes(bytes) {
  const power = Math.min(Math.max(Math.floor(Math.log2(bytes) / 10), 0), BYTE_UNITS.length - 1);
  return `${formatNumber(bytes / 1024 ** power)} ${BYTE_UNITS[power]}`;
}

/**
 * Returns a duration in the largest unit that divides it, up to days.
 * @param {number} seconds
 */
export function formatDuration(seconds) {
  const divisor = SECONDS_BY_UNIT.slice(2).find(([, size]) => seconds >= size && seconds % size === 0);
  const [unit, size] = divisor ?? ['second', 1];
  return (seconds / size).toLocaleString(language, { style: 'unit', unit, unitDisplay: 'long' });
}

/** @param {string | number} time */
export function formatRelative(time) {
  const seconds = (new Date(time).getTime() - Date.now()) / 1000;
  if (Math.abs(seconds) < 5) return t('just now');
  const [unit, size] = SECONDS_BY_UNIT.find(([, size]) => Math.abs(seconds) >= size) ?? ['second', 1];
  return relative.format(Math.round(seconds / size), unit);
}

/** @param {string | number} time */
export function formatExact(time) {
  return exact.format(new Date(time));
}

/** @param {string[]} items */
export function formatList(items) {
  return new Intl.ListFormat(language).format(items);
}

/** @param {{ firstName: string | null, lastName: string | null }} person */
export function fullName({ firstName, lastName }) {
  return [firstName, lastName].filter(Boolean).join(' ');
}

/** @param {{ email?: string | null, username?: string | null }} user */
export function loginName({ email, username }) {
  return email ?? username ?? '';
}

/** The first match counts, because most browsers also name Chrome or Safari. On iOS, they have other marks. */
const BROWSERS = {
  Edg: 'Edge',
  OPR: 'Opera',
  'OPT/': 'Opera',
  OPiOS: 'Opera',
  SamsungBrowser: 'Samsung Internet',
  DuckDuckGo: 'DuckDuckGo',
  'Ddg/': 'DuckDuckGo',
  'GSA/': 'Google',
  Firefox: 'Firefox',
  FxiOS: 'Firefox',
  CriOS: 'Chrome',
  Chrome: 'Chrome',
  Safari: 'Safari',
};
const SYSTEMS = { iPhone: 'iOS', iPad: 'iPadOS', Android: 'Android', Windows: 'Windows', Mac: 'macOS', Linux: 'Linux' };

/** @param {string | null} userAgent */
export function deviceName(userAgent) {
  if (!userAgent) return t('Unknown device');
  const [browser, system] = [BROWSERS, SYSTEMS].map(
    (names) => Object.entries(names).find(([token]) => userAgent.includes(token))?.[1],
  );
  return browser && system ? t('{browser} on {system}', { browser, system }) : userAgent;
}

/** @type {Record<string, string>} */
const PROVIDERS = { github: 'GitHub', gitlab: 'GitLab', linkedin: 'LinkedIn' };

/** @param {string} id */
export function providerName(id) {
  if (id.startsWith('conn_')) return t('Single sign-on');
  return Object.hasOwn(PROVIDERS, id) ? String(PROVIDERS[id]) : capitalize(id);
}

/** @param {string} text */
export function capitalize(text) {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/**
 * Returns true if a text contains each word of a search, in any case and without accents.
 * @param {string} text
 */
export function containsWords(text, search = '') {
  const [plain = '', words = ''] = [text, search].map((one) =>
    one.normalize('NFD').replace(/\p{M}/gu, '').toLowerCase(),
  );
  return words.split(' ').every((word) => plain.includes(word));
}

/** Returns the date for the name of a file. */
export function today() {
  return new Date().toISOString().slice(0, 10);
}

/** @param {string} text */
export function decodeBase64Url(text) {
  return Uint8Array.from(atob(text.replaceAll('-', '+').replaceAll('_', '/')), (character) => character.charCodeAt(0));
}

/** @param {ArrayBuffer} bytes */
export function encodeBase64Url(bytes) {
  const text = btoa(String.fromCharCode(...new Uint8Array(bytes)));
  return text.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}
