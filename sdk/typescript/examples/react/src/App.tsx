import { JanuaProvider, SignedIn, SignedOut, useUser } from '@janua/sdk/react';

function Dashboard() {
  const { user } = useUser();
  return <h1>{location.pathname === '/billing' ? 'Billing' : `Hello ${user?.email}`}</h1>;
}

const { VITE_JANUA_URL, VITE_JANUA_TENANT_ID } = import.meta.env;

export default function App() {
  return (
    <JanuaProvider baseUrl={VITE_JANUA_URL} tenantId={VITE_JANUA_TENANT_ID} watchSession>
      <header>
        <a href="/dashboard">Dashboard</a>
        <janua-signed-in permission="billing:read"><a href="/billing">Billing</a></janua-signed-in>
        <janua-organization-switcher />
        <janua-user-button />
      </header>
      <main>
        <SignedOut><h1>Home</h1></SignedOut>
        <SignedIn><Dashboard /></SignedIn>
      </main>
    </JanuaProvider>
  );
}
