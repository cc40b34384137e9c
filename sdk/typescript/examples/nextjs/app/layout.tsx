import type {} from '@janua/sdk/react'; // the types of the elements

import './globals.css';

export const metadata = { title: 'My app' };

export default function Layout({ children }: LayoutProps<'/'>) {
  return (
    <html lang="en">
      <body>
        <script type="module" src="/auth/elements.js" async />
        <header>
          <a href="/dashboard">Dashboard</a>
          <janua-signed-in permission="billing:read"><a href="/billing">Billing</a></janua-signed-in>
          <janua-organization-switcher />
          <janua-user-button />
        </header>
        <main>{children}</main>
      </body>
    </html>
  );
}
