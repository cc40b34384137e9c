import type { Body, Query } from '../api.js';
import type { CallOptions } from '../transport.js';
import { Resource } from './resource.js';

/** The tenant of the secret key. */
export class CurrentTenant extends Resource {
  /** The settings with their defaults, and the providers with their callback URLs. */
  get(options?: CallOptions) {
    return this.request('GET /tenant', {}, options);
  }

  /** Changes the name and the given settings. With `headers: { 'If-Match': etag }`, it overwrites no other change. */
  update(changes: Body<'PATCH /tenant'>, options?: CallOptions) {
    return this.request('PATCH /tenant', { body: changes }, options);
  }

  /** The configuration as one document, without secrets. */
  getConfiguration(options?: CallOptions) {
    return this.request('GET /tenant/configuration', {}, options);
  }

  /** Applies a whole document, or nothing. With `headers: { 'If-Match': etag }` of a dry run, only that plan applies. */
  applyConfiguration(
    document: Body<'PUT /tenant/configuration'>,
    query: Query<'PUT /tenant/configuration'> = {},
    options?: CallOptions,
  ) {
    return this.request('PUT /tenant/configuration', { body: document, query }, options);
  }

  /** The numbers of users and organizations, and sign-ups and logins by day. */
  stats(query: Query<'GET /tenant/stats'> = {}, options?: CallOptions) {
    return this.request('GET /tenant/stats', { query }, options);
  }

  /** The languages of hosted pages and mails. */
  languages(options?: CallOptions) {
    return this.request('GET /tenant/texts', {}, options);
  }

  /** The tenant's own texts in a language, and their defaults. */
  getTexts(language: string, options?: CallOptions) {
    return this.request('GET /tenant/texts/{language}', { path: { language } }, options);
  }

  /** Replaces the tenant's own texts in a language, or adds the language. */
  setTexts(language: string, body: Body<'PUT /tenant/texts/{language}'>, options?: CallOptions) {
    return this.request('PUT /tenant/texts/{language}', { path: { language }, body }, options);
  }

  deleteTexts(language: string, options?: CallOptions) {
    return this.request('DELETE /tenant/texts/{language}', { path: { language } }, options);
  }

  /** Uploads a logo. Set the returned `url` as `branding.logoUrl` or `branding.darkLogoUrl`. */
  uploadLogo(scheme: 'light' | 'dark', body: Body<'PUT /tenant/logos/{scheme}'>, options?: CallOptions) {
    return this.request('PUT /tenant/logos/{scheme}', { path: { scheme }, body }, options);
  }

  deleteLogo(scheme: 'light' | 'dark', options?: CallOptions) {
    return this.request('DELETE /tenant/logos/{scheme}', { path: { scheme } }, options);
  }

  /** Sends a test mail by the tenant's own mail server or webhook. */
  sendTestMail(body: Body<'POST /tenant/mail/test'>, options?: CallOptions) {
    return this.request('POST /tenant/mail/test', { body }, options);
  }

  rotateSigningKey(options?: CallOptions) {
    return this.request('POST /tenant/signing-keys/rotate', {}, options);
  }

  samlCertificates(options?: CallOptions) {
    return this.request('GET /tenant/saml/certificates', {}, options);
  }

  /** Adds a certificate to the SAML metadata. Without a body, Janua generates it. */
  addSamlCertificate(body: Body<'POST /tenant/saml/certificates'> = {}, options?: CallOptions) {
    return this.request('POST /tenant/saml/certificates', { body }, options);
  }

  activateSamlCertificate(certificateId: string, options?: CallOptions) {
    const path = { certificateId };
    return this.request('POST /tenant/saml/certificates/{certificateId}/activate', { path }, options);
  }

  deleteSamlCertificate(certificateId: string, options?: CallOptions) {
    return this.request('DELETE /tenant/saml/certificates/{certificateId}', { path: { certificateId } }, options);
  }
}
