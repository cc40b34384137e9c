/** Hooks: the endpoints that decide about registrations, logins and passwords. */

import { actionButton, Card, facts, Id, loaded, managedTag, Page, Secret, status } from '../components/index.js';
import { action, html, request, t, useQuery } from '../lib/index.js';
import { enabledStatus, failureNotices, useFailures } from './failures.js';

/** @type {[string, string, string][]} */
const POINTS = [
  ['registration', t('Registration'), t('Allow or deny a new account, and set its app metadata.')],
  ['login', t('Sign-in'), t('Allow or deny a sign-in after all its factors.')],
  ['password', t('Password migration'), t('Let your former server check the password when a user first signs in.')],
];

const DECISIONS = { deny: t('Deny'), allow: t('Allow') };

export function Hooks() {
  const query = useQuery(request('GET /hooks', {}));
  const failures = useFailures('hook');
  return html`
    <${Page} title=${t('Hooks')} lead=${t('Signed requests that let your backend decide.')}>
      ${failureNotices(failures)}
      ${loaded(query, ({ hooks }) =>
        POINTS.map(([point, title, description]) => {
          const hook = hooks.find((hook) => hook.point === point);
          const buttons = [save(point, title, hook), ...(hook ? actionsOf(hook) : [])].map((one) =>
            actionButton(one, 'plain small'),
          );
          return html`<${Card} title=${title} description=${description} actions=${buttons}>${hook && [summary(hook, failures), managedTag(hook)]}<//>`;
        }),
      )}
    <//>`;
}

/** @type {(hook: Api.Hook, failures: Api.TenantFailure[] | undefined) => Markup} */
function summary({ point, url, enabled, timeoutMs, onFailure }, failures) {
  return facts([
    [t('Endpoint'), html`<${Id} value=${url} />`],
    [t('Status'), enabled ? enabledStatus(failures, point) : status('neutral', t('Disabled'), 'ban')],
    [t('Timeout'), `${timeoutMs} ms`],
    [t('If the call fails'), DECISIONS[onFailure]],
  ]);
}

/** @param {Api.Hook} hook */
function showSecret({ secret }) {
  return html`<${Secret} label=${t('Signing secret')} value=${secret} />`;
}

/**
 * @param {string} point
 * @param {string} title
 * @param {Api.Hook} [hook]
 */
function save(point, title, hook) {
  return action({
    operation: 'PUT /hooks/{point}',
    path: { point },
    role: 'admin',
    label: hook ? t('Edit') : t('Add hook'),
    submitLabel: t('Save'),
    title,
    initial: hook ?? { timeoutMs: 2000, onFailure: 'deny', enabled: false },
    fields: [
      { name: 'url', label: t('Endpoint URL'), type: 'url', isRequired: true },
      { name: 'timeoutMs', label: t('Timeout'), type: 'number', unit: 'ms', isHalf: true },
      {
        name: 'onFailure',
        label: t('If the call fails'),
        type: 'select',
        isHalf: true,
        choices: Object.entries(DECISIONS).map(([value, label]) => ({ value, label })),
        isShown: () => point !== 'password',
      },
      { name: 'enabled', label: t('Enabled'), type: 'checkbox', hint: t('Enable the hook after a successful test.') },
    ],
    body: (values) => ({ enabled: false, ...values }),
    success: t('Hook saved.'),
    result: hook ? undefined : showSecret,
  });
}

/** @param {Api.Hook} hook */
function actionsOf({ point, url, timeoutMs, onFailure, enabled }) {
  const path = { point };
  const description = t('Janua no longer calls your backend at this point.');
  const disable = action({
    operation: 'PUT /hooks/{point}',
    path,
    role: 'admin',
    label: t('Disable'),
    isDestructive: true,
    worksWhenManaged: true,
    description,
    body: () => ({ url, timeoutMs, onFailure, enabled: false }),
    success: t('Hook saved.'),
  });
  return [
    action({
      operation: 'POST /hooks/{point}/test',
      path,
      role: 'admin',
      label: t('Send test'),
      isImmediate: true,
      result: ({ decision, message, durationMs }) => html`
        <div>${decision ? status('good', DECISIONS[decision]) : status('bad', t('Failed'))} ${durationMs} ms</div>
        <p>${message}</p>`,
    }),
    action({
      operation: 'POST /hooks/{point}/rotate-secret',
      path,
      role: 'admin',
      label: t('Rotate secret'),
      description: t('Creates a new secret. The current one stays valid for 24 hours.'),
      result: showSecret,
    }),
    ...(enabled ? [disable] : []),
    action({
      operation: 'DELETE /hooks/{point}',
      path,
      role: 'admin',
      label: t('Delete'),
      isDestructive: true,
      description,
      success: t('Hook deleted.'),
    }),
  ];
}
