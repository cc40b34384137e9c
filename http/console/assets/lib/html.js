/** Templates, and general hooks. */

import htm from 'htm';
import { h } from 'preact';
import { useEffect, useLayoutEffect, useState } from 'preact/hooks';

export const html = htm.bind(h);

const TYPING_PAUSE_MS = 250;

/**
 * Returns the value of a store, and renders the component again when it changes.
 * @template T
 * @param {import('./store.js').Store<T>} store
 */
export function useStore(store) {
  const [, setValue] = useState(store.value);
  useLayoutEffect(() => {
    setValue(store.value);
    return store.subscribe(() => setValue(store.value));
  }, [store]);
  return store.value;
}

/**
 * Returns a text once it has stopped changing.
 * @param {string} text
 */
export function useDebounced(text) {
  const [settled, setSettled] = useState(text);
  useEffect(() => {
    const timer = setTimeout(setSettled, TYPING_PAUSE_MS, text);
    return () => clearTimeout(timer);
  }, [text]);
  return settled;
}
