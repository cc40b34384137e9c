/** Helpers for the tests of your application, in Node.js. They work only with a trial (`janua serve --dev`). */
export type { BrowserCookie } from './browser.js';
export { type StartedTrial, type StartOptions, startTrial } from './start.js';
export {
  type ApplicationOptions,
  type ConnectOptions,
  connectTrial,
  type MailOptions,
  type SignedInUser,
  type TestUser,
  type Trial,
  type UserOptions,
} from './trial.js';
