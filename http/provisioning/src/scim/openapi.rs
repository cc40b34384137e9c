//! Users and groups in the OpenAPI document. Their schemas derive from those at `/scim/v2/Schemas`.
//!
//! Decision: the schemas mark no attribute as required. A request can omit any of them from its response with
//! `attributes`, and a generated client would reject that response.

use janua_http::request::input::{Describe, Schemas};
use janua_http::types::fields::string;
use janua_scim::schema::{Attribute, COMMON, DataType, ENTERPRISE_URN, Mutability, ResourceType};
use serde_json::Value;
use utoipa::openapi::schema::{AdditionalProperties, Type};
use utoipa::openapi::{ArrayBuilder, ObjectBuilder, Ref, RefOr, Schema};

use super::message::request_body;
use super::{LIST_URN, examples};

/// Descriptions of the bodies that contain resources of one type.
pub struct Bodies {
    pub request: Describe,
    pub resource: fn(&mut Schemas) -> RefOr<Schema>,
    pub list: fn(&mut Schemas) -> RefOr<Schema>,
}

impl Bodies {
    pub fn of(resource_type: ResourceType) -> Self {
        match resource_type {
            ResourceType::User => Self {
                request: |schemas| Some(request_body(user(schemas))),
                resource: user,
                list: |schemas| list(user(schemas)),
            },
            ResourceType::Group => Self {
                request: |schemas| Some(request_body(group(schemas))),
                resource: group,
                list: |schemas| list(group(schemas)),
            },
        }
    }
}

fn user(schemas: &mut Schemas) -> RefOr<Schema> {
    resource(ResourceType::User, "A user (RFC 7643 §4.1). A request needs `userName`.", schemas)
}

fn group(schemas: &mut Schemas) -> RefOr<Schema> {
    let description = "A group (RFC 7643 §4.2). A request needs `displayName`.";
    resource(ResourceType::Group, description, schemas)
}

/// Adds the schema of a resource type, and returns a reference to it.
fn resource(of: ResourceType, description: &str, schemas: &mut Schemas) -> RefOr<Schema> {
    let example = examples::all_attributes(of);
    let mut schema = object(&[COMMON, of.schema().attributes].concat(), &example);
    if let Some(extension) = of.extension(ENTERPRISE_URN) {
        let attributes = object(extension.attributes, &example[extension.id]);
        let description = format!("{}.", extension.description);
        schema = schema.property(extension.id, attributes.description(Some(description)));
    }
    let name = format!("Scim{}", of.name());
    schemas.push((name.clone(), schema.description(Some(description)).build().into()));
    Ref::from_schema_name(name).into()
}

/// Describes an object that may have further attributes. It omits `$ref`, which many tools read as a reference.
fn object(attributes: &[Attribute], example: &Value) -> ObjectBuilder {
    let further = AdditionalProperties::<Schema>::FreeForm(true);
    let mut schema = ObjectBuilder::new().additional_properties(Some(further));
    for attribute in attributes.iter().filter(|attribute| attribute.name != "$ref") {
        schema = schema.property(attribute.name, property(attribute, &example[attribute.name]));
    }
    schema
}

fn property(attribute: &Attribute, example: &Value) -> RefOr<Schema> {
    let note = match attribute.mutability {
        Mutability::ReadOnly => " Only the server sets it.",
        Mutability::WriteOnly => " No response contains it.",
        Mutability::ReadWrite | Mutability::Immutable => "",
    };
    let description = Some(format!("{}.{note}", attribute.description));
    let single = match attribute.data_type {
        DataType::Complex => object(attribute.attributes, example),
        DataType::Boolean => ObjectBuilder::new().schema_type(Type::Boolean),
        DataType::String | DataType::DateTime | DataType::Reference | DataType::Binary => {
            ObjectBuilder::new().schema_type(Type::String).examples(example.as_str())
        }
    };
    if attribute.is_multi_valued {
        let values = ArrayBuilder::new().items(single).examples([example.clone()]);
        values.description(description).into()
    } else {
        single.description(description).into()
    }
}

/// Describes a page of resources (RFC 7644 §3.4.2).
fn list(item: RefOr<Schema>) -> RefOr<Schema> {
    let number = |description: &str| {
        ObjectBuilder::new().schema_type(Type::Integer).description(Some(description)).examples([1])
    };
    let urns = ArrayBuilder::new().items(string(LIST_URN));
    let resources = ArrayBuilder::new().items(item);
    ObjectBuilder::new()
        .property("schemas", urns.description(Some("URN that marks the body as a list.")))
        .property("totalResults", number("Number of resources on all pages."))
        .property("startIndex", number("Position of the page's first resource, counted from 1."))
        .property("itemsPerPage", number("Number of resources on this page."))
        .property("Resources", resources.description(Some("The resources on this page.")))
        .required("schemas")
        .required("totalResults")
        .required("startIndex")
        .required("itemsPerPage")
        .required("Resources")
        .into()
}
