import { JanuaClient, JanuaError } from '@janua/sdk';

const server = new JanuaClient({ baseUrl: process.env.JANUA_URL, apiKey: process.env.JANUA_SECRET_KEY });

const PLANS = {
  free: { maxMembers: 2, features: [], metadata: { projects: 3 } },
  team: { maxMembers: 25, features: ['app:reports'], metadata: { projects: 100 } },
  enterprise: { maxMembers: null, features: ['app:reports', 'sso', 'scim'], metadata: { projects: 10000 } },
};

export function applySubscription(organizationId, plan, subscriptionStatus) {
  return server.organizations.update(organizationId, { plan, subscriptionStatus, ...PLANS[plan] });
}

export async function invite(janua, organizationId, email) {
  try {
    await janua.organizations.invites.create(organizationId, { email, role: 'member' });
    return 'Invitation created.';
  } catch (error) {
    if (!(error instanceof JanuaError) || error.code !== 'member_limit_reached') throw error;
    const { seatsUsed, maxMembers } = await janua.organizations.get(organizationId);
    return `You use ${seatsUsed} of ${maxMembers} seats. Upgrade to invite more people.`;
  }
}
