//! Examples of request bodies, for the API documents.

use janua_scim::schema::ResourceType;
use serde_json::{Value, json};

/// A complete user or group.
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
