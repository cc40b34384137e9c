/** Compiled with `--strict` by `types.test.js`. */
import { JanuaClient, type JanuaEvent, verifyWebhook } from '@janua/sdk';
import { januaMiddleware, requireAuth } from '@janua/sdk/express';
import { JanuaProvider, SignedIn, useOrganization, useUser } from '@janua/sdk/react';
import { createAuth } from '@janua/sdk/server';
import express from 'express';
import { createElement, type JSX } from 'react';

const janua = new JanuaClient({ baseUrl: 'http://localhost:3000' });

export function describe(event: JanuaEvent): string | null {
  if (event.type === 'user.created') return event.data.object.email;
  if (event.type === 'organization.member_added') return event.data.object.roles.join();
  // @ts-expect-error An organization has no address.
  if (event.type === 'organization.created') return event.data.object.email;
  return event.data.object.id;
}

for await (const event of janua.events.list()) if (event.type === 'role.created') event.data.object.permissions.sort();
for await (const event of janua.events.stream()) describe(event);

const creation = PublicKeyCredential.parseCreationOptionsFromJSON(await janua.auth.passkeys.beginRegistration());
const created = (await navigator.credentials.create({ publicKey: creation })) as PublicKeyCredential;
await janua.auth.passkeys.completeRegistration(created.toJSON() as RegistrationResponseJSON);
PublicKeyCredential.parseRequestOptionsFromJSON(await janua.auth.passkeys.beginLogin());
await janua.signInWithPasskey({ mediation: 'conditional' });

export const unsubscribe: () => void = janua.session.onChange((session) => session?.accessToken.length);

const app = express();
app.use(januaMiddleware());
app.use('/staff', requireAuth({ group: 'staff' }));
// @ts-expect-error The option is `group`.
requireAuth({ groups: ['staff'] });
app.post('/', requireAuth('billing:read'), async (request, response) => {
  describe(await verifyWebhook(Buffer.from(''), request.headers, ''));
  describe(await verifyWebhook(new Uint8Array(), request.rawHeaders, ''));
  response.send(request.visitor.user?.email);
});

export const handler: (request: Request) => Promise<Response> = createAuth().middleware(
  async (request: Request, visitor) => {
    await visitor.guard('billing:read', { feature: 'app:reports' });
    return Response.json(await verifyWebhook(await request.blob(), request.headers, ''));
  },
);

export const signedIn: JSX.IntrinsicElements['janua-signed-in'] = { permission: 'billing:read' };

const Name = () => `${useUser().user?.email} ${useOrganization().organization?.name}`;
createElement(JanuaProvider, { client: janua }, createElement(SignedIn, null, createElement(Name)));
