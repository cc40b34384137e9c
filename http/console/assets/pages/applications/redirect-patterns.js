/** The redirect URIs of an application whose former server has accepted wildcards. */

import { actionButton, Card, plainTable } from '../../components/index.js';
import { action, html, t } from '../../lib/index.js';

/** @param {{ client: import('./list.js').Client }} props */
export function RedirectPatterns({ client }) {
  const { redirectPatterns, allowedRedirectUris: allowed, refusedRedirectUris: refused = [] } = client;
  if (!redirectPatterns.length) return null;
  /** @param {string} uri */
  function toggle(uri) {
    const isAllowed = allowed.includes(uri);
    return action({
      operation: 'PATCH /clients/{clientId}',
      path: { clientId: client.id },
      role: 'admin',
      label: isAllowed ? t('Remove') : t('Allow'),
      title: uri,
      worksWhenManaged: true,
      body: () => ({ allowedRedirectUris: isAllowed ? allowed.filter((other) => other !== uri) : [...allowed, uri] }),
      success: t('Saved {name}.', { name: client.name }),
    });
  }
  /** @type {Column<string>[]} */
  const columns = [
    { label: 'URI', cell: (uri) => html`<code>${uri}</code>` },
    { label: t('Status'), cell: (uri) => (allowed.includes(uri) ? t('Allowed') : t('Refused, sent by a visitor')) },
    { label: t('Actions'), isActions: true, cell: (uri) => actionButton(toggle(uri)) },
  ];
  const uris = [...refused, ...allowed];
  return html`
    <${Card}
      title=${t('Redirect URIs')}
      description=${t('Janua accepts no wildcard, such as {pattern}. Open your application, then reload this page to see the URI that it sent. Any visitor can add to this list: allow only pages of your application that redirect nowhere else.', { pattern: redirectPatterns[0] ?? '' })}
    >
      ${uris.length ? plainTable(uris, columns) : null}
    <//>`;
}
