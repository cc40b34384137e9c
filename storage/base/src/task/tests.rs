//! Tests of tasks and their ends.

use std::time::Instant;

use tokio::sync::oneshot;

use super::*;

async fn fail() {
    panic!("a secret");
}

fn status(name: &str, now: Instant) -> Option<String> {
    recent_failures(now).into_iter().find(|text| text.contains(name))
}

#[tokio::test]
async fn the_owner_and_the_status_receive_a_panic_without_its_message() {
    let panic = Err(TaskError::Panic("awaited"));
    assert_eq!(named("awaited").spawn(fail()).await, panic);
    assert_eq!(named("awaited").spawn_blocking(|| panic!("a secret")).await, panic);
    assert!(named("awaited").spawn_thread(|| panic!("a secret")).unwrap().join().is_err());
    let (sender, report) = oneshot::channel();
    named("awaited").spawn_reporting(fail(), |end| sender.send(end).unwrap()).detach();
    assert_eq!(report.await, Ok(panic));

    let text = status("awaited", Instant::now()).unwrap();
    assert!(text.contains("4 times") && !text.contains("secret"), "{text}");
    assert_eq!(status("awaited", Instant::now() + failures::RETENTION), None);
}

#[tokio::test]
async fn work_starts_again_until_it_returns() {
    let mut attempts = 0;
    let task = named("restarting").spawn_restarting(move || {
        attempts += 1;
        async move { assert!(attempts > 2) }
    });
    assert_eq!(task.await, Ok(()));
    assert!(status("restarting", Instant::now()).unwrap().contains("2 times"));
}

#[tokio::test]
async fn a_dropped_task_is_cancelled_unless_it_must_continue() {
    let (sender, cancelled) = oneshot::channel();
    drop(named("dropped").spawn(async { sender.send(()) }));
    let (sender, finished) = oneshot::channel();
    drop(named("dropped").spawn(async { sender.send(()) }).continue_on_drop());
    assert!(cancelled.await.is_err() && finished.await.is_ok());
    assert_eq!(status("dropped", Instant::now()), None);
}
