//! The stream that reports the end of a session (server-sent events, HTML Standard §9.2).
//!
//! The leader of the tenant accepts the request. The node that the client is connected to then watches the session, so
//! that the stream continues while leaders change.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use futures::{FutureExt, StreamExt, stream};
use http::HeaderName;
use janua_actors::error::RequestError;
use janua_actors::runtime::SessionCaller;
use janua_actors::session::{SessionKey, SessionWatch};
use janua_base::codec;
use serde_json::json;
use tokio::time::timeout;

use crate::app::App;
use crate::error::Error;
use crate::response::body::Body;
use crate::response::output::Response;
use crate::streams::event_stream::{self, KEEP_ALIVE};

/// Header of a response between nodes: the session to watch. No client receives it.
const ACCEPTED: HeaderName = HeaderName::from_static("x-janua-session-stream");

/// First message. It opens the stream at once, and sets the delay before the client reconnects.
const OPENING: &str = "retry: 1000\n\n";

/// Maximum time without a message.
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(15);

/// Creates the response to an accepted request. `open` adds its body.
pub fn accept(caller: &SessionCaller) -> Result<Response, Error> {
    let key = codec::encode(&SessionKey::from(caller)).map_err(RequestError::from)?;
    event_stream::accepted_response(ACCEPTED, &key)
}

/// Opens the stream on this node if the response accepts one.
pub(crate) fn open(app: &App, response: &mut Response) {
    let Some(accepted) = response.headers_mut().remove(ACCEPTED) else { return };
    let key = URL_SAFE_NO_PAD.decode(accepted).ok().and_then(|bytes| codec::decode(&bytes).ok());
    if let (Some(key), Ok(runtime)) = (key, app.runtime()) {
        match runtime.watch_session(key) {
            Ok(watch) => {
                let messages = messages(watch).map(Ok).take_until(app.streams_end());
                *response.body_mut() = Body::stream(messages);
            }
            Err(error) => event_stream::reject(response, error.into()),
        }
    }
}

fn messages(watch: SessionWatch) -> impl futures::Stream<Item = Bytes> {
    let rest = stream::unfold(Some(watch.ended().boxed()), |ended| async {
        let mut ended = ended?;
        let Ok(reason) = timeout(KEEP_ALIVE_INTERVAL, &mut ended).await else {
            return Some((KEEP_ALIVE.into(), Some(ended)));
        };
        let data = json!({ "reason": reason?.name() });
        Some((format!("event: session.ended\ndata: {data}\n\n").into(), None))
    });
    stream::iter([OPENING.into()]).chain(rest)
}
