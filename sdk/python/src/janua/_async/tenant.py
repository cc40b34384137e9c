"""The tenant of the secret key."""

from typing_extensions import Unpack

from .. import models, params
from .._requests import Request
from .._wire import encode, segment
from .resource import AsyncResource


class AsyncCurrentTenant(AsyncResource):
    """Settings and statistics of the tenant, for servers with a secret key."""

    async def get(self) -> models.CurrentTenant:
        """Get the tenant with its settings, their defaults and its providers."""
        return await self._call(models.CurrentTenant, "GET", "/tenant")

    async def update(self, *, if_match: str = "*", **fields: Unpack[params.ConfigureRequest]) -> models.CurrentTenant:
        """Update name and settings. With the tenant's `etag` as `if_match`, it overwrites no other change."""
        body = encode(params.ConfigureRequest, fields)
        response = await self._transport.send(Request("PATCH", "/tenant", json=body, headers={"If-Match": if_match}))
        return models.CurrentTenant.model_validate(response.json()["data"])

    async def stats(self, **query: Unpack[params.StatsQuery]) -> models.TenantStats:
        """Get the numbers of users and organizations, and sign-ups and logins by day."""
        return await self._call(models.TenantStats, "GET", "/tenant/stats", query=encode(params.StatsQuery, query))

    async def rotate_signing_key(self) -> models.SigningKey:
        """Rotate the signing key; the old key stays published until its tokens expire."""
        return await self._call(models.SigningKey, "POST", "/tenant/signing-keys/rotate")

    async def languages(self) -> models.LanguageList:
        """List the languages of hosted pages and mails."""
        return await self._call(models.LanguageList, "GET", "/tenant/texts")

    async def get_texts(self, language: str) -> models.Texts:
        """Get the tenant's own texts in a language, and their defaults."""
        return await self._call(models.Texts, "GET", f"/tenant/texts/{segment(language)}")

    async def set_texts(self, language: str, **fields: Unpack[params.SetTextsRequest]) -> models.Texts:
        """Replace the tenant's own texts in a language, or add the language."""
        body = encode(params.SetTextsRequest, fields)
        return await self._call(models.Texts, "PUT", f"/tenant/texts/{segment(language)}", body)

    async def delete_texts(self, language: str) -> None:
        """Remove the tenant's own texts in a language."""
        await self._run("DELETE", f"/tenant/texts/{segment(language)}")

    async def send_test_mail(self, **fields: Unpack[params.TestMailRequest]) -> models.TestMailResult:
        """Send a test mail by the tenant's own mail server or webhook."""
        body = encode(params.TestMailRequest, fields)
        return await self._call(models.TestMailResult, "POST", "/tenant/mail/test", body)
