/** Buttons that open the form of an action in a dialog. */

import { useEffect, useLayoutEffect, useState } from 'preact/hooks';

import {
  actionId,
  findDraft,
  html,
  mayLeave,
  navigate,
  obstacleOf,
  outage,
  session,
  Store,
  t,
  useStore,
} from '../lib/index.js';
import { Form } from './form.js';
import { Icon } from './icon.js';
import { Card } from './layout.js';
import { closeDialog, Dialog, showDialog, showToast } from './overlays.js';

/** @typedef {'primary' | 'plain' | 'plain small' | 'ghost small'} ButtonKind */

/**
 * A button that needs a role. Without it, the button stays focusable and names the reason.
 * @param {object} props
 * @param {Pick<Action, 'role' | 'obstacle' | 'label' | 'icon' | 'isDestructive'>} props.action
 * @param {ButtonKind} [props.kind]
 * @param {() => void} props.onClick
 */
export function GuardedButton({ action, kind = 'plain', onClick }) {
  useStore(outage);
  const obstacle = obstacleOf(action);
  return html`
    <button
      type="button"
      class="${kind} ${action.isDestructive ? 'danger' : ''}"
      aria-disabled=${Boolean(obstacle)}
      title=${obstacle}
      onClick=${obstacle ? () => showToast(obstacle, 'lock') : onClick}
    >
      ${action.icon && html`<${Icon} name=${action.icon} />`}${action.label}
    </button>`;
}

/**
 * @param {Action} action
 * @param {ButtonKind} [kind]
 */
export function actionButton(action, kind) {
  return html`<${ActionButton} key=${actionId(action)} action=${action} kind=${kind} />`;
}

/** @type {(action: Action) => Action[]} */
const formsOf = (action) => action.variants?.flatMap(({ actions }) => actions) ?? [action];

/** @type {(action: Action) => Action | undefined} */
const interrupted = (action) => formsOf(action).find((form) => findDraft(actionId(form), session.administrator?.id));

/** @param {{ action: Action, kind?: ButtonKind }} props */
function ActionButton({ action, kind }) {
  // An open dialog receives the values that arrive later, and learns if its row has disappeared.
  const [latest] = useState(() => new Store(action));
  useLayoutEffect(() => latest.set(action));
  useLayoutEffect(() => () => latest.set({ ...latest.value, isGone: true }), []);
  const open = () => showDialog(html`<${ActionDialog} latest=${latest} />`);
  // A dialog that a new login has interrupted opens again.
  useEffect(() => void (interrupted(action) && open()), []);
  return html`<${GuardedButton} action=${action} kind=${kind} onClick=${open} />`;
}

/**
 * The buttons of a table's row.
 * @param {(Action | false | undefined)[]} actions
 */
export function rowActions(...actions) {
  return html`<div class="actions">${actions.map((action) => action && actionButton(action, 'ghost small'))}</div>`;
}

/**
 * A card that lists actions with their effects. Destructive ones stand last.
 * @param {string} title
 * @param {(Action | false)[]} actions
 */
export function actionCard(title, actions) {
  const offered = actions.filter((action) => action !== false);
  return html`
    <${Card} title=${title} kind=${offered.every((action) => action.isDestructive) ? 'danger' : ''}>
      <ul class="list">
        ${offered.map(
          (action) => html`
            <li>
              <div class="grow">
                <p class="name">${action.label}</p>
                <p class="hint">${action.description} ${obstacleOf(action)}</p>
              </div>
              ${actionButton(action, 'plain small')}
            </li>`,
        )}
      </ul>
    <//>`;
}

/** @param {{ latest: Store<Action> }} props */
function ActionDialog({ latest }) {
  const action = useStore(latest);
  const [choice, choose] = useState(() => interrupted(action));
  // A form may remove itself from the choices, as that of a new provider does. It stays until the dialog closes.
  const offered = formsOf(action).find(({ label }) => label === choice?.label);
  const chosen = action.variants ? (offered ?? (choice && { ...choice, isGone: true })) : action;
  if (chosen) return html`<${FormDialog} action=${chosen} onCancel=${action.variants && (() => choose(undefined))} />`;

  /** @param {Action} variant */
  const offer = (variant) =>
    html`<button class="plain" onClick=${() => choose(variant)}><${Icon} name=${variant.icon} />${variant.label}</button>`;
  return html`
    <${Dialog} title=${action.label} description=${action.description}>
      <div class="stack">
        ${action.variants?.map(({ label, actions }) => html`<div class="variants"><h3>${label}</h3>${actions.map(offer)}</div>`)}
      </div>
    <//>`;
}

/** @param {{ action: Action, onCancel?: () => void }} props */
function FormDialog({ action, onCancel = closeDialog }) {
  const [outcome, setOutcome] = useState(/** @type {{ result: any, content: Markup } | undefined} */ (undefined));
  const [alternative, setAlternative] = useState(/** @type {Action | undefined} */ (undefined));
  if (alternative) return html`<${FormDialog} action=${alternative} onCancel=${onCancel} />`;

  /** @param {import('../lib/api.js').ApiError} error */
  const onFailure = (error) => setAlternative(action.alternative?.(error));

  /** @param {any} result */
  function finish(result) {
    closeDialog();
    if (action.next) navigate(action.next(result), { isForced: true });
  }

  /** @type {(result: any, values: Values) => void} */
  function onDone(result, values) {
    const content = action.result?.(result, values);
    if (content) setOutcome({ result, content });
    else finish(result);
  }

  const close = outcome ? () => finish(outcome.result) : closeDialog;
  return html`
    <${Dialog} title=${action.title ?? action.label} description=${!outcome && action.description} onClose=${close}>
      ${
        outcome
          ? html`
            <div class="stack" role="status">${outcome.content}</div>
            <footer><${DoneButton} onClick=${close} /></footer>`
          : html`<${Form} action=${action} onDone=${onDone} onFailure=${onFailure} onCancel=${onCancel} />`
      }
    <//>`;
}

/**
 * Closes a dialog that shows a result.
 * @param {{ onClick: () => void }} props
 */
export function DoneButton({ onClick }) {
  const close = (/** @type {{ currentTarget: Element }} */ event) =>
    mayLeave(event.currentTarget.closest('dialog')) && onClick();
  return html`<button ref=${focus} onClick=${close}>${t('Done')}</button>`;
}

/** @param {HTMLElement | null} element */
function focus(element) {
  element?.focus({ preventScroll: true });
}
