/** The answer to a user's request for their data. */

import { action, request, send, t, today } from '../../lib/index.js';

/**
 * Downloads the export of a user as one file, with all pages of its events.
 * @param {string} userId
 */
export function exportUser(userId) {
  const operation = 'GET /users/{userId}/export';
  const path = { userId };
  return action({
    operation,
    path,
    role: 'support',
    label: t('Export data'),
    icon: 'download',
    description: t('Downloads everything that is stored about the user, without secrets.'),
    async run() {
      let page = await send(request(operation, { path }));
      const { events } = page;
      while (page.next) {
        page = await send(request(operation, { path, query: { after: page.next } }));
        events.push(...page.events);
      }
      return new Blob([JSON.stringify({ ...page, events }, null, 2)]);
    },
    download: `${userId}-${today()}.json`,
    success: t('Data exported.'),
  });
}
