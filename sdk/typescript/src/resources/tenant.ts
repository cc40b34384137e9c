import type { Body, Query } from '../api.js';
import type { TenantImportLine } from '../generated/types.gen.js';
import type { CallOptions } from '../transport.js';
import { Resource } from './resource.js';

/** The tenant of the secret key. */
export class CurrentTenant extends Resource {
  /**
   * The settings with their defaults, and the providers with their callback URLs.
   *
   * `GET /tenant` needs the permission `tenant:read`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  get(options?: CallOptions) {
    return this.request('GET /tenant', {}, options);
  }

  /**
   * Changes the name and the given settings. With `headers: { 'If-Match': etag }`, it overwrites no other change.
   *
   * `PATCH /tenant` needs the permission `tenant:write`.
   * @throws JanuaError with `insufficient_permissions`, `domain_in_use`, `identifier_taken`, `managed_resource`,
   * `precondition_failed` or a common code.
   */
  update(changes: Body<'PATCH /tenant'>, options?: CallOptions) {
    return this.request('PATCH /tenant', { body: changes }, options);
  }

  /**
   * The configuration as one document, without secrets.
   *
   * `GET /tenant/configuration` needs the permission `tenant:read`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  getConfiguration(options?: CallOptions) {
    return this.request('GET /tenant/configuration', {}, options);
  }

  /**
   * Applies a whole document, or nothing. With `headers: { 'If-Match': etag }` of a dry run, only that plan applies.
   *
   * `PUT /tenant/configuration` needs the permission `tenant:write`; a dry run also accepts `tenant:read`.
   * @throws JanuaError with `insufficient_permissions`, `deletion_not_allowed`, `identifier_taken`, `managed_resource`,
   * `name_taken`, `permission_already_exists`, `role_name_reserved`, `stale_revision`, `precondition_failed` or a
   * common code.
   */
  applyConfiguration(
    document: Body<'PUT /tenant/configuration'>,
    query: Query<'PUT /tenant/configuration'> = {},
    options?: CallOptions,
  ) {
    return this.request('PUT /tenant/configuration', { body: document, query }, options);
  }

  /**
   * The numbers of users and organizations, and sign-ups and logins by day.
   *
   * `GET /tenant/stats` needs the permission `tenant:read`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  stats(query: Query<'GET /tenant/stats'> = {}, options?: CallOptions) {
    return this.request('GET /tenant/stats', { query }, options);
  }

  /**
   * The external systems that fail, with their causes.
   *
   * `GET /tenant/failures` needs the permission `tenant:read`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  failures(options?: CallOptions) {
    return this.request('GET /tenant/failures', {}, options);
  }

  /**
   * Imports or updates permissions, organizations, roles, and users with their memberships.
   *
   * `POST /tenant/import` needs the permission `tenant:write`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  import(lines: TenantImportLine[], query: Query<'POST /tenant/import'> = {}, options?: CallOptions) {
    const body = lines.map((line) => JSON.stringify(line)).join('\n');
    return this.request('POST /tenant/import', { body, query }, options);
  }

  /**
   * The languages of hosted pages and mails.
   *
   * `GET /tenant/texts` needs the permission `tenant:read`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  languages(options?: CallOptions) {
    return this.request('GET /tenant/texts', {}, options);
  }

  /**
   * The tenant's own texts in a language, and their defaults.
   *
   * `GET /tenant/texts/{language}` needs the permission `tenant:read`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  getTexts(language: string, options?: CallOptions) {
    return this.request('GET /tenant/texts/{language}', { path: [language] }, options);
  }

  /**
   * Replaces the tenant's own texts in a language, or adds the language.
   *
   * `PUT /tenant/texts/{language}` needs the permission `tenant:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `managed_resource`, `precondition_failed`
   * or a common code.
   */
  setTexts(language: string, body: Body<'PUT /tenant/texts/{language}'>, options?: CallOptions) {
    return this.request('PUT /tenant/texts/{language}', { path: [language], body }, options);
  }

  /**
   * Removes the tenant's texts in a language.
   *
   * `DELETE /tenant/texts/{language}` needs the permission `tenant:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
   */
  deleteTexts(language: string, options?: CallOptions) {
    return this.request('DELETE /tenant/texts/{language}', { path: [language] }, options);
  }

  /**
   * Uploads a logo. Set the returned `url` as `branding.logoUrl` or `branding.darkLogoUrl`.
   *
   * `PUT /tenant/logos/{scheme}` needs the permission `tenant:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
   */
  uploadLogo(scheme: 'light' | 'dark' | 'favicon', body: Body<'PUT /tenant/logos/{scheme}'>, options?: CallOptions) {
    return this.request('PUT /tenant/logos/{scheme}', { path: [scheme], body }, options);
  }

  /**
   * Removes an uploaded logo.
   *
   * `DELETE /tenant/logos/{scheme}` needs the permission `tenant:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
   */
  deleteLogo(scheme: 'light' | 'dark' | 'favicon', options?: CallOptions) {
    return this.request('DELETE /tenant/logos/{scheme}', { path: [scheme] }, options);
  }

  /**
   * Sends a test mail by the tenant's own mail server or webhook.
   *
   * `POST /tenant/mail/test` needs the permission `tenant:write`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  sendTestMail(body: Body<'POST /tenant/mail/test'>, options?: CallOptions) {
    return this.request('POST /tenant/mail/test', { body }, options);
  }

  /**
   * Rotates the signing key; the old key stays published until its tokens expire.
   *
   * `POST /tenant/signing-keys/rotate` needs the permission `tenant:write`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  rotateSigningKey(options?: CallOptions) {
    return this.request('POST /tenant/signing-keys/rotate', {}, options);
  }

  /**
   * Lists the certificates in the tenant's SAML metadata.
   *
   * `GET /tenant/saml/certificates` needs the permission `tenant:read`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  samlCertificates(options?: CallOptions) {
    return this.request('GET /tenant/saml/certificates', {}, options);
  }

  /**
   * Adds a certificate to the SAML metadata. Without a body, Janua generates it.
   *
   * `POST /tenant/saml/certificates` needs the permission `tenant:write`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  addSamlCertificate(body: Body<'POST /tenant/saml/certificates'> = {}, options?: CallOptions) {
    return this.request('POST /tenant/saml/certificates', { body }, options);
  }

  /**
   * Signs with this SAML certificate from now on.
   *
   * `POST /tenant/saml/certificates/{certificateId}/activate` needs the permission `tenant:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  activateSamlCertificate(certificateId: string, options?: CallOptions) {
    const path = { certificateId };
    return this.request('POST /tenant/saml/certificates/{certificateId}/activate', { path }, options);
  }

  /**
   * Deletes an inactive SAML certificate.
   *
   * `DELETE /tenant/saml/certificates/{certificateId}` needs the permission `tenant:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `deletion_not_allowed` or a common code.
   */
  deleteSamlCertificate(certificateId: string, options?: CallOptions) {
    return this.request('DELETE /tenant/saml/certificates/{certificateId}', { path: [certificateId] }, options);
  }
}
