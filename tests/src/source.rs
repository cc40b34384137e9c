//! The stand-in for the APIs of Clerk, WorkOS and Auth0, in `tests/peers/sources`.

use std::process::Command;

use serde_json::Value;

use crate::command::Janua;
use crate::node::client;
use crate::process::{Lines, Process};
use crate::program::workspace;
use crate::requirements::{Requirement, require};

/// The only key that the stand-in accepts.
const KEY: &str = "EXAMPLE-SOURCE-KEY";

/// A running stand-in.
pub struct Source {
    /// The lists by their paths, and `faults`. Each import receives the present state.
    pub state: Value,
    name: &'static str,
    origin: String,
    _process: Process,
}

impl Source {
    /// Starts the stand-in with the sample of `clerk`, `workos` or `auth0`.
    pub async fn start(name: &'static str) -> Self {
        require(Requirement::Npm);
        let directory = workspace().join("tests/peers/sources");
        let arguments = ["stand-in.mjs", "serve"].map(String::from);
        let sample = std::fs::read(directory.join(name).with_extension("json")).expect("a sample");
        let mut process = Process::run(
            Command::new("node"),
            Vec::new(),
            &arguments,
            &directory,
            Lines::default(),
        );
        let origin =
            process.wait_for_event("listening").await["origin"].as_str().expect("a URL").into();
        Self {
            state: serde_json::from_slice(&sample).expect("JSON"),
            name,
            origin,
            _process: process,
        }
    }

    /// The list at a path.
    pub fn list(&mut self, path: &str) -> &mut Vec<Value> {
        self.state[path].as_array_mut().expect("a list")
    }

    /// Prepares `janua users import --json` from this source.
    pub async fn import(&self) -> Janua {
        client()
            .put(format!("{}/state", self.origin))
            .json(&self.state)
            .send()
            .await
            .expect("a response");
        Janua::command(["users", "import", "--json", "--from", self.name, "--api", &self.origin])
            .with("JANUA_SOURCE_KEY", KEY)
    }
}

/// The identifiers of the lines for which a summary has a problem with this code.
pub fn named<'a>(summary: &'a Value, code: &str) -> Vec<&'a str> {
    let problems = summary["problems"].as_array().expect("a list").iter();
    problems
        .filter(|one| one["code"] == code)
        .filter_map(|one| one["externalId"].as_str())
        .collect()
}
