# The template of random configuration documents.
#   name~         an optional field          name~label    present together with all fields of this label
#   {oneOf: […]}  one of these values        {min, max}    a number
#   BOOLEAN       true or false              %             a digit
# Each secret contains S3CRET. TENANT becomes the id of the tenant.
#
# Fields without random values: tenant, revision, env, file, privateKey, metadataXml, ldapConnection, and the ids userIds, organizationIds and organizationId.
source: git
deletedPermissions: ["campaigns:read"]
settings~:
  applicationUrl~: https://app%.example.com/
  redirectUrls~: [https://b%.example.com/, https://a.example.com/done]
  allowedOrigins~: [https://app%.example.com]
  registration~: {oneOf: [open, approval, invite, closed]}
  registrationDomains~: {oneOf: [{allow: [a%.example.com]}, {deny: [B%.example.com]}]}
  login~:
    methods~: {oneOf: [[password], [passkey, password, emailCode]]}
    mfa~: {oneOf: [optional, required]}
    mfaGroups~groups: &groups {oneOf: [[], [admins], [Équipe a.b, admins], [admins, Équipe a.b]]}
    rememberMfaDays~: {min: 0, max: 365}
    notifyNewDevice~: BOOLEAN
  usernames~: {assignedBy~: {oneOf: [servers, users]}, emailOptional~: BOOLEAN}
  terms~terms: {version~: v%}
  botProtection~: {oneOf: ["off", adaptive, always]}
  magicLinkSignup~: BOOLEAN
  organizations~:
    storageQuota~: {min: 10000000, max: 50000000}
    creation~: {oneOf: [anyone, servers]}
    maxMembers~: {oneOf: [5, 50]}
    selfService~: {oneOf: [[], [webhooks, sso]]}
  impersonation~: {enabled~: BOOLEAN}
  hideExistingAccounts~: BOOLEAN
  requireVerifiedEmail~: BOOLEAN
  tokens~:
    accessTtl~: &ttl {min: 300, max: 3600}
    sessionTtl~: {min: 86400, max: 900000}
    idleTtl~: *ttl
    slidingSession~: BOOLEAN
    signingAlgorithm~: ES256 # each change would add a signing key, up to the limit
    audience~: app-%
    claims~: &claims [{name: plan%, value: user.appMetadata.plan, userInput~: BOOLEAN}]
  passwords~: {minLength~: {min: 8, max: 20}, minScore~: {min: 0, max: 4}, breachCheck~: BOOLEAN, reset~: BOOLEAN}
  account~: {editable~: {oneOf: [[], [name, email]]}, deletion~: BOOLEAN}
  lockout~: {attempts~: {min: 0, max: 9}, window~: *ttl, duration~: *ttl}
  webauthn~:
    rpId: example.com
    rpName~: Shop %
    origins: [https://app%.example.com]
    appleAppIds~: [A1B2C3D4E5.com.example.app%]
    androidApps~:
      - packageName: com.example.app%
        sha256Fingerprints: ["AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB"]
  oauth~:
    google~: {clientId: id-%, clientSecret: S3CRET-%, enabled~: BOOLEAN}
    apple~: {clientId: id-%, teamId: TEAM%, keyId: KEY%}
    corp~:
      clientId: id-%
      clientSecret: S3CRET-%
      issuer: https://8.8.8.8/%
      trustedAudiences~: [app-%]
      nativeClientIds~: [com.example.app%]
      trustEmail~: BOOLEAN
      registration~: {oneOf: [open, closed]}
      trustMfa~: BOOLEAN
      requireNonce~: BOOLEAN
      scopes~: [calendar%]
      storeTokens~: BOOLEAN
      groupsClaim~: groups%
      groupMapping~groups: [{group: Staff %, groupId: Équipe a.b}, {group: Admins, groupId: admins}]
  mail~:
    oneOf: # without null, the secret of the previous document would stay
      - {locale~texts: {oneOf: [de, sv, sv]}, brand~: Shop %, smtpUrl: null, secret: null}
      - {from: shop%@example.com, smtpUrl: "smtps://shop:S3CRET%@8.8.8.8", secret: null}
      - {webhookUrl: https://8.8.8.8/mail%, smtpUrl: null, secret: &signing whsec_S3CRET%GKYqrTwjUPD8ILPZIo2LaLaSw}
  sms~: {webhookUrl: https://8.8.8.8/sms%, secret: *signing}
  branding~terms:
    logoUrl~: &url https://example.com/%
    darkLogoUrl~: {oneOf: [*url, "data:image/webp;base64,UklGRiIAAABXRUJQVlA4IBYAAAAwAQCdASoBAAEADsD+JaQAA3AAAAA%"]}
    faviconUrl~: *url
    primaryColor~: "#2F5bd%"
    stylesheetUrl~: *url
    termsUrl: *url
    privacyUrl~: *url
    upgradeUrl~: *url
  accessKeys~: {enabled~: BOOLEAN, maxTtl~: {min: 86400, max: 900000}}
  openidProvider~: {dynamicRegistration~: BOOLEAN, clientMetadataDocuments~: BOOLEAN, offlineTtl~: {min: 86400, max: 900000}}
  defaultGroups~groups: *groups
  auditRetentionDays~: {min: 30, max: 400}
groups~groups:
  admins: {description~: Group %, externalId~: external-%, memberOf~: [Équipe a.b]}
  Équipe a.b: {}
  admins-2~: {description~: "two: # words"}
permissions~:
  projects:read~: &permission
    name: Permission %
    description~: Description %
    category~: Category %
    roles~: {oneOf: [[owner], [member], [viewer, member]]}
  projects:write~: *permission
roles~:
  accountant~: &role
    name: Role %
    description~: Description %
    permissions~: {oneOf: [[], ["billing:*"], ["members:read", "audit:read"]]}
  team-lead~: *role
apiKeys~:
  backend~:
    type: secret
    key~: jsk_S3CRET%aaaaaaaaaaaaaaaaaaaaaaaaaaaaTENANT
    scopes~: {oneOf: [["users:read"], ["users:write", "audit:read"]]}
    rateLimit~: {oneOf: [1%/min, 500]}
    expiresAt~: {oneOf: ["209%-01-01T00:00:00Z", "2090-01-01T02:00:00.5+02:00"]}
  Web site~: {type: publishable}
resourceServers~apis:
  Billing API:
    identifier: https://billing.example.com
    scopes: [{name: "invoices:read", description~: Read %, groups~groups: *groups}, {name: "invoices:other%"}]
    accessTtl~: *ttl
    accessTokenAlgorithm~: &algorithm {oneOf: [ES256, RS256]}
    allowsSelfRegistered~: BOOLEAN
    claims~: *claims
  tools: {identifier: https://tools.example.com}
trustedIssuers~issuers:
  ci:
    oneOf:
      - {issuer: https://8.8.8.8, jwksUri~: https://8.8.8.8/keys%, maxTtl~: *ttl}
      - issuer: https://8.8.8.8
        jwks: &jwks
          keys: [{kty: EC, crv: P-256, kid: key-%, x: f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU, "y": x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0}]
  other~: {issuer: https://8.8.4.4}
clients~:
  grafana~: &client
    name: Client %
    secret~: &secret S3CRET%QEAGUZ8KqW2xv7NdR5tYb1LcH
    authMethod~: {oneOf: [client_secret_basic, client_secret_post]}
    redirectUris: [https://b%.example.com/callback, https://a.example.com]
    postLogoutRedirectUris~: [*url]
    backchannelLogoutUri~: https://8.8.8.8/logout%
    homeUrl~: *url
    logoUrl~: *url
    grantTypes~: {oneOf: [[authorization_code], [refresh_token, authorization_code]]}
    defaultScopes~: [groups, email]
    access~:
      allow~: {groups~groups: *groups}
      allowedIpRanges~: [203.0.11%.0/24]
      impersonation~: BOOLEAN
      mfa~: {oneOf: [optional, required, passkey]}
    accessTtl~: *ttl
    accessTokenAlgorithm~: *algorithm
    idTokenAlgorithm~: *algorithm
    claims~: [{name: plan, value: "'%'", in~: [idToken, accessToken], scope~: profile, omitEmpty~: BOOLEAN}]
    subject~: {oneOf: [id, externalId, formerId]}
    username~: {oneOf: [username, email, id]}
    deniedScopes~: [phone]
    offlineGroups~groups: *groups
    accessTokenType~: {oneOf: [at+jwt, JWT]}
    additionalAudiences~: "['api%']"
    roleClaims~: {claims~: [{name: resource_access, in: [idToken], scope~: profile, clientId~: api}], visibleRoles~: ["role:realm:a%"], serviceRoles~: ["role:client:api:b%"]}
    redirectOrigins~: ["https://pages%.example.com"]
    redirectPatterns~: ["https://a.example.com/%/*"]
    audienceIncludesClient~: BOOLEAN
    enabled~: BOOLEAN
    firstParty~: BOOLEAN
    requireDpop~: BOOLEAN
    requirePar~: BOOLEAN
    requirePkce~: BOOLEAN
    requireVerifiedEmail~: BOOLEAN
    rotatesRefreshTokens~: BOOLEAN
  cli_01jhmz5ajs9p9tbgc0n4d5x9xq~: *client
  com.example.app~:
    oneOf:
      - {name: App, redirectUris: [*url], authMethod~: none}
      - {name: App, redirectUris: [*url], secret: *secret}
      - {name: App, redirectUris: [*url], authMethod: private_key_jwt, jwks: *jwks}
      - {name: App, redirectUris: [*url], authMethod: private_key_jwt, jwksUri: https://8.8.8.8/keys%}
  wiki~: {name: Wiki, access: {allow: {groups: []}}, forwardAuth: {origin: https://wiki%.example.com, headers~: {X-Role~: "'%'", X-Id~: user.id}}}
  shop~:
    name: Shop
    sdk: {origin: https://shop%.example.com, callbackPath~: /callback%}
    secretKey~: jsk_S3CRET%TENANTQEAGUZ8KqW2xv7NdR5tYb1LcH
    homeUrl~: *url
    access~: {allow~: {groups~groups: *groups}}
    enabled~: BOOLEAN
  payroll~:
    name: Payroll
    subject~: {oneOf: [id, externalId, formerId]}
    access: {allow: {oneOf: [null, {groups~groups: *groups}]}}
    saml:
      entityId: urn:payroll:%
      acsUrls: [https://b%.example.com/acs, https://a.example.com/acs]
      sloUrl~: *url
      nameId~: {oneOf: [persistent, email, username, transient]}
      nameIdValue~: user.externalId
      attributes~: {oneOf: [[], [{name: role, value: "'%'", nameFormat~: uri, friendlyName~: Role, userInput~: BOOLEAN}]]}
      defaultRelayState~: /page%
      acsIndexes~: {"2": https://a.example.com/acs}
      sessionTtl~: {min: 60, max: 86400}
      mfaContext~: urn:example:mfa:%
      strictNameIdFormat~: BOOLEAN
      startName~: payroll%
      encryptionCertificate~: &application |
        -----BEGIN CERTIFICATE-----
        MIIDBTCCAe2gAwIBAgIUZvr0Z4/rkUQdjfM/q24kLCQcQg0wDQYJKoZIhvcNAQEL
        BQAwEjEQMA4GA1UEAwwHc3AudGVzdDAeFw0yNjEyMjYxMzQ5MzZaFw0zNjEyMjMx
        MzQ5MzZaMBIxEDAOBgNVBAMMB3NwLnRlc3QwggEiMA0GCSqGSIb3DQEBAQUAA4IB
        DwAwggEKAoIBAQCry8Aqe6O4l6O1ojyorJ1dilnY2QAnPZ64k2r+1PxSg2i/Y6N4
        +wL5cA0PIYcFvhCqSlMRwpkAtOzrxHMZuEXYP7X+QC7jM6skf5SeLFyqiNiyGDm4
        XN4RnP1QHX0xKNbrqwMdHKCdVhyxoH76hUzFdTlrqZyoyL9oCEDph1Cy8abSA9TL
        QJhD8GCTToT9uxMFsgEcsFSFF9nvUPXQOI8b2uhmDYHxWRuwAlwCU/+nPV/8Bk17
        Eb3ysXzdION/+6DKx6c0dwGKO88vmFQiaYleMAS9ltw73ccU+0tsYN2eOUVwuoCP
        BBYbiMnIECMB5zmRqImHGi7JHP+/NZ90TGWZAgMBAAGjUzBRMB0GA1UdDgQWBBTY
        aDr0zjvSBIl1iexdSFwGiiLEKTAfBgNVHSMEGDAWgBTYaDr0zjvSBIl1iexdSFwG
        iiLEKTAPBgNVHRMBAf8EBTADAQH/MA0GCSqGSIb3DQEBCwUAA4IBAQCSo8lzoPSW
        zJM7IdrjP+1i8Hl27f4jjyj6VchQgzs4wnPc9hD2uqAl0pvDSgw2PWAfoSoHZ5R3
        ltdtalpau3Ac2eHEt00XyC6G1rzc8O3jSRA6WvDIDUYa0I9QCoKBxYbGSGB+/Gv/
        tWXCEQyLz2jf0bsKE9FHUbk+3yGqpQLZVy3LS8mf/Ludoz19sb6kqX2du+QkMvrv
        R3tNh7oOyky6YLei52fqQnowv3VhIMq+gEInd489Rl1B4aOuEK2EO6nCu52/3Tsd
        LaqW2PhhauId2dBV/XTKOkXDMCULJGlSsR+kRq9w2Gk4GZXHoOHGI8UEhzpnlihb
        pf7f1JEEqBdB
        -----END CERTIFICATE-----
      certificates~signed: [*application]
      requireSignedRequests~signed: BOOLEAN
  job~issuers:
    name: Job
    authMethod: federated_jwt
    grantTypes: [client_credentials]
    federation: [{issuer: ci, subject: job-%, claims~: {ref: branch-%}}]
  agent~:
    name: Agent
    grantTypes: [client_credentials, "urn:ietf:params:oauth:grant-type:token-exchange"]
    resources~apis: [{identifier: https://billing.example.com, scopes~: ["invoices:read"]}]
    introspects~apis: [https://tools.example.com, https://billing.example.com]
    exchanges~apis: [{from: https://tools.example.com, to: https://billing.example.com, scopes~: ["invoices:read"]}]
# No test causes these events, so nothing is sent.
webhooks~:
  crm~: &webhook
    url: https://hooks.invalid/%
    events: {oneOf: [[user.created], [user.deleted, user.created]]}
    active~: BOOLEAN
    description~: Webhook %
    headers~: {Authorization~: Bearer S3CRET%, X-Token~: S3CRET%}
    ordering~: {oneOf: [strict, window, none]}
    secret~: *signing
  crm-2~: *webhook
hooks~:
  login~:
    url: https://hooks.invalid/%
    enabled~: BOOLEAN
    onFailure~: {oneOf: [deny, allow]}
    timeoutMs~: {min: 500, max: 3000}
    secret~: *signing
  password~: {url: https://hooks.invalid/%}
ldapConnections~:
  Corp~:
    preset: {oneOf: [openLdap, activeDirectory]}
    urls: ["ldaps://b%.invalid", "ldaps://a.invalid:636"]
    bindDn: cn=janua%
    bindPassword: S3CRET-%
    caCertificate~: |
      -----BEGIN CERTIFICATE-----
      MIIBDzCBwqADAgECAhQK4OMzvFZYOQWVeNaFnSJ9vqgO1TAFBgMrZXAwDTELMAkG
      A1UEAwwCY2EwIBcNMjYxMjI4MDMxMTI3WhgPMjEyNjEyMDQwMzExMjdaMA0xCzAJ
      BgNVBAMMAmNhMCowBQYDK2VwAyEAPswhtBN+azH5S+pqYXaAQmqAQPvTWuUwdjbc
      AhC4gcyjMjAwMB0GA1UdDgQWBBRgAzkPMC1yfR/jh6fBIKFrHo4SujAPBgNVHRMB
      Af8EBTADAQH/MAUGAytlcANBAIjp94VA3+qK/Q9vpaOA7C2eale1bIn0PhL/sMuY
      LRwZTWULUOvQfHEsrteGro06CalAIoL1Qfwy90/PnkqI2QI=
      -----END CERTIFICATE-----
    users: &search {baseDn: o=corp%, filter~: (objectClass=class%)}
    groups~: *search
    attributes~: {id~: {oneOf: [entryUUID, objectGUID]}, email~: mail%, username~: uid%, firstName~: gn%, lastName~: sn%, appMetadata~: {a~: a%, b~: b}}
    enabled~: BOOLEAN
    trustEmail~: BOOLEAN
    syncInterval~: *ttl
    maxStaleness~: {min: 86400, max: 100000}
texts~texts:
  en~: &texts {texts: {sign_in: Enter %, cancel~: Back %}}
  sv: *texts
