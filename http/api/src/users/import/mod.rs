//! Import of users, organizations, roles and permissions. The body has one JSON object per line and is processed as a stream.

mod fields;
mod line;
mod memberships;
mod resources;
mod scanner;
mod summary;
mod waiting;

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
use self::scanner::Scanner;
use self::summary::Imported;
use self::waiting::{LineText, WaitingLines};

/// Maximum number of lines of a request with `report`.
const MAX_REPORTED_LINES: u64 = 10_000;

/// Options of an import. A misspelled `dryRun` must not change accounts, so unknown ones are rejected.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
#[garde(allow_unvalidated)]
pub struct ImportQuery {
    /// Returns the result of the import, and writes nothing.
    dry_run: bool,
    /// Adds `results`, with one entry for each line. The body then has at most 10,000 lines.
    report: bool,
    /// Lets each line replace what it states of an existing user, organization, role or permission. An account is
    /// reset before its email address or credentials change. Without it, such a line is reported as `differs`.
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
    /// `None` for a line that the summary already has as failed.
    valid: Option<ValidLine>,
}

/// The parts of a valid line that its result or a further attempt needs.
struct ValidLine {
    text: Vec<u8>,
    /// The id of its user in the former system.
    user: Option<String>,
    /// The values that were left out.
    losses: Vec<Detail>,
}

impl ParsedLine {
    fn read<T: LineFormat>((number, text): LineText) -> Result<Self, Error> {
        let mut losses = Vec::new();
        let content = T::read(json::decode_fields(&text)?, &mut losses)?;
        let user = match &content {
            ForeignLine::User(user) => {
                let account = &user.account;
                account.former_id.clone().or_else(|| account.kept_id.map(|id| id.to_string()))
            }
            _ => None,
        };
        Ok(Self { number, content, valid: Some(ValidLine { text, user, losses }) })
    }
}

/// The state of an import between its batches.
struct Progress<'a> {
    context: &'a Context,
    import: RunningImport,
    summary: Imported,
    waiting: WaitingLines,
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
        defers_conflicts: false,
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
    import: RunningImport,
    mut lines: Lines<T>,
    query: &ImportQuery,
) -> Result<Imported, Error> {
    let defers = import.can_defer_conflicts();
    let summary = Imported::new(query.report);
    let mut progress = Progress { context, import, summary, waiting: WaitingLines::default() };
    let mut batch = Vec::with_capacity(BATCH);
    let mut body = Sha256::new();
    loop {
        let mut overlong = None::<Scanner>;
        let next = lines.next_with(|bytes| overlong.get_or_insert_default().read(bytes));
        let Some(line) = next.await? else { break };
        // Invalid lines wait for no command, and would occupy the thread.
        tokio::task::coop::consume_budget().await;
        add_line(&mut body, &line);
        if line.is_blank() {
            continue;
        }
        let number = line.number();
        if query.report && number > MAX_REPORTED_LINES {
            let message = format!("must be one of the first {MAX_REPORTED_LINES} with `report`");
            let error = Error::invalid(vec![Detail::new("line", message)]);
            progress.summary.count_failure(number, &error);
            continue;
        }
        match line.content().and_then(|text| ParsedLine::read::<T>((number, text.into()))) {
            Ok(parsed) => batch.push(parsed),
            Err(error) => {
                progress.summary.add_failure(number, &error);
                let fields = query.overwrite.then(|| {
                    overlong.map_or_else(|| Scanner::fields_of(line.bytes()), Scanner::finish)
                });
                let content = fields.and_then(T::read_restrictions);
                batch.extend(content.map(|content| ParsedLine { number, content, valid: None }));
            }
        }
        if batch.len() >= BATCH {
            progress.import_batch(std::mem::take(&mut batch), defers).await?;
        }
        if progress.waiting.is_full() {
            progress.import_waiting::<T>().await?;
        }
    }
    progress.import_batch(batch, defers).await?;
    progress.import_waiting::<T>().await?;
    let Progress { import, mut summary, .. } = progress;
    summary.sort();
    let record = ImportRecord { body: digest(body), summary };
    let text = serde_json::to_string(&record)
        .map_err(|_| Error::internal("the result of an import has no JSON form"))?;
    import.end(context, &text).await?;
    Ok(record.summary)
}

impl Progress<'_> {
    /// Imports a batch. With `defers`, a line with a conflict waits instead of failing.
    async fn import_batch(&mut self, batch: Vec<ParsedLine>, defers: bool) -> Result<(), Error> {
        let (lines, rest): (Vec<_>, Vec<_>) = batch
            .into_iter()
            .map(|line| ((line.number, line.content), (line.number, line.valid)))
            .unzip();
        let outcomes = self.import.import_batch(self.context, lines, defers).await?;
        for ((number, valid), outcome) in rest.into_iter().zip(outcomes) {
            let is_unapplied = outcome.losses.contains(&ImportLoss::Unapplied);
            if let Some(ValidLine { text, user, losses }) = valid {
                if defers
                    && (outcome.result.is_conflict() || self.waiting.has_user(user.as_deref()))
                {
                    self.waiting.push(user, (number, text));
                    continue;
                }
                self.summary.add_outcome(number, outcome, losses);
            }
            if is_unapplied {
                self.summary.add_suspension(number);
            }
        }
        Ok(())
    }

    /// Repeats the waiting lines as long as one of them succeeds. The others then fail.
    async fn import_waiting<T: LineFormat>(&mut self) -> Result<(), Error> {
        let mut defers = true;
        while self.waiting.count() > 0 {
            let lines = self.waiting.take();
            for chunk in lines.chunks(BATCH) {
                let batch: Result<Vec<_>, _> =
                    chunk.iter().cloned().map(ParsedLine::read::<T>).collect();
                self.import_batch(batch?, defers).await?;
            }
            defers = self.waiting.count() < lines.len();
        }
        Ok(())
    }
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
