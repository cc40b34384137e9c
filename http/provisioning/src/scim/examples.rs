//! Examples of bodies, for the API documents.

use janua_scim::schema::{ENTERPRISE_URN, ResourceType};
use serde_json::{Value, json};

/// A user or group in a request.
pub fn resource(of: ResourceType) -> Value {
    match of {
        ResourceType::User => json!({
            "schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"],
            "userName": "ada@acme.example",
            "externalId": "00u8f3k2m9XyZ1bQ75d7",
            "name": { "givenName": "Ada", "familyName": "Lovelace" },
            "emails": [{ "value": "ada@acme.example", "primary": true }],
            "active": true,
        }),
        ResourceType::Group => json!({
            "schemas": ["urn:ietf:params:scim:schemas:core:2.0:Group"],
            "displayName": "Engineering",
            "members": [{ "value": "usr_01jhmz5ajs9p9tbgc0n4d5x9xq" }],
        }),
    }
}

/// A user or group with a value for each attribute.
pub fn all_attributes(of: ResourceType) -> Value {
    let (mut example, id) = match of {
        ResourceType::User => (detailed_user(), "usr_01jhmz5ajs9p9tbgc0n4d5x9xq"),
        ResourceType::Group => (resource(of), "grp_01jhmz5ajs9p9tbgc0n4d5x9xq"),
    };
    example["schemas"] = json!([of.schema().id]);
    example["id"] = id.into();
    example["externalId"] = "00u8f3k2m9XyZ1bQ75d7".into();
    example["meta"] = json!({
        "resourceType": of.name(),
        "created": "2026-01-15T10:30:00Z",
        "lastModified": "2026-01-15T10:30:00Z",
        "location": format!("https://auth.example.com/scim/v2{}/{id}", of.endpoint()),
        "version": "W/\"1\"",
    });
    example
}

fn detailed_user() -> Value {
    json!({
        "userName": "ada@acme.example",
        "name": {
            "formatted": "Dr. Ada Lovelace",
            "familyName": "Lovelace",
            "givenName": "Ada",
            "middleName": "Augusta",
            "honorificPrefix": "Dr.",
            "honorificSuffix": "Jr.",
        },
        "displayName": "Ada Lovelace",
        "nickName": "Ada",
        "profileUrl": "https://acme.example/people/ada",
        "title": "Engineer",
        "userType": "Employee",
        "preferredLanguage": "en",
        "locale": "en-GB",
        "timezone": "Europe/London",
        "password": "plum-Tractor-91-lagoon",
        "emails": [{ "value": "ada@acme.example", "type": "work", "primary": true }],
        "phoneNumbers": [{ "value": "+442079460123", "type": "work" }],
        "ims": [{ "value": "ada@chat.acme.example", "type": "xmpp" }],
        "photos": [{ "value": "https://acme.example/people/ada.png", "type": "photo" }],
        "addresses": [{ "locality": "London", "country": "GB", "type": "work" }],
        "groups": [{ "value": "grp_01jhmz5ajs9p9tbgc0n4d5x9xq", "display": "Engineering" }],
        "entitlements": [{ "value": "reports" }],
        "roles": [{ "value": "developer" }],
        "x509Certificates": [{ "value": "MIIDQzCCAqygAwIBAgICEAAw" }],
        ENTERPRISE_URN: {
            "employeeNumber": "701984",
            "costCenter": "4130",
            "organization": "Acme",
            "division": "Products",
            "department": "Engineering",
            "manager": { "value": "usr_01jhmz5ajs9p9tbgc0n4d5x9xr", "displayName": "Grace Hopper" },
        },
    })
}

/// A change of one attribute (RFC 7644 §3.5.2).
pub fn patch(of: ResourceType) -> Value {
    let operation = match of {
        ResourceType::User => json!({ "op": "replace", "path": "active", "value": false }),
        ResourceType::Group => json!({ "op": "replace", "path": "displayName", "value": "Sales" }),
    };
    json!({ "schemas": ["urn:ietf:params:scim:api:messages:2.0:PatchOp"], "Operations": [operation] })
}

/// A search for users or groups (RFC 7644 §3.4.3).
pub fn search() -> Value {
    json!({
        "schemas": ["urn:ietf:params:scim:api:messages:2.0:SearchRequest"],
        "filter": "externalId eq \"00u8f3k2m9XyZ1bQ75d7\"",
        "count": 20,
    })
}

/// A bulk request that creates a user (RFC 7644 §3.7).
pub fn bulk() -> Value {
    let data = resource(ResourceType::User);
    json!({
        "schemas": ["urn:ietf:params:scim:api:messages:2.0:BulkRequest"],
        "Operations": [{ "method": "POST", "path": "/Users", "bulkId": "ada", "data": data }],
    })
}
