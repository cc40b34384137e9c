//! Verification of deliveries with the code that receivers use: the example of the API reference, and the libraries of
//! Standard Webhooks for Node.js and Python (`tests/peers/webhooks`).

use std::process::{Command, Stdio};

use serde_json::json;

use crate::program::workspace;
use crate::requirements::{Requirement, require};
use crate::webhook_receiver::Received;

impl Received {
    /// True if the JavaScript example of the reference accepts the delivery.
    pub fn is_valid_by_reference(&self, secret: &str) -> bool {
        require(Requirement::Npm);
        let text = include_str!("../contract/reference.md");
        let (_, section) = text.split_once("### Webhook Security").expect("the section");
        let (_, example) = section.split_once("```javascript\n").expect("the example");
        let (example, _) = example.split_once("```").expect("its end");
        let check = "const [payload, signature, secret, timestamp] = process.argv.slice(1);\n\
            process.exit(verifyWebhook(payload, signature, secret, timestamp) ? 0 : 1);";
        let mut node = Command::new("node");
        node.args(["-e", &format!("{example}\n{check}"), "--"]);
        expect_success(node.args([&self.text, &self.signature, secret, &self.timestamp]))
    }

    /// True if the libraries of Standard Webhooks accept the delivery. They must agree.
    pub fn is_valid_by_standard(&self, secret: &str) -> bool {
        require(Requirement::Npm);
        require(Requirement::Pip);
        let directory = workspace().join("target/peers/webhooks");
        let delivery = json!({ "secret": secret, "headers": self.headers, "payload": self.text });
        let delivery = delivery.to_string();
        let by_node = expect_success(
            Command::new("node").args(["verify.mjs", &delivery]).current_dir(&directory),
        );
        let python = directory.join("venv/bin/python");
        let by_python = expect_success(
            Command::new(python).args(["verify.py", &delivery]).current_dir(&directory),
        );
        assert_eq!(by_node, by_python, "{self:?}");
        by_node
    }
}

fn expect_success(command: &mut Command) -> bool {
    command.stderr(Stdio::null()).status().expect("an interpreter").success()
}
