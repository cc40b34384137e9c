//! Random changes of users, organizations, members and roles through every path.

use std::collections::BTreeMap;

use janua_tests::Browser;
use janua_tests::browser::{location, parameter};
use janua_tests::cluster::OPERATOR_TOKEN;
use janua_tests::issuer::{CLIENT, Issuer, SECRET};
use janua_tests::node::{Api, answer};
use janua_tests::random::SeededRandom;
use janua_tests::users::PASSWORD;
use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};

use super::id;

const SEED: u64 = 30;

/// Redirect URI of the tenant's application.
const PAGE: &str = "https://app.example.com/auth/callback";

const SYSTEM_ROLES: [&str; 3] = ["admin", "member", "viewer"];

/// A kind of change.
#[derive(Debug, Clone, Copy)]
pub enum Kind {
    User(UserChange),
    Organization(OrganizationChange),
    Directory(DirectoryChange),
    Invitation,
    SingleSignOn,
}

#[derive(Debug, Clone, Copy)]
pub enum UserChange {
    Create,
    Register,
    Import,
    Update,
    ChangeAddress,
    Suspend,
    Reactivate,
    Delete,
}

#[derive(Debug, Clone, Copy)]
pub enum OrganizationChange {
    Create,
    Update,
    Delete,
    AddMember,
    SetRole,
    RemoveMember,
    Transfer,
    CreateRole,
    UpdateRole,
    DeleteRole,
}

#[derive(Debug, Clone, Copy)]
pub enum DirectoryChange {
    CreateUser,
    UpdateUser,
    DeleteUser,
    CreateGroup,
    ChangeGroup,
    DeleteGroup,
}

/// The kinds of changes. A repeated one is more frequent.
pub const KINDS: [Kind; 32] = {
    use {DirectoryChange as D, OrganizationChange as O, UserChange as U};
    [
        Kind::User(U::Create),
        Kind::User(U::Register),
        Kind::User(U::Import),
        Kind::User(U::Update),
        Kind::User(U::ChangeAddress),
        Kind::User(U::Suspend),
        Kind::User(U::Reactivate),
        Kind::User(U::Delete),
        Kind::Organization(O::Create),
        Kind::Organization(O::Update),
        Kind::Organization(O::Delete),
        Kind::Organization(O::AddMember),
        Kind::Organization(O::AddMember),
        Kind::Organization(O::AddMember),
        Kind::Organization(O::SetRole),
        Kind::Organization(O::RemoveMember),
        Kind::Organization(O::Transfer),
        Kind::Organization(O::CreateRole),
        Kind::Organization(O::CreateRole),
        Kind::Organization(O::UpdateRole),
        Kind::Organization(O::DeleteRole),
        Kind::Directory(D::CreateUser),
        Kind::Directory(D::UpdateUser),
        Kind::Directory(D::UpdateUser),
        Kind::Directory(D::DeleteUser),
        Kind::Directory(D::CreateGroup),
        Kind::Directory(D::ChangeGroup),
        Kind::Directory(D::ChangeGroup),
        Kind::Directory(D::DeleteGroup),
        Kind::Invitation,
        Kind::SingleSignOn,
        Kind::SingleSignOn,
    ]
};

/// An organization with a verified domain, a directory and a connection.
#[derive(Clone)]
struct Customer {
    id: String,
    domain: String,
    token: String,
    connection: String,
}

/// A client that makes random changes. It takes the ids from lists of the API, never from events.
pub struct Changes {
    api: Api,
    key: String,
    issuer: Issuer,
    random: SeededRandom,
    customers: Vec<Customer>,
    /// The last known length of each list, by its path.
    lengths: BTreeMap<String, u64>,
    /// Number of attempts so far, which makes names unique.
    attempts: u64,
}

/// Returns the resource of a successful response.
async fn send(request: RequestBuilder, body: Value) -> Option<Value> {
    let response = answer(if body.is_null() { request } else { request.json(&body) }).await;
    assert!(response.status != 400 && response.status != 500, "{body}: {}", response.text);
    (response.status < 300).then(|| response.body.get("data").unwrap_or(&response.body).clone())
}

impl Changes {
    pub async fn new(api: &Api, key: String) -> Self {
        let request = api.request(Method::PATCH, "/admin/tenants/default");
        let settings = json!({ "settings": { "redirectUrls": [PAGE] } });
        send(request.bearer_auth(OPERATOR_TOKEN), settings).await.expect("settings");
        let issuer = Issuer::start().await;
        let random = SeededRandom::from_seed(SEED);
        Self {
            api: api.clone(),
            key,
            issuer,
            random,
            customers: Vec::new(),
            lengths: BTreeMap::new(),
            attempts: 0,
        }
    }

    /// Sends a request of a server, in an organization unless its id is empty.
    pub async fn send(
        &self,
        organization: &str,
        method: Method,
        path: &str,
        body: Value,
    ) -> Option<Value> {
        let mut request = self.api.request(method, path).header("X-API-Key", &self.key);
        if !organization.is_empty() {
            request = request.header("X-Organization-ID", organization);
        }
        send(request, body).await
    }

    async fn post(&self, path: &str, body: Value) -> Option<Value> {
        self.send("", Method::POST, path, body).await
    }

    /// Creates a customer, and returns the id of its organization.
    pub async fn add_customer(&mut self, name: &str) -> String {
        let created = self.post("/organizations", json!({ "name": name })).await;
        let organization = id(&created.expect("an organization"));
        let domain = format!("{name}.example");
        let add = async |path: &str, body: Value| {
            self.post(&format!("/organizations/{organization}/{path}"), body).await.expect(path)
        };
        add("domains", json!({ "domain": domain, "verified": true })).await;
        let token = add("scim/token", json!({})).await["token"].as_str().expect("a token").into();
        let connection = json!({
            "type": "oidc", "issuer": self.issuer.base(), "clientId": CLIENT, "clientSecret": SECRET,
        });
        let connection = id(&add("connections", connection).await);
        let path = format!("/organizations/{organization}/role-mapping");
        let groups = json!({ "admin": "admin", "member": "member" });
        let mapping = json!({ "defaultRole": "viewer", "groups": groups });
        self.send("", Method::PUT, &path, mapping).await.expect("a role mapping");
        self.customers.push(Customer { id: organization.clone(), domain, token, connection });
        organization
    }

    /// Tries random changes until one is accepted. Returns the position of its kind.
    pub async fn make_one(&mut self) -> usize {
        loop {
            self.attempts += 1;
            let position = self.random.below(KINDS.len() as u64) as usize;
            let customer = self.choose(&self.customers.clone()).expect("a customer");
            let accepted = match KINDS[position] {
                Kind::User(change) => self.change_user(change).await,
                Kind::Organization(change) => self.change_organization(change, &customer).await,
                Kind::Directory(change) => self.provision(change, &customer).await,
                Kind::Invitation => self.invite(&customer).await,
                Kind::SingleSignOn => self.sign_in(&customer).await,
            };
            if accepted.is_some() {
                return position;
            }
        }
    }

    fn choose<T: Clone>(&mut self, items: &[T]) -> Option<T> {
        items.get(self.random.below(items.len() as u64) as usize).cloned()
    }

    /// Returns the id of a random item of a list with pages.
    async fn any(&mut self, path: &str) -> Option<String> {
        let offset = self.random.below(self.lengths.get(path).copied().unwrap_or_default());
        let query = format!("{path}?limit=1&offset={offset}");
        let page = self.send("", Method::GET, &query, Value::Null).await?;
        self.lengths.insert(path.into(), page["totalCount"].as_u64()?);
        page[path.rsplit('/').next()?].get(0).map(id)
    }

    async fn any_custom_role(&mut self, organization: &str) -> Option<String> {
        let listed = self.send(organization, Method::GET, "/roles", Value::Null).await?;
        let custom = listed["roles"].as_array()?.iter().filter(|role| role["isSystem"] == false);
        self.choose(&custom.map(id).collect::<Vec<_>>())
    }

    /// Returns a new name and a new address.
    fn names(&self) -> (String, String) {
        (format!("Name {}", self.attempts), format!("user{}@example.com", self.attempts))
    }

    async fn change_user(&mut self, change: UserChange) -> Option<Value> {
        let (name, email) = self.names();
        let mut new = json!({ "email": email, "firstName": name, "metadata": { "name": name } });
        let (method, action, body) = match change {
            UserChange::Create => return self.post("/users", new).await,
            UserChange::Register => {
                new["password"] = PASSWORD.into();
                return self.post("/auth/register", new).await;
            }
            UserChange::Import => {
                new["externalId"] = name.into();
                let request = self.api.request(Method::POST, "/users/import").body(new.to_string());
                let request = request.header("Content-Type", "application/x-ndjson");
                return send(request.header("X-API-Key", &self.key), Value::Null).await;
            }
            UserChange::Update => {
                let changes = [
                    json!({ "lastName": name }),
                    json!({ "metadata": new }),
                    json!({ "emailVerified": true }),
                ];
                (Method::PATCH, "", self.choose(&changes)?)
            }
            UserChange::ChangeAddress => (Method::PATCH, "", json!({ "email": email })),
            UserChange::Suspend => (Method::POST, "/suspend", Value::Null),
            UserChange::Reactivate => (Method::POST, "/reactivate", Value::Null),
            UserChange::Delete => (Method::DELETE, "", Value::Null),
        };
        let path = format!("/users/{}{action}", self.any("/users").await?);
        self.send("", method, &path, body).await
    }

    async fn change_organization(
        &mut self,
        change: OrganizationChange,
        customer: &Customer,
    ) -> Option<Value> {
        use OrganizationChange as O;
        let organization = match self.random.below(2) {
            0 => customer.id.clone(),
            _ => self.any("/organizations").await?,
        };
        let base = format!("/organizations/{organization}");
        let name = self.names().0;
        let members = format!("{base}/members");
        let permission = self.choose(&["content:read", "billing:*", "analytics:read"])?;
        let role = json!({ "name": name, "permissions": [permission] });
        let (method, path, body) = match change {
            O::Create => return self.post("/organizations", json!({ "name": name })).await,
            O::Update => (
                Method::PUT,
                base,
                json!({ "name": name, "slug": format!("slug-{}", self.attempts) }),
            ),
            O::Delete if self.customers.iter().any(|one| one.id == organization) => return None,
            O::Delete => (Method::DELETE, base, Value::Null),
            O::AddMember => (Method::POST, members, json!({ "userId": self.any("/users").await? })),
            O::SetRole => {
                let role = self.any_custom_role(&organization).await.unwrap_or("admin".into());
                let path = format!("{members}/{}/role", self.any(&members).await?);
                (Method::POST, path, json!({ "role": role }))
            }
            O::RemoveMember => {
                (Method::DELETE, format!("{members}/{}", self.any(&members).await?), Value::Null)
            }
            O::Transfer => (
                Method::POST,
                format!("{base}/transfer"),
                json!({ "userId": self.any(&members).await? }),
            ),
            O::CreateRole => (Method::POST, "/roles".into(), role),
            O::UpdateRole => (
                Method::PATCH,
                format!("/roles/{}", self.any_custom_role(&organization).await?),
                role,
            ),
            O::DeleteRole => (
                Method::DELETE,
                format!("/roles/{}", self.any_custom_role(&organization).await?),
                Value::Null,
            ),
        };
        self.send(&organization, method, &path, body).await
    }

    /// Returns one of the addresses that the directory and the identity provider of a customer share.
    fn employee(&mut self, customer: &Customer) -> String {
        format!("employee{}@{}", self.random.below(40), customer.domain)
    }

    async fn provision(&mut self, change: DirectoryChange, customer: &Customer) -> Option<Value> {
        use DirectoryChange as D;
        let api = self.api.clone();
        let scim = async |method: Method, path: &str, body: Value| {
            send(api.request(method, &format!("/scim/v2{path}")).bearer_auth(&customer.token), body)
                .await
        };
        let user = self.any(&format!("/organizations/{}/members", customer.id)).await?;
        let name = json!({ "givenName": self.names().0 });
        match change {
            D::CreateUser => {
                scim(
                    Method::POST,
                    "/Users",
                    json!({ "userName": self.employee(customer), "name": name }),
                )
                .await
            }
            D::UpdateUser => {
                let value = json!({ "active": self.random.below(2) == 0, "name": name });
                let patch = json!({ "Operations": [{ "op": "replace", "value": value }] });
                scim(Method::PATCH, &format!("/Users/{user}"), patch).await
            }
            D::DeleteUser => scim(Method::DELETE, &format!("/Users/{user}"), Value::Null).await,
            D::CreateGroup => {
                let group = json!({ "displayName": self.choose(&SYSTEM_ROLES)?, "members": [{ "value": user }] });
                scim(Method::POST, "/Groups", group).await
            }
            D::ChangeGroup | D::DeleteGroup => {
                let groups = scim(Method::GET, "/Groups", Value::Null).await?;
                let path =
                    format!("/Groups/{}", id(&self.choose(groups["Resources"].as_array()?)?));
                if matches!(change, D::DeleteGroup) {
                    return scim(Method::DELETE, &path, Value::Null).await;
                }
                let operation = json!({ "op": self.choose(&["add", "replace"])?, "path": "members", "value": [{ "value": user }] });
                scim(Method::PATCH, &path, json!({ "Operations": [operation] })).await
            }
        }
    }

    async fn invite(&mut self, customer: &Customer) -> Option<Value> {
        let (name, email) = self.names();
        let invitation = json!({ "email": email, "role": self.choose(&SYSTEM_ROLES)? });
        self.post(&format!("/organizations/{}/invites", customer.id), invitation).await?;
        let mails = self.api.mails_shown_to(OPERATOR_TOKEN).await;
        let token = mails.iter().find(|mail| mail.to == email)?.token();
        let body = json!({ "token": token, "password": PASSWORD, "firstName": name });
        send(self.api.request(Method::POST, "/organizations/invites/accept"), body).await
    }

    async fn sign_in(&mut self, customer: &Customer) -> Option<Value> {
        let email = self.employee(customer);
        let group = self.choose(&SYSTEM_ROLES)?;
        let claims = json!({ "sub": email, "email": email, "given_name": self.names().0, "groups": [group] });
        let mut browser = Browser::new(&self.api);
        let path = format!("/auth/sso/{}?redirect_uri={PAGE}&state=s", customer.connection);
        let start = Some(browser.visit(&path).await).filter(|start| start.status < 400)?;
        let back = self.issuer.approve(&location(&start), &claims);
        let page = location(&browser.asks(back.as_str()).await);
        parameter(&page, "error").is_empty().then_some(Value::Null)
    }
}
