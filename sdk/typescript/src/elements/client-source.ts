import { claimsOf } from '../claims.js';
import type { JanuaClient } from '../client.js';
import { absolute } from '../redirect.js';
import { colorsOf, countInvitations, lacksOrganization, organizationsOf, sessionUser, viewOf } from './source.js';
import type { SessionSource } from './source.js';

/** Returns the source for an application that keeps its session in the browser. */
export function clientSource(client: JanuaClient, redirectUri: string): SessionSource {
  // A rule of the organization can keep it out of each token, so one attempt must be enough.
  let hasRefreshed = false;
  const loadColors = colorsOf(client);
  return {
    async load() {
      const colors = loadColors();
      const accessToken = await client.session.accessToken();
      if (!accessToken) return { user: null, colors: await colors };
      let claims = claimsOf({ accessToken });
      const invitationCount = countInvitations(client, claims);
      const [user, organizations] = await Promise.all([client.users.me.get(), organizationsOf(client, claims)]);
      if (!hasRefreshed && lacksOrganization(claims, organizations)) {
        hasRefreshed = true;
        claims = await client.session.refresh({ accessToken }).then(claimsOf, () => claims);
      }
      const accountUrl = client.auth.pageUrl('account', { tenant: claims.tid, application: absolute(redirectUri) });
      const view = viewOf(sessionUser(user, claims), claims, organizations, await invitationCount, accountUrl);
      return { ...view, colors: await colors };
    },
    signIn: (query) => client.signInWithRedirect({ ...query, redirectUri }),
    signOut: () => client.auth.logout(),
    switch: (organizationId) => client.organizations.switch(organizationId),
  };
}
