/** The stylesheets and the stable names in the guide for branding. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { serve } from './server.mjs';
import { ROOT } from './texts.mjs';

const GUIDE = readFileSync(join(ROOT, 'docs/guides/branding.md'), 'utf8');

/** The CSS of each example, by its name. */
export const LOOKS = Object.fromEntries([...GUIDE.matchAll(/### Example: (\w+).*?```css\n(.*?)```/gs)].map((match) => match.slice(1)));

/** Returns the names in the first column of the guide's tables that begin with a prefix. */
export function documentedNames(prefix) {
  return [...GUIDE.matchAll(/^\| `(.+?)` \|/gm)].map(([, name]) => name).filter((name) => name.startsWith(prefix));
}

/** Serves a stylesheet at an origin of its own, and returns its URL. `requested` receives each path. */
export async function serveStylesheet(css, requested = []) {
  const origin = await serve((request, response) => {
    requested.push(request.url);
    response.writeHead(200, { 'Content-Type': 'text/css', 'Access-Control-Allow-Origin': '*' }).end(css);
  });
  return `${origin}/look.css`;
}
