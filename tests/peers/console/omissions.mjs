/**
 * The writable fields of the API that no form of the console has, by the reason. An entry is an operation with one
 * field or without any, or the beginning of several entries with `…`.
 */
export const OMISSIONS = {
  'Users call these for their own account, on the hosted pages or in the application.': [
    'POST /auth/…',
    'POST /users/me/…',
    'PUT /users/me',
    'PUT /users/me/avatar',
    'DELETE /users/me…',
    'PATCH /passkeys/{credentialId}',
    'POST /organizations/invites/accept',
  ],
  'Only the product records its own events.': ['POST /organizations/{orgId}/events'],
  'The hosted pages upload pictures, because they shrink them. The console shows them, and clears their field.': [
    'PUT /organizations/{orgId}/logo',
    'PUT /users/{userId}/avatar',
  ],
  'The request only reads. Its body is a query, not a setting.': [
    'POST /access-keys/verify',
    'POST /admin/audit/events',
    'POST /admin/tenants/{tenantId}/users/export allowLostFactors',
    'POST /admin/tenants/{tenantId}/users/export cursor',
    'POST /admin/tenants/{tenantId}/users/export organizations',
    'POST /audit/events',
    'POST /claims/preview',
    'POST /clients/{clientId}/access/check',
    'POST /sessions/check',
    'POST /tenant/previews',
    'POST /users/{userId}/permissions/check',
    'POST /users/{userId}/permissions/list',
    'POST /webhooks/verify',
  ],
  'The console sends it from a form that appears only in a certain state. Another test of the console submits that form.': [
    'POST /admin/me/confirmation',
    'POST /ldap-connections/{ldapId}/sync confirm',
    'PUT /admin/backup/recovery-key authenticationKey',
    'PUT /admin/backup/recovery-key publicKey',
    'PATCH /tenant settings.registrationDomains.allow',
  ],
  'It is a part of the document that the page Configuration applies.': ['PUT /tenant/configuration'],
  'The console writes the same value with another operation.': [
    'POST /admin/tenants settings.…',
    'POST /admin/tenants shard',
    'PATCH /admin/tenants/{tenantId} settings.…',
    'PATCH /tenant issuerPath',
    'PATCH /tenant publicUrl',
    'PATCH /tenant releaseHost',
    'PATCH /tenant storageQuota',
    'PUT /organizations/{orgId}',
    'PUT /webhooks/{webhookId}',
  ],
  'The value cannot change after the creation.': [
    'PATCH /clients/{clientId} clientId',
    'PATCH /ldap-connections/{ldapId} preset',
    'PATCH /organizations/{orgId}/connections/{connectionId} type',
    'PATCH /resource-servers/{resourceServerId} identifier',
    'PATCH /tenant/roles/{key} key',
    'PATCH /trusted-issuers/{issuerId} issuer',
  ],
  'Janua generates the value. Only a migration or a script needs to choose it.': [
    'POST /admin/tenants id',
    'PATCH /clients/{clientId} secret',
    'POST /webhooks secret',
    'PATCH /webhooks/{webhookId} secret',
  ],
  'The move from a former server writes the patterns. A button allows a URI that a visitor has sent.': [
    'PATCH /clients/{clientId} redirectPatterns',
    'PATCH /clients/{clientId} allowedRedirectUris',
    'POST /clients redirectPatterns',
    'POST /clients allowedRedirectUris',
  ],
  'One field has the whole object as JSON.': ['PATCH /clients/{clientId} roleClaims.…', 'POST /clients roleClaims.…'],
  'An import sets it for the users of a former server.': [
    'POST /users passwordMigration',
    'PATCH /users/{userId} passwordMigration',
  ],
  'The application grants these. The console gives each member one role, and makes an owner by "Change role".': [
    'POST /organizations/{orgId}/invites permissions',
    'POST /organizations/{orgId}/members permissions',
    'POST /organizations/{orgId}/members/{userId}/role permissions',
    'PUT /organizations/{orgId}/members/{userId}/resources/{resourceId}',
    'POST /organizations/{orgId}/transfer',
    'POST /roles/{roleId}/members',
  ],
  'A personal key acts as its user, so the user creates it. The console lists and revokes it.': [
    'POST /users/{userId}/access-keys',
  ],
  'Replacing the recovery key follows a break-in, when the console may not be trustworthy. Use `janua backup`.': [
    'PUT /admin/backup/recovery-key replace',
  ],
  'It serves `janua backup` on a full disk, where nobody can sign in to the console.': ['POST /admin/backup'],
  'The warning about a dispute names its command, which repeats the request.': ['POST /admin/cluster/repair…'],
  'The file and its recovery key stay on the machine of the operator. The page of a tenant shows both commands.': [
    'POST /admin/tenants/{tenantId}/backup',
    'POST /admin/tenant-restores…',
  ],
  'The values are secrets that the API never returns, so a form could only replace all of them unseen.': [
    'POST /webhooks headers',
    'PATCH /webhooks/{webhookId} headers',
  ],
  'The name is entered with the invitation. A form that changes it is missing.': [
    'PATCH /admin/administrators/{administratorId} name',
  ],
};
