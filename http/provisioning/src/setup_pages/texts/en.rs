//! English texts of the setup page.

use super::SetupTexts;

pub(super) static TEXTS: SetupTexts = SetupTexts {
    title: "Set up single sign-on",
    lead: "for {organization}, so that your team signs in to {brand} with company accounts.",
    progress: "Progress",
    complete: "complete",
    step_domain: "Domain",
    step_provider: "Connection",
    step_directory: "Directory sync",
    step_test: "Test",
    instructions: "Instructions",
    other: "Other provider",
    succeeded: "Succeeded",
    failed: "Failed",
    domain: "Verify your domain",
    domain_lead: "Add the domain of your company’s email addresses, then verify it with a DNS record.",
    domain_label: "Email domain",
    domain_further: "Another domain",
    domain_add: "Add domain",
    domain_added: "Domain added. Create its DNS record next.",
    domain_verified: "Domain verified.",
    domain_removed: "Domain removed.",
    txt_lead: "Create this TXT record at your DNS provider. It can take a few minutes to appear.",
    txt_name: "Record name",
    txt_value: "Record value",
    check: "Verify domain",
    provider: "Connect your identity provider",
    provider_lead: "Create an OpenID Connect application with this callback URL. Choose your provider for instructions.",
    provider_entra: "In the Microsoft Entra admin center, open App registrations and choose New registration.\n\
        Choose the single-tenant account type. Under Redirect URI, select Web and paste the callback URL.\n\
        Under Token configuration, add the optional claim email to the ID token.\n\
        Under Certificates & secrets, create a client secret. Copy its Value into Client secret below.\n\
        From Overview, copy Application (client) ID into Client ID.\n\
        Enter https://login.microsoftonline.com/TENANT/v2.0 as the issuer. Replace TENANT with the Directory (tenant) ID.",
    provider_okta: "In the Okta Admin Console, open Applications and choose Create App Integration.\n\
        Select OIDC - OpenID Connect and Web Application.\n\
        Paste the callback URL under Sign-in redirect URIs. Assign the groups that may sign in, and save.\n\
        Copy the client ID and the client secret from the General tab into the fields below.\n\
        Enter the URL of your Okta organization as the issuer, such as https://example.okta.com, without -admin.",
    provider_google: "In the Google Cloud console, select a project of your organization and open Google Auth Platform.\n\
        Under Audience, choose Internal, so that only your Workspace accounts can sign in.\n\
        Under Clients, create a client of the type Web application. Paste the callback URL under Authorized redirect URIs.\n\
        Copy the client ID and the client secret into the fields below.\n\
        Enter https://accounts.google.com as the issuer.",
    provider_other: "Create a web application that uses the authorization code flow, with the scopes openid, email and profile.\n\
        Register the callback URL as its redirect URI.\n\
        Copy the client ID and the client secret into the fields below.\n\
        The issuer is the URL in front of /.well-known/openid-configuration.",
    protocol_choice: "You can connect with OpenID Connect or with SAML 2.0.",
    protocol_replaces: "Changing the protocol deletes this connection and its role mapping.",
    choose_saml: "Use SAML instead",
    choose_oidc: "Use OpenID Connect instead",
    saml_lead: "Create a SAML application with these values, then enter its metadata. Choose your provider for instructions.",
    saml_entra: "In the Microsoft Entra admin center, open Enterprise applications and create your own non-gallery application.\n\
        Open Single sign-on and select SAML.\n\
        Under Basic SAML Configuration, paste the entity ID into Identifier and the ACS URL into Reply URL.\n\
        Under Users and groups, assign the people who may sign in. Each needs an email address.\n\
        Under SAML Certificates, copy App Federation Metadata Url into Metadata URL below.",
    saml_okta: "In the Okta Admin Console, open Applications, choose Create App Integration and select SAML 2.0.\n\
        Paste the ACS URL into Single sign-on URL and the entity ID into Audience URI.\n\
        Add the attribute statements email, firstName and lastName, with the values user.email, user.firstName and user.lastName.\n\
        Assign the groups that may sign in.\n\
        On the Sign On tab, copy Metadata URL into the field below.",
    saml_google: "In the Google Admin console, open Apps, then Web and mobile apps. Choose Add app and Add custom SAML app.\n\
        Choose Download metadata, and paste the content of the file into Metadata XML below.\n\
        Under Service provider details, paste the ACS URL and the entity ID. Keep the primary email as Name ID.\n\
        Under Attribute mapping, map First name to firstName and Last name to lastName.\n\
        Under User access, turn the app on for the people who may sign in.",
    saml_adfs: "In AD FS Management, choose Add Relying Party Trust and Claims aware.\n\
        Import the data from the service provider metadata URL above.\n\
        Add a claim rule that sends the LDAP attributes for E-Mail Address, Given Name and Surname.\n\
        Enter https://HOST/FederationMetadata/2007-06/FederationMetadata.xml as Metadata URL, with the name of your server as HOST. If it is not public, paste the file instead.",
    saml_other: "Create a SAML application. Import the service provider metadata, or enter the entity ID and the ACS URL (HTTP-POST).\n\
        Sign the response or the assertion with SHA-256.\n\
        Send a permanent NameID, and the attributes email, firstName, lastName and optionally groups.\n\
        Enter the metadata of your identity provider below.",
    sp_entity_id: "Entity ID (audience)",
    sp_acs: "ACS URL (reply URL)",
    sp_metadata: "Service provider metadata URL",
    metadata_url: "Metadata URL",
    metadata_url_hint: "Recommended: new certificates then apply automatically.",
    metadata_xml: "Metadata XML",
    metadata_xml_hint: "If your provider has no metadata URL, paste the content of its metadata file.",
    test_attributes: "Received attributes:",
    callback: "Callback URL",
    issuer: "Issuer URL",
    client_id: "Client ID",
    client_secret: "Client secret",
    secret_kept: "A secret is stored. Leave the field empty to keep it.",
    groups_claim: "Groups claim",
    groups_claim_hint: "Leave empty to use groups and roles.",
    jit: "Who can sign in",
    jit_on: "Anyone in your domains",
    jit_off: "Only members and invited people",
    save: "Save and continue",
    connection_saved: "Connection saved.",
    directory: "Sync your directory (optional)",
    scim_title: "Set up directory sync",
    scim_lead: "for {organization}, so that your directory manages your team’s accounts in {brand}.",
    scim_finish: "This link stops working when you finish.",
    directory_skip: "You can skip this step.",
    unavailable_title: "Setup is not available",
    directory_lead: "With SCIM, your directory creates, updates and suspends users automatically.",
    directory_entra: "In Enterprise applications, choose New application and create your own non-gallery application.\n\
        Open Provisioning and create an automatic configuration.\n\
        Paste the SCIM URL into Tenant URL and the token into Secret token. Choose Test connection.\n\
        Assign users and groups, then start provisioning.",
    directory_okta: "In Applications, choose Browse App Catalog and add SCIM 2.0 Test App (OAuth Bearer Token).\n\
        On the Provisioning tab, choose Configure API Integration.\n\
        Paste the SCIM URL and the token. Choose Test API Credentials, and save.\n\
        Under To App, enable creating, updating and deactivating users. Then assign people and push groups.",
    directory_google: "Skip this step. Google Workspace offers SCIM only for applications in its catalog.\n\
        In the previous step, let anyone in your domains sign in. Accounts are then created at the first sign-in.",
    scim_once: "Copy the token now. It is shown only once.",
    scim_url: "SCIM URL",
    scim_token: "Token",
    scim_issue: "Create SCIM token",
    scim_requests: "Recent requests",
    scim_no_request: "Start a connection test in your directory. Its requests appear here.",
    test: "Test and finish",
    test_lead: "Sign in with your company account. A test creates no account here.",
    test_unconnected: "Save the connection to your identity provider first.",
    test_without_domain: "Verify a domain first. Only addresses in a verified domain can sign in.",
    test_start: "Start a test login",
    test_accepted: "{email} can sign in, with the role {role}.",
    test_address: "{email} cannot sign in: the identity provider must send a verified address of one of your verified domains.",
    test_failed: "The test login failed.",
    finish: "Finish setup",
    finish_lead: "Finishing turns on single sign-on for your organization. This link then stops working.",
    finish_untested: "Without a successful test, the connection stays off. This link stops working when you finish.",
    ended_title: "This link has ended",
    ended_lead: "The setup was finished, or the link was revoked or has expired. Ask the sender for a new one.",
};
