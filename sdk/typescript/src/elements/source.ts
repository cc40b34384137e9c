import type { JanuaClient } from '../client.js';
import type { Organization, Profile } from '../generated/types.gen.js';
import type { AccessTokenClaims } from '../tokens.js';

/** The fields of a user that the cookie contains. `visitor.client.users.me.get()` returns all. */
export type SessionUser = Pick<Profile, 'id' | 'email' | 'username' | 'emailVerified' | 'firstName' | 'lastName'>;

export type OrganizationName = Pick<Organization, 'id' | 'name' | 'slug'>;

/** A signed-in user, as the elements show it. It contains no token. */
export interface SignedInView {
  user: SessionUser;
  /** The organization in which the session acts. */
  organization: OrganizationName | null;
  /** The user's organizations; `null` if the request for them has failed. */
  organizations: OrganizationName[] | null;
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
export type SessionView = SignedInView | { user: null };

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
  const nameOf = ({ id, name, slug }: OrganizationName) => ({ id, name, slug });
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
