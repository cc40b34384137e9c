//! A small DNS server on loopback that serves TXT records (RFC 1035).

use std::collections::HashMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};

use tokio::net::UdpSocket;
use tokio::runtime::Handle;
use tokio::task::JoinHandle;

/// Length of the header of a message.
const HEADER: usize = 12;

type Records = Arc<Mutex<HashMap<String, String>>>;

/// A running server; ended when dropped.
pub struct DnsServer {
    pub address: SocketAddr,
    records: Records,
    answering: JoinHandle<()>,
}

impl DnsServer {
    /// Starts a server without records.
    pub async fn start() -> Self {
        let socket = UdpSocket::bind("127.0.0.1:0").await.expect("a free port");
        let address = socket.local_addr().expect("its address");
        let records = Records::default();
        let known = records.clone();
        let answering = Handle::current().spawn(async move {
            let mut query = [0; 1500];
            while let Ok((length, client)) = socket.recv_from(&mut query).await {
                if let Some(response) = respond(&query[..length], &known) {
                    let _ = socket.send_to(&response, client).await;
                }
            }
        });
        Self { address, records, answering }
    }

    /// Publishes a TXT record.
    pub fn publish(&self, name: &str, text: &str) {
        let mut records = self.records.lock().expect("no holder panics");
        records.insert(name.to_lowercase(), text.to_owned());
    }
}

impl Drop for DnsServer {
    fn drop(&mut self) {
        self.answering.abort();
    }
}

/// Answers a query for a TXT record; any other name does not exist.
fn respond(query: &[u8], records: &Records) -> Option<Vec<u8>> {
    let labels = query.get(HEADER..)?;
    let mut position = 0;
    let mut name = Vec::new();
    while let Some(length) = labels.get(position).copied().filter(|length| *length > 0) {
        let label = labels.get(position + 1..position + 1 + usize::from(length))?;
        name.push(String::from_utf8_lossy(label).to_lowercase());
        position += 1 + usize::from(length);
    }
    // The end of the name, type and class follow.
    let question = labels.get(..position + 5)?;
    let text = records.lock().expect("no holder panics").get(&name.join(".")).cloned();
    let mut response = query.get(..2)?.to_vec();
    response.extend([0x85, if text.is_some() { 0x80 } else { 0x83 }]);
    response.extend([0, 1, 0, u8::from(text.is_some()), 0, 0, 0, 0]);
    response.extend(question);
    if let Some(text) = text {
        let length = u8::try_from(text.len()).expect("a short text");
        // A pointer to the name in the question, TXT, IN, one minute.
        response.extend([0xc0, 12, 0, 16, 0, 1, 0, 0, 0, 60, 0, length + 1, length]);
        response.extend(text.as_bytes());
    }
    Some(response)
}
