/** The configuration of each reverse proxy for forward authentication. `tests/long/proxies` runs it. */

/**
 * `name` is the client's ID, `check` the URL that the proxy calls, and `headers` has all identity headers.
 * @typedef {{ name: string, origin: URL, check: URL, headers: string[] }} Site
 */

const APPLICATION = 'http://127.0.0.1:8080';

export const STANDARD_HEADERS = [
  'Remote-User',
  'Remote-Username',
  'Remote-Email',
  'Remote-Name',
  'Remote-Groups',
  'Remote-Impersonator',
];

/** @type {(url: URL, lines: string) => string} */
const withHttps = (url, lines) => (url.protocol === 'https:' ? lines : '');

/** @param {Site} site */
const caddy = ({ origin, check, headers }) => `${origin.origin} {
	forward_auth ${check.origin} {
		uri ${check.pathname}?
		header_up Host ${check.host}
		copy_headers ${headers.join(' ')}
	}
	# A visitor must not remove identity headers by naming them in Connection.
	@removes_identity header_regexp Connection (?i)remote-|x-
	respond @removes_identity 400
	reverse_proxy ${APPLICATION}
}`;

/** @param {Site} site */
const traefik = ({ name, origin, check, headers }) => `http:
  routers:
    janua-${name}:
      rule: Host(\`${origin.hostname}\`)
      middlewares: [janua-${name}]
      service: janua-${name}${withHttps(origin, '\n      tls: {}')}
  middlewares:
    janua-${name}:
      forwardAuth:
        address: ${check}
        trustForwardHeader: false
        authResponseHeaders: [${headers.join(', ')}]
  services:
    janua-${name}:
      loadBalancer:
        servers:
          - url: ${APPLICATION}`;

/** @param {Site} site */
function nginx({ origin, check, headers }) {
  const certificate = `
  ssl_certificate /etc/ssl/certs/${origin.hostname}.pem;
  ssl_certificate_key /etc/ssl/private/${origin.hostname}.key;`;
  const verification = `
    proxy_ssl_server_name on;
    proxy_ssl_verify on;
    proxy_ssl_verify_depth 4;
    proxy_ssl_trusted_certificate /etc/ssl/certs/ca-certificates.crt;`;
  const copies = headers.map(
    (name, index) => `
    auth_request_set $janua_${index} $upstream_http_${name.toLowerCase().replaceAll('-', '_')};
    proxy_set_header ${name} $janua_${index};`,
  );
  return `server {
  listen ${origin.port || withHttps(origin, '443') || '80'}${withHttps(origin, ' ssl')};
  server_name ${origin.hostname};${withHttps(origin, certificate)}

  # WebSockets pass, but no other change of the protocol.
  set $janua_upgrade "";
  set $janua_connection close;
  if ($http_upgrade ~* ^websocket$) {
    set $janua_upgrade websocket;
    set $janua_connection upgrade;
  }

  location / {
    auth_request /.janua/check;
    auth_request_set $janua_location $upstream_http_location;
    auth_request_set $janua_cookie $upstream_http_set_cookie;
    error_page 401 = @janua_login;
    error_page 403 = @janua_denied;${copies.join('')}
    proxy_set_header Host ${origin.host};
    proxy_set_header X-Forwarded-For $remote_addr;
    proxy_set_header X-Forwarded-Proto $scheme;
    proxy_http_version 1.1;
    proxy_set_header Upgrade $janua_upgrade;
    proxy_set_header Connection $janua_connection;
    proxy_pass ${APPLICATION};
  }
  location = /.janua/check {
    internal;
    client_max_body_size 0;
    proxy_pass ${check}/nginx;
    proxy_pass_request_body off;
    proxy_set_header Content-Length "";
    proxy_set_header X-Forwarded-Method $request_method;
    proxy_set_header X-Forwarded-Uri $request_uri;
    proxy_set_header X-Forwarded-For $remote_addr;${withHttps(check, verification)}
  }
  location @janua_login {
    add_header Set-Cookie $janua_cookie always;
    if ($janua_location) {
      return 302 $janua_location;
    }
    return 401;
  }
  location @janua_denied {
    add_header Set-Cookie $janua_cookie always;
    return 403;
  }
}`;
}

export const PROXIES = [
  { label: 'Caddy', configure: caddy },
  { label: 'Traefik', configure: traefik },
  { label: 'nginx', configure: nginx },
];
