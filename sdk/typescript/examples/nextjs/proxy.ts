import { NextResponse } from 'next/server';

import { auth } from './auth';

// Your reverse proxy writes the last entry of this header. A visitor can forge the others.
const addressOf = ({ headers }: Request) => ({ clientAddress: headers.get('X-Forwarded-For')?.split(',').at(-1) });

export default auth.middleware(async (request, visitor) => {
  const { pathname } = new URL(request.url);
  if (pathname === '/' || pathname === '/webhooks') return NextResponse.next();
  const permissions = pathname.startsWith('/billing') ? ['billing:read'] : [];
  await visitor.guard(...permissions);
  return NextResponse.next();
}, addressOf);

export const config = { matcher: '/((?!_next/static/|_next/image$|favicon[.]ico$).*)' };
