"""The tenant of the secret key."""

from collections.abc import Mapping
from typing import Any

from typing_extensions import Unpack

from .. import models, params
from .._requests import Request
from .._wire import encode, segment
from .resource import Resource


class CurrentTenant(Resource):
    """Settings and statistics of the tenant, for servers with a secret key."""

    def get(self) -> models.CurrentTenant:
        """Get the tenant with its settings, their defaults and its providers."""
        return self._call(models.CurrentTenant, "GET", "/tenant")

    def update(self, *, if_match: str = "*", **fields: Unpack[params.ConfigureRequest]) -> models.CurrentTenant:
        """Update name and settings. With the tenant's `etag` as `if_match`, it overwrites no other change."""
        body = encode(params.ConfigureRequest, fields)
        response = self._transport.send(Request("PATCH", "/tenant", json=body, headers={"If-Match": if_match}))
        return models.CurrentTenant.model_validate(response.json()["data"])

    def get_configuration(self) -> dict[str, Any]:
        """Get the configuration as one document, without secrets. Its fields have the names of the API."""
        response = self._json("GET", "/tenant/configuration")
        return dict(response["data"])

    def apply_configuration(
        self,
        document: Mapping[str, Any],
        *,
        dry_run: bool = False,
        allow_delete: bool = False,
        force: bool = False,
        if_match: str = "*",
    ) -> models.ConfigurationPlan:
        """Apply a whole document, or nothing. With the `etag` of a dry run as `if_match`, only that plan applies."""
        query = {"dryRun": dry_run, "allowDelete": allow_delete, "force": force}
        request = Request("PUT", "/tenant/configuration", query, dict(document), headers={"If-Match": if_match})
        response = self._transport.send(request)
        return models.ConfigurationPlan.model_validate(response.json()["data"])

    def stats(self, **query: Unpack[params.StatsQuery]) -> models.TenantStats:
        """Get the numbers of users and organizations, and sign-ups and logins by day."""
        return self._call(models.TenantStats, "GET", "/tenant/stats", query=encode(params.StatsQuery, query))

    def rotate_signing_key(self) -> models.SigningKey:
        """Rotate the signing key; the old key stays published until its tokens expire."""
        return self._call(models.SigningKey, "POST", "/tenant/signing-keys/rotate")

    def saml_certificates(self) -> models.TenantSamlCertificates:
        """List the certificates in the tenant's SAML metadata."""
        return self._call(models.TenantSamlCertificates, "GET", "/tenant/saml/certificates")

    def add_saml_certificate(self, **fields: Unpack[params.SamlCertificateRequest]) -> models.TenantSamlCertificate:
        """Add a certificate to the SAML metadata. Without fields, Janua generates it."""
        body = encode(params.SamlCertificateRequest, fields)
        return self._call(models.TenantSamlCertificate, "POST", "/tenant/saml/certificates", body)

    def activate_saml_certificate(self, certificate_id: str) -> models.TenantSamlCertificate:
        """Sign with this SAML certificate from now on."""
        path = f"/tenant/saml/certificates/{segment(certificate_id)}/activate"
        return self._call(models.TenantSamlCertificate, "POST", path)

    def delete_saml_certificate(self, certificate_id: str) -> None:
        """Delete an inactive SAML certificate."""
        self._run("DELETE", f"/tenant/saml/certificates/{segment(certificate_id)}")

    def languages(self) -> models.LanguageList:
        """List the languages of hosted pages and mails."""
        return self._call(models.LanguageList, "GET", "/tenant/texts")

    def get_texts(self, language: str) -> models.Texts:
        """Get the tenant's own texts in a language, and their defaults."""
        return self._call(models.Texts, "GET", f"/tenant/texts/{segment(language)}")

    def set_texts(self, language: str, **fields: Unpack[params.SetTextsRequest]) -> models.Texts:
        """Replace the tenant's own texts in a language, or add the language."""
        body = encode(params.SetTextsRequest, fields)
        return self._call(models.Texts, "PUT", f"/tenant/texts/{segment(language)}", body)

    def delete_texts(self, language: str) -> None:
        """Remove the tenant's own texts in a language."""
        self._run("DELETE", f"/tenant/texts/{segment(language)}")

    def upload_logo(self, scheme: str, **fields: Unpack[params.UploadLogoRequest]) -> models.UploadedLogo:
        """Upload the logo for `light` or `dark`. Set the returned `url` in the settings of the branding."""
        body = encode(params.UploadLogoRequest, fields)
        return self._call(models.UploadedLogo, "PUT", f"/tenant/logos/{segment(scheme)}", body)

    def delete_logo(self, scheme: str) -> None:
        """Remove an uploaded logo."""
        self._run("DELETE", f"/tenant/logos/{segment(scheme)}")

    def send_test_mail(self, **fields: Unpack[params.TestMailRequest]) -> models.TestMailResult:
        """Send a test mail by the tenant's own mail server or webhook."""
        body = encode(params.TestMailRequest, fields)
        return self._call(models.TestMailResult, "POST", "/tenant/mail/test", body)
