//! Tests of the encoding of forwarded requests.

use janua_base::golden::{self, Format};

use super::*;

fn head() -> RequestHead {
    let mut headers = HeaderMap::new();
    headers.insert("authorization", HeaderValue::from_static("Bearer a.b.c"));
    headers.insert("host", HeaderValue::from_static("id.example"));
    headers.append("x-tag", HeaderValue::from_static("one"));
    headers.append("x-tag", HeaderValue::from_bytes(b"tw\xf6").unwrap());
    RequestHead {
        listener: Listener::Admin,
        method: Method::PATCH,
        uri: "/users/me?x=1%202".parse().unwrap(),
        headers: headers.into(),
        client: "2001:db8::7".parse().unwrap(),
        request_id: HeaderValue::from_static("req_1"),
        form: Default::default(),
        operation: Some(Operation { node: 3, incarnation: 4, number: 5 }),
    }
}

fn token() -> VerifiedToken {
    VerifiedToken {
        tenant: TenantNumber(70_000),
        key: 6,
        user: UserId::new(1, 2),
        session: SessionId::new(3, 4),
        expires: Timestamp::from_unix_ms(5),
    }
}

const SHOWN: RateLimitStatus =
    RateLimitStatus { bucket: "auth", limit: 10, remaining: 3, reset: 1_736_937_000 };

const BUCKETS: &[&str] = &["auth", "api"];

fn progress() -> Progress {
    let credentials = VerifiedCredentials { token: Some(token()), operator: true };
    Progress { credentials, count: Count::Taken(SHOWN), is_admitted: true, attempt: 2 }
}

const REPLY_ID: Operation = Operation { node: 3, incarnation: 4, number: 6 };

fn sent(head: &RequestHead, progress: &Progress, fault: Option<BodyError>, body: &[u8]) -> Bytes {
    [&request(head, progress, false, Some(REPLY_ID), fault)[..], body].concat().into()
}

fn not_leader() -> NotLeaderReply {
    NotLeaderReply { shard: ShardId(9), hint: Some(2), progress: progress() }
}

#[test]
fn a_request_is_forwarded_without_its_connection_headers() {
    let read = read_request(sent(&head(), &progress(), None, b"{}"), BUCKETS).expect("a request");
    let expected = head();
    assert_eq!((read.head.listener, &read.head.method), (Listener::Admin, &Method::PATCH));
    assert_eq!(read.head.uri, expected.uri);
    assert_eq!(read.head.client, expected.client);
    assert_eq!(read.head.request_id, expected.request_id);
    assert_eq!(read.head.operation, expected.operation);
    assert_eq!((read.reply_id, read.progress.attempt), (Some(REPLY_ID), 2));
    assert_eq!(read.body, Ok(Bytes::from_static(b"{}")));
    assert_eq!(read.progress.credentials, progress().credentials);
    assert_eq!((read.progress.count, read.progress.is_admitted), (Count::Taken(SHOWN), true));
    let headers = HeaderMap::clone(&expected.headers);
    assert_eq!(*read.head.headers, headers);
}

#[test]
fn an_unreadable_body_is_distinguished_from_an_empty_one() {
    let sent = sent(&head(), &Progress::default(), Some(BodyError::Late), b"");
    let read = read_request(sent, BUCKETS).expect("a request");
    assert_eq!(read.body, Err(BodyError::Late));
    assert_eq!(
        (read.progress.count, read.progress.credentials),
        (Count::Pending, VerifiedCredentials::default())
    );
}

#[test]
fn truncated_requests_and_other_versions_are_rejected() {
    let whole = sent(&head(), &progress(), None, b"");
    for length in 0..whole.len() {
        assert!(read_request(whole.slice(..length), BUCKETS).is_none(), "{length} bytes of it");
    }
    let mut other = whole.to_vec();
    other[0] = VERSION + 1;
    assert!(read_request(other.into(), BUCKETS).is_none());
}

fn whole(bytes: impl Into<Bytes>) -> CallReply {
    CallReply { bytes: bytes.into(), rest: None }
}

#[test]
fn each_kind_of_reply_is_decoded_as_itself() {
    let response = http::Response::builder().status(409).header("x-a", "b").body(()).unwrap();
    let sent = [&answer(&response.into_parts().0, false)[..], b"no"].concat();
    let Some(Reply::Answer(read)) = reply(whole(sent), BUCKETS) else { panic!("no answer") };
    assert_eq!(read.status(), 409);
    assert_eq!(read.headers()["x-a"], "b");
    let sent = reply_not_leader(&not_leader());
    let Some(Reply::NotLeader(read)) = reply(whole(sent), BUCKETS) else { panic!("no hint") };
    assert_eq!((read.shard, read.hint), (ShardId(9), Some(2)));
    assert_eq!(
        (read.progress.credentials, read.progress.count),
        (progress().credentials, Count::Taken(SHOWN))
    );
    assert!(matches!(
        reply(whole(outcome_unknown(ShardId(3))), BUCKETS),
        Some(Reply::OutcomeUnknown(ShardId(3)))
    ));
    assert!(reply(whole(Bytes::new()), BUCKETS).is_none());
}

fn sample_requests() -> Vec<Vec<u8>> {
    let mut samples = vec![request(&head(), &progress(), false, None, None), fetch(REPLY_ID)];
    // The flags occur in different combinations, so two flags cannot swap their bits.
    let credentials = VerifiedCredentials { token: None, operator: true };
    for (listener, progress) in [
        (Listener::Public, Progress { credentials, ..Default::default() }),
        (Listener::Admin, Progress { count: Count::Unlimited, ..Default::default() }),
        (Listener::Admin, Progress { count: Count::Taken(SHOWN), ..Default::default() }),
        (Listener::Internal, Progress { is_admitted: true, ..Default::default() }),
        (Listener::Bootstrap, Progress::default()),
    ] {
        let head = RequestHead { listener, client: [192, 0, 2, 1].into(), ..head() };
        let has_replica = listener == Listener::Bootstrap;
        samples.push(request(&head, &progress, has_replica, None, None));
    }
    for fault in (0..=u8::MAX).filter_map(BodyError::from_code) {
        let body = format!("{fault:?}");
        samples.push(sent(&head(), &Progress::default(), Some(fault), body.as_bytes()));
    }
    let embedded = RequestHead { listener: Listener::Embedded, ..head() };
    samples.push(request(&embedded, &Progress::default(), false, None, None));
    samples.into_iter().map(Vec::from).collect()
}

fn sample_replies() -> Vec<Vec<u8>> {
    let response = http::Response::builder().status(409).header("x-a", "b").body(()).unwrap();
    let (head, ()) = response.into_parts();
    vec![
        answer(&head, false).into(),
        answer(&head, true).into(),
        reply_not_leader(&not_leader()).into(),
        outcome_unknown(ShardId(3)).into(),
        not_kept().into(),
    ]
}

#[test]
fn requests_and_replies_are_written_alike() {
    let formats = [
        ("request", Format::of_samples(sample_requests)),
        ("reply", Format::of_samples(sample_replies)),
    ];
    golden::check("golden/forwarding.txt", &formats);
}
