//! Speed of `janua audit verify`, compared with `sha256sum` of the same file. A second row damages the export at every
//! line.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use janua_base::encryption::Key;
use janua_base::ids::{TenantId, TenantNumber};
use janua_base::space::SpaceState;
use janua_base::timestamp::Timestamp;
use janua_base::transaction::Transaction;
use janua_state::composition::state_machine;
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::{EncodedCommand, Proposal};
use janua_state::frame::decision::Decisions;
use janua_state::frame::event::Origin;
use janua_state::frame::outbox::Channel;
use janua_state::frame::view::View;
use janua_state::identity::audit::{self, AuditKey, ExportVerifier, Head, HeadLine};
use janua_state::identity::passwords::{LockoutPolicy, RecordFailedLogin};
use janua_tests::program;

use crate::Effort;
use crate::table::{Table, median, spread};

const TENANT: TenantNumber = TenantNumber::DEFAULT;
const EVENTS: u32 = 100_000;

/// Measures the row.
pub async fn measure(effort: Effort, table: &mut Table) {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let file = directory.path().join("export");
    let export = export();
    std::fs::write(&file, &export).expect("a file");
    let keys = serde_json::json!({ "keys": [{ "x": key().public_key() }] });
    std::fs::write(file.with_extension("keys"), keys.to_string()).expect("a file");
    let mut ratios = Vec::new();
    let mut rates = Vec::new();
    for _ in 0..effort.rounds {
        let reference = time(Command::new("sha256sum").arg(&file));
        let ours = time(verify(&file).stdout(Stdio::null()));
        ratios.push(reference / ours);
        rates.push(f64::from(EVENTS) / ours);
    }
    table.add(
        "`janua audit verify`, 100,000 events",
        format!("{:.0} events/s", median(rates)),
        "`sha256sum` of the same file".into(),
        spread(&ratios),
        "0.2, or 200,000 events/s",
    );
    let (damages, found) = damage(&export);
    table.add(
        "damage at every line of an export: changed byte, missing line, exchanged lines, missing end",
        format!("{found} of {damages} found"),
        "–".into(),
        "–".into(),
        "all found",
    );
}

/// Damages an export at every line. Returns the number of damages, and of those that the verification finds.
fn damage(export: &str) -> (u32, u32) {
    let lines: Vec<_> = export.lines().collect();
    let mut damages = 0;
    let mut found = 0;
    // It has verified all lines before the damage.
    let mut verifier = ExportVerifier::default();
    for (number, line) in lines.iter().enumerate() {
        let mut changed = line.as_bytes().to_vec();
        changed[number * 31 % line.len()] ^= 1;
        let changed = String::from_utf8(changed).expect("ASCII");
        // If the line is missing or was exchanged with the next one, the next one comes first.
        let next = lines.get(number + 1);
        let finds = [
            verifier.clone().take(&changed).is_err(),
            next.map_or_else(|| verifier.finish().map(drop), |next| verifier.clone().take(next))
                .is_err(),
            verifier.finish().is_err(),
        ];
        damages += finds.len() as u32;
        found += finds.into_iter().map(u32::from).sum::<u32>();
        verifier.take(line).expect("a valid line");
    }
    verifier.finish().expect("a complete export");
    (damages, found)
}

fn verify(file: &Path) -> Command {
    let mut command = Command::new(program::janua());
    command.args(["audit", "verify"]).arg(file).arg("--keys").arg(file.with_extension("keys"));
    command
}

/// Returns the duration of a successful command in seconds.
fn time(command: &mut Command) -> f64 {
    let begun = Instant::now();
    let status = command.stdout(Stdio::null()).status().expect("the command runs");
    assert!(status.success(), "{command:?}");
    begun.elapsed().as_secs_f64()
}

fn key() -> AuditKey {
    AuditKey::derive(&Key::new([7; 32])).expect("a key")
}

/// Creates an export with an event for each of many failed logins.
fn export() -> String {
    let mut records = BTreeMap::new();
    let policy = LockoutPolicy { attempts: 0, window: Duration::ZERO, duration: Duration::ZERO };
    for number in 0..EVENTS {
        let email = format!("user{number}@example.com");
        let command = EncodedCommand::new(&RecordFailedLogin {
            name: email,
            user: None,
            device_token: None,
            policy,
        });
        let agent = "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0";
        let proposal = Proposal {
            tenant: TENANT,
            proposed: Timestamp::from_unix_ms(1_736_937_000_000 + u64::from(number) * 1000),
            seed: [number as u8; 32],
            mail_channel: Channel::Mail,
            default_self_service: Default::default(),
            disk: SpaceState::Normal,
            proof_of_work: None,
            decisions: Decisions::default(),
            origin: Origin {
                ip_address: Some("192.0.2.1".into()),
                user_agent: Some(agent.into()),
                locale: None,
            },
            has_backend_address: false,
            authorization: Principal::Anonymous.into(),
            idempotency_keys: Vec::new(),
            attempt: None,
            secrets: None,
            command: command.expect("a command"),
        };
        let mut transaction = Transaction::new(&records);
        state_machine::apply(&mut transaction, proposal).expect("an outcome");
        for (key, value) in transaction.finish().writes {
            match value {
                Some(value) => records.insert(key, value),
                None => records.remove(&key),
            };
        }
    }
    let view = View::new(&records, TENANT);
    let key = key();
    let line = |head: Head| {
        let head = key.sign(&view, &TenantId::default_tenant(), head, Timestamp::default());
        let line = HeadLine { head: head.expect("a head"), public_key: key.public_key() };
        serde_json::to_string(&line).expect("JSON") + "\n"
    };
    let mut text = line(Head::default());
    audit::export(&records, TENANT, |event| text += &(event + "\n")).expect("events");
    text + &line(view.audit_head().expect("a head"))
}
