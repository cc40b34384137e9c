/** The routes of `situations.test.js` in Next.js. */
import { headers } from 'next/headers';

import { argumentOf, auth } from '../../auth.js';

const show = (visitor) =>
  Response.json({ user: visitor.user?.id ?? null, organization: visitor.organization?.id ?? null });

const ROUTES = {
  open: show,
  guarded: show,
  staff: show,
  'staff-typo': show,
  paid: show,
  'paid-billing': show,
  async statement(visitor) {
    await visitor.guard('billing:read');
    return show(visitor);
  },
  headers: (visitor, headers) => new Response(null, { headers }),
  unawaited: (visitor) => new Response(null, { status: visitor.has('billing:read') ? 200 : 403 }),
  client: async (visitor) => Response.json((await visitor.client.roles.list()).roles.length),
  async resources(visitor, resourceIds) {
    const rights = await visitor.loadPermissions({ resourceIds });
    return Response.json(resourceIds.filter((id) => rights.has('content:write', id)));
  },
};

export async function GET(request, { params }) {
  return ROUTES[(await params).route](await auth.authenticate(await headers()), argumentOf(request));
}

export const POST = GET;
