/** The components that pages use. */

export * from './action.js';
export * from './display.js';
export * from './form.js';
export * from './layout.js';
export * from './table.js';
