import type { SessionSource } from './source.js';

/** Returns the source for an application with a middleware. `moduleUrl` is the URL of its route `elements.js`. */
export function middlewareSource(moduleUrl: string): SessionSource {
  const urlOf = (route: string, query = {}) => new URL(`${route}?${new URLSearchParams(query)}`, moduleUrl);
  const send = async (method: string, url: URL) => {
    const response = await fetch(url, { method, redirect: 'manual' });
    if (response.ok || response.type === 'opaqueredirect') return response;
    throw Object.assign(new Error(`${url.pathname} responded with ${response.status}`), { status: response.status });
  };
  return {
    load: async () => (await send('GET', urlOf('session'))).json(),
    signIn: (query) => location.assign(urlOf('login', { ...query, returnTo: location.href })),
    // The server has rendered the page for the previous session.
    signOut: () => send('POST', urlOf('logout')).then(() => location.assign('/')),
    switch: (organizationId) => send('POST', urlOf('switch', { organizationId })).then(() => location.reload()),
  };
}
