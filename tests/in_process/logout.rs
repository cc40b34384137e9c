//! The cost of a logout for the log.

use janua_actors::request::context::Context;
use janua_base::ids::TenantNumber;
use janua_base::refresh_token::{RefreshToken, TokenSecrets};
use janua_base::secret::Secret;
use janua_identity::sessions::Sessions;

use crate::test_server::TestServer;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_logout_with_a_forged_token_causes_no_proposal() {
    let server = TestServer::new().await;
    server.register("alice@example.com").await;
    let token = Secret::given(
        server.log_in("alice@example.com").await["session"]["refreshToken"].as_str().unwrap(),
    );
    let mut forged = RefreshToken::parse(&token).unwrap();
    forged.secrets = TokenSecrets::first(&token);
    let tenant =
        server.app.runtime().unwrap().tenant(TenantNumber::DEFAULT).await.unwrap().unwrap();
    let before = tenant.shard().read().await.unwrap().next_index();
    assert!(Sessions::of(&tenant).log_out(&Context::system(), &forged.text()).await.is_err());
    assert_eq!(tenant.shard().read().await.unwrap().next_index(), before);
}
