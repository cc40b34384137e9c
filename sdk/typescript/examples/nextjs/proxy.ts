import { NextResponse } from 'next/server';

import { auth } from './auth';

export default auth.middleware(async (request, visitor) => {
  const { pathname } = new URL(request.url);
  if (pathname === '/' || pathname === '/webhooks') return NextResponse.next();
  const permission = pathname.startsWith('/billing') ? 'billing:read' : undefined;
  return (await visitor.guard(permission)) ?? NextResponse.next();
});

export const config = { matcher: '/((?!_next/static|_next/image|favicon.ico).*)' };
