//! Import of users, organizations, roles and permissions. The body has one JSON object per line and is processed as a stream.

mod fields;
mod line;
mod memberships;
mod resources;
mod summary;

use garde::Validate;
use janua_actors::request::context::Context;
use janua_http::call::Call;
use janua_http::error::{Code, Detail, Error};
use janua_http::request::input::{Input, RawRequest, Schemas};
use janua_http::request::json;
use janua_http::request::lines::{Line, Lines};
use janua_http::request::query::Query;
use janua_http::response::output::Data;
use janua_identity::users::{BATCH, ForeignLine, ImportStart, RunningImport, Users};
use janua_state::features::accounts::import::{ImportLoss, ImportOptions};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use utoipa::ToSchema;
use utoipa::openapi::request_body::RequestBody;
use utoipa::openapi::schema::Object;

use self::fields::Fields;
use self::line::ImportLine;
use self::resources::TenantImportLine;
use self::summary::Imported;

/// Maximum number of lines of a request with `report`.
const MAX_REPORTED_LINES: u64 = 10_000;

/// Options of an import.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
#[garde(allow_unvalidated)]
pub struct ImportQuery {
    /// Returns the result of the import, and writes nothing.
    dry_run: bool,
    /// Adds `results`, with one entry for each line. The body then has at most 10,000 lines.
    report: bool,
    /// Lets each line replace what it states of an existing user, organization, role or permission. An account that has
    /// signed in is reset before its email address or credentials change. Without it, such a line is reported as `differs`.
    /// With it, a line that fails suspends its account.
    overwrite: bool,
    /// Suspends no user for the loss of a second factor. The password alone then sets up a new one.
    allow_lost_factors: bool,
}

/// Options and lines of an import.
pub struct ImportRequest<T>(ImportQuery, Lines<T>);

impl<T: ToSchema + 'static> Input for ImportRequest<T> {
    const TAKES_BODY: bool = false;

    const TAKES_LINES: bool = true;

    fn decode(request: &RawRequest<'_>, body: &[u8]) -> Result<Self, Error> {
        let Query(query) = Query::decode(request, body)?;
        Ok(Self(query, Lines::decode(request, body)?))
    }

    fn describe(schemas: &mut Schemas) -> Option<RequestBody> {
        Lines::<T>::describe(schemas)
    }

    fn query(schemas: &mut Schemas) -> Option<Object> {
        Query::<ImportQuery>::query(schemas)
    }
}

/// The lines that an endpoint accepts.
trait LineFormat {
    /// Parses a line. `losses` receives the invalid values that are left out.
    fn read(fields: Fields, losses: &mut Vec<Detail>) -> Result<ForeignLine, Error>;

    /// Reads the values of a failed line that still take access away from its user, if it has any.
    fn read_restrictions(fields: Fields) -> Option<ForeignLine>;
}

/// A line that waits for its batch.
struct ParsedLine {
    number: u64,
    content: ForeignLine,
    /// The values that were left out; `None` for a line that the summary already has as failed.
    losses: Option<Vec<Detail>>,
}

/// Idempotency record of an import.
#[derive(Serialize, Deserialize)]
struct ImportRecord {
    /// SHA-256 of the lines.
    body: String,
    summary: Imported,
}

/// Handles `POST /users/import`.
pub async fn users(
    call: Call,
    request: ImportRequest<ImportLine>,
) -> Result<Data<Imported>, Error> {
    import(call, request).await
}

/// Handles `POST /tenant/import`.
pub async fn tenant(
    call: Call,
    request: ImportRequest<TenantImportLine>,
) -> Result<Data<Imported>, Error> {
    import(call, request).await
}

async fn import<T: LineFormat>(
    call: Call,
    ImportRequest(query, mut lines): ImportRequest<T>,
) -> Result<Data<Imported>, Error> {
    let context = call.context();
    let tenant = call.tenant()?;
    let options = ImportOptions {
        overwrites: query.overwrite,
        allows_lost_factors: query.allow_lost_factors,
    };
    let start = if query.dry_run {
        ImportStart::New(Users::of(tenant).begin_dry_run(options).await?)
    } else {
        Users::of(tenant).begin_import(&context, options).await?
    };
    match start {
        ImportStart::New(import) => import_lines(&context, import, lines, &query).await.map(Data),
        ImportStart::Replay(record) => {
            let record: ImportRecord = serde_json::from_str(record.expose())
                .map_err(|_| Error::internal("the stored result of an import is invalid"))?;
            let mut body = Sha256::new();
            while let Some(line) = lines.next().await? {
                add_line(&mut body, &line);
            }
            if record.body == digest(body) { Ok(Data(record.summary)) } else { Err(conflict()) }
        }
    }
}

async fn import_lines<T: LineFormat>(
    context: &Context,
    mut import: RunningImport,
    mut lines: Lines<T>,
    query: &ImportQuery,
) -> Result<Imported, Error> {
    let mut summary = Imported::new(query.report);
    let mut batch = Vec::with_capacity(BATCH);
    let mut body = Sha256::new();
    while let Some(line) = lines.next().await? {
        // Invalid lines wait for no command, and would occupy the thread.
        tokio::task::coop::consume_budget().await;
        add_line(&mut body, &line);
        if line.is_blank() {
            continue;
        }
        if query.report && line.number() > MAX_REPORTED_LINES {
            let message = format!("must be one of the first {MAX_REPORTED_LINES} with `report`");
            summary
                .count_failure(line.number(), &Error::invalid(vec![Detail::new("line", message)]));
            continue;
        }
        let fields = line.content().and_then(json::decode_fields);
        let mut losses = Vec::new();
        let (content, losses) = match fields.and_then(|fields| T::read(fields, &mut losses)) {
            Ok(content) => (Some(content), Some(losses)),
            Err(error) => {
                summary.add_failure(line.number(), &error);
                let fields = query.overwrite.then(|| fields::readable(line.bytes()));
                (fields.and_then(T::read_restrictions), None)
            }
        };
        if let Some(content) = content {
            batch.push(ParsedLine { number: line.number(), content, losses });
        }
        if batch.len() >= BATCH {
            import_batch(context, &mut import, std::mem::take(&mut batch), &mut summary).await?;
        }
    }
    import_batch(context, &mut import, batch, &mut summary).await?;
    summary.sort();
    let record = ImportRecord { body: digest(body), summary };
    let text = serde_json::to_string(&record)
        .map_err(|_| Error::internal("the result of an import has no JSON form"))?;
    import.end(context, &text).await?;
    Ok(record.summary)
}

async fn import_batch(
    context: &Context,
    import: &mut RunningImport,
    batch: Vec<ParsedLine>,
    summary: &mut Imported,
) -> Result<(), Error> {
    let (lines, losses): (Vec<_>, Vec<_>) =
        batch.into_iter().map(|line| ((line.number, line.content), line.losses)).unzip();
    let numbers: Vec<u64> = lines.iter().map(|(number, _)| *number).collect();
    let outcomes = import.import_batch(context, lines).await?;
    for ((line, losses), outcome) in numbers.into_iter().zip(losses).zip(outcomes) {
        let is_unapplied = outcome.losses.contains(&ImportLoss::Unapplied);
        if let Some(losses) = losses {
            summary.add_outcome(line, outcome, losses);
        }
        if is_unapplied {
            summary.add_suspension(line);
        }
    }
    Ok(())
}

fn add_line(body: &mut Sha256, line: &Line) {
    body.update(line.bytes());
    body.update(b"\n");
}

fn digest(body: Sha256) -> String {
    body.finalize().iter().map(|byte| format!("{byte:02x}")).collect()
}

fn conflict() -> Error {
    let message = "The Idempotency-Key came with another request before; use a new one";
    Error::new(Code::IdempotencyConflict, message)
}
