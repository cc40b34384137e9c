//! Import of users. The body has one JSON object per line and is processed as a stream.

use std::sync::LazyLock;

use garde::Validate;
use janua_actors::capability::users::{
    BATCH, ForeignHash, ImportStart, ImportedUser, RunningImport,
};
use janua_actors::context::Context;
use janua_http::call::Call;
use janua_http::error::{Code, Detail, Error};
use janua_http::fields::{
    Email, Field, FieldValue, HttpsUrl, Metadata, Name, Phone, Rule, Time, Violation, string,
    string_or_integer,
};
use janua_http::lines::{Line, Lines};
use janua_http::output::Data;
use janua_http::{input, json};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use sha2::{Digest, Sha256};
use utoipa::openapi::RefOr;
use utoipa::openapi::schema::{Schema, SchemaType, Type};
use utoipa::{PartialSchema, ToSchema};

/// Maximum number of errors in the response. Further errors are only counted.
const MAX_ERRORS: usize = 1000;

/// Maximum number of unknown fields that an error names, and the length of each name.
const MAX_UNKNOWN: usize = 10;
const MAX_NAME_BYTES: usize = 64;

const MAX_HASH_LENGTH: usize = 1024;

/// Handles `POST /users/import`.
pub async fn import(call: Call, mut lines: Lines<ImportLine>) -> Result<Data<Imported>, Error> {
    let context = call.context();
    match call.tenant()?.begin_import(&context).await? {
        ImportStart::New(importing) => import_lines(&context, importing, lines).await.map(Data),
        ImportStart::Replay(kept) => {
            let kept: ImportRecord =
                serde_json::from_str(kept.expose()).map_err(|_| Error::internal())?;
            let mut seen = Sha256::new();
            while let Some(line) = lines.next().await? {
                see(&mut seen, &line);
            }
            if kept.body == digest(seen) { Ok(Data(kept.answer)) } else { Err(conflict()) }
        }
    }
}

async fn import_lines(
    context: &Context,
    importing: RunningImport,
    mut lines: Lines<ImportLine>,
) -> Result<Imported, Error> {
    let (mut answer, mut batch) = (Imported::default(), Vec::with_capacity(BATCH));
    let mut seen = Sha256::new();
    while let Some(line) = lines.next().await? {
        // Invalid lines wait for no command, and would occupy the thread.
        tokio::task::coop::consume_budget().await;
        see(&mut seen, &line);
        match read(&line) {
            Ok(Some((user, problems))) => {
                problems.iter().for_each(|problem| answer.report(line.number(), problem));
                batch.push(user);
            }
            Ok(None) => {}
            Err(error) => answer.fail(line.number(), &error),
        }
        if batch.len() >= BATCH {
            settle(context, &importing, std::mem::take(&mut batch), &mut answer).await?;
        }
    }
    settle(context, &importing, batch, &mut answer).await?;
    answer.errors.sort_by_key(|error| error.line);
    let kept = ImportRecord { body: digest(seen), answer };
    let text = serde_json::to_string(&kept).map_err(|_| Error::internal())?;
    importing.end(context, &text).await?;
    Ok(kept.answer)
}

async fn settle(
    context: &Context,
    importing: &RunningImport,
    batch: Vec<ImportedUser>,
    answer: &mut Imported,
) -> Result<(), Error> {
    let numbers: Vec<u64> = batch.iter().map(|user| user.line).collect();
    let settled = importing.import_batch(context, batch).await?;
    for (line, taken_in) in numbers.into_iter().zip(settled) {
        if taken_in {
            answer.imported += 1;
        } else {
            let message = "An account with this address exists already";
            answer.fail(line, &Error::new(Code::EmailAlreadyExists, message));
        }
    }
    Ok(())
}

/// Parses the user on a line; returns `None` for an empty line. Invalid fields are left out and
/// returned as errors, unless the user needs them.
fn read(line: &Line) -> Result<Option<(ImportedUser, Vec<Error>)>, Error> {
    if line.is_blank() {
        return Ok(None);
    }
    let mut fields: Map<String, Value> = json::decode(line.content()?)?;
    convert_numeric_ids(&mut fields);
    let mut problems = Vec::from_iter(report_unknown(&fields));
    loop {
        let error = match parse(line.number(), fields.clone()) {
            Ok(user) => return Ok(Some((user, problems))),
            Err(error) => error,
        };
        let name = |detail: &Detail| detail.field.split(['.', '[']).next().map(str::to_owned);
        let invalid = error.details().iter().filter_map(name);
        let invalid: Vec<_> = invalid.filter(|name| name != "email").collect();
        let before = fields.len();
        fields.retain(|name, _| !invalid.contains(name));
        if fields.len() == before {
            return Err(error);
        }
        problems.push(error);
    }
}

/// Returns an error that names the first unknown fields of a line. A misspelled field would lose its data unnoticed.
fn report_unknown(fields: &Map<String, Value>) -> Option<Error> {
    static SCHEMA: LazyLock<RefOr<Schema>> = LazyLock::new(ImportLine::schema);
    let RefOr::T(Schema::Object(line)) = &*SCHEMA else { return None };
    let unknown = fields.keys().filter(|name| !line.properties.contains_key(*name));
    let detail = |name: &String| {
        Detail::new(&name[..name.floor_char_boundary(MAX_NAME_BYTES)], "is not known")
    };
    let details: Vec<_> = unknown.take(MAX_UNKNOWN).map(detail).collect();
    (!details.is_empty()).then(|| Error::invalid(details))
}

/// Converts ids that are whole numbers to text. Many systems number their users.
fn convert_numeric_ids(fields: &mut Map<String, Value>) {
    for name in ["id", "externalId"] {
        if let Some(number) = fields.get(name).and_then(Value::as_u64) {
            fields.insert(name.to_owned(), Value::String(number.to_string()));
        }
    }
}

fn parse(line: u64, fields: Map<String, Value>) -> Result<ImportedUser, Error> {
    let body: ImportLine =
        serde_path_to_error::deserialize(Value::Object(fields)).map_err(json::explain)?;
    input::validate(&body)?;
    let kept_id = body.id.as_deref().and_then(|id| id.parse().ok());
    Ok(ImportedUser {
        line,
        email: body.email.value()?,
        email_verified: body.email_verified,
        first_name: body.first_name.value()?,
        last_name: body.last_name.value()?,
        phone_number: body.phone_number.value()?,
        phone_verified: body.phone_verified,
        avatar: body.avatar.value()?,
        metadata: body.metadata.unwrap_or_default().value()?,
        password: body.password_hash.value()?,
        external_id: body.external_id.or(body.id.filter(|_| kept_id.is_none())),
        kept_id,
        created: body.created_at.value()?,
    })
}

fn see(seen: &mut Sha256, line: &Line) {
    seen.update(line.bytes());
    seen.update(b"\n");
}

fn digest(seen: Sha256) -> String {
    seen.finalize().iter().map(|byte| format!("{byte:02x}")).collect()
}

fn conflict() -> Error {
    let message = "The Idempotency-Key came with another request before; use a new one";
    Error::new(Code::IdempotencyConflict, message)
}

/// A user to be imported.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({
    "email": "alice@example.com",
    "emailVerified": true,
    "firstName": "Alice",
    "lastName": "Smith",
})))]
pub struct ImportLine {
    #[serde(default)]
    #[garde(dive)]
    #[schema(required = true)]
    email: Email,
    #[serde(default, deserialize_with = "json::or_default")]
    #[garde(skip)]
    #[schema(nullable)]
    email_verified: bool,
    #[garde(dive)]
    first_name: Option<Name>,
    #[garde(dive)]
    last_name: Option<Name>,
    #[garde(dive)]
    phone_number: Option<Phone>,
    #[serde(default, deserialize_with = "json::or_default")]
    #[garde(skip)]
    #[schema(nullable)]
    phone_verified: bool,
    #[garde(dive)]
    avatar: Option<HttpsUrl>,
    /// Id in the former system. An id of the form `usr_…` remains the id of the user, unless another
    /// user has it. Any other id becomes `externalId`.
    #[garde(length(bytes, max = 255))]
    #[schema(schema_with = former_id)]
    id: Option<String>,
    #[garde(length(bytes, max = 255))]
    #[schema(schema_with = former_id)]
    external_id: Option<String>,
    /// Time of creation in the former system.
    #[garde(dive)]
    created_at: Option<Time>,
    /// Password hash: bcrypt, scrypt, PBKDF2, Argon2 or SHA-crypt. Accepted formats are PHC, modular
    /// crypt, Django, passlib, Werkzeug, WordPress, ASP.NET Identity, and Firebase as
    /// `$fbscrypt$v=1,n=14,r=8,p=1,ss=…,sk=…$salt$hash`. The first login with the password replaces
    /// the hash with Argon2id.
    #[garde(dive)]
    password_hash: Option<PasswordHash>,
    #[garde(dive)]
    metadata: Option<Metadata>,
}

/// A password hash of another system.
type PasswordHash = Field<PasswordHashRule>;

struct PasswordHashRule;

impl Rule for PasswordHashRule {
    type Sent = String;
    type Value = ForeignHash;

    fn parse(text: &String) -> Result<ForeignHash, Violation> {
        if text.len() > MAX_HASH_LENGTH {
            return Err(Violation::new("must have at most 1024 characters"));
        }
        text.parse().map_err(Violation::new)
    }

    fn schema() -> impl Into<Schema> {
        string("$2b$12$R9h/cIPz0gi.URNNX3kh2OPST9/PgBkqquzi.Ss7KIUgO2t0jWMUW")
            .max_length(Some(MAX_HASH_LENGTH))
    }
}

/// Returns the schema of an id in the former system.
fn former_id() -> Schema {
    let id = string("auth0|507f1f77bcf86cd799439020")
        .schema_type(SchemaType::from_iter([Type::String, Type::Null]))
        .max_length(Some(255))
        .description(Some(
            "Id in the former system. An `id` of the form `usr_…` remains the id of the user.",
        ));
    string_or_integer(id)
}

/// Result of an import. If the API key expires or is revoked during the import, the request fails
/// with 401. Users that were imported before remain.
#[derive(Default, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Imported {
    #[schema(example = 249)]
    imported: u64,
    #[schema(example = 1)]
    failed: u64,
    /// Errors of the lines; at most 1,000. A user with an invalid optional field is imported without
    /// this field.
    errors: Vec<ImportError>,
}

/// A line, or a field of it, that was not imported.
#[derive(Serialize, Deserialize, ToSchema)]
pub struct ImportError {
    /// Line number, starting at 1.
    #[schema(example = 17)]
    line: u64,
    #[schema(example = "email_already_exists")]
    code: String,
    #[schema(example = "An account with this address exists already")]
    message: String,
}

impl Imported {
    fn fail(&mut self, line: u64, error: &Error) {
        self.failed += 1;
        self.report(line, error);
    }

    fn report(&mut self, line: u64, error: &Error) {
        if self.errors.len() < MAX_ERRORS {
            let (code, message) = (error.code().as_str().into(), error.in_one_line());
            self.errors.push(ImportError { line, code, message });
        }
    }
}

/// Idempotency record of an import.
#[derive(Serialize, Deserialize)]
struct ImportRecord {
    /// SHA-256 of the lines.
    body: String,
    answer: Imported,
}
