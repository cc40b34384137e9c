import type { JanuaClient } from '../client.js';
import type { Organization, Profile, TenantColors } from '../generated/types.gen.js';
import type { AccessTokenClaims } from '../tokens.js';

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

/** Milliseconds for which a process reuses the tenant's colour. */
const COLORS_MAX_AGE = 300_000;

/** Returns a function that loads the tenant's colour at most once in five minutes. A failure keeps the last one. */
export function colorsOf(client: JanuaClient): () => Promise<TenantColors | undefined> {
  let colors: Promise<TenantColors | undefined> = Promise.resolve(undefined);
  let loadedAt = -Infinity;
  return () => {
    if (Date.now() - loadedAt < COLORS_MAX_AGE) return colors;
    const last = colors;
    loadedAt = Date.now();
    // With this header, the request does not count for a secret key.
    const tenant = client.auth.tenant({ maxRetries: 0, headers: { 'Cache-Control': 'no-cache' } });
    return (colors = tenant.then((found) => found.colors, () => last));
  };
}

/** Returns the organizations of a client's user, or `null` if Janua does not list them. The user stays signed in. */
export async function organizationsOf(client: JanuaClient, claims: Claims) {
  try {
    // A user has at most 100 memberships.
    if (!claims.restricted) return await client.organizations.list({ limit: 100 });
    // A restricted session can read only its own organization.
    const own = await client.organizations.get(claims.org!);
    return { organizations: [{ ...own, userPermissions: null }], canCreate: false };
  } catch {
    return null;
  }
}

/** Returns the number of open invitations to a client's user. A restricted session cannot read them. */
export async function countInvitations(client: JanuaClient, claims: Claims): Promise<number> {
  try {
    return claims.restricted ? 0 : (await client.users.me.invitations({ limit: 1 })).totalCount;
  } catch {
    return 0;
  }
}

type Organizations = Awaited<ReturnType<typeof organizationsOf>>;

/** True if the user has joined a first organization since the token was issued, so the next token will name it. */
export function lacksOrganization(claims: Claims, all: Organizations): boolean {
  return !claims.org && all?.organizations.length === 1;
}

export function viewOf(
  user: SessionUser,
  claims: Claims,
  all: Organizations,
  invitationCount: number,
  accountUrl: string,
): SignedInView {
  const nameOf = ({ id, name, slug, logo: url }: OrganizationName & Pick<Organization, 'logo'>) => {
    const logo = uploaded(url, claims);
    return { id, name, slug, ...(logo && { logo }) };
  };
  const current = all?.organizations.find(({ id }) => id === claims.org);
  return {
    user,
    organization: current ? nameOf(current) : null,
    organizations: all && all.organizations.map(nameOf),
    canCreateOrganization: all?.canCreate,
    // A token omits a long list of permissions.
    permissions: claims.permissions ?? current?.userPermissions ?? [],
    invitationCount,
    accountUrl,
  };
}
