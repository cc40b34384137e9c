//! `janua client …`: the applications of a tenant.

use std::collections::BTreeSet;
use std::fmt::Display;

use clap::builder::ArgPredicate;
use clap::{Args, Subcommand};
use janua_openid_state::Sdk;
use reqwest::Method;
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::change::{Change, merge_patch};
use crate::failure::Failure;
use crate::lookup;
use crate::remote::{OperatorClient, Target};
use crate::reply::Reply;
use crate::table::{self, Column, text};

const DEVICE_GRANT: &str = "urn:ietf:params:oauth:grant-type:device_code";
const EXCHANGE_GRANT: &str = "urn:ietf:params:oauth:grant-type:token-exchange";

const CREATE_EXAMPLES: &str = "\
Examples:
  janua client create Shop --sdk https://shop.example.com
  janua client create Grafana --redirect-uri https://grafana.example.com/login/generic_oauth
  janua client create Wiki --forward-auth https://wiki.example.com --allow-group staff";

const UPDATE_EXAMPLES: &str = "\
The --allow flags together replace the list of those who may use the client.

Examples:
  janua client update grafana --allow-group engineering --allow-user ada@example.com
  janua client update grafana access.mfa=required 'defaultScopes=[\"groups\"]'
  janua client update grafana access.allow=null     # allow every user
  janua client update grafana --claims claims.json";

const COLUMNS: &[Column<Client>] = &[
    ("ID", |client| text(&client.id)),
    ("CLIENT ID", |client| text(&client.client_id)),
    ("AUTH METHOD", |client| match (&client.sdk, &client.saml) {
        (Some(_), _) => "sdk".into(),
        (_, Some(_)) => "saml".into(),
        _ => text(&client.auth_method),
    }),
    ("SOURCE", |client| text(&client.source)),
    ("STATUS", |client| if client.enabled { "enabled" } else { "disabled" }.into()),
    ("NAME", |client| text(&client.name)),
];

/// An application of a tenant.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Client {
    id: String,
    client_id: String,
    name: String,
    source: String,
    auth_method: String,
    enabled: bool,
    sdk: Option<IgnoredAny>,
    pub saml: Option<IgnoredAny>,
    allowed_redirect_uris: Vec<String>,
    #[serde(default)]
    refused_redirect_uris: Vec<String>,
}

/// A client with its one-time secret.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Credentials {
    client_id: Option<String>,
    secret: Option<String>,
    secret_key: Option<String>,
    sdk: Option<Sdk>,
    forward_auth: Option<IgnoredAny>,
}

/// The URLs that the configuration of a new application needs.
#[derive(Default)]
struct ClientUrls {
    issuer: Option<String>,
    callback: Option<String>,
    forward_auth: Option<String>,
}

/// The metadata of an OpenID provider.
#[derive(Deserialize)]
struct Discovery {
    issuer: String,
}

/// The result of a client's access rule for a user.
#[derive(Deserialize)]
struct AccessCheck {
    granted: bool,
}

/// The result of a preview.
#[derive(Deserialize)]
struct Preview {
    /// Only a SAML client has one, and only for a user with a NameID.
    assertion: Option<String>,
}

/// `janua client …`
#[derive(Debug, Subcommand)]
pub enum ClientCommand {
    /// Create a client and print its secret, which is shown only once
    #[command(after_help = CREATE_EXAMPLES)]
    Create(Box<NewClient>),
    /// List the clients
    List,
    /// Show a client
    Get {
        /// The client's id or clientId
        #[arg(value_parser = client_id)]
        id: String,
    },
    /// Change the access rule, the options or the claims of a client
    #[command(after_help = UPDATE_EXAMPLES)]
    Update {
        /// The client's id or clientId
        #[arg(value_parser = client_id)]
        id: String,
        #[command(flatten)]
        changes: ClientChanges,
    },
    /// Show whether a user may sign in to a client, and why
    #[command(after_help = "Example:\n  janua client check grafana ada@example.com")]
    Check {
        /// The client's id or clientId
        #[arg(value_parser = client_id)]
        id: String,
        /// The user's email address, username or id
        user: String,
    },
    /// Compute the custom claims of a client for a user, without issuing a token
    #[command(
        after_help = "Example:\n  janua client preview grafana ada@example.com --claims claims.json"
    )]
    Preview {
        /// The client's id or clientId
        #[arg(value_parser = client_id)]
        id: String,
        /// The user's email address, username or id
        user: String,
        /// Slug or id of the organization of the login
        #[arg(long, value_name = "SLUG")]
        organization: Option<String>,
        /// A JSON file with a list of claims, in place of the stored ones
        #[arg(long, value_name = "FILE", value_parser = json_file)]
        claims: Option<Value>,
    },
    /// Replace the secret of a client; the previous one works for 24 more hours
    RotateSecret {
        /// The client's id or clientId
        #[arg(value_parser = client_id)]
        id: String,
    },
    /// Delete a client, and revoke all its tokens
    Delete {
        /// The client's id or clientId
        #[arg(value_parser = client_id)]
        id: String,
    },
}

/// The body of `POST /clients`. The API has further fields.
#[derive(Debug, Args, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct NewClient {
    /// The name that users see
    name: String,
    /// The client_id that the application sends [default: generated]
    #[arg(long, value_name = "ID")]
    client_id: Option<String>,
    /// Connect the application at this origin through an SDK of Janua
    #[arg(long, value_name = "ORIGIN", conflicts_with_all = ["auth_method", "grant_types"])]
    #[serde(skip)]
    sdk: Option<String>,
    /// The path of that application's callback URL [default: /auth/callback]
    #[arg(long, value_name = "PATH", requires = "sdk")]
    #[serde(skip)]
    callback_path: Option<String>,
    /// A URL to return to after a login; can be repeated
    #[arg(long = "redirect-uri", value_name = "URI")]
    redirect_uris: Vec<String>,
    /// Allow every URL at this origin as a redirect URI; an open redirect there can leak authorization codes. Can be repeated
    #[arg(long = "redirect-origin", value_name = "ORIGIN")]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    redirect_origins: Vec<String>,
    /// A URL to return to after a logout; can be repeated
    #[arg(long = "post-logout-redirect-uri", value_name = "URI")]
    post_logout_redirect_uris: Vec<String>,
    /// The URL that receives logout tokens
    #[arg(long, value_name = "URI")]
    backchannel_logout_uri: Option<String>,
    /// Protect the application at this origin through its reverse proxy; needs an --allow flag
    #[arg(long, value_name = "ORIGIN", value_parser = forward_auth)]
    forward_auth: Option<Value>,
    /// Authentication method of the client; use `none` for a public client
    #[arg(long, value_name = "METHOD", default_value = "client_secret_basic")]
    #[arg(default_value_if("forward_auth", ArgPredicate::IsPresent, "none"))]
    #[arg(value_parser = ["client_secret_basic", "client_secret_post", "private_key_jwt", "federated_jwt", "none"])]
    auth_method: String,
    /// The URL of the client's public keys, for private_key_jwt
    #[arg(long, value_name = "URI")]
    jwks_uri: Option<String>,
    /// A trusted issuer and the subject of a workload, for federated_jwt; can be repeated
    #[arg(long = "workload", value_name = "ISSUER_ID=SUBJECT", value_parser = workload)]
    federation: Vec<Value>,
    /// authorization_code, refresh_token, client_credentials, device_code or token_exchange; can be repeated
    #[arg(long = "grant-type", value_name = "TYPE", value_parser = grant_type)]
    #[arg(default_values = ["authorization_code", "refresh_token"])]
    grant_types: Vec<String>,
    /// A resource server and the client's scopes there; can be repeated
    #[arg(long = "resource", value_name = "IDENTIFIER=SCOPE,…", value_parser = resource)]
    resources: Vec<Value>,
    /// A permitted token exchange between two resource servers; can be repeated
    #[arg(long = "exchange", value_name = "FROM,TO=SCOPE,…", value_parser = exchange)]
    exchanges: Vec<Value>,
    /// Allow only the members of this organization to sign in
    #[arg(long = "organization", value_name = "ID")]
    organization_id: Option<String>,
    /// Lifetime of access tokens and ID tokens [default: that of the tenant]
    #[arg(long, value_name = "SECONDS")]
    access_ttl: Option<u32>,
    /// Skip the consent page, because the application is your own
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    first_party: bool,
    #[command(flatten)]
    #[serde(skip)]
    allow: Allow,
}

impl NewClient {
    async fn to_body(&self, node: &OperatorClient) -> Result<Value, Failure> {
        #[derive(Serialize)]
        struct Body<'a> {
            #[serde(flatten)]
            client: &'a NewClient,
            #[serde(skip_serializing_if = "Option::is_none")]
            access: Option<Value>,
        }
        let access = self.allow.to_value(node).await?.map(|allow| json!({ "allow": allow }));
        if access.is_none() && self.forward_auth.is_some() {
            let usage = "name who may sign in: --allow-group, --allow-user, --allow-organization or --allow-everybody";
            return Err(Failure::Usage(usage.into()));
        }
        let mut body = json!(Body { client: self, access });
        if let Some(origin) = &self.sdk {
            let origin = origin.trim_end_matches('/');
            body["sdk"] = json!({ "origin": origin, "callbackPath": self.callback_path });
            body["grantTypes"] = json!([]);
        }
        Ok(body)
    }
}

/// The field `access.allow`.
#[derive(Debug, Args)]
struct Allow {
    /// Allow the members of the group with this name or id; can be repeated
    #[arg(long, value_name = "GROUP")]
    allow_group: Vec<String>,
    /// Allow the user with this email address, username or id; can be repeated
    #[arg(long, value_name = "USER")]
    allow_user: Vec<String>,
    /// Allow the members of the organization with this slug or id; can be repeated
    #[arg(long, value_name = "ORGANIZATION")]
    allow_organization: Vec<String>,
    /// Allow every user, also those who register themselves
    #[arg(long, conflicts_with_all = ["allow_group", "allow_user", "allow_organization"])]
    allow_everybody: bool,
}

impl Allow {
    /// Returns the value of the field; `None` without a flag.
    async fn to_value(&self, node: &OperatorClient) -> Result<Option<Value>, Failure> {
        let mut groups = Vec::new();
        let mut users = Vec::new();
        let mut organizations = Vec::new();
        for group in &self.allow_group {
            groups.push(lookup::group_id(node, group).await?);
        }
        for user in &self.allow_user {
            users.push(lookup::grantee_id(node, user).await?);
        }
        for organization in &self.allow_organization {
            organizations.push(lookup::organization_id(node, organization).await?);
        }
        if groups.len() + users.len() + organizations.len() == 0 {
            return Ok(self.allow_everybody.then_some(Value::Null));
        }
        Ok(Some(json!({ "groupIds": groups, "userIds": users, "organizationIds": organizations })))
    }
}

/// The body of `PATCH /clients/{id}`.
#[derive(Debug, Args)]
pub struct ClientChanges {
    /// A field that `get` shows, and its new value as JSON or text
    #[arg(value_name = "KEY=VALUE", value_parser = Change::parse)]
    fields: Vec<Change>,
    #[command(flatten)]
    allow: Allow,
    /// Add a URI at the origin of one of the client's redirectPatterns; can be repeated
    #[arg(long, value_name = "URI")]
    add_redirect_uri: Vec<String>,
    /// A JSON file with a list of claims, in place of the stored ones
    #[arg(long, value_name = "FILE", value_parser = json_file)]
    claims: Option<Value>,
}

impl ClientChanges {
    async fn to_patch(&self, node: &OperatorClient, path: &str) -> Result<Value, Failure> {
        let mut changes = self.fields.clone();
        if let Some(value) = self.allow.to_value(node).await? {
            changes.push(Change { key: "access.allow".into(), value });
        }
        if !self.add_redirect_uri.is_empty() {
            let client: Client = node.call(Method::GET, path, None).await?;
            let stored = client.allowed_redirect_uris.iter().map(text);
            let uris = BTreeSet::from_iter(stored.chain(self.add_redirect_uri.iter().cloned()));
            changes.push(Change { key: "allowedRedirectUris".into(), value: json!(uris) });
        }
        changes.extend(self.claims.clone().map(|value| Change { key: "claims".into(), value }));
        if changes.is_empty() {
            return Err(Failure::Usage("name a change: KEY=VALUE, --allow-… or --claims".into()));
        }
        merge_patch(&changes)
    }
}

/// `janua client …`
pub fn run(command: &ClientCommand, target: &Target) -> Result<(), Failure> {
    target.run(async |node| match command {
        ClientCommand::Create(client) => create(node, &target.tenant, client).await,
        ClientCommand::List => {
            let clients = node.list("/clients", &[], None).await?;
            let empty = "The tenant has no clients. Create one with `janua client create`.";
            Ok(table::of_list("clients", &clients, COLUMNS, empty))
        }
        ClientCommand::Get { id } => {
            let client: Reply<Client> =
                node.call(Method::GET, &format!("/clients/{id}"), None).await?;
            let advice = describe_refused(&client, target);
            let (client, text) = table::of_resource(client.json);
            Ok((client, text + advice.as_str()))
        }
        ClientCommand::Update { id, changes } => {
            let path = format!("/clients/{id}");
            let patch = changes.to_patch(node, &path).await?;
            node.call(Method::PATCH, &path, Some(patch)).await.map(table::of_resource)
        }
        ClientCommand::Check { id, user } => {
            check(node, id, &lookup::user_id(node, user).await?).await.map(table::of_resource)
        }
        ClientCommand::Preview { id, user, organization, claims } => {
            let user = lookup::user_id(node, user).await?;
            let organization = match organization {
                Some(slug) => Some(lookup::organization_id(node, slug).await?),
                None => None,
            };
            let body = json!({
                "userId": user, "clientId": id, "organizationId": organization, "claims": claims,
            });
            node.call(Method::POST, "/claims/preview", Some(body)).await.map(table::of_resource)
        }
        ClientCommand::RotateSecret { id } => {
            let rotated: Reply<Credentials> =
                node.call(Method::POST, &format!("/clients/{id}/rotate-secret"), None).await?;
            let note = "The previous one works for 24 more hours. \
                Store the new one; it is shown only once:";
            let text = format!(
                "Replaced the secret. {note}\n\n{}\n",
                rows(&rotated, &ClientUrls::default())
            );
            Ok((rotated.json, text))
        }
        ClientCommand::Delete { id } => {
            node.delete(&format!("/clients/{id}")).await?;
            Ok(table::of_deletion("client", id))
        }
    })
}

/// Checks the access of a user. A NameID may be an expression, which only the preview evaluates.
async fn check(node: &OperatorClient, id: &str, user: &str) -> Result<Value, Failure> {
    let path = format!("/clients/{id}");
    let body = json!({ "userId": user });
    let access: Reply<AccessCheck> =
        node.call(Method::POST, &format!("{path}/access/check"), Some(body)).await?;
    if access.granted && node.call::<Client>(Method::GET, &path, None).await?.saml.is_some() {
        let body = json!({ "userId": user, "clientId": id });
        let preview: Preview = node.call(Method::POST, "/claims/preview", Some(body)).await?;
        if preview.assertion.is_none() {
            return Ok(json!({ "granted": false, "reason": "name_id_missing" }));
        }
    }
    Ok(access.json)
}

/// Creates a client, and adds its URLs to the reply. Its secret must be printed, also if they are not available.
async fn create(
    node: &OperatorClient,
    tenant: impl Display,
    new: &NewClient,
) -> Result<(Value, String), Failure> {
    let created: Reply<Credentials> =
        node.call(Method::POST, "/clients", Some(new.to_body(node).await?)).await?;
    let mut object = created.json;
    let client = created.parsed;
    let mut urls = ClientUrls::default();
    if let Some(sdk) = &client.sdk {
        urls.callback = Some(format!("{}{}", text(&sdk.origin), text(&sdk.callback_path)));
        object["callback"] = json!(urls.callback);
    } else {
        let path = format!("/tenants/{tenant}/.well-known/openid-configuration");
        let discovery = node.call::<Discovery>(Method::GET, &path, None).await;
        urls.issuer = discovery.ok().map(|discovery| discovery.issuer);
        object["issuer"] = json!(urls.issuer);
    }
    if let (Some(issuer), Some(_)) = (&urls.issuer, &client.forward_auth) {
        urls.forward_auth =
            Some(format!("{}/forward-auth/{}", text(issuer), text(&client.client_id)));
        object["forwardAuthUrl"] = json!(urls.forward_auth);
    }
    let has_secret = client.secret.is_some() || client.secret_key.is_some();
    let note = if has_secret { " Store its secret; it is shown only once:" } else { "" };
    Ok((object, format!("Created a client.{note}\n\n{}\n", rows(&client, &urls))))
}

/// Lists the command that allows each refused redirect URI.
fn describe_refused(client: &Client, target: &Target) -> String {
    let id = text(&client.client_id);
    let flags = target.flags();
    let uris = client.refused_redirect_uris.iter().map(text);
    let lines = uris.filter(|uri| !uri.contains('\''));
    let lines =
        lines.map(|uri| format!("  janua client update {id} --add-redirect-uri '{uri}'{flags}\n"));
    let lines: String = lines.collect();
    if lines.is_empty() {
        return lines;
    }
    format!(
        "\nJanua has recently refused these redirect URIs. Any visitor can add one to this list.\n\
         Allow only a page of your application that redirects nowhere else:\n\n{lines}"
    )
}

/// Lists the values that the configuration of an application needs.
fn rows(client: &Credentials, urls: &ClientUrls) -> String {
    let rows = [
        ("issuer", &urls.issuer),
        ("client id", &client.client_id),
        ("client secret", &client.secret),
        ("secret key", &client.secret_key),
        ("callback", &urls.callback),
        ("proxy calls", &urls.forward_auth),
    ];
    rows.iter()
        .filter_map(|(label, value)| Some(format!("  {label:<15}{}\n", value.as_ref()?)))
        .collect()
}

/// Rejects a text that would change the path of a request.
fn client_id(text: &str) -> Result<String, &'static str> {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
    let is_valid = text.len() >= 3 && text.bytes().all(is_plain);
    is_valid.then(|| text.into()).ok_or("must be cli_… or a clientId")
}

fn forward_auth(origin: &str) -> Result<Value, std::convert::Infallible> {
    Ok(json!({ "origin": origin.trim_end_matches('/') }))
}

/// Reads the JSON file that an argument names.
pub fn json_file(file: &str) -> Result<Value, String> {
    let bytes = std::fs::read(file).map_err(|error| format!("it cannot be read: {error}"))?;
    serde_json::from_slice(&bytes).map_err(|error| format!("it is not JSON: {error}"))
}

fn grant_type(name: &str) -> Result<String, std::convert::Infallible> {
    Ok(String::from(match name {
        "device_code" => DEVICE_GRANT,
        "token_exchange" => EXCHANGE_GRANT,
        other => other,
    }))
}

fn workload(text: &str) -> Result<Value, &'static str> {
    let (issuer, subject) = text.split_once('=').ok_or("must be ISSUER_ID=SUBJECT")?;
    Ok(json!({ "issuerId": issuer, "subject": subject }))
}

fn exchange(text: &str) -> Result<Value, &'static str> {
    let parts = text.split_once(',').and_then(|(from, to)| Some((from, split_scopes(to)?)));
    let (from, (to, scopes)) = parts.ok_or("must be FROM,TO=SCOPE,…")?;
    Ok(json!({ "from": from, "to": to, "scopes": scopes }))
}

fn resource(text: &str) -> Result<Value, &'static str> {
    let (identifier, scopes) = split_scopes(text).ok_or("must be IDENTIFIER=SCOPE,…")?;
    Ok(json!({ "identifier": identifier, "scopes": scopes }))
}

fn split_scopes(text: &str) -> Option<(&str, Vec<&str>)> {
    let (identifier, scopes) = text.rsplit_once('=')?;
    Some((identifier, scopes.split(',').filter(|scope| !scope.is_empty()).collect()))
}
