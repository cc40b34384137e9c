/** Helpers for the tests of your application, in Node.js. They need a development server (`janua serve --dev`). */
export type { BrowserCookie } from './browser.js';
export {
  type ApplicationOptions,
  type ConnectOptions,
  connectDevServer,
  type DevServer,
  type MailOptions,
  type SignedInUser,
  type TestUser,
  type UserOptions,
} from './dev-server.js';
export { type StartedDevServer, type StartOptions, startDevServer } from './start.js';
