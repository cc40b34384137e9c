/** Styles of the menus. The default colours are those of the hosted pages, in the `color-scheme` of the page. */
export const STYLES = `
:host {
  --_accent: var(--janua-accent, var(--_brand, #2f5bd8));
  --_on-accent: var(--janua-on-accent, var(--_on-brand, #fff));
  --_background: var(--janua-background, light-dark(#fff, #1a1d24));
  --_text: var(--janua-text, light-dark(#16181d, #eceef2));
  --_muted: var(--janua-muted, light-dark(#5b616e, #a3a9b6));
  --_border: var(--janua-border, light-dark(#e5e7eb, #2b303a));
  --_focus: var(--janua-link, var(--janua-accent, var(--_link, light-dark(#2f5bd8, #8fabff))));
  --_radius: var(--janua-radius, .5rem);
  --_space: var(--janua-spacing, 1rem);
  --_hover: color-mix(in srgb, currentColor 7%, transparent);
  display: inline-flex; min-width: 0; min-height: 2rem; vertical-align: middle; font-family: var(--janua-font, inherit);
}
:host(janua-user-button) { flex: none; }
:host([hidden]) { display: none; }
* { box-sizing: border-box; }
button, a, #panel { font: inherit; font-size: .875rem; line-height: 1.25rem; text-align: start; }
button, a {
  display: flex; align-items: center; gap: .5rem; min-width: 0; padding: 0; border: 0; border-radius: var(--_radius);
  background: none; color: inherit; font-weight: 500; text-decoration: none; cursor: pointer;
}
:focus-visible { outline: 2px solid var(--_focus); outline-offset: 2px; }
svg {
  flex: none; width: 1rem; height: 1rem; fill: none;
  stroke: currentColor; stroke-width: 2; stroke-linecap: round; stroke-linejoin: round;
}
.text { flex: 1; min-width: 0; overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }

.initials {
  position: relative; display: grid; flex: none; place-items: center; width: 2rem; height: 2rem; border-radius: 50%;
  background: var(--_accent) linear-gradient(transparent, rgb(0 0 0 / .18)); color: var(--_on-accent);
  box-shadow: inset 0 0 0 1px rgb(255 255 255 / .12); font-size: .75rem; font-weight: 600;
}
.initials:has(img) { background: none; }
img { position: absolute; width: 100%; height: 100%; border-radius: inherit; object-fit: cover; background: #fff; }
.square img { object-fit: contain; }
[data-letters]::before { content: attr(data-letters); }
.square { width: 1.5rem; height: 1.5rem; border-radius: calc(var(--_radius) * .75); }
.count {
  flex: none; min-width: 1.25rem; padding: 0 .375rem; border-radius: 1rem; text-align: center;
  background: var(--_accent); color: var(--_on-accent); font-size: .75rem; font-weight: 600;
}
.sign-in { padding: 0 calc(var(--_space) * .875); background: var(--_accent); color: var(--_on-accent); white-space: nowrap; }
.sign-in:hover { filter: brightness(1.08); }
.avatar { border-radius: 50%; transition: box-shadow .15s; }
.avatar:is(:hover, [aria-expanded=true]) { box-shadow: 0 0 0 4px color-mix(in srgb, var(--_focus) 22%, transparent); }
.switcher { max-width: 15rem; padding: 0 .5rem; }
.switcher:has(.initials) { padding-inline-start: .25rem; }
.switcher:is(:hover, [aria-expanded=true]) { background: var(--_hover); }
.switcher svg { width: .875rem; opacity: .6; }

#panel {
  inset: auto; width: min(18rem, 100vw - 1rem); margin: 0; padding: 0; overscroll-behavior: contain;
  border: 1px solid var(--_border); border-radius: calc(var(--_radius) * 1.5);
  background: var(--_background); color: var(--_text); font-weight: 400;
  box-shadow: 0 1px 2px rgb(16 24 40 / .06), 0 12px 32px -4px rgb(16 24 40 / .16);
}
.person { display: flex; align-items: center; gap: .75rem; padding: calc(var(--_space) * .875); border-bottom: 1px solid var(--_border); }
.person .initials { width: 2.5rem; height: 2.5rem; font-size: .875rem; }
.person .text > * { overflow: hidden; text-overflow: ellipsis; }
.name { font-weight: 600; }
.detail { color: var(--_muted); font-size: .8125rem; }
.caption { padding: .75rem calc(var(--_space) * .875) 0; color: var(--_muted); font-size: .75rem; font-weight: 500; }
[role=menu] { padding: calc(var(--_space) * .375); }
[role^=menuitem] { position: relative; gap: .625rem; width: 100%; height: 2.25rem; padding: 0 .5rem; outline-offset: -2px; }
[role^=menuitem]:is(:hover, :focus-visible) { background: var(--_hover); }
[role=menuitem] svg { margin: 0 .25rem; color: var(--_muted); }
[role=menuitemradio] svg { color: var(--_focus); }
[role=menuitemradio] + a { margin-top: .8125rem; }
[role=menuitemradio] + a::before {
  content: ""; position: absolute; inset: -.4375rem calc(var(--_space) * -.375) auto; border-top: 1px solid var(--_border);
}
[aria-busy] [role^=menuitem] { cursor: progress; opacity: .6; }
[role=alert] { margin: 0; color: light-dark(#b42318, #ff9d94); font-size: .8125rem; }
[role=alert]:not(:empty) { padding: .625rem .875rem; border-top: 1px solid var(--_border); }

@media (prefers-reduced-motion: no-preference) { #panel { animation: open .12s ease-out; } }
@keyframes open { from { opacity: 0; translate: 0 -.25rem; } }
@media (pointer: coarse) { [role^=menuitem] { height: 2.75rem; } }
@media (forced-colors: active) { .initials, .sign-in { border: 1px solid; } }
`;
