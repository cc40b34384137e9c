export type { OrganizationName, SessionUser, SessionView } from '../elements/source.js';
export type { PermissionContext, PermissionQuery, PermissionSet } from '../permissions.js';
export type { VerifiedAccessKey } from '../resources/access-keys.js';
export { type AuthenticateOptions, createAuth, type JanuaAuth } from './auth.js';
export type { AuthOptions } from './settings.js';
export type { Visitor } from './visitor.js';
