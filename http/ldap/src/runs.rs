//! Endpoints for the runs of a connection.

use garde::Validate;
use janua_http::call::Call;
use janua_http::endpoint::{Endpoint, Limit, get, post};
use janua_http::error::{Code, Detail, Error};
use janua_http::request::input::{Input, OptionalJson, RawRequest, Schemas};
use janua_http::request::query::Query;
use janua_http::response::output::{Data, Started};
use janua_http::types::pagination::{ListId, PageInfo, PageQuery};
use janua_ldap_actors::Ldap;
use janua_ldap_state::LdapConnectionId;
use janua_ldap_state::runs::{Run, StartRun};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa::openapi::Object;
use utoipa::openapi::request_body::RequestBody;

use crate::{READ, WRITE};

pub(crate) fn endpoints() -> Vec<Endpoint> {
    vec![
        post("/ldap-connections/{ldapId}/sync", WRITE, Limit::Api, start)
            .describes("Start a sync, or confirm one that waits because it would remove many users")
            .errors(&[Code::RunInProgress]),
        get("/ldap-connections/{ldapId}/runs", READ, Limit::Api, list)
            .describes("List the last runs, newest first"),
    ]
}

async fn start(call: Call, SyncInput(query, body): SyncInput) -> Result<Started<LdapRun>, Error> {
    let invalid = |_| Error::invalid(vec![Detail::new("confirm", "must be the id of a run")]);
    let confirm = body.confirm.map(|id| id.parse().map_err(invalid)).transpose()?;
    let start = StartRun { connection: call.parameter("ldapId")?, is_dry: query.dry_run, confirm };
    Ok(Started(Ldap::of(call.tenant()?).start_run(&call.context(), start).await?.into()))
}

async fn list(call: Call, Query(page): Query<PageQuery>) -> Result<Data<LdapRuns>, Error> {
    let id: LdapConnectionId = call.parameter("ldapId")?;
    let list = ListId::new(&call, "runs", &id.to_string());
    let (runs, page) = list.split(Ldap::of(call.tenant()?).runs(id, &list.request(page)?).await?);
    Ok(Data(LdapRuns { runs, page }))
}

/// Options of a run. A misspelled `dryRun` must not change accounts, so unknown ones are rejected.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
#[garde(allow_unvalidated)]
struct SyncQuery {
    /// Counts the changes, and makes none.
    dry_run: bool,
}

/// A run to start.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(deny_unknown_fields)]
#[garde(allow_unvalidated)]
#[schema(examples(json!({})))]
struct SyncLdapRequest {
    /// A held run. Removes what it has listed and is still missing.
    #[schema(
        pattern = "^run_[0-7][0-9a-hjkmnp-tv-z]{25}$",
        example = "run_01jhmvcca0000000000000000r"
    )]
    confirm: Option<String>,
}

struct SyncInput(SyncQuery, SyncLdapRequest);

impl Input for SyncInput {
    const TAKES_BODY: bool = true;

    fn decode(request: &RawRequest<'_>, body: &[u8]) -> Result<Self, Error> {
        Ok(Self(Query::decode(request, body)?.0, OptionalJson::decode(request, body)?.0))
    }

    fn describe(schemas: &mut Schemas) -> Option<RequestBody> {
        OptionalJson::<SyncLdapRequest>::describe(schemas)
    }

    fn query(schemas: &mut Schemas) -> Option<Object> {
        Query::<SyncQuery>::query(schemas)
    }
}

/// A synchronization. `created`, `updated` and `suspended` count users.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
struct LdapRun {
    /// Unique id of the run. Send it as `confirm` to apply a held run.
    #[schema(example = "run_01jhmvcca0000000000000000r")]
    id: String,
    /// `running`, `succeeded`, `failed` or `held`.
    #[schema(example = "succeeded")]
    status: &'static str,
    /// True if the run only counts the changes, and makes none.
    dry_run: bool,
    /// Number of accounts that the run has created.
    #[schema(example = 3)]
    created: u32,
    /// Number of accounts that the run has updated. A change of groups alone does not count.
    #[schema(example = 3)]
    updated: u32,
    /// Number of accounts that the run has suspended.
    #[schema(example = 3)]
    suspended: u32,
    /// Active accounts without an entry.
    #[schema(example = 3)]
    missing_users: u32,
    /// Number of group memberships that the directory no longer has, without those of missing
    /// users.
    #[schema(example = 3)]
    missing_memberships: u32,
    /// The first 100 entries that were not applied completely. They do not make the run fail.
    problems: Vec<LdapProblem>,
    /// Total number of problems, including those that `problems` omits.
    #[schema(example = 3)]
    problem_count: u32,
    /// The reason of a failure.
    #[schema(example = "The connection was disabled")]
    error: Option<String>,
    /// Time at which the run was started.
    #[schema(format = DateTime)]
    started_at: String,
    /// Time at which the run ended; `null` while it is running.
    #[schema(format = DateTime)]
    finished_at: Option<String>,
}

/// An entry that was not applied completely.
#[derive(Serialize, ToSchema)]
struct LdapProblem {
    /// Distinguished name of the entry in the directory.
    #[schema(example = "cn=staff,dc=corp,dc=example")]
    dn: String,
    /// Kind of problem, such as `email_already_exists`, `username_taken` or `invalid_id`.
    #[schema(example = "name_taken")]
    code: &'static str,
    /// Explanation of the problem, as readable text.
    #[schema(example = "Another group has this name")]
    message: &'static str,
}

impl From<Run> for LdapRun {
    fn from(run: Run) -> Self {
        let problems = run.findings.problems.into_iter();
        Self {
            id: run.id.to_string(),
            status: run.status.name(),
            dry_run: run.is_dry,
            created: run.counts.created,
            updated: run.counts.updated,
            suspended: run.counts.suspended,
            missing_users: run.findings.missing_users,
            missing_memberships: run.findings.missing_memberships,
            problems: problems
                .map(|(dn, one)| LdapProblem { dn, code: one.name(), message: one.message() })
                .collect(),
            problem_count: run.findings.problem_count,
            error: run.error,
            started_at: run.id.time().to_string(),
            finished_at: run.finished.map(|time| time.to_string()),
        }
    }
}

/// A page of runs.
#[derive(Serialize, ToSchema)]
struct LdapRuns {
    /// Synchronization runs of the connection on this page.
    runs: Vec<LdapRun>,
    #[serde(flatten)]
    page: PageInfo,
}
