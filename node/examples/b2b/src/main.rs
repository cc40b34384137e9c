//! Starts Trellis. Variables such as `JANUA_HTTP__LISTEN` configure it.

use std::net::SocketAddr;

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    tracing_subscriber::fmt().with_env_filter("error,janua=info").init();
    let janua = trellis::janua().environment().start().await?;
    if janua.keys().is_some()
        && let Some(link) = janua.setup_link().await?
    {
        println!("Admin console: {link}");
    }
    let projects = trellis::Projects::default();
    let events = janua.tenant("default").events().types(&["organization.*", "user.suspended"]).start().await?;
    let app = trellis::router(&janua, projects.clone()).into_make_service_with_connect_info::<SocketAddr>();
    let listener = tokio::net::TcpListener::bind(janua.http_address()).await?;
    println!("Trellis listens on {}", listener.local_addr()?);
    tokio::select! {
        served = axum::serve(listener, app) => Ok(served?),
        stopped = janua.run_until(tokio::signal::ctrl_c()) => Ok(stopped?),
        Err(error) = projects.follow(events) => Err(error.into()),
    }
}
