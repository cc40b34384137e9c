/** The states of data: loading, failed and empty. */

import {
  askForConfirmation,
  capitalize,
  formatDuration,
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
  resource_not_found: t('This item does not exist, or it was deleted.'),
  username_taken: t('Another account has this username.'),
  email_already_exists: t('An account with this email address already exists.'),
};

/** @type {Record<string, string>} Texts for the general messages of two codes. Their other messages name a cause. */
const GENERAL = {
  'Temporarily unavailable; try again': t('The cluster cannot answer at the moment.'),
  'Too many requests. Please try again later.': t('Too many requests.'),
};

/** The errors that a repeated request would receive again. */
const FINAL = new Set(['resource_not_found', 'outdated', 'value_kept', 'mail_not_configured']);

/**
 * The time until a request is accepted again, unless it is too short to matter.
 * @param {number | undefined} seconds
 */
function waitingTime(seconds = 0) {
  const rounded = seconds > 60 ? Math.ceil(seconds / 60) * 60 : seconds;
  return seconds > 1 && ` ${t('Try again in {time}.', { time: formatDuration(rounded) })}`;
}

/**
 * A failed request. `details` are those that no field shows.
 * @param {{ error: ApiError, message?: string, details?: ApiError['details'], onRetry: () => void }} props
 */
export function Failure({ error, message = error.message, details = error.details, onRetry }) {
  const hasEnded = error.status === 401;
  let remedy = { label: t('Try again'), run: onRetry };
  if (hasEnded) remedy = { label: t('Sign in again'), run: signIn };
  if (error.code === 'reauthentication_required')
    remedy = { label: t('Confirm identity'), run: async () => (await askForConfirmation()) && onRetry() };
  const button = html`<button type="button" class="plain small" onClick=${remedy.run}>${remedy.label}</button>`;
  const action = !FINAL.has(error.code) && button;
  const text = [MESSAGES[error.code] ?? GENERAL[message] ?? message, waitingTime(error.retryAfter)];
  return html`
    <div role="alert" class="failure">
      <${Notice} tone="bad" action=${action}>
        <p>${hasEnded ? t('You have been signed out. What you entered is still here.') : text}</p>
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
