//! Sections of the configuration document. A capability registers one for each type of resource.
//!
//! Decision: a section never computes a difference itself. The planner saves each resource in a draft of the
//! records, and compares the lists before and after. Otherwise each section would have to repeat the defaults
//! and normalization of its endpoints, or report changes that are none.

mod plan;

use futures::future::BoxFuture;
use garde::Validate;
use janua_actors::error::RequestError;
use janua_base::ids::LdapConnectionId;
use janua_base::secret::{Secret, SecretHash};
use janua_state::frame::definition::Definition;
use serde::de::DeserializeOwned;
use serde_json::Value;
use utoipa::openapi::{RefOr, Schema};
use utoipa::{PartialSchema, ToSchema};

pub use self::plan::Plan;
use crate::call::Call;
use crate::error::Error;
use crate::request::input::{Schemas, reference, validate};
use crate::request::json;

/// A type of resource in the document.
pub trait Section: 'static {
    /// Name and rules of the section.
    const OUTLINE: Outline;

    /// A secret that a document may give although the request has no such field. See [`Plan::given_secret`].
    const GIVEN_SECRET: Option<&'static str> = None;

    /// The request that creates a resource in the API.
    type Fields: DeserializeOwned + Validate<Context = ()> + ToSchema + Send;

    /// Lists the resources in [`Plan::view`], oldest first.
    fn list(plan: &Plan<'_>) -> Result<Vec<Resource>, Error>;

    /// Runs the commands that create a resource, or that replace all fields of the one with this id. Returns its id.
    /// An absent secret stays.
    fn save(
        plan: &mut Plan<'_>,
        key: &str,
        id: Option<&str>,
        fields: Self::Fields,
    ) -> impl Future<Output = Result<String, Error>> + Send;

    /// Runs the command that deletes a resource.
    fn delete(plan: &mut Plan<'_>, id: &str) -> Result<(), Error>;

    /// Runs the command that reserves an unknown group, if a resource may supply it later. Returns the group's id.
    fn reserve_group(
        _plan: &mut Plan<'_>,
        _name: &str,
        _connection: Option<LdapConnectionId>,
    ) -> Result<Option<String>, Error> {
        Ok(None)
    }
}

/// The declaration of a section. In a path, dots separate names, `*` is any name, and lists are skipped.
#[derive(Debug, Clone, Copy)]
pub struct Outline {
    pub name: &'static str,
    /// Sections are saved in ascending order, so a section follows those to which it refers.
    pub order: u8,
    /// The field that has the key as its default.
    pub key_field: Option<&'static str>,
    /// Paths of the write-only fields.
    pub secrets: &'static [&'static str],
    /// Fields of the request that a document must not have.
    pub omitted: &'static [&'static str],
    pub references: &'static [Reference],
}

impl Outline {
    /// Declares a section whose key is the `name`, without secrets and references.
    pub const fn new(name: &'static str, order: u8) -> Self {
        let key_field = Some("name");
        Self { name, order, key_field, secrets: &[], omitted: &[], references: &[] }
    }
}

/// A field with one id or a list of ids, for which the document has keys.
#[derive(Debug, Clone, Copy)]
pub struct Reference {
    /// Path of the field in the API, such as `access.allow.groupIds`.
    pub path: &'static str,
    /// Its name in the document, such as `groups`.
    pub name: &'static str,
    /// The section that has the keys.
    pub section: &'static str,
}

/// A stored resource. [`Plan::resource`] creates it.
#[derive(Debug, Clone)]
pub struct Resource {
    /// The complete key of its record.
    pub record: Vec<u8>,
    pub definition: Definition,
    /// Its key in the document, unless an applied document has given it another one.
    pub key: String,
    /// Its fields as the API shows them. The planner drops those that the request does not have.
    pub fields: Value,
    /// The hash of each secret, by the name of its field.
    pub secrets: Vec<(&'static str, SecretHash)>,
    /// True if nobody has configured it. It then has a key only while a document manages it.
    pub is_implicit: bool,
}

impl Resource {
    /// Adds the hash of a secret's plain text, if the resource has one.
    pub fn with_secret(mut self, field: &'static str, hash: Option<SecretHash>) -> Self {
        self.secrets.extend(hash.map(|hash| (field, hash)));
        self
    }
}

type Saving<'a> = Result<BoxFuture<'a, Result<String, Error>>, Error>;
type ReserveGroup =
    fn(&mut Plan<'_>, &str, Option<LdapConnectionId>) -> Result<Option<String>, Error>;

/// A registered section.
#[derive(Clone, Copy)]
pub struct SectionType {
    pub outline: Outline,
    /// Returns the schema of a resource's fields in the API.
    pub schema: fn(&mut Schemas) -> RefOr<Schema>,
    /// See [`Section::list`].
    pub list: fn(&Plan<'_>) -> Result<Vec<Resource>, Error>,
    /// Validates the fields, and starts [`Section::save`].
    pub save: for<'a, 'r> fn(&'a mut Plan<'r>, &'a str, Option<&'a str>, &Value) -> Saving<'a>,
    /// See [`Section::delete`].
    pub delete: fn(&mut Plan<'_>, &str) -> Result<(), Error>,
    /// See [`Section::reserve_group`].
    pub reserve_group: ReserveGroup,
}

impl SectionType {
    pub(crate) fn of<S: Section>() -> Self {
        let schema = schema::<S>;
        Self {
            outline: S::OUTLINE,
            schema,
            list: S::list,
            save: save::<S>,
            delete: S::delete,
            reserve_group: S::reserve_group,
        }
    }
}

fn schema<S: Section>(schemas: &mut Schemas) -> RefOr<Schema> {
    let request = reference::<S::Fields>(schemas);
    let (Some(name), RefOr::T(Schema::Object(mut object))) = (S::GIVEN_SECRET, S::Fields::schema())
    else {
        return request;
    };
    object.properties.insert(name.into(), <String as PartialSchema>::schema());
    RefOr::T(Schema::Object(object))
}

fn save<'a, S: Section>(
    plan: &'a mut Plan<'_>,
    key: &'a str,
    id: Option<&'a str>,
    fields: &Value,
) -> Saving<'a> {
    plan.given_secret = match S::GIVEN_SECRET.map(|name| (name, &fields[name])) {
        None | Some((_, Value::Null)) => None,
        Some((_, Value::String(text))) => Some(Secret::given(text)),
        Some((name, _)) => return Err(RequestError::field(name, "must be a string").into()),
    };
    let fields: S::Fields = json::decode(fields.to_string().as_bytes())?;
    validate(&fields)?;
    Ok(Box::pin(S::save(plan, key, id, fields)))
}

impl Call {
    /// Returns `managedBy` of a resource: the source of the document that has applied it.
    pub async fn managed_by(&self, section: &str, id: &str) -> Result<Option<String>, Error> {
        let tenant = self.tenant()?;
        let records = tenant.read().await?;
        Ok(tenant.view(&records).managed_by(section, id)?)
    }
}
