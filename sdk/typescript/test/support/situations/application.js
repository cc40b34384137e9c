/** The application of `situations.test.js`. The directories beside this file have its routes for each framework. */
import { Agent } from '../agent.js';
import { newSecret, startExample } from '../applications.js';
import { createApplication } from '../node.js';
import { startProxy } from '../proxy.js';

/** Starts two processes of a framework, with a proxy between them and the node. */
export async function startApplication(context, name, tenant, server) {
  const origin = `https://${name}.example.com`;
  const proxy = await startProxy(() => application.outage);
  context.after(proxy.close);
  const client = await createApplication(tenant, origin);
  const application = {
    name,
    origin,
    /** The proxy's action for all requests to the node. */
    outage: undefined,

    /** Returns the paths of the requests to the node since the last call. */
    calls: () => proxy.requests.splice(0).map((request) => request.url),

    /** Returns an access token of this application for the user of an agent. */
    tokenOf: (agent) => agent.accessTokenAt(tenant, client),

    /** Signs a new user in. The user has each of the roles in an organization of its own, and acts in the first. */
    async signIn(...roles) {
      const agent = new Agent();
      await agent.signIn(application.url);
      agent.id = (await server.users.list({ email: agent.email })).users[0].id;
      agent.organizations = [];
      for (const role of roles) {
        const { id } = await server.organizations.create({ name: 'Acme' });
        await server.organizations.members.add(id, { userId: agent.id, role });
        agent.organizations.push(id);
        if (agent.organizations.length === 1) agent.login = await agent.signIn(application.url);
      }
      return agent;
    },
  };
  const first = await startExample(context, `${name} for situations`, tenant, {
    JANUA_URL: proxy.url,
    JANUA_APP_URL: origin,
    JANUA_APP_KEY: client.secretKey,
    JANUA_COOKIE_SECRET: newSecret(),
    CHECK_INTERVAL: '0',
    ACCEPT_CLIENTS: 'partner',
  });
  /** The process that checks each request, so that no test waits for a check. It accepts the client `partner`. */
  application.url = first.url;
  /** The process with the default interval between checks. It accepts tokens without a client instead. */
  const changes = { CHECK_INTERVAL: '60', ACCEPT_CLIENTS: undefined, ALLOW_TOKENS_WITHOUT_CLIENT: '1' };
  application.cachingUrl = (await first.startAnother(changes)).url;
  /** Returns the log of the first process. */
  application.log = () => first.output;
  return application;
}
