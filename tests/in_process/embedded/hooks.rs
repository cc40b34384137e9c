//! Hooks as Rust handlers of the application.

use janua::hooks::{Point, Response};
use janua_tests::users::PASSWORD;

use super::Application;

#[tokio::test]
async fn rust_handlers_decide_at_each_point() {
    let application = Application::with(|builder| {
        let points =
            [(Point::Registration, "eve"), (Point::Login, "bob"), (Point::Password, "eve")];
        points.into_iter().fold(
            builder.set("limits.authentication", 0),
            |builder, (point, denied)| {
                builder.hook(point, move |request| async move {
                    match request.user.email.as_deref().unwrap().trim_end_matches("@example.com") {
                        "error" => Err("the database is down".into()),
                        "panic" => panic!("a bug"),
                        name if name == denied => Ok(Response::deny("No")),
                        _ => Ok(Response::allow()),
                    }
                })
            },
        )
    })
    .await;
    let api = &application.api;
    for (name, registration, login) in [
        ("ada", 201, 200),
        ("bob", 403, 403),
        ("eve", 403, 401),
        ("error", 503, 503),
        ("panic", 503, 503),
    ] {
        let email = format!("{name}@example.com");
        assert_eq!(api.registration(&email, PASSWORD).await.status, registration, "{name}");
        assert_eq!(api.login(&email, PASSWORD).await.status, login, "{name}");
    }
    assert_eq!(api.login("former@example.com", "old").await.status, 200);
}
