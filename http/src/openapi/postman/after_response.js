// Stores the session that a registration, a login or a refresh returns, for later requests.
// Only a session has a refresh token: an access token alone may be that of a provider such as Google.
if (pm.response && pm.response.headers.get('Content-Type') === 'application/json') {
  const data = pm.response.json().data || {};
  const session = data.session || data;
  if (session.accessToken && session.refreshToken) {
    pm.collectionVariables.set('accessToken', session.accessToken);
    pm.collectionVariables.set('refreshToken', session.refreshToken);
    if (data.user) pm.collectionVariables.set('userId', data.user.id);
  }
}
