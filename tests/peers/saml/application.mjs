// A SAML application for one user, built on node-saml. It prints its URL.
//   node application.mjs IDP_METADATA_URL [OPTIONS_AS_JSON]
import { once } from "node:events";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { SAML } from "@node-saml/node-saml";

const [metadataUrl, options = "{}"] = process.argv.slice(2);
const server = createServer().listen(0, "127.0.0.1");
// By default Node.js closes a connection after about five idle seconds. A test that waits for a command
// does not notice that, and would send its next request on the closed connection.
server.keepAliveTimeout = 0;
await once(server, "listening");
const origin = `http://127.0.0.1:${server.address().port}`;
let saml, profile;

async function configure() {
  const metadata = await (await fetch(metadataUrl)).text();
  return new SAML({
    issuer: `${origin}/metadata`,
    callbackUrl: `${origin}/acs`,
    logoutCallbackUrl: `${origin}/slo`,
    entryPoint: metadata.match(/SingleSignOnService [^>]*Location="(.*?)"/)[1],
    idpCert: Array.from(metadata.matchAll(/X509Certificate>([^<]+)</g), (match) => match[1]),
    ...JSON.parse(options),
  });
}

const routes = {
  "/metadata": () => {
    const { publicCert } = saml.options;
    return { page: saml.generateServiceProviderMetadata(publicCert, publicCert) };
  },
  "/login": async () => ({ location: await saml.getAuthorizeUrlAsync("", {}) }),
  "/login-by-post": async () => ({ page: await saml.getAuthorizeFormAsync("", {}) }),
  "/acs": async (request) => {
    const form = Object.fromEntries(new URLSearchParams(await text(request)));
    ({ profile } = await saml.validatePostResponseAsync(form));
    return { page: [profile.groups].flat().sort().join(" ") };
  },
  "/logout": async () => ({ location: await saml.getLogoutUrlAsync(profile, "", {}) }),
  "/slo": async (request) => {
    await saml.validateRedirectAsync(request.url.split("?")[1]);
    return { page: "Signed out" };
  },
};

server.on("request", async (request, response) => {
  const route = routes[request.url.split("?")[0]];
  if (!route) return response.writeHead(404).end();
  try {
    // Janua has no certificate before its first SAML application, which needs this server's URL.
    saml ??= await configure();
    const { location, page } = await route(request);
    if (location) response.writeHead(302, { location }).end();
    else response.writeHead(200, { "content-type": "text/html" }).end(page);
  } catch (error) {
    console.error(error);
    response.writeHead(500).end(error.message);
  }
});
console.log(origin);
