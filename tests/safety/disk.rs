//! A full disk: unsaved writes are not acknowledged, and the node reports the reason.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use janua_tests::requirements::{Requirement, require};
use janua_tests::users::PASSWORD;
use janua_tests::write_records::{self, Writers};
use janua_tests::{Node, wait};

/// A separate file system, unmounted when dropped.
struct SmallDisk(tempfile::TempDir);

impl SmallDisk {
    fn of(megabytes: u32) -> Self {
        require(Requirement::Mount);
        let directory = tempfile::tempdir().expect("a temporary directory");
        let size = format!("size={megabytes}m");
        let mount = Command::new("mount")
            .args(["-t", "tmpfs", "-o", &size, "tmpfs"])
            .arg(directory.path())
            .status();
        assert!(mount.expect("mount runs").success());
        Self(directory)
    }

    fn path(&self) -> &Path {
        self.0.path()
    }

    /// Fills the file system except for `left` bytes; returns the file.
    fn fill_but(&self, left: u64) -> PathBuf {
        let filler = self.path().join("filler");
        let output = Command::new("df").args(["--output=avail", "-B1"]).arg(self.path()).output();
        let text = String::from_utf8(output.expect("df runs").stdout).expect("text");
        let free = text.lines().nth(1).and_then(|line| line.trim().parse::<u64>().ok());
        let free = free.expect("a number");
        let filling = vec![b'x'; usize::try_from(free.saturating_sub(left)).expect("a size")];
        fs::write(&filler, filling).expect("it fits");
        filler
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        let _ = Command::new("umount").arg("-l").arg(self.path()).status();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_full_disk_stops_acknowledgements_and_is_reported() {
    let disk = SmallDisk::of(256);
    let node = Node::prepare().with_data_in(disk.path().join("data")).start().await;
    let alice = node.register("alice").await;
    let filler = disk.fill_but(512 * 1024);
    let writers = Writers::start(&node.api, "writer", 8);
    let unready = wait::until("the node is not ready", async || {
        let ready = node.api.try_get("/health/ready").await.ok()?;
        (ready.status == 503).then_some(ready)
    });
    let unready = unready.await;
    let reasons = unready.body["reasons"].to_string();
    assert!(reasons.contains("storage") || reasons.contains("disk"), "{reasons}");
    assert!(!node.log.text().is_empty());

    let refused = node.api.registration("late@example.com", PASSWORD).await;
    refused.expect_error(503, "service_unavailable");
    alice.session.me().await.expect_error(503, "service_unavailable");
    assert_eq!(node.api.get("/health/live").await.status, 200);

    node.kill_9();
    let records = writers.records().await;
    fs::remove_file(filler).unwrap();
    node.restart().await;
    let answered: Vec<_> =
        records.into_iter().filter(|record| record.registered.is_some()).collect();
    write_records::verify(&node.api, &answered).await;
    alice.session.expect_active().await;
}

#[tokio::test]
async fn a_start_on_a_full_disk_fails_with_one_line() {
    let disk = SmallDisk::of(16);
    disk.fill_but(0);
    let setup = Node::prepare().with_data_in(disk.path().join("data"));
    let mut process = setup.start_process();
    assert_eq!(process.wait_for_exit().await.code(), Some(1));
    let log = process.log.text();
    assert_eq!(log.lines().filter(|line| line.starts_with("janua: ")).count(), 1, "{log}");
}
