//! Description of the service: its features, types of resources and schemas (RFC 7644 §4).

use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get};
use janua_http::error::{Code, Error};
use janua_http::request::input::Empty;
use janua_provisioning_actors::scim::list::MAX_RESULTS;
use janua_scim::schema::{
    Attribute, DataType, ENTERPRISE_URN, Mutability, ResourceType, SCHEMAS, Schema,
};
use serde_json::{Value, json};

use super::bulk::MAX_OPERATIONS;
use super::message::Scim;
use super::{base_url, list_response};

/// The endpoints that describe the service. They need no credential (RFC 7643 §5).
pub fn endpoints() -> Vec<Endpoint> {
    let access = Access::Service;
    let limit = Limit::Free;
    vec![
        get("/scim/v2/ServiceProviderConfig", access, limit, service_provider_config)
            .describes("Get the features of the SCIM service"),
        get("/scim/v2/ResourceTypes", access, limit, resource_types)
            .describes("List the types of SCIM resources")
            .errors(&[Code::InsufficientPermissions]),
        get("/scim/v2/ResourceTypes/{name}", access, limit, resource_type)
            .describes("Get a type of SCIM resources")
            .errors(&[Code::ResourceNotFound]),
        get("/scim/v2/Schemas", access, limit, schemas)
            .describes("List the schemas of SCIM resources")
            .errors(&[Code::InsufficientPermissions]),
        get("/scim/v2/Schemas/{urn}", access, limit, schema)
            .describes("Get a schema of SCIM resources")
            .errors(&[Code::ResourceNotFound]),
    ]
}

async fn service_provider_config(call: Call, _: Empty) -> Result<Scim<200>, Error> {
    let supported = json!({ "supported": true });
    Ok(Scim::new(json!({
        "schemas": ["urn:ietf:params:scim:schemas:core:2.0:ServiceProviderConfig"],
        "patch": supported,
        "bulk": {
            "supported": true,
            "maxOperations": MAX_OPERATIONS,
            "maxPayloadSize": call.app.settings.sizes.body,
        },
        "filter": { "supported": true, "maxResults": MAX_RESULTS },
        "changePassword": supported,
        "sort": supported,
        "etag": supported,
        "authenticationSchemes": [{
            "type": "oauthbearertoken",
            "name": "Bearer token",
            "description": "The SCIM token of an organization, or a secret key of the tenant",
            "specUri": "https://www.rfc-editor.org/rfc/rfc6750",
            "primary": true,
        }],
        "meta": {
            "resourceType": "ServiceProviderConfig",
            "location": format!("{}/ServiceProviderConfig", base_url(&call)),
        },
    })))
}

/// Rejects a filter, because the lists of this page have none (RFC 7644 §4).
fn reject_filter(call: &Call) -> Result<(), Error> {
    let mut parameters = url::form_urlencoded::parse(call.query.as_bytes());
    if parameters.any(|(name, _)| name == "filter") {
        return Err(Error::new(Code::InsufficientPermissions, "This list cannot be filtered"));
    }
    Ok(())
}

async fn resource_types(call: Call, _: Empty) -> Result<Scim<200>, Error> {
    reject_filter(&call)?;
    let all = ResourceType::ALL.map(|resource_type| describe_type(&call, resource_type));
    Ok(list_response(all.len(), 1, all.iter().map(Value::to_string).collect()))
}

async fn resource_type(call: Call, _: Empty) -> Result<Scim<200>, Error> {
    let name = call.parameters.get("name");
    let found = ResourceType::ALL.into_iter().find(|one| Some(one.name()) == name);
    Ok(Scim::new(describe_type(&call, found.ok_or_else(Error::not_found)?)))
}

fn describe_type(call: &Call, resource_type: ResourceType) -> Value {
    let name = resource_type.name();
    let extensions = match resource_type {
        ResourceType::User => json!([{ "schema": ENTERPRISE_URN, "required": false }]),
        ResourceType::Group => json!([]),
    };
    json!({
        "schemas": ["urn:ietf:params:scim:schemas:core:2.0:ResourceType"],
        "id": name,
        "name": name,
        "endpoint": resource_type.endpoint(),
        "description": resource_type.schema().description,
        "schema": resource_type.schema().id,
        "schemaExtensions": extensions,
        "meta": {
            "resourceType": "ResourceType",
            "location": format!("{}/ResourceTypes/{name}", base_url(call)),
        },
    })
}

async fn schemas(call: Call, _: Empty) -> Result<Scim<200>, Error> {
    reject_filter(&call)?;
    let all: Vec<_> = SCHEMAS.iter().map(|schema| describe_schema(&call, schema)).collect();
    Ok(list_response(all.len(), 1, all.iter().map(Value::to_string).collect()))
}

async fn schema(call: Call, _: Empty) -> Result<Scim<200>, Error> {
    let urn = call.parameters.get("urn").unwrap_or_default();
    let found = SCHEMAS.iter().find(|schema| schema.id.eq_ignore_ascii_case(urn));
    Ok(Scim::new(describe_schema(&call, found.ok_or_else(Error::not_found)?)))
}

fn describe_schema(call: &Call, schema: &Schema) -> Value {
    json!({
        "schemas": ["urn:ietf:params:scim:schemas:core:2.0:Schema"],
        "id": schema.id,
        "name": schema.name,
        "description": schema.description,
        "attributes": schema.attributes.iter().map(describe_attribute).collect::<Value>(),
        "meta": {
            "resourceType": "Schema",
            "location": format!("{}/Schemas/{}", base_url(call), schema.id),
        },
    })
}

fn describe_attribute(attribute: &Attribute) -> Value {
    let data_type = match attribute.data_type {
        DataType::String => "string",
        DataType::Boolean => "boolean",
        DataType::DateTime => "dateTime",
        DataType::Reference => "reference",
        DataType::Binary => "binary",
        DataType::Complex => "complex",
    };
    let mutability = match attribute.mutability {
        Mutability::ReadWrite => "readWrite",
        Mutability::ReadOnly => "readOnly",
        Mutability::Immutable => "immutable",
        Mutability::WriteOnly => "writeOnly",
    };
    let is_hidden = attribute.mutability == Mutability::WriteOnly;
    let mut described = json!({
        "name": attribute.name,
        "description": attribute.description,
        "type": data_type,
        "multiValued": attribute.is_multi_valued,
        "required": attribute.is_required,
        "caseExact": attribute.is_case_exact,
        "mutability": mutability,
        "returned": if is_hidden { "never" } else { "default" },
        "uniqueness": if attribute.is_unique { "server" } else { "none" },
    });
    if !attribute.canonical_values.is_empty() {
        described["canonicalValues"] = attribute.canonical_values.into();
    }
    if !attribute.reference_types.is_empty() {
        described["referenceTypes"] = attribute.reference_types.into();
    }
    if !attribute.attributes.is_empty() {
        let parts = attribute.attributes.iter().map(describe_attribute);
        described["subAttributes"] = parts.collect();
    }
    described
}
