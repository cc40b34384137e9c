import { NextResponse } from 'next/server';

import { auth } from './auth';

export default auth.middleware(async (request, visitor) => {
  const { pathname } = new URL(request.url);
  if (pathname === '/' || pathname === '/webhooks') return NextResponse.next();
  const permissions = pathname.startsWith('/billing') ? ['billing:read'] : [];
  return (await visitor.guard(...permissions)) ?? NextResponse.next();
});

export const config = { matcher: '/((?!_next/static/|_next/image$|favicon[.]ico$).*)' };
