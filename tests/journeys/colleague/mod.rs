//! A colleague joins by the company's domain, and the owner reads his actions in one audit log. The steps are in
//! `steps.mjs`, and follow `docs/guides/join-by-domain.md` and `docs/guides/audit-events.md`.

use janua_tests::dns_server::DnsServer;
use tokio::net::TcpListener;

use crate::deployment::Deployment;
use crate::enterprise_customer::publish_record;

#[tokio::test]
#[ignore = "needs Chromium, nginx, Node.js and Python"]
async fn a_colleague_joins_by_domain_works_and_stays_removed() {
    let dns = DnsServer::start().await;
    let registrar = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = registrar.local_addr().unwrap().port().to_string();
    let deployment = Deployment::start(&[&format!("dns.server={}", dns.address)]).await;

    let variables = [("REGISTRAR_PORT", port.as_str())];
    let steps = deployment.run("colleague/steps.mjs", &variables);
    tokio::pin!(steps);
    // Steps that fail early publish no record.
    tokio::select! {
        () = &mut steps => {}
        () = publish_record(&registrar, &dns) => steps.await,
    }
}
