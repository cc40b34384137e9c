// What a page needs a script for: passkeys, proof of work, showing a password, copy buttons, updating lists, local times,
// the description of a role, and uploading pictures. Everything else works without.

// A password manager may have filled the unseen password of the first step. If the visitor then types another address,
// that password would count as a wrong one.
const unseen = document.querySelector(".unseen[type=password]");
unseen?.form.elements.email.addEventListener("input", ({ inputType }) => {
  if (inputType && inputType !== "insertReplacementText") unseen.value = "";
});

for (const button of document.querySelectorAll("[data-reveal]")) {
  const input = document.getElementById(button.dataset.reveal);
  button.hidden = false;
  button.addEventListener("click", () => {
    const shown = input.type === "password";
    input.type = shown ? "text" : "password";
    button.setAttribute("aria-pressed", String(shown));
  });
  input.form.addEventListener("submit", () => { input.type = "password"; });
}

document.querySelector("select#role")?.addEventListener("change", ({ target }) => {
  for (const hint of document.querySelectorAll("[data-role]")) hint.hidden = hint.dataset.role !== target.value;
});

// Times relative to now. Their title is the exact time in the zone of the reader.
const UNITS = [["year", 31_536_000], ["month", 2_592_000], ["day", 86_400], ["hour", 3600], ["minute", 60]];

const showTimes = (part) => {
  const { lang } = document.documentElement;
  const relative = new Intl.RelativeTimeFormat(lang, { numeric: "auto" });
  for (const time of part.querySelectorAll("time[datetime]")) {
    const date = new Date(time.dateTime);
    const seconds = (date - Date.now()) / 1000;
    const [unit, size] = UNITS.find(([, size]) => Math.abs(seconds) >= size) ?? ["second", Infinity];
    time.textContent = relative.format(Math.round(seconds / size), unit);
    time.title = date.toLocaleString(lang, { dateStyle: "medium", timeStyle: "short" });
  }
};

showTimes(document);

// The clipboard exists only on secure pages. Elsewhere, a click on the value selects it.
for (const button of navigator.clipboard ? document.querySelectorAll("[data-copy]") : []) {
  const label = button.querySelector("span");
  const before = label.textContent;
  button.hidden = false;
  button.addEventListener("click", async () => {
    const values = [...button.closest(".copy").querySelectorAll("code")];
    await navigator.clipboard.writeText(values.map((value) => value.textContent).join("\n"));
    label.textContent = button.dataset.copy;
    setTimeout(() => { label.textContent = before; }, 2000);
  });
}

// Another step appears without a request, so the input of the present one stays.
for (const link of document.querySelectorAll("[data-go]")) {
  link.addEventListener("click", (event) => {
    event.preventDefault();
    const { go } = link.dataset;
    for (const step of document.querySelectorAll("[data-step]")) step.hidden = step.dataset.step !== go;
    for (const entry of document.querySelectorAll(".steps a")) entry.ariaCurrent = entry.dataset.go === go ? "step" : null;
    for (const message of document.querySelectorAll("main > :is(.done, .problem)")) message.remove();
    history.replaceState(history.state, "", link.href);
    document.getElementById(`${go}-title`).focus();
  });
}

// A menu closes at a click outside it, and with Escape.
const closeMenus = (target) => {
  for (const menu of document.querySelectorAll(".menu[open]")) menu.open = menu.contains(target);
};
document.addEventListener("click", (event) => closeMenus(event.target));
document.addEventListener("keydown", (event) => event.key === "Escape" && closeMenus(null));

// On a narrow screen the navigation is a strip, which starts at the current page.
for (const current of document.querySelectorAll(":is(.sidenav, .tabs) [aria-current]")) {
  current.closest(".sidenav, .tabs").scrollLeft = current.offsetLeft - (innerWidth - current.offsetWidth) / 2;
}

// Unsent input survives a change of the language and an upload, if the next page shows the same user and values.
const typed = [...document.querySelectorAll("form[method=post] :is(input, select, textarea)[name]")]
  .filter(({ type, name }) => !["hidden", "password", "file"].includes(type) && name !== "code");
const draftName = `${location.pathname} ${document.querySelector("[name=formToken]")?.value}`;
const nameOf = ({ id, name, type, value }) => `${id || name} ${type === "checkbox" ? value : ""}`;

for (const control of document.querySelectorAll("[data-keeps-input]")) {
  control.addEventListener("click", () => {
    const values = typed.map((field) => [nameOf(field), field.type === "checkbox" ? field.checked : field.value]);
    sessionStorage.setItem("janua-draft", JSON.stringify({ [draftName]: Object.fromEntries(values) }));
  });
}

try {
  const draft = JSON.parse(sessionStorage.getItem("janua-draft"))?.[draftName] ?? {};
  sessionStorage.removeItem("janua-draft");
  for (const field of typed.filter((one) => nameOf(one) in draft)) {
    field[field.type === "checkbox" ? "checked" : "value"] = draft[nameOf(field)];
  }
} catch {
  // The browser blocks storage.
}

// A double click sends a form once. Otherwise it would create two keys, or send two mails.
let sent = -1000;
document.addEventListener("submit", (event) => {
  if (event.defaultPrevented) return;
  if (event.timeStamp - sent < 1000) event.preventDefault();
  else sent = event.timeStamp;
});

// Returns a square picture of at most 32 KiB in Base64. The canvas turns a photo upright, and drops its metadata.
const shrink = async (file, fit) => {
  const photo = await createImageBitmap(file);
  for (const side of [256, 128, 64]) {
    const canvas = Object.assign(document.createElement("canvas"), { width: side, height: side });
    const pen = canvas.getContext("2d");
    const scale = side / Math[fit === "cover" ? "min" : "max"](photo.width, photo.height);
    const [width, height] = [photo.width * scale, photo.height * scale];
    pen.fillStyle = "#fff";
    pen.fillRect(0, 0, side, side);
    pen.imageSmoothingQuality = "high";
    pen.drawImage(photo, (side - width) / 2, (side - height) / 2, width, height);
    // Safari writes PNG in place of WebP.
    for (const type of ["image/webp", "image/jpeg"]) {
      const [, text] = canvas.toDataURL(type, 0.9).split(",");
      if (text.length <= 43_000) return text;
    }
  }
};

for (const button of document.querySelectorAll("[data-upload]")) {
  const { form } = button;
  const input = form.querySelector("[type=file]");
  button.hidden = false;
  button.addEventListener("click", () => input.click());
  input.addEventListener("change", async () => {
    form.elements.image.value = await shrink(input.files[0], input.dataset.fit).catch(() => "");
    input.value = "";
    if (form.elements.image.value) form.querySelector("[value=upload]").click();
    else say(form, form.querySelector("[data-invalid]").dataset.invalid);
  });
}

const fromHex = (text) => Uint8Array.from(text.match(/../g), (pair) => parseInt(pair, 16));

// Solves a new challenge of ALTCHA version 2 for a form.
const prove = async ({ form, dataset }) => {
  const body = new URLSearchParams({ formToken: form.elements.formToken.value, target: dataset.target });
  const answer = await fetch(dataset.begin, { method: "POST", body });
  const challenge = JSON.parse((await answer.json()).data);
  const { cost, nonce, salt, keyPrefix } = challenge.parameters;
  const algorithm = { name: "PBKDF2", hash: "SHA-256", salt: fromHex(salt), iterations: cost };
  for (let counter = 0; ; counter++) {
    const password = fromHex(nonce + counter.toString(16).padStart(8, "0"));
    const key = await crypto.subtle.importKey("raw", password, "PBKDF2", false, ["deriveBits"]);
    const bytes = new Uint8Array(await crypto.subtle.deriveBits(algorithm, key, 256));
    const derivedKey = Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
    if (derivedKey.startsWith(keyPrefix)) return btoa(JSON.stringify({ challenge, solution: { counter, derivedKey } }));
  }
};

for (const field of document.querySelectorAll("[name=proof]")) {
  const { form } = field;
  form.addEventListener("submit", async (event) => {
    if (event.submitter?.value === "sso") return;
    event.preventDefault();
    if (form.ariaBusy) return;
    form.ariaBusy = "true";
    // The server reports a missing proof.
    field.value = await prove(field).catch(() => "");
    form.submit();
    setTimeout(() => { form.ariaBusy = null; }, 1000);
  });
}

// A form that carries a response to another site needs no click.
document.querySelector("form[data-submit]")?.submit();

// Replaces a part of the page by its present state, while the page is visible.
const UPDATED_AFTER = 5000;

const update = async (part) => {
  if (!document.hidden) {
    const answer = await fetch(part.dataset.live).catch(() => undefined);
    if (answer?.ok) {
      const page = new DOMParser().parseFromString(await answer.text(), "text/html");
      const present = page.getElementById(part.id);
      if (!present) return;
      showTimes(present);
      if (present.innerHTML !== part.innerHTML) part.replaceChildren(...present.childNodes);
    }
  }
  setTimeout(update, UPDATED_AFTER, part);
};

for (const part of document.querySelectorAll("[data-live]")) setTimeout(update, UPDATED_AFTER, part);

const toBytes = (text) => {
  const plain = text.replaceAll("-", "+").replaceAll("_", "/").replace(/=+$/, "");
  return Uint8Array.from(atob(plain), (character) => character.charCodeAt(0));
};

const toText = (buffer) => {
  let bytes = "";
  for (const byte of new Uint8Array(buffer)) bytes += String.fromCharCode(byte);
  return btoa(bytes).replaceAll("+", "-").replaceAll("/", "_").replace(/=+$/, "");
};

const decoded = (options) => {
  const each = (list) => list?.map((known) => ({ ...known, id: toBytes(known.id) }));
  const found = { ...options, challenge: toBytes(options.challenge) };
  if (found.user) found.user = { ...found.user, id: toBytes(found.user.id) };
  if (found.allowCredentials) found.allowCredentials = each(found.allowCredentials);
  if (found.excludeCredentials) found.excludeCredentials = each(found.excludeCredentials);
  return found;
};

const encoded = (credential) => {
  const response = {};
  const parts = ["clientDataJSON", "attestationObject", "authenticatorData", "signature", "userHandle"];
  for (const part of parts) {
    if (credential.response[part]) response[part] = toText(credential.response[part]);
  }
  const transports = credential.response.getTransports?.();
  if (transports) response.transports = transports;
  const { id, type, authenticatorAttachment } = credential;
  const clientExtensionResults = credential.getClientExtensionResults();
  return JSON.stringify({ id, rawId: id, type, authenticatorAttachment, response, clientExtensionResults });
};

// The options of a ceremony, from the endpoint that the form names.
const begin = async (form) => {
  const fields = new FormData(form);
  fields.delete("credential");
  const answer = await fetch(form.dataset.begin, { method: "POST", body: new URLSearchParams(fields) });
  // The session has ended, or needs a recent login or factor for this change.
  if ([401, 403].includes(answer.status) && form.dataset.again) location.assign(form.dataset.again);
  if (!answer.ok) throw new Error(String(answer.status));
  const options = (await answer.json()).data;
  return decoded(options.publicKey ?? options);
};

const say = (form, text) => {
  const line = form.querySelector("[role=status]");
  line.textContent = text;
  line.hidden = !text;
};

let waiting = new AbortController();

// What goes on once a ceremony that somebody has asked for came to nothing.
let goOn = () => {};

const renewed = () => {
  waiting.abort();
  waiting = new AbortController();
  return waiting.signal;
};

const finish = (form, credential) => {
  form.elements.credential.value = encoded(credential);
  form.submit();
};

const run = async (form) => {
  const signal = renewed();
  say(form, "");
  try {
    const request = { publicKey: await begin(form), signal };
    const { origins, unlisted } = form.dataset;
    if (origins && !origins.split(" ").includes(location.origin)) {
      return say(form, unlisted.replace("{origin}", location.origin));
    }
    const creates = form.dataset.passkey === "create";
    const { credentials } = navigator;
    finish(form, creates ? await credentials.create(request) : await credentials.get(request));
  } catch (error) {
    const cancelled = error.name === "NotAllowedError" || error.name === "AbortError";
    say(form, cancelled ? form.dataset.cancelled : form.dataset.failed);
    goOn();
  }
};

// A challenge is good for five minutes.
const RENEWED_AFTER = 4 * 60 * 1000;

// Offers passkeys among what the browser fills in (WebAuthn Level 3 §5.1.4, conditional mediation):
// from when somebody comes to the field, since every offer costs a challenge.
const offer = async (form) => {
  if (!await PublicKeyCredential.isConditionalMediationAvailable?.()) return;
  const field = document.querySelector("[autocomplete~=webauthn]");
  if (!field) return;
  const ask = async () => {
    const signal = renewed();
    const renewal = setTimeout(ask, RENEWED_AFTER);
    signal.addEventListener("abort", () => clearTimeout(renewal));
    try {
      const publicKey = await begin(form);
      finish(form, await navigator.credentials.get({ publicKey, signal, mediation: "conditional" }));
    } catch {
      // Nobody was asked, so nobody needs to hear of it.
      clearTimeout(renewal);
      if (!signal.aborted) wait();
    }
  };
  const wait = () => field.addEventListener("focus", ask, { once: true });
  goOn = wait;
  if (document.activeElement === field) ask(); else wait();
};

if (window.PublicKeyCredential) {
  for (const form of document.querySelectorAll("[data-passkey]")) {
    form.hidden = false;
    form.addEventListener("submit", (event) => {
      // The form may offer a password instead.
      const withPassword = event.submitter?.matches("[data-with-password]") || document.activeElement?.type === "password";
      if (withPassword) return;
      event.preventDefault();
      run(form);
    });
    if (form.dataset.passkey === "offer") offer(form);
  }
  for (const part of document.querySelectorAll("[data-with-passkeys]")) part.hidden = false;
  for (const note of document.querySelectorAll("[data-without-passkeys]")) note.hidden = true;
}
