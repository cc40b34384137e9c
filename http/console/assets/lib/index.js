/** The functions that pages and components use. */

export * from './actions.js';
export * from './api.js';
export * from './confirmation.js';
export * from './conflicts.js';
export * from './drafts.js';
export * from './faults.js';
export * from './format.js';
export * from './health.js';
export * from './html.js';
export * from './i18n.js';
export * from './leaving.js';
export * from './managed.js';
export * from './preferences.js';
export * from './previews.js';
export * from './query.js';
export * from './recovery-key.js';
export * from './router.js';
export * from './session.js';
export * from './store.js';
export * from './values.js';
