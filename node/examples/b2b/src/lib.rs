//! Trellis: projects, members and invitations for each organization.

mod projects;

use askama::Template;
use axum::extract::{Form, Path, State};
use axum::response::{Html, IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use axum::{Router, http::StatusCode};
use janua::api::{Member, NewEvent, NewInvitation, Role, json};
use janua::{ApiError, Caller, Node, Session, SessionOrganization};

pub use self::projects::{Project, Projects};

/// Returns the settings of Janua that the application and its tests share.
pub fn janua() -> janua::Builder {
    Node::builder().public_url("http://localhost:3000/id").configuration("janua.yaml")
}

pub fn router(janua: &Node, projects: Projects) -> Router {
    let home = async |session: Option<Session>| session.map(|_| Redirect::to("/projects")).ok_or(Page::Welcome);
    Router::new()
        .route("/", get(home).layer(janua.allow_anonymous()))
        .route("/style.css", get(([("content-type", "text/css")], include_str!("../templates/style.css"))))
        .route("/projects", get(list_projects).layer(janua.require("projects:view")))
        .route("/projects", post(create_project).layer(janua.require("projects:create")))
        .route("/members", get(list_members).layer(janua.require("members:read").and("roles:read")))
        .route("/members", post(invite).layer(janua.require("invites:write")))
        .route("/members/{id}/role", post(set_role).layer(janua.require("members:write")))
        .route("/members/{id}/remove", post(remove).layer(janua.require("members:write")))
        .route("/reports", get(async || Page::Reports).layer(janua.require("projects:view").and_feature("app:reports")))
        .route("/staff", get(async || Page::Staff).layer(janua.require_group("staff")))
        .route("/api/organization", get(api).layer(janua.require("projects:view").allow_tokens_without_client()))
        .merge(janua.router())
        .with_state(projects)
}

#[derive(Template)]
enum Page<'a> {
    #[template(path = "welcome.html")]
    Welcome,
    #[template(path = "projects.html")]
    Projects { session: &'a Session, organization: &'a SessionOrganization, projects: Vec<Project> },
    #[template(path = "members.html")]
    Members { session: &'a Session, organization: &'a SessionOrganization, members: Vec<Member>, roles: Vec<Role> },
    #[template(path = "reports.html")]
    Reports,
    #[template(path = "staff.html")]
    Staff,
    #[template(path = "problem.html")]
    Problem { message: String },
}

impl IntoResponse for Page<'_> {
    fn into_response(self) -> Response {
        self.render().map(Html).map_err(|_| StatusCode::INTERNAL_SERVER_ERROR).into_response()
    }
}

struct Problem(StatusCode, String);

impl From<ApiError> for Problem {
    fn from(error: ApiError) -> Self {
        Self(error.status(), error.to_string())
    }
}

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        (self.0, Page::Problem { message: self.1 }).into_response()
    }
}

/// The fields of all forms.
#[derive(Default, serde::Deserialize)]
#[serde(default)]
struct Fields {
    organization: String,
    name: String,
    email: String,
    role: String,
}

/// The organization always comes from the session. Another tab may have switched it since a form was shown.
fn organization<'a>(session: &'a Session, form: Option<&Fields>) -> Result<&'a SessionOrganization, Problem> {
    let is_shown = |own: &&SessionOrganization| form.is_none_or(|form| form.organization == own.id);
    let changed = || Problem(StatusCode::CONFLICT, "Your organization has changed. Reload the page.".into());
    session.organization.as_ref().filter(is_shown).ok_or_else(changed)
}

async fn api(caller: Caller) -> impl IntoResponse {
    ([("content-type", "application/json")], json!({ "id": caller.organization_id() }).to_string())
}

async fn list_projects(State(all): State<Projects>, session: Session) -> Result<Response, Problem> {
    let organization = organization(&session, None)?;
    let projects = all.with(&organization.id, |projects| projects.clone());
    Ok(Page::Projects { session: &session, organization, projects }.into_response())
}

async fn create_project(all: State<Projects>, session: Session, form: Form<Fields>) -> Result<Redirect, Problem> {
    let organization = organization(&session, Some(&form))?;
    if !(1..=80).contains(&form.name.trim().chars().count()) {
        return Err(Problem(StatusCode::BAD_REQUEST, "A name has 1 to 80 characters.".into()));
    }
    let project = Project { name: form.name.clone(), lead: Some(session.user.clone()) };
    all.with(&organization.id, |projects| projects.push(project));
    session.record_event(NewEvent::of_type("project.created").detail("name", form.0.name)).await?;
    Ok(Redirect::to("/projects"))
}

// `session.client()` acts as the user, so Janua decides who may give which role.
async fn list_members(session: Session) -> Result<Response, Problem> {
    let organization = organization(&session, None)?;
    let members = session.client().members(&organization.id).list().all().await?;
    let roles = session.client().roles_of(&organization.id).list().await?;
    Ok(Page::Members { session: &session, organization, members, roles }.into_response())
}

async fn invite(session: Session, Form(form): Form<Fields>) -> Result<Redirect, Problem> {
    let invitations = session.client().invitations(&organization(&session, Some(&form))?.id);
    invitations.create(NewInvitation::to(&form.email).role(&form.role)).await?;
    Ok(Redirect::to("/members#invited"))
}

async fn set_role(session: Session, Path(id): Path<String>, Form(form): Form<Fields>) -> Result<Redirect, Problem> {
    let members = session.client().members(&organization(&session, Some(&form))?.id);
    members.set_role(&id, &form.role).await?;
    Ok(Redirect::to("/members#saved"))
}

async fn remove(session: Session, Path(id): Path<String>, Form(form): Form<Fields>) -> Result<Redirect, Problem> {
    session.client().members(&organization(&session, Some(&form))?.id).remove(&id).await?;
    Ok(Redirect::to("/members#removed"))
}
