/** A client that submits forms without rendering them. Chromium is too slow for the logins of a whole office. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import https from 'node:https';
import { text } from 'node:stream/consumers';

export class FormClient {
  /** The cookies of each host, by name. */
  #cookies = {};
  #ipAddress;
  #html;
  url;

  constructor(ipAddress) {
    this.#ipAddress = ipAddress;
  }

  /** Requests a page, and follows its redirects. */
  async open(target, form) {
    const url = new URL(target, this.url);
    const cookies = (this.#cookies[url.host] ??= {});
    const headers = { Accept: 'text/html', Cookie: Object.values(cookies).join('; ') };
    if (form) Object.assign(headers, { Origin: url.origin, 'Content-Type': 'application/x-www-form-urlencoded' });
    const options = { method: form ? 'POST' : 'GET', headers, family: 4, localAddress: this.#ipAddress };
    const [response] = await once(https.request(url, options).end(form?.toString()), 'response');
    this.url = url.href;
    this.#html = await text(response);
    assert.ok(response.statusCode < 400, `${response.statusCode} from ${url}`);

    for (const line of response.headers['set-cookie'] ?? []) cookies[line.split('=')[0]] = line.split(';')[0];
    const next = response.headers.location ?? response.headers.refresh?.match(/url=(.*)/)[1];
    if (next) await this.open(next);
  }

  /** Submits the form that has a password field. */
  async submit(fields) {
    const form = this.#html.split('<form').find((one) => one.includes('name="password"'));
    assert.ok(form, `No form at ${this.url}`);
    const action = form.match(/action="(.*?)"/)[1].replaceAll(/&amp;|&#38;/g, '&');
    const hidden = [...form.matchAll(/type="hidden" name="(\w+)" value="(.*?)"/g)].map((match) => match.slice(1));
    await this.open(action, new URLSearchParams({ ...Object.fromEntries(hidden), ...fields }));
  }
}
