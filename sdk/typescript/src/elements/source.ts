import type { Output } from '../api.js';
import type { JanuaClient } from '../client.js';
import type { Organization, Profile, TenantColors } from '../generated/types.gen.js';
import type { AccessTokenClaims } from '../tokens.js';
import type { Supervisor } from '../transport.js';

/** The fields of a user that the cookie contains. `visitor.client.users.me.get()` returns all. */
export type SessionUser = Pick<Profile, 'id' | 'email' | 'username' | 'emailVerified' | 'firstName' | 'lastName'> & {
  /** URL of the picture, if the user has uploaded one. */
  avatar?: string;
};

export type OrganizationName = Pick<Organization, 'id' | 'name' | 'slug'>;

/** An organization as the elements show it, with the URL of its uploaded logo. */
export type ShownOrganization = OrganizationName & { logo?: string };

/** A signed-in user, as the elements show it. It contains no token. */
export interface SignedInView {
  user: SessionUser;
  /** The organization in which the session acts. */
  organization: ShownOrganization | null;
  /** The user's organizations; `null` if the request for them has failed. */
  organizations: ShownOrganization[] | null;
  /** False if the user may not create an organization. Absent otherwise. */
  canCreateOrganization?: boolean;
  /** The user's permissions in the organization of the session. */
  permissions: string[];
  /** Number of open invitations to the user; 0 if the request for them has failed. */
  invitationCount: number;
  /** URL of the hosted account page, which links back to the application. */
  accountUrl: string;
}

/** The response of `GET /auth/session`. */
export type SessionView = (SignedInView | { user: null }) & {
  /** The tenant's colour, if it has one. */
  colors?: TenantColors;
};

/** The session behind the elements: the cookie of a middleware, or a client in the browser. */
export interface SessionSource {
  load(): Promise<SessionView>;
  /** Opens the hosted pages, and returns to the current page. */
  signIn(query?: { page: 'continue'; organization: string }): unknown;
  signOut(): Promise<unknown>;
  /** Selects an organization. An error has the `status` of its response. */
  switch(organizationId: string): Promise<unknown>;
}

type Claims = Partial<AccessTokenClaims>;

/** Returns a URL if it is that of an uploaded picture. Any other server would see who views the page. */
function uploaded(url: string | null | undefined, { iss, tid }: Claims): string | undefined {
  const start = `${iss}/tenants/${tid}/pictures/`;
  return url?.startsWith(start) && /^\w+$/.test(url.slice(start.length)) ? url : undefined;
}

/** Returns the fields of a profile that a session keeps. */
export function sessionUser(profile: Profile, claims: Claims): SessionUser {
  const { id, email, username, emailVerified, firstName, lastName } = profile;
  const avatar = uploaded(profile.avatar, claims);
  return { id, email, username, emailVerified, firstName, lastName, ...(avatar && { avatar }) };
}

/** The name, logo, colour and upgrade link of the tenant. */
export type TenantLook = Output<'GET /auth/tenant'>;

/** Milliseconds for which the tenant's look is reused. */
export const LOOK_MAX_AGE = 300_000;

/** The same after a failed request. */
const LOOK_RETRY_DELAY = 10_000;

/** Returns a function that loads the tenant's look once in five minutes. A failure keeps the last one. */
export function lookOf(client: JanuaClient): (supervisor?: Supervisor) => Promise<TenantLook | undefined> {
  let look: Promise<TenantLook | undefined> = Promise.resolve(undefined);
  let expiresAt = -Infinity;
  return (supervisor) => {
    if (Date.now() < expiresAt) return look;
    const last = look;
    expiresAt = Date.now() + LOOK_MAX_AGE;
    // With this header, the request does not count for a secret key.
    const tenant = client.auth.tenant({ supervisor, maxRetries: 0, headers: { 'Cache-Control': 'no-cache' } });
    return (look = tenant.catch(() => {
      expiresAt = Date.now() + LOOK_RETRY_DELAY;
      return last;
    }));
  };
}

/** The organizations and invitations of a user, which a check of the session can include. */
export type Overview = NonNullable<Output<'POST /sessions/check'>['overview']>;

/** Completes the view of a session. Without an overview, the user stays signed in, and the switcher is empty. */
export function viewOf(
  session: Pick<SignedInView, 'user' | 'permissions' | 'accountUrl'> & { organizationId?: string },
  overview?: Overview | null,
): SignedInView {
  const { user, organizationId, permissions, accountUrl } = session;
  const shown = overview?.organizations.map(({ id, name, slug, logo }) => ({ id, name, slug, ...(logo && { logo }) }));
  return {
    user,
    organization: shown?.find(({ id }) => id === organizationId) ?? null,
    organizations: shown ?? null,
    ...(overview?.canCreateOrganization === false && { canCreateOrganization: false }),
    permissions,
    invitationCount: overview?.invitationCount ?? 0,
    accountUrl,
  };
}
