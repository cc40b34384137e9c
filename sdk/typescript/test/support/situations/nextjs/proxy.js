import { NextResponse } from 'next/server';

import { argumentOf, auth } from './auth.js';

const GUARDS = {
  '/staff': [{ group: 'staff' }],
  '/staff-typo': [{ group: 'no-such-group' }],
  '/paid': [{ feature: 'app:reports' }],
  '/paid-billing': ['billing:read', { feature: 'app:reports' }],
};

export default auth.middleware(
  async (request, visitor) => {
    const { pathname } = new URL(request.url);
    const required = pathname === '/guarded' ? argumentOf(request) : GUARDS[pathname];
    if (required) await visitor.guard(...required);
    return NextResponse.next();
  },
  (request) => ({ clientAddress: request.headers.get('X-Forwarded-For') }),
);
