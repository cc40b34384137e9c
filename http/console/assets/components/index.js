/** The components that pages use. */

export * from './action.js';
export * from './chart.js';
export * from './display.js';
export * from './form.js';
export * from './icon.js';
export * from './layout.js';
export * from './overlays.js';
export * from './picker.js';
export * from './sessions.js';
export * from './states.js';
export * from './table.js';
