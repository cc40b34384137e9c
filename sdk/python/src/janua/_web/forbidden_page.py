"""The default page for a guard's 403. It looks like the hosted pages, and needs no script or further file."""

from dataclasses import dataclass
from html import escape

from ..models import SelectedTenant, SessionOrganization
from .messages import Reply
from .values import SessionUser

STYLE = """
:root { color-scheme: light dark; --accent: #2f5bd8; --on-accent: #fff; --link: light-dark(#2f5bd8, #8fabff); }
* { box-sizing: border-box; margin: 0; }
body { display: grid; place-items: center; min-height: 100dvh; padding: 2rem 1rem; color: light-dark(#16181d, #eceef2);
  font: .875rem/1.5 system-ui, sans-serif; background: light-dark(#f7f8fa, #101217); }
main { display: grid; gap: .5rem; width: 100%; max-width: 25rem; padding: 2rem; text-align: center;
  overflow-wrap: anywhere; border: 1px solid light-dark(#e5e7eb, #2b303a); border-radius: 1rem;
  background: light-dark(#fff, #1a1d24);
  box-shadow: 0 1px 2px rgb(16 24 40 / .04), 0 12px 32px -4px rgb(16 24 40 / .1); }
h1 { font-size: 1.25rem; font-weight: 650; letter-spacing: -.02em; }
img { height: 2rem; max-width: 11rem; object-fit: contain; vertical-align: top; }
.brand { margin-bottom: .5rem; font-size: 1rem; font-weight: 650; }
.on-light { border-radius: 2px; background: light-dark(transparent, #fff);
  box-shadow: 0 0 0 .375rem light-dark(transparent, #fff); }
.lead, footer { color: light-dark(#5b616e, #a3a9b6); }
.lead { margin-bottom: 1rem; }
main > a { padding: .5625rem; font-weight: 550; text-decoration: none; color: var(--on-accent); border-radius: .5rem;
  background: var(--accent); border: 1px solid light-dark(rgb(0 0 0 / .08), rgb(255 255 255 / .16)); }
main > a + a { color: inherit; background: none; border-color: light-dark(#d2d6dd, #3d434f); }
footer { margin: 1rem -2rem -2rem; padding: 1rem 2rem; border-top: 1px solid light-dark(#e5e7eb, #2b303a); }
form { display: flex; flex-wrap: wrap; justify-content: center; gap: 0 1rem; }
form > * { padding: .25rem 0; font: inherit; color: var(--link); text-decoration: underline; background: none;
  border: 0; cursor: pointer; }
"""


@dataclass(frozen=True, kw_only=True)
class ForbiddenPage:
    """The page for one visitor. Without `branding`, it is neutral."""

    branding: SelectedTenant | None
    user: SessionUser | None = None
    organization: SessionOrganization | None = None
    logout_url: str | None = None
    """Target of the button that changes the account. A visitor with a bearer token has none."""
    switch_url: str | None = None
    """Target of the link that changes the organization."""

    def render(self, rejection: Reply) -> str:
        """Returns the HTML for a rejection, whose message says what the visitor can do."""
        needs_upgrade = rejection.code == "feature_not_enabled" and self.organization is not None
        heading = "Upgrade your plan" if needs_upgrade else "No access"
        title = f"{heading} &ndash; {escape(self.branding.name)}" if self.branding else heading
        return f"""<!doctype html>
<html lang="en"{self._theme()}>
<meta name="viewport" content="width=device-width">
<title>{title}</title>
<style>{STYLE}</style>
<main>
{self._brand()}
<h1>{heading}</h1>
<p class="lead">{escape(rejection.message)}</p>
{self._upgrade_button() if needs_upgrade else ""}
<a href="/">Back to the home page</a>
{self._footer()}
</main>"""

    def _theme(self) -> str:
        colors = self.branding.colors if self.branding else None
        if colors is None:
            return ""
        theme = f"--accent: {colors.accent}; --on-accent: {colors.on_accent}; --link: {colors.link}"
        return f' style="{escape(theme)}"'

    def _brand(self) -> str:
        branding = self.branding
        if branding is None:
            return ""
        if not branding.logo_url:
            return f'<p class="brand">{escape(branding.name)}</p>'
        image = f'src="{escape(branding.logo_url)}" alt="{escape(branding.name)}"'
        if not branding.dark_logo_url:
            # A logo for light pages may be invisible on a dark one.
            return f'<p class="brand"><img class="on-light" {image}></p>'
        dark = escape(branding.dark_logo_url.replace(" ", "%20"))
        source = f'<source srcset="{dark}" media="(prefers-color-scheme: dark)">'
        return f'<p class="brand"><picture>{source}<img {image}></picture></p>'

    def _upgrade_button(self) -> str:
        url = self.branding.upgrade_url if self.branding else None
        return f'<a href="{escape(url)}">Upgrade</a>' if url else ""

    def _footer(self) -> str:
        if self.user is None:
            return ""
        name = self.user.email or self.user.username or self.user.id
        place = f" in {self.organization.name}" if self.organization else ""
        return f"<footer><p>Signed in as {escape(name + place)}</p>{self._form()}</footer>"

    def _form(self) -> str:
        if self.logout_url is None:
            return ""
        link = f'<a href="{escape(self.switch_url)}">Switch organization</a>' if self.switch_url else ""
        button = "<button>Use another account</button>"
        return f'<form method="post" action="{escape(self.logout_url)}">{link}{button}</form>'
