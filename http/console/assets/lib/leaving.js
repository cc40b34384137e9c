/** Asks before input or a secret is lost. An element with `data-question` has something to lose. */

/**
 * Returns true if there is nothing to lose, or if the administrator accepts the loss.
 * @param {ParentNode | null} [scope] the part of the page that would disappear
 */
export function mayLeave(scope = document) {
  const question = scope?.querySelector('[data-question]')?.getAttribute('data-question');
  return !question || confirm(question);
}

/** @param {Event} event */
function askBeforeUnload(event) {
  if (document.querySelector('[data-question]')) event.preventDefault();
}

addEventListener('beforeunload', askBeforeUnload);

/**
 * Opens another document without a question.
 * @param {string} address
 */
export function leaveTo(address) {
  removeEventListener('beforeunload', askBeforeUnload);
  location.assign(address);
}
