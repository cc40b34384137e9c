/** The states of data: loading, failed and empty. */

import {
  askForConfirmation,
  capitalize,
  html,
  managedReason,
  outage,
  refresh,
  signIn,
  t,
  useStore,
} from '../lib/index.js';
import { Id, Notice } from './display.js';
import { Icon } from './icon.js';

/** @import { ApiError } from '../lib/api.js' */

/** @type {Record<string, string>} Texts for frequent errors. Other errors show the message of the server. */
const MESSAGES = {
  validation_error: t('Some values are invalid.'),
  reauthentication_required: t('Confirm your identity to continue.'),
  precondition_failed: t('Somebody else has changed these settings. Check your input, and try again.'),
  service_unavailable: t('The cluster cannot answer at the moment.'),
  resource_not_found: t('This item does not exist, or it was deleted.'),
  username_taken: t('Another account has this username.'),
  email_already_exists: t('An account with this email address already exists.'),
  rate_limit_exceeded: t('Too many requests. Wait a moment.'),
};

/**
 * A failed request. `details` are those that no field shows.
 * @param {{ error: ApiError, details?: ApiError['details'], onRetry: () => void }} props
 */
export function Failure({ error, details = error.details, onRetry }) {
  const hasEnded = error.status === 401;
  let remedy = { label: t('Try again'), run: onRetry };
  if (hasEnded) remedy = { label: t('Sign in again'), run: signIn };
  if (error.code === 'reauthentication_required')
    remedy = { label: t('Confirm identity'), run: async () => (await askForConfirmation()) && onRetry() };
  const action = html`<button type="button" class="plain small" onClick=${remedy.run}>${remedy.label}</button>`;
  return html`
    <div role="alert" class="failure">
      <${Notice} tone="bad" action=${action}>
        <p>${hasEnded ? t('You have been signed out. What you entered is still here.') : (MESSAGES[error.code] ?? error.message)}</p>
        ${details.map(({ field, message = '' }) => html`<p>${field ? `${field}: ${message}` : capitalize(message)}</p>`)}
        ${error.requestId && html`<p class="hint">${t('Request ID')} <${Id} value=${error.requestId} /></p>`}
      <//>
    </div>`;
}

/**
 * The state of a query apart from its data: an error, placeholder rows, or nothing.
 * @param {{ query: Query<unknown> }} props
 */
export function Pending({ query: { request, data, error, wait } }) {
  const isOutage = useStore(outage);
  if (error) return !(data && isOutage) && html`<${Failure} error=${error} onRetry=${refresh} />`;
  if (data) return null;
  const name = `${request?.method} ${request?.path.split('?')[0]}`;
  return html`
    <div class="pending" role="status" aria-busy=${wait !== 'stalled'}>
      ${wait === 'stalled' && html`<p class="hint">${t('Still waiting for {request}…', { request: name })}</p>`}
      ${wait && html`<span class="unseen">${t('Loading…')}</span>`}
      ${wait && [1, 2, 3].map(() => html`<div class="placeholder"></div>`)}
    </div>`;
}

/**
 * Shows the data of a query, or the reason for its absence.
 * @template Result
 * @param {Query<Result>} query
 * @param {(data: Result) => Markup} render
 */
export function loaded(query, render) {
  const reason = managedReason(/** @type {Values} */ (query.data)?.managedBy);
  const notice = reason && html`<${Notice} tone="neutral">${reason}<//>`;
  return html`<${Pending} query=${query} />${notice}${query.data && render(query.data)}`;
}

/** @param {{ icon: IconName, text: string, children?: Markup }} props */
export function Empty({ icon, text, children }) {
  return html`<div class="empty"><span class="tile"><${Icon} name=${icon} /></span><p>${text}</p>${children}</div>`;
}
