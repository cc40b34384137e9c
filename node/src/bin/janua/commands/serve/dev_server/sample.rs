//! Sample data of a development server. It is created through the REST API, as a backend would create it.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http::header::{CONTENT_TYPE, USER_AGENT};
use http::{Method, Request};
use janua_base::ids::UserId;
use janua_base::timestamp::Timestamp;
use janua_services::clock::{Clock, SystemClock};
use janua_services::hashing::{Cost, Memory, Plaintext};
use serde::Deserialize;
use serde_json::json;

use super::api::Api;
use super::customer::{self, Customer, Provider};
use crate::reply::Resource;

/// Origin of the sample application.
pub const ORIGIN: &str = "http://localhost:4000";

/// The user that a start prints: the first of `NAMES`.
pub const EMAIL: &str = "ada.moreau@acme.example";

/// Names of the users. Their position determines their company, their groups and their state.
const NAMES: &str = "Ada Moreau,Noah Berg,Mei Tanaka,Lucas Ferreira,Amara Okafor,Jonas Weber,Priya Nair,\
    Elena Rossi,Omar Haddad,Sofia Marquez,Liam Walsh,Hana Novak,Mateo Silva,Ingrid Larsen,Kwame Mensah,\
    Yuki Sato,Chloe Martin,Ravi Patel,Leila Karimi,Tomas Horak,Zoe Adams,Emeka Obi,Maja Nowak,Diego Torres,\
    Aisha Khan,Felix Bauer,Nora Lind,Minh Tran,Clara Vidal,Ivan Petrov,Grace Kim,Samir Aziz,Freya Olsen,\
    Paolo Conti,Nia Williams,Jin Chen,Eva Janssen,Arjun Rao,Lena Fischer,Kofi Boateng,Ines Costa,Owen Hughes,\
    Sana Malik,Hugo Lambert,Talia Cohen,Erik Nilsson,Rosa Ortega,Deniz Kaya,Maya Singh,Theo Clarke";

/// Organizations. Every fourth user belongs to none.
const COMPANIES: [&str; 3] = ["Acme", customer::NAME, "Initech"];

/// Logos of `COMPANIES`.
const LOGOS: [&[u8]; 3] = [
    include_bytes!("pictures/acme.png"),
    include_bytes!("pictures/globex.png"),
    include_bytes!("pictures/initech.png"),
];

/// Pictures of users, each with the position in `NAMES`.
const AVATARS: [(usize, &[u8]); 6] = [
    (0, include_bytes!("pictures/ada.png")),
    (1, include_bytes!("pictures/noah.png")),
    (2, include_bytes!("pictures/mei.png")),
    (4, include_bytes!("pictures/amara.png")),
    (6, include_bytes!("pictures/priya.png")),
    (8, include_bytes!("pictures/omar.png")),
];

/// Permissions of the sample application, each with its name, its description and its lowest system role.
///
/// Keep these and `ROLES` equal to `sdk/typescript/examples/b2b/janua.yaml`, so that the example works with
/// the sample data. Its test compares them.
const PERMISSIONS: [(&str, &str, &str, &str); 3] = [
    ("projects:view", "View projects", "See all projects", "viewer"),
    ("projects:create", "Create projects", "Start and lead a project", "member"),
    ("projects:finish", "Finish projects", "Mark any project as finished", "admin"),
];

/// Tenant roles, each with its description and its permissions besides `COMMON_PERMISSIONS`.
const ROLES: [(&str, &str, &[&str]); 3] = [
    ("Manager", "Creates and finishes projects", &["projects:create", "projects:finish"]),
    ("Contributor", "Creates projects", &["projects:create"]),
    ("Accountant", "Sees projects and billing", &["billing:read"]),
];

const COMMON_PERMISSIONS: &[&str] =
    &["organizations:read", "members:read", "roles:read", "projects:view"];

/// Roles of the first members after the owner. The others have the role `member`.
const FIRST_ROLES: [&str; 4] = ["admin", "manager", "contributor", "accountant"];

/// Groups, each with its description and the distance between its members in `NAMES`.
const GROUPS: [(&str, &str, usize); 3] = [
    ("admins", "People who manage the applications", 16),
    ("engineering", "Developers and testers", 3),
    ("support", "People who answer customers", 7),
];

/// The browsers from which the first users sign in, each twice.
const BROWSERS: [&str; 4] = [
    "Mozilla/5.0 (Macintosh; Intel Mac OS X 14_5) AppleWebKit/605.1.15 Version/17.5 Safari/605.1.15",
    "Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 Chrome/140.0.0.0 Safari/537.36",
    "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0",
    "Mozilla/5.0 (iPhone; CPU iPhone OS 18_5 like Mac OS X) AppleWebKit/605.1.15 Version/18.5 Mobile Safari/604.1",
];

/// Secret of the authenticator apps. The guide names it, so that readers can sign in as these users.
const TOTP_SECRET: &str = "JANUASAMPLEUSERS";

/// Time between the registrations of two users.
const REGISTRATION_INTERVAL: Duration = Duration::from_secs(13 * 3600);

/// A new tenant, or a new client of an SDK.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct WithSecretKey {
    pub secret_key: String,
}

/// Creates all sample data. Returns the key of the application, and the customer with single sign-on.
pub async fn create(
    api: &Api<'_>,
    operator: &Api<'_>,
    password: &str,
) -> Result<(String, Customer), String> {
    let plaintext = Plaintext::new(password).ok_or("the password is invalid")?;
    let hash = Cost::default().hash(&plaintext, &super::random(), &mut Memory::default());
    let hash = hash.map_err(|error| error.to_string())?;
    // The provider's RSA key takes long to generate, so both tenants are filled in parallel.
    let (provider, organization) =
        tokio::try_join!(Provider::create(operator, &hash), add_people(api, password, &hash))?;
    let customer = Customer::create(api, &organization, provider).await?;
    Ok((add_application(api).await?, customer))
}

/// Creates users, roles, organizations, groups and sessions. Returns the id of the organization `customer::NAME`.
async fn add_people(api: &Api<'_>, password: &str, hash: &str) -> Result<String, String> {
    let users = import_users(api, hash).await?;
    for (index, image) in AVATARS {
        upload(api, &format!("/users/{}/avatar", users[index]), image).await?;
    }
    add_roles(api).await?;
    let mut customer_id = String::new();
    for (first, name) in COMPANIES.into_iter().enumerate() {
        let mut members = users.iter().skip(first).step_by(COMPANIES.len() + 1);
        let body = json!({ "name": name, "slug": name.to_lowercase(), "ownerId": members.next() });
        let Resource { id } = api.fetch(Method::POST, "/organizations", body).await?;
        upload(api, &format!("/organizations/{id}/logo"), LOGOS[first]).await?;
        for (index, user) in members.enumerate() {
            let role = FIRST_ROLES.get(index).unwrap_or(&"member");
            let member = json!({ "userId": user, "role": role });
            api.call(Method::POST, &format!("/organizations/{id}/members"), member).await?;
        }
        record_projects(api, &id, &users[first]).await?;
        if name == customer::NAME {
            customer_id = id;
        }
    }
    for (name, description, distance) in GROUPS {
        let body = json!({ "name": name, "description": description });
        let Resource { id } = api.fetch(Method::POST, "/groups", body).await?;
        for user in users.iter().step_by(distance) {
            api.call(Method::PUT, &format!("/groups/{id}/members/{user}"), json!({})).await?;
        }
    }
    for (index, browser) in BROWSERS.repeat(2).into_iter().enumerate() {
        let login = json!({ "email": person(index).email, "password": password });
        let request = Request::post("/auth/login").header(USER_AGENT, browser);
        api.send(request.header(CONTENT_TYPE, "application/json"), login.to_string()).await?;
    }
    Ok(customer_id)
}

/// Records the events that the sample application would for two projects of a user.
async fn record_projects(api: &Api<'_>, organization: &str, user: &str) -> Result<(), String> {
    let event = |kind: &str, id: &str, name: &str| {
        let target = json!({ "type": "project", "id": id, "name": name });
        json!({ "type": kind, "userId": user, "target": target })
    };
    let events = [
        event("project.created", "1", "Website relaunch"),
        event("project.created", "2", "Mobile app"),
        event("project.finished", "1", "Website relaunch"),
    ];
    let path = format!("/organizations/{organization}/events");
    api.call(Method::POST, &path, json!({ "events": events })).await.map(drop)
}

async fn upload(api: &Api<'_>, path: &str, image: &[u8]) -> Result<(), String> {
    api.call(Method::PUT, path, json!({ "image": STANDARD.encode(image) })).await.map(drop)
}

struct Person {
    first_name: &'static str,
    last_name: &'static str,
    email: String,
}

fn person(index: usize) -> Person {
    let name = NAMES.split(',').nth(index).and_then(|name| name.split_once(' '));
    let (first_name, last_name) = name.unwrap_or_default();
    let company = COMPANIES.get(index % (COMPANIES.len() + 1)).unwrap_or(&"mail");
    let email = format!("{first_name}.{last_name}@{company}.example").to_lowercase();
    Person { first_name, last_name, email }
}

/// Imports all users with the same password, and returns their ids in the order of `NAMES`.
async fn import_users(api: &Api<'_>, hash: &str) -> Result<Vec<String>, String> {
    let now = SystemClock::default().now();
    let mut ids = Vec::new();
    let mut lines = String::new();
    for index in 0..NAMES.split(',').count() {
        let Person { first_name, last_name, email } = person(index);
        let age = REGISTRATION_INTERVAL.as_millis() as u64 * index as u64;
        let created = Timestamp::from_unix_ms(now.unix_ms().saturating_sub(age));
        let id = UserId::new(created.unix_ms(), u128::from_be_bytes(super::random())).to_string();
        let line = json!({
            "id": id,
            "email": email,
            "emailVerified": index % 12 != 11,
            "firstName": first_name,
            "lastName": last_name,
            "createdAt": created.to_string(),
            "passwordHash": hash,
            "totpSecret": (index >= 8 && index % 5 == 3).then_some(TOTP_SECRET),
            "suspended": index % 15 == 9,
        });
        lines += &format!("{line}\n");
        ids.push(id);
    }
    api.import_users(lines).await?;
    Ok(ids)
}

/// Defines the permissions and tenant roles of the sample application.
async fn add_roles(api: &Api<'_>) -> Result<(), String> {
    for (id, name, description, role) in PERMISSIONS {
        let body = json!({ "id": id, "name": name, "description": description, "roles": [role] });
        api.call(Method::POST, "/permissions", body).await?;
    }
    for (name, description, further) in ROLES {
        let permissions = [COMMON_PERMISSIONS, further].concat();
        let body = json!({
            "key": name.to_lowercase(),
            "name": name,
            "description": description,
            "permissions": permissions,
        });
        api.call(Method::POST, "/tenant/roles", body).await?;
    }
    Ok(())
}

/// Creates the client of the application at `ORIGIN`, and returns its key.
async fn add_application(api: &Api<'_>) -> Result<String, String> {
    let client = json!({
        "name": "Sample application",
        "clientId": "sample",
        "sdk": { "origin": ORIGIN },
        "access": { "impersonation": true },
    });
    Ok(api.fetch::<WithSecretKey>(Method::POST, "/clients", client).await?.secret_key)
}
