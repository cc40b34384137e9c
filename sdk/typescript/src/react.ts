'use client';

/** React components and hooks for an application that keeps its session in the browser. */
import { createContext, createElement, Fragment, type ReactElement, type ReactNode } from 'react';
import type { DetailedHTMLProps, HTMLAttributes } from 'react';
import { useContext, useEffect, useMemo, useState } from 'react';

import { claimsOf } from './claims.js';
import { type ClientOptions, JanuaClient } from './client.js';
import { clientSource } from './elements/client-source.js';
import { showSession } from './elements/index.js';
import { JanuaError } from './errors.js';
import type { Organization, Profile } from './generated/types.gen.js';
import { arrivalOf } from './login.js';
import { assertOnePermission } from './permissions.js';
import { absolute, CALLBACK_PATH } from './redirect.js';
import type { StoredSession } from './storage.js';
import type { AccessTokenClaims } from './tokens.js';

type ElementProps = DetailedHTMLProps<HTMLAttributes<HTMLElement>, HTMLElement>;

declare module 'react' {
  namespace JSX {
    interface IntrinsicElements {
      'janua-user-button': ElementProps;
      'janua-organization-switcher': ElementProps;
      'janua-signed-in': ElementProps & { permission?: string };
    }
  }
}

/** Delay before a failed request for the user or the organization is repeated. */
const RETRY_DELAY = 10_000;

/** The options of a client, or a client that the application has created. */
export type JanuaProviderProps = (ClientOptions | { client: JanuaClient }) & {
  /** Opens the page at which a login has started. By default the browser loads it; a router can do without that. */
  navigate?: (path: string) => void;
  /** The application's callback, for the logins that the elements start; `/auth/callback` by default. */
  redirectUri?: string;
  children?: ReactNode;
};

interface SessionState {
  isLoaded: boolean;
  session?: StoredSession;
  /** Failure of the login with which the browser has returned. */
  error?: Error;
}

interface Loaded<T> {
  value?: T;
  error?: Error;
}

interface State extends SessionState {
  client: JanuaClient;
  claims: Partial<AccessTokenClaims>;
  user: Loaded<Profile>;
  reload(): void;
  /** Number of calls of `reload`. */
  reloads: number;
}

const Context = createContext<State | undefined>(undefined);

/**
 * Provides the session to the hooks and to elements such as `<janua-user-button>`, and completes the login of
 * `signInWithRedirect`. On a page with `janua_organization`, it starts a login for that organization.
 * It reads its options once.
 */
export function JanuaProvider(props: JanuaProviderProps): ReactElement {
  const { children, navigate, redirectUri = CALLBACK_PATH, ...options } = props;
  const [client] = useState(() => ('client' in options ? options.client : new JanuaClient(options)));
  const [source] = useState(() => clientSource(client, redirectUri));
  const [state, setState] = useState<SessionState>({ isLoaded: false });
  const [reloads, setReloads] = useState(0);
  // The effects of a router run earlier, and may replace the URL. A server has no `location`.
  const [arrival] = useState(() => globalThis.location && arrivalOf(location.href));

  useEffect(() => {
    let unsubscribe: (() => void) | undefined;
    let isActive = true;
    const start = async (error?: Error) => {
      if (!isActive) return;
      unsubscribe = client.session.onChange((session) => setState({ isLoaded: true, session }));
      const session = await client.session.get();
      setState((known) => (known.isLoaded ? known : { isLoaded: true, session, error }));
    };
    Promise.resolve(arrival ? undefined : client.handleCallback()).then(
      (login) => {
        if (isActive && arrival) {
          history.replaceState(history.state, '', arrival.returnTo);
          return client.signInWithRedirect({ ...arrival, redirectUri }).catch(start);
        }
        const isElsewhere = login && login.returnTo !== location.pathname + location.search + location.hash;
        if (isActive && isElsewhere) (navigate ?? ((path) => location.replace(path)))(login.returnTo);
        return start();
      },
      (error) => {
        if (!(error instanceof JanuaError) || error.code !== 'invalid_state') return start(error);
        // An impersonation link sends a code without `state`. Anybody could send one, so a login of this browser follows.
        const { origin, pathname, searchParams } = new URL(location.href);
        const lacksState = origin + pathname === absolute(redirectUri) && !searchParams.get('state');
        if (isActive && lacksState) return client.signInWithRedirect({ redirectUri, returnTo: '/' });
        // A parameter `code` of an unknown login may belong to the application.
        return start();
      },
    );
    return () => {
      isActive = false;
      unsubscribe?.();
    };
  }, [client]);

  useEffect(() => {
    if (state.isLoaded) showSession(source);
  }, [source, state, reloads]);

  const claims = useMemo(() => (state.session ? claimsOf(state.session) : {}), [state.session]);
  const user = useLoaded(claims.sub, `${claims.jti} ${reloads}`, async () => (await source.check()).user);
  const value = useMemo(() => {
    const reload = () => {
      source.discardCheck();
      setReloads((count) => count + 1);
    };
    return { ...state, client, claims, user, reloads, reload };
  }, [state, client, source, claims, user, reloads]);
  return createElement(Context.Provider, { value }, children);
}

/** Returns the client, for example for `signInWithRedirect` and `auth.logout`. */
export function useJanua(): JanuaClient {
  return useProvider().client;
}

/** Returns the session with the unverified claims of its token. */
export function useSession() {
  const { client, isLoaded, session, claims, error } = useProvider();
  const getToken = useMemo(() => () => client.session.accessToken(), [client]);
  return {
    isLoaded,
    isSignedIn: Boolean(session),
    session,
    claims,
    error,
    /** Returns an access token for your own API, if a user is signed in. It refreshes a token that expires soon. */
    getToken,
  };
}

/** Returns the user. */
export function useUser() {
  const { isLoaded, session, user, reload } = useProvider();
  const hasResult = isLoaded && (!session || Boolean(user.value));
  return {
    isLoaded: hasResult,
    isSignedIn: Boolean(user.value),
    user: user.value,
    error: user.error,
    /** Requests the user and the organization again, for example after a change. A failure sets `error`. */
    reload,
  };
}

/** Returns the organization in which the session acts, and the user's roles there. */
export function useOrganization() {
  const { client, isLoaded, claims, reloads } = useProvider();
  const { sub, org, jti, roles = [] } = claims;
  const load = (signal: AbortSignal) => client.organizations.get(org!, { signal });
  const { value, error } = useLoaded<Organization>(org && `${sub} ${org}`, `${jti} ${reloads}`, load);
  const setActive = useMemo(() => (id: string) => client.organizations.switch(id).then(() => {}), [client]);
  return {
    isLoaded: isLoaded && (!org || Boolean(value)),
    organization: value,
    roles,
    error,
    /** Selects an organization by its id. It throws the errors of `organizations.switch`, such as `mfa_required`. */
    setActive,
  };
}

/**
 * True if the user has the permission, and `undefined` until that is known. A server must check it too.
 *
 * @throws TypeError for an empty permission, or a second argument.
 */
export function usePermission(permission: string): boolean | undefined {
  assertOnePermission(arguments);
  const { client, isLoaded, session, claims } = useProvider();
  const key = session && `${claims.sub} ${claims.org}`;
  const { value } = useLoaded(key, claims.jti, () => client.loadPermissions());
  return isLoaded && !session ? false : value?.has(permission);
}

/** Renders its children for a user who is signed in. In them, `useUser` returns the user. */
export function SignedIn({ children }: { children?: ReactNode }): ReactElement | null {
  return useUser().isSignedIn ? createElement(Fragment, null, children) : null;
}

/** Renders its children if nobody is signed in. */
export function SignedOut({ children }: { children?: ReactNode }): ReactElement | null {
  const { isLoaded, isSignedIn } = useSession();
  return isLoaded && !isSignedIn ? createElement(Fragment, null, children) : null;
}

function useProvider(): State {
  const state = useContext(Context);
  if (!state) throw new Error('The hooks and components of Janua need a <JanuaProvider> above them');
  return state;
}

const NOT_LOADED = {};

/**
 * Loads the value of a key, and again for each version.
 *
 * Invariant: it never returns the value of another key. Otherwise a component would show the previous user's data until
 * the new load has finished. The value of an earlier version of the same key stays visible.
 */
function useLoaded<T>(key: string | undefined, version: unknown, load: (signal: AbortSignal) => Promise<T>): Loaded<T> {
  const [loaded, setLoaded] = useState<Loaded<T> & { key?: string }>(NOT_LOADED);
  useEffect(() => {
    if (!key) return setLoaded(NOT_LOADED);
    const controller = new AbortController();
    const { signal } = controller;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const attempt = async () => {
      try {
        const value = await load(signal);
        if (!signal.aborted) setLoaded({ key, value });
      } catch (error) {
        if (signal.aborted) return;
        setLoaded((known) => ({ key, value: known.key === key ? known.value : undefined, error: error as Error }));
        const isRejected = error instanceof JanuaError && [400, 403, 404].includes(error.status);
        if (!isRejected) timer = setTimeout(attempt, RETRY_DELAY);
      }
    };
    attempt();
    return () => {
      controller.abort();
      clearTimeout(timer);
    };
  }, [key, version]);
  return loaded.key === key ? loaded : NOT_LOADED;
}
