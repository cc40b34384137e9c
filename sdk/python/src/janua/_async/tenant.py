"""The tenant of the secret key."""

import json
from collections.abc import Iterable, Mapping
from typing import Any, Unpack

from .. import models, params
from .._requests import Request
from .._wire import encode, segment
from .resource import AsyncResource


class AsyncCurrentTenant(AsyncResource):
    """Settings and statistics of the tenant, for servers with a secret key."""

    async def get(self) -> models.CurrentTenant:
        """Get the tenant with its settings, their defaults and its providers.

        `GET /tenant` needs the permission `tenant:read`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return await self._call(models.CurrentTenant, "GET", "/tenant")

    async def update(self, *, if_match: str = "*", **fields: Unpack[params.ConfigureRequest]) -> models.CurrentTenant:
        """Update name and settings. With the tenant's `etag` as `if_match`, it overwrites no other change.

        `PATCH /tenant` needs the permission `tenant:write`.
        Raises `APIError` with `insufficient_permissions`, `domain_in_use`, `identifier_taken`, `managed_resource`,
        `precondition_failed` or a common code.
        """
        body = encode(params.ConfigureRequest, fields)
        response = await self._transport.send(Request("PATCH", "/tenant", json=body, headers={"If-Match": if_match}))
        return models.CurrentTenant.model_validate(response.json()["data"])

    async def get_configuration(self) -> dict[str, Any]:
        """Get the configuration as one document, without secrets. Its fields have the names of the API.

        `GET /tenant/configuration` needs the permission `tenant:read`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        response = await self._json("GET", "/tenant/configuration")
        return dict(response["data"])

    async def apply_configuration(
        self,
        document: Mapping[str, Any],
        *,
        dry_run: bool = False,
        allow_delete: bool = False,
        force: bool = False,
        unmanaged: bool = False,
        if_match: str = "*",
    ) -> models.ConfigurationPlan:
        """Apply a whole document, or nothing. With the `etag` of a dry run as `if_match`, only that plan applies.

        `PUT /tenant/configuration` needs the permission `tenant:write`; a dry run also accepts `tenant:read`.
        Raises `APIError` with `insufficient_permissions`, `deletion_not_allowed`, `identifier_taken`,
        `managed_resource`, `name_taken`, `permission_already_exists`, `role_name_reserved`, `stale_revision`,
        `precondition_failed` or a common code.
        """
        query = {"dryRun": dry_run, "allowDelete": allow_delete, "force": force, "unmanaged": unmanaged}
        request = Request("PUT", "/tenant/configuration", query, dict(document), headers={"If-Match": if_match})
        response = await self._transport.send(request)
        return models.ConfigurationPlan.model_validate(response.json()["data"])

    async def stats(self, **query: Unpack[params.StatsQuery]) -> models.TenantStats:
        """Get the numbers of users and organizations, and sign-ups and logins by day.

        `GET /tenant/stats` needs the permission `tenant:read`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return await self._call(models.TenantStats, "GET", "/tenant/stats", query=encode(params.StatsQuery, query))

    async def failures(self) -> models.TenantFailures:
        """Get the external systems that fail, with their causes.

        `GET /tenant/failures` needs the permission `tenant:read`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return await self._call(models.TenantFailures, "GET", "/tenant/failures")

    async def import_lines(
        self, lines: Iterable[Mapping[str, object]], **query: Unpack[params.ImportQuery]
    ) -> models.Imported:
        """Import or update permissions, organizations, roles and users. The fields have the names of the REST API.

        `POST /tenant/import` needs the permission `tenant:write`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        content, options = "\n".join(map(json.dumps, lines)).encode(), encode(params.ImportQuery, query)
        headers = {"Content-Type": "application/x-ndjson"}
        request = Request("POST", "/tenant/import", query=options, content=content, headers=headers)
        response = await self._transport.send(request)
        return models.Imported.model_validate(response.json()["data"])

    async def rotate_signing_key(self) -> models.SigningKey:
        """Rotate the signing key; the old key stays published until its tokens expire.

        `POST /tenant/signing-keys/rotate` needs the permission `tenant:write`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return await self._call(models.SigningKey, "POST", "/tenant/signing-keys/rotate")

    async def saml_certificates(self) -> models.TenantSamlCertificates:
        """List the certificates in the tenant's SAML metadata.

        `GET /tenant/saml/certificates` needs the permission `tenant:read`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return await self._call(models.TenantSamlCertificates, "GET", "/tenant/saml/certificates")

    async def add_saml_certificate(
        self, **fields: Unpack[params.SamlCertificateRequest]
    ) -> models.TenantSamlCertificate:
        """Add a certificate to the SAML metadata. Without fields, Janua generates it.

        `POST /tenant/saml/certificates` needs the permission `tenant:write`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        body = encode(params.SamlCertificateRequest, fields)
        return await self._call(models.TenantSamlCertificate, "POST", "/tenant/saml/certificates", body)

    async def activate_saml_certificate(self, certificate_id: str) -> models.TenantSamlCertificate:
        """Sign with this SAML certificate from now on.

        `POST /tenant/saml/certificates/{certificateId}/activate` needs the permission `tenant:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        path = f"/tenant/saml/certificates/{segment(certificate_id)}/activate"
        return await self._call(models.TenantSamlCertificate, "POST", path)

    async def delete_saml_certificate(self, certificate_id: str) -> None:
        """Delete an inactive SAML certificate.

        `DELETE /tenant/saml/certificates/{certificateId}` needs the permission `tenant:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `deletion_not_allowed` or a common
        code.
        """
        await self._run("DELETE", f"/tenant/saml/certificates/{segment(certificate_id)}")

    async def languages(self) -> models.LanguageList:
        """List the languages of hosted pages and mails.

        `GET /tenant/texts` needs the permission `tenant:read`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return await self._call(models.LanguageList, "GET", "/tenant/texts")

    async def get_texts(self, language: str) -> models.Texts:
        """Get the tenant's own texts in a language, and their defaults.

        `GET /tenant/texts/{language}` needs the permission `tenant:read`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return await self._call(models.Texts, "GET", f"/tenant/texts/{segment(language)}")

    async def set_texts(self, language: str, **fields: Unpack[params.SetTextsRequest]) -> models.Texts:
        """Replace the tenant's own texts in a language, or add the language.

        `PUT /tenant/texts/{language}` needs the permission `tenant:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `managed_resource`,
        `precondition_failed` or a common code.
        """
        body = encode(params.SetTextsRequest, fields)
        return await self._call(models.Texts, "PUT", f"/tenant/texts/{segment(language)}", body)

    async def delete_texts(self, language: str) -> None:
        """Remove the tenant's own texts in a language.

        `DELETE /tenant/texts/{language}` needs the permission `tenant:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
        """
        await self._run("DELETE", f"/tenant/texts/{segment(language)}")

    async def upload_logo(self, scheme: str, **fields: Unpack[params.UploadLogoRequest]) -> models.UploadedLogo:
        """Upload the image `light`, `dark` or `favicon`. Set the returned `url` in the settings of the branding.

        `PUT /tenant/logos/{scheme}` needs the permission `tenant:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
        """
        body = encode(params.UploadLogoRequest, fields)
        return await self._call(models.UploadedLogo, "PUT", f"/tenant/logos/{segment(scheme)}", body)

    async def delete_logo(self, scheme: str) -> None:
        """Remove an uploaded logo.

        `DELETE /tenant/logos/{scheme}` needs the permission `tenant:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
        """
        await self._run("DELETE", f"/tenant/logos/{segment(scheme)}")

    async def send_test_mail(self, **fields: Unpack[params.TestMailRequest]) -> models.TestMailResult:
        """Send a test mail by the tenant's own mail server or webhook.

        `POST /tenant/mail/test` needs the permission `tenant:write`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        body = encode(params.TestMailRequest, fields)
        return await self._call(models.TestMailResult, "POST", "/tenant/mail/test", body)
