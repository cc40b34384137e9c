import http from 'node:http';

import { baseUrl } from './node.js';

/**
 * Starts a proxy before the node, which can lose responses. `intercept(request, number)` returns `'lose'` to break the
 * connection after the node has answered, `'hang'` to never answer, or a response that replaces that of the node.
 */
export async function startProxy(intercept) {
  const requests = [];
  const proxy = http.createServer(async (request, response) => {
    requests.push(request);
    const action = intercept(request, requests.length);
    if (action === 'hang') return;
    if (typeof action === 'object') {
      response.writeHead(action.status, action.headers).end(JSON.stringify(action.body));
      return;
    }
    const upstream = http.request(baseUrl + request.url, { method: request.method, headers: request.headers });
    upstream.on('response', (answer) => {
      if (action === 'lose') {
        answer.resume().on('end', () => request.socket.destroy());
      } else {
        response.writeHead(answer.statusCode, answer.headers);
        answer.pipe(response);
      }
    });
    upstream.on('error', () => response.destroy());
    response.on('close', () => upstream.destroy());
    request.pipe(upstream);
  });
  await new Promise((resolve) => proxy.listen(0, '127.0.0.1', resolve));
  return {
    url: `http://127.0.0.1:${proxy.address().port}`,
    requests,
    breakConnections: () => proxy.closeAllConnections(),
    close() {
      proxy.close();
      proxy.closeAllConnections();
    },
  };
}
