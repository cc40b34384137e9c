tenant: default
source: keycloak
settings:
  login:
    methods:
      - password
  openidProvider:
    offlineTtl: 2592000
  registration: closed
  requireVerifiedEmail: false
  tokens:
    accessTtl: 300
    sessionTtl: 36000
    slidingSession: false
groups:
  role:client:account:manage-account: {}
  role:client:account:manage-account-links: {}
  role:client:account:view-profile: {}
  role:realm:default-roles-sample: {}
  role:realm:editor: {}
  role:realm:offline_access: {}
  role:realm:uma_authorization: {}
  staff/support: {}
clients: {}
ldapConnections: {}
resourceServers: {}
