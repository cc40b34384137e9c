/** Choices that stay in this browser. An empty value follows the system. */

/** @typedef {'language' | 'scheme' | `checklist.${string}`} Preference */

/** @param {Preference} name */
export function preference(name) {
  return localStorage.getItem(`janua.${name}`) ?? '';
}

/**
 * @param {Preference} name
 * @param {string} value
 */
export function setPreference(name, value) {
  localStorage.setItem(`janua.${name}`, value);
}

export function applyScheme() {
  document.documentElement.dataset.scheme = preference('scheme');
}
