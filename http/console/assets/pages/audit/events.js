/** Events as a table of sentences. A row expands to its JSON. */

import { Json } from '../../components/copy.js';
import { none, status, time } from '../../components/display.js';
import { table } from '../../components/table.js';
import { html } from '../../lib/html.js';
import { t } from '../../lib/i18n.js';
import { actorOf, sentence } from './sentences.js';

/**
 * @param {Query<Output<'POST /audit/events'>>} query
 * @param {{ filters?: string[], cursor?: false }} options
 */
export function eventTable(query, options) {
  const names = query.data?.names ?? {};
  return table({
    ...options,
    query,
    rows: query.data?.events,
    columns: [
      {
        label: t('Event'),
        cell: (event) =>
          html`<p class="sentence">${sentence(event, names)} ${!event.verified && status('bad', t('Altered'))}</p>`,
      },
      { label: t('Actor'), cell: (event) => actorOf(event, names) ?? none() },
      { label: t('IP address'), cell: (event) => event.ipAddress ?? none() },
      { label: t('Time'), cell: (event) => time(event.timestamp) },
    ],
    details: { id: (event) => event.id, content: (event) => html`<${Json} value=${event} />` },
    empty: { icon: 'list', text: t('Nothing has happened yet.') },
  });
}
