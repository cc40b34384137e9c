//! A company becomes a customer, connects its identity provider and its directory, and needs support.
//! The steps are in `steps.mjs`.

use janua_tests::dns_server::DnsServer;
use tokio::io::AsyncReadExt;
use tokio::net::TcpListener;

use crate::deployment::Deployment;

/// Publishes the TXT record that the script sends as `NAME VALUE`, and then closes the connection.
pub async fn publish_record(registrar: &TcpListener, dns: &DnsServer) {
    let (mut connection, _) = registrar.accept().await.expect("a connection");
    let mut record = String::new();
    connection.read_to_string(&mut record).await.expect("a record");
    let (name, value) = record.split_once(' ').expect("a name and a value");
    dns.publish(name, value);
}

#[tokio::test]
#[ignore = "needs Chromium, nginx, Node.js and Python"]
async fn employees_find_their_login_and_support_sees_what_fails() {
    let dns = DnsServer::start().await;
    let registrar = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = registrar.local_addr().unwrap().port().to_string();
    let name_server = format!("dns.server={}", dns.address);
    // An issuer that a customer enters needs a public IP address, which the local provider lacks.
    let settings = [name_server.as_str(), "outbound.allow_private_addresses=true"];
    let deployment = Deployment::start(&settings).await;

    let variables = [("REGISTRAR_PORT", port.as_str())];
    let steps = deployment.run("enterprise_customer/steps.mjs", &variables);
    tokio::join!(steps, publish_record(&registrar, &dns));
}
