/** Keeps the input of forms across a new login, in the storage of this tab. Passwords and secrets are never stored. */

const KEY = 'janua.drafts';

/**
 * `edits` has the input by the name of its field. `attempt` identifies the last request for its retry.
 * @typedef {{ edits: Record<string, unknown>, attempt?: { key: string, input: string } }} Draft
 */

/** @type {Map<string, () => Draft>} */
const openForms = new Map();

/** @type {{ owner?: string, drafts?: Record<string, Draft> }} */
const stored = JSON.parse(sessionStorage.getItem(KEY) ?? '{}');

/**
 * Registers a form while it is shown, and ends its stored draft. Returns the function that removes the form.
 * @param {string} form
 * @param {() => Draft} read
 */
export function registerForm(form, read) {
  openForms.set(form, read);
  if (stored.drafts?.[form]) {
    delete stored.drafts[form];
    sessionStorage.setItem(KEY, JSON.stringify(stored));
  }
  return () => void openForms.delete(form);
}

/** @param {string | undefined} owner id of the administrator */
export function saveDrafts(owner) {
  if (!owner) return;
  const drafts = Object.fromEntries([...openForms].map(([form, read]) => [form, read()]));
  sessionStorage.setItem(KEY, JSON.stringify({ owner, drafts }));
}

/**
 * @param {string} form
 * @param {string | undefined} owner
 */
export function findDraft(form, owner) {
  return stored.owner === owner ? stored.drafts?.[form] : undefined;
}
