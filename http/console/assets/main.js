/** Entry point of the console. */

import { render } from 'preact';

import { App } from './app.js';
import { applyScheme, html, language, watchHealth } from './lib/index.js';

document.documentElement.lang = language;
applyScheme();
watchHealth();
render(html`<${App} />`, /** @type {HTMLElement} */ (document.getElementById('app')));
