//! `oidc-provider`, a certified OpenID Connect issuer, as a separate process (`tests/peers/oidc`).

use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

use serde_json::{Value, json};

use crate::issuer::{CLIENT, SECRET};
use crate::node::{Setup, client};
use crate::program::workspace;
use crate::requirements::{Requirement, require};

/// A running issuer with a signed-in user; ended when dropped.
pub struct OidcProvider {
    child: Child,
    /// URL of the issuer.
    pub issuer: String,
}

impl OidcProvider {
    /// Starts the issuer with Janua as a client, which may use these redirect URIs.
    pub fn start(redirect_uris: &[&str], person: &Value) -> Self {
        require(Requirement::Npm);
        let client = json!({
            "client_id": CLIENT,
            "client_secret": SECRET,
            "grant_types": ["authorization_code", "refresh_token"],
            "redirect_uris": redirect_uris,
        });
        let argument = json!({ "clients": [client], "person": person }).to_string();
        let mut command = Command::new("node");
        command.args(["issuer.mjs", &argument]).current_dir(workspace().join("target/peers/oidc"));
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
        let mut child = command.spawn().expect("node is there");
        let output = child.stdout.take().expect("standard output is piped");
        let mut lines = BufReader::new(output).lines().map_while(Result::ok);
        let events = lines.find_map(|line| serde_json::from_str::<Value>(&line).ok());
        let event = events.expect("the URL of the issuer");
        let issuer = event["issuer"].as_str().expect("an address").to_owned();
        // The output must be read to its end, or the process would fail.
        std::thread::spawn(move || lines.for_each(drop));
        Self { child, issuer }
    }

    /// Returns the number of refresh requests that the issuer has received.
    pub async fn refreshes(&self) -> u32 {
        let response = client().get(format!("{}/refreshes", self.issuer)).send().await;
        response.expect("an answer").text().await.expect("a text").parse().expect("a number")
    }

    /// True if the userinfo endpoint accepts an access token.
    pub async fn accepts(&self, token: &str) -> bool {
        let request = client().get(format!("{}/me", self.issuer)).bearer_auth(token);
        request.send().await.expect("an answer").status().is_success()
    }

    /// Configures a node with this issuer as the provider `name`.
    pub fn known_as(&self, name: &str, setup: Setup) -> Setup {
        setup
            .with(&format!("oauth.{name}.issuer"), &self.issuer)
            .with(&format!("oauth.{name}.client_id"), CLIENT)
            .with(&format!("oauth.{name}.client_secret"), SECRET)
    }
}

impl Drop for OidcProvider {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
