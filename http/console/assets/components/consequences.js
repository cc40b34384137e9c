/** The things that end with a change, above the button that makes it. */

import { html, plural, t } from '../lib/index.js';
import { Notice } from './display.js';

/** @type {(items: string[], sentence: (names: string) => string) => string | false} */
const listing = (items, sentence) => items.length > 0 && sentence(items.join(', '));

/** @param {Api.ChangePreview} preview */
function sentences({ demotions, scimTokens, setupLinks, ...preview }) {
  const demoted = demotions.map(({ name, before, after }) => `${name} (${before.join(', ')} → ${after.join(', ')})`);
  return [
    listing(preview.organizations, (names) => t('These organizations are deleted: {names}.', { names })),
    listing(demoted, (names) => t('These members lose rights: {names}.', { names })),
    listing(preview.atNextLogin, (names) =>
      t('These members lose rights at their next single sign-on, unless their groups give them: {names}.', { names }),
    ),
    listing(preview.accessKeys, (names) => t('These access keys stop working: {names}.', { names })),
    listing(preview.invitations, (names) => t('These invitations are revoked: {names}.', { names })),
    scimTokens > 0 && plural(scimTokens, '{count} SCIM token stops working.', '{count} SCIM tokens stop working.'),
    setupLinks > 0 && plural(setupLinks, '{count} setup link stops working.', '{count} setup links stop working.'),
    preview.endsEmailChange && t('The pending change of the email address ends.'),
    preview.hasMore && t('The change may affect more than this list shows.'),
  ].filter((sentence) => sentence !== false);
}

/** @param {{ preview: import('../lib/previews.js').Preview }} props */
export function Consequences({ preview: { data, error } }) {
  const lines = data ? sentences(data) : error && [t('The preview has failed: {reason}', { reason: error.message })];
  if (!lines?.length) return null;
  return html`
    <div class="consequences" role="alert"><${Notice} tone="warn">${lines.map((line) => html`<p>${line}</p>`)}<//></div>`;
}
