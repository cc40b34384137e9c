/** The files of the console, and the texts that they translate. */

import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

export const ROOT = new URL('../../../', import.meta.url).pathname;
export const ASSETS = join(ROOT, 'http/console/assets');

const LITERAL = /'((?:[^'\\]|\\.)*)'/.source;
const TRANSLATED = new RegExp(`\\bt\\(\\s*${LITERAL}|\\bplural\\([^']*?,\\s*${LITERAL},\\s*${LITERAL}`, 'g');

/** Returns the paths of all files, relative to `ASSETS`. */
export function files() {
  return readdirSync(ASSETS, { recursive: true })
    .filter((path) => statSync(join(ASSETS, path)).isFile())
    .sort();
}

export function read(path) {
  return readFileSync(join(ASSETS, path), 'utf8');
}

/** Returns the arguments of all calls of `t` and `plural`. */
export function englishTexts() {
  const sources = files().filter((path) => path.endsWith('.js') && !/^(vendor|locales)\//.test(path));
  const calls = sources.flatMap((path) => [...read(path).matchAll(TRANSLATED)]);
  return [...new Set(calls.flatMap((call) => call.slice(1).filter(Boolean)))];
}
