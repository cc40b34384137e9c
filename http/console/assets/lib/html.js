/** The tag for markup. It creates Preact nodes, never HTML text, so values cannot inject elements. */

import htm from 'htm';
import { h } from 'preact';

export const html = htm.bind(h);
