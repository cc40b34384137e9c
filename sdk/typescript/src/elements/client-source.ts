import type { Output } from '../api.js';
import { claimsOf } from '../claims.js';
import type { JanuaClient } from '../client.js';
import type { TenantColors } from '../generated/types.gen.js';
import { absolute } from '../redirect.js';
import { LOOK_MAX_AGE, lookOf, type SessionSource, sessionUser, viewOf } from './source.js';

/** Milliseconds for which the hooks and the elements of a page share one check. They may mount one after the other. */
const CHECK_MAX_AGE = 3000;

type Check = Output<'GET /sessions/current'>;

/** The source for an application that keeps its session in the browser. */
export interface ClientSource extends SessionSource {
  /** Returns the user and the overview, from the one call that a page view costs. */
  check(): Promise<Check>;
  /** Discards the last check, because the user or an organization has changed. */
  discardCheck(): void;
}

export function clientSource(client: JanuaClient, redirectUri: string): ClientSource {
  // A rule of the organization can keep it out of each token, so one attempt must be enough.
  let hasRefreshed = false;
  let last: { accessToken?: string; startedAt: number; result: Promise<Check> } | undefined;
  const loadColors = colorsOf(client);

  async function check(): Promise<Check> {
    const accessToken = await client.session.accessToken();
    if (!last || last.accessToken !== accessToken || Date.now() - last.startedAt >= CHECK_MAX_AGE) {
      last = { accessToken, startedAt: Date.now(), result: client.sessions.current({ overview: true }) };
    }
    return last.result;
  }

  return {
    check,
    discardCheck: () => void (last = undefined),
    async load() {
      const colors = loadColors();
      const stored = await client.session.accessToken();
      if (!stored) return { user: null, colors: await colors };
      const { user, organization, accessToken, overview } = await check();
      // The user has joined a first organization since the login. The hooks and the API need a token that names it.
      if (!hasRefreshed && organization && !claimsOf({ accessToken: stored }).org) {
        hasRefreshed = true;
        await client.session.refresh({ accessToken: stored }).catch(() => {});
      }
      const claims = claimsOf({ accessToken: accessToken ?? stored });
      const session = {
        user: sessionUser(user, claims),
        organizationId: organization?.id,
        // A token omits a long list of permissions.
        permissions: organization
          ? (claims.permissions ?? (await listPermissions(client, user.id, organization.id)))
          : [],
        accountUrl: client.auth.pageUrl('account', { tenant: claims.tid, application: absolute(redirectUri) }),
      };
      return { ...viewOf(session, overview), colors: await colors };
    },
    signIn: (query) => client.signInWithRedirect({ ...query, redirectUri }),
    signOut: () => client.auth.logout(),
    switch: (organizationId) => client.organizations.switch(organizationId),
  };
}

async function listPermissions(client: JanuaClient, userId: string, organizationId: string): Promise<string[]> {
  return (await client.users.listPermissions(userId, { organizationId }, { organizationId })).permissions;
}

/** Returns a function that loads the tenant's colour. The tab stores it, so that the next page needs no call. */
function colorsOf(client: JanuaClient): () => Promise<TenantColors | undefined> {
  const loadLook = lookOf(client);
  const name = `janua.colors ${client.tenantId ?? ''}`;
  return async () => {
    try {
      const { colors, loadedAt } = Object(JSON.parse(sessionStorage.getItem(name) ?? '{}'));
      if (Date.now() - loadedAt < LOOK_MAX_AGE) return colors;
      const look = await loadLook();
      if (look) sessionStorage.setItem(name, JSON.stringify({ colors: look.colors, loadedAt: Date.now() }));
      return look?.colors;
    } catch {
      // The browser may forbid the storage.
      return (await loadLook())?.colors;
    }
  };
}
