import { NextResponse } from 'next/server';

import { auth } from './auth.js';

export default auth.middleware(async (request, visitor) => {
  const isBilling = request.nextUrl.pathname.startsWith('/billing');
  return (isBilling && (await visitor.guard('billing:read'))) || NextResponse.next();
});

export const config = { matcher: '/((?!_next/static|_next/image|favicon.ico).*)' };
