/** Actions on several users. Each user is one request, so one rejection does not stop the others. */

import { actionButton, Notice, plainTable } from '../../components/index.js';
import { ApiError, html, loginName, plural, requestOf, send, t } from '../../lib/index.js';

/** @typedef {{ user: Api.ManagedUser, error: ApiError }} Rejection */

/** Statuses that concern one user. Any other failure ends the action, and "Try again" continues it. */
const OF_ONE_USER = [400, 404, 409];

/** @type {Column<Rejection>[]} */
const REJECTION_COLUMNS = [
  { label: t('User'), cell: ({ user }) => loginName(user) },
  { label: t('Problem'), cell: ({ error }) => error.message },
];

/**
 * Repeats an action for each user.
 * @param {Api.ManagedUser[]} users
 * @param {Omit<Action, 'description'> & { description: string }} single
 * @returns {Action}
 */
function forEach(users, single) {
  /** @type {(user: Api.ManagedUser | undefined, values: Values) => Values} */
  const pathOf = (user, values) => ({ userId: user?.id, groupId: values.local?.group ?? 'ID' });
  return {
    ...single,
    title: `${single.label}: ${plural(users.length, '{count} user', '{count} users')}`,
    pathOf: (values) => pathOf(users[0], values),
    body: () => /** @type {never} */ (undefined),
    async run(values, key) {
      /** @type {Rejection[]} */
      const rejections = [];
      for (const user of users) {
        const request = requestOf({ ...single, fields: undefined, path: pathOf(user, values) }, values);
        await send(request, { idempotencyKey: `${key}-${user.id}` }).catch((error) => {
          if (!(error instanceof ApiError) || !OF_ONE_USER.includes(error.status)) throw error;
          rejections.push({ user, error });
        });
      }
      return rejections;
    },
    success: (/** @type {Values} */ rejections) =>
      plural(users.length - rejections.length, 'Done for {count} user.', 'Done for {count} users.'),
    result: (/** @type {Values} */ rejections) =>
      rejections.length > 0 &&
      html`<${Notice} tone="bad">${t('These users were not changed.')}<//>${plainTable(rejections, REJECTION_COLUMNS)}`,
  };
}

/**
 * The buttons for the selected users. An action includes only the users to whom it applies.
 * @param {Api.ManagedUser[]} users
 */
export function selectionActions(users) {
  /** @type {(included: Api.ManagedUser[], single: Parameters<typeof forEach>[1]) => Markup} */
  const button = (included, single) => included.length > 0 && actionButton(forEach(included, single), 'plain small');
  const withStatus = (/** @type {string[]} */ ...statuses) => users.filter(({ status }) => statuses.includes(status));
  return [
    button(users, {
      operation: 'PUT /groups/{groupId}/members/{userId}',
      role: 'admin',
      label: t('Add to group'),
      description: t('The users receive the access that the group grants.'),
      fields: [{ name: 'local.group', label: t('Group'), type: 'groups', isSingle: true, isRequired: true }],
    }),
    button(withStatus('pending'), {
      operation: 'POST /users/{userId}/reactivate',
      role: 'support',
      label: t('Approve'),
      description: t('The users can then sign in.'),
    }),
    button(withStatus('suspended'), {
      operation: 'POST /users/{userId}/reactivate',
      role: 'support',
      label: t('Reactivate'),
      description: t('The users can then sign in, even those whom a directory has deactivated.'),
    }),
    button(
      users.filter(({ lockedUntil }) => lockedUntil),
      {
        operation: 'POST /users/{userId}/unlock',
        role: 'support',
        label: t('Unlock'),
        description: t('Clears the users’ failed sign-in attempts.'),
      },
    ),
    button(withStatus('active', 'pending'), {
      operation: 'POST /users/{userId}/suspend',
      role: 'support',
      label: t('Suspend'),
      isDestructive: true,
      description: t('Ends their sessions, and blocks every login until you reactivate them.'),
    }),
    button(users, {
      operation: 'DELETE /users/{userId}',
      role: 'admin',
      label: t('Delete'),
      isDestructive: true,
      description: t('Permanently erases the accounts and their personal data.'),
      confirmation: plural(users.length, '{count} user', '{count} users'),
    }),
  ];
}
