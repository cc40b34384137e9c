//! Uploaded avatars and logos.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http::request::Builder;
use http::{Request, Uri};
use serde_json::{Value, json};

use crate::support::{TestResponse, send};
use crate::test_server::{TestServer, bearing, token};

fn png_chunk(kind: &[u8; 4], content: &[u8]) -> Vec<u8> {
    let mut crc = flate2::Crc::new();
    crc.update(&[kind, content].concat());
    [&(content.len() as u32).to_be_bytes(), kind, content, &crc.sum().to_be_bytes()].concat()
}

/// A PNG file with further chunks after its header.
fn png_with(width: u32, height: u32, chunks: &[Vec<u8>]) -> Vec<u8> {
    let header = [&width.to_be_bytes()[..], &height.to_be_bytes(), &[8, 0, 0, 0, 0]].concat();
    let signature = b"\x89PNG\r\n\x1a\n".to_vec();
    [signature, png_chunk(b"IHDR", &header), chunks.concat(), png_chunk(b"IEND", b"")].concat()
}

/// A PNG file with 57 bytes around any pixels.
fn png(width: u32, height: u32, pixels: &[u8]) -> Vec<u8> {
    png_with(width, height, &[png_chunk(b"IDAT", pixels)])
}

fn jpeg_segment(marker: u8, content: &[u8]) -> Vec<u8> {
    [&[0xff, marker], &(content.len() as u16 + 2).to_be_bytes(), content].concat()
}

/// A scan whose data has an escaped FF and a restart marker.
const SCAN: &[u8] = b"\xff\xda\0\x08\x01\x01\0\0\x3f\0pi\xff\0xe\xff\xd0ls";

/// A JPEG file with further bytes before its frame, and after its first scan.
fn jpeg_with(side: u16, before: &[u8], after: &[u8]) -> Vec<u8> {
    let side = side.to_be_bytes();
    let frame = jpeg_segment(0xc0, &[&[8][..], &side, &side, b"\x01\x01\x11\0"].concat());
    [b"\xff\xd8", before, &frame, SCAN, after, b"\xff\xd9"].concat()
}

fn jpeg(side: u16) -> Vec<u8> {
    jpeg_with(side, b"", b"")
}

fn riff_chunk(id: &[u8; 4], content: &[u8]) -> Vec<u8> {
    let padding = &[0][..content.len() % 2];
    [id, &(content.len() as u32).to_le_bytes(), content, padding].concat()
}

/// A transparent WebP file with further flags, and further chunks after its pixels.
fn webp_with(side: u32, flags: u8, chunks: &[Vec<u8>]) -> Vec<u8> {
    let side = &(side - 1).to_le_bytes()[..3];
    let header = riff_chunk(b"VP8X", &[&[0x10 | flags, 0, 0, 0], side, side].concat());
    let pixels = [riff_chunk(b"ALPH", b"alpha"), riff_chunk(b"VP8 ", b"pixels")].concat();
    riff_chunk(b"RIFF", &[b"WEBP".to_vec(), header, pixels, chunks.concat()].concat())
}

fn webp(side: u32) -> Vec<u8> {
    webp_with(side, 0, &[])
}

fn sent_by(request: Builder, token: &str) -> Builder {
    if token.starts_with("jsk_") {
        request.header("x-api-key", token)
    } else {
        bearing(request, token)
    }
}

impl TestServer {
    async fn upload(&self, path: &str, token: &str, image: &[u8]) -> TestResponse {
        self.send(sent_by(Request::put(path), token), &json!({ "image": STANDARD.encode(image) }))
            .await
    }

    /// Returns the `data` of a request that succeeds.
    async fn data_of(&self, request: Builder, token: &str, body: Value) -> Value {
        let response = self.send(sent_by(request, token), &body).await;
        assert!((200..300).contains(&response.status), "{response:?}");
        response.json()["data"].take()
    }

    async fn download(&self, url: &Value) -> TestResponse {
        let url: Uri = url.as_str().unwrap().parse().unwrap();
        let host = url.authority().unwrap().as_str();
        send(&self.app, Request::get(url.path()).header("host", host), "").await
    }
}

#[tokio::test]
async fn only_a_small_image_is_accepted_and_no_file_becomes_a_page() {
    let server = TestServer::new().await;
    let ada = token(&server.register("ada@example.com").await);
    let svg = b"<svg xmlns='http://www.w3.org/2000/svg' onload='alert(1)'/>".to_vec();
    let html = b"\x89PNG\r\n\x1a\n<html><script>alert(1)</script></html>".to_vec();
    let too_long = png(1, 1, &[0; 32 * 1024 - 56]);
    // A browser ignores the marker FF 00, and decodes the large frame behind it.
    let decoy = [b"\xff\xd8\xff\0\0\x0f", &jpeg(16_000)[2..], &jpeg(1)[2..]].concat();
    for file in [
        decoy,
        jpeg_with(1024, b"", &SCAN.repeat(32)),
        png_with(1, 1, &[png_chunk(b"acTL", b"")]),
        webp_with(1, 0, &[riff_chunk(b"ANMF", b"")]),
        png(1, 1, b"truncated")[..45].to_vec(),
        svg,
        html,
        too_long,
        png(60_000, 1, b""),
        png(1, 1025, b""),
        png(0, 1, b""),
        jpeg(60_000),
        webp(60_000),
        Vec::new(),
    ] {
        server.upload("/users/me/avatar", &ada, &file).await.expect_error(400, "validation_error");
    }
    for (file, media_type) in [
        (png(1024, 1024, &[0; 32 * 1024 - 57]), "image/png"),
        (png(1, 1, b"<script>alert(1)</script>"), "image/png"),
        (jpeg(1024), "image/jpeg"),
        (webp(1024), "image/webp"),
    ] {
        let user = server.upload("/users/me/avatar", &ada, &file).await.json();
        let shown = server.download(&user["data"]["avatar"]).await;
        assert_eq!((shown.header("content-type"), &*shown.body), (media_type, &*file));
        assert_eq!(shown.header("x-content-type-options"), "nosniff");
        assert!(shown.header("content-security-policy").starts_with("default-src 'none'"));
    }
}

#[tokio::test]
async fn a_photo_loses_its_metadata_and_keeps_its_orientation() {
    const PLACE: &[u8] = b"52.3676 N 4.9041 E\0";
    // The orientation 6, and a directory of GPS data with one text.
    let exif = [
        &b"II*\0\x08\0\0\0\x02\0"[..],
        b"\x12\x01\x03\0\x01\0\0\0\x06\0\0\0",
        b"\x25\x88\x04\0\x01\0\0\0\x26\0\0\0\0\0\0\0",
        b"\x01\0\x12\0\x02\0\x13\0\0\0\x38\0\0\0\0\0\0\0",
        PLACE,
    ]
    .concat();
    let turned = b"MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0\x06\0\0\0\0\0\0";
    let in_jpeg = |exif: &[u8]| jpeg_segment(0xe1, &[b"Exif\0\0", exif].concat());
    let colours = jpeg_segment(0xe2, b"ICC_PROFILE\0\x01\x01colours");
    let comment = jpeg_segment(0xfe, PLACE);
    let before = [in_jpeg(&exif), jpeg_segment(0xed, PLACE), colours.clone(), comment.clone()];
    let second_image = jpeg_with(1, &in_jpeg(&exif), b"");
    let pixels = png_chunk(b"IDAT", b"pixels");
    let png_chunks = [png_chunk(b"eXIf", &exif), png_chunk(b"iTXt", PLACE), pixels.clone()];
    let photos = [
        (
            [jpeg_with(9, &before.concat(), &[&comment, SCAN].concat()), second_image].concat(),
            jpeg_with(9, &[in_jpeg(turned), colours].concat(), SCAN),
        ),
        (jpeg_with(9, &in_jpeg(PLACE), b""), jpeg(9)),
        (
            jpeg_with(9, &jpeg_segment(0xe0, b"JFIF\0\x01\x02\0\0\x01\0\x01\x01\x01rgb"), b""),
            jpeg(9),
        ),
        (
            [&png_with(9, 9, &png_chunks), PLACE].concat(),
            png_with(9, 9, &[png_chunk(b"eXIf", turned), pixels]),
        ),
        (
            webp_with(9, 0b1100, &[riff_chunk(b"EXIF", &exif), riff_chunk(b"XMP ", PLACE)]),
            webp_with(9, 0b1000, &[riff_chunk(b"EXIF", turned)]),
        ),
    ];
    let server = TestServer::new().await;
    let ada = token(&server.register("ada@example.com").await);
    for (photo, expected) in photos {
        for (path, token, field) in
            [("/users/me/avatar", &ada, "avatar"), ("/tenant/logos/light", &server.secret, "url")]
        {
            let uploaded = server.upload(path, token, &photo).await.json();
            assert_eq!(server.download(&uploaded["data"][field]).await.body, expected, "{path}");
        }
    }
}

#[tokio::test]
async fn every_response_has_the_url_at_the_present_host() {
    let server = TestServer::new().await;
    let registered = server.register("ada@example.com").await;
    let ada = token(&registered);
    let user = registered["user"]["id"].as_str().unwrap();
    let created =
        server.data_of(Request::post("/organizations"), &ada, json!({ "name": "Acme" })).await;
    let organization = format!("/organizations/{}", created["id"].as_str().unwrap());
    let image = png(1, 1, b"secret pixels");
    server.upload(&format!("/users/{user}/avatar"), &server.secret, &image).await;
    server.upload(&format!("{organization}/logo"), &ada, &image).await;
    server.get("/users/me", &ada).await;
    let change = json!({ "publicUrl": "https://id.example" });
    server.data_of(Request::patch("/admin/tenants/default"), &server.operator, change).await;

    let key = &server.secret;
    for (path, token) in [
        ("/users/me", &ada),
        ("/users/me/export", &ada),
        ("/sessions/current", &ada),
        ("/organizations", &ada),
        (&organization, &ada),
        (&format!("{organization}/members"), &ada),
        ("/users", key),
        (&format!("/users/{user}/overview"), key),
        ("/events", key),
    ] {
        let text = server.data_of(Request::get(path), token, json!({})).await.to_string();
        let urls = text.matches("\"https://id.example/tenants/default/pictures/pic_").count();
        assert!(urls > 0 && urls == text.matches("/pictures/").count(), "{path}: {text}");
        assert!(!text.contains(&STANDARD.encode(&image)) && !text.contains("secret pixels"));
    }
    let url = server.get("/users/me", &ada).await.json()["data"]["avatar"].take();
    assert_eq!(server.download(&url).await.body, image);
}

#[tokio::test]
async fn a_picture_stays_if_its_url_is_sent_back_and_leaves_with_its_user() {
    let server = TestServer::new().await;
    let registered = server.register("ada@example.com").await;
    let ada = token(&registered);
    let upload = async || {
        server.upload("/users/me/avatar", &ada, &jpeg(1)).await.json()["data"]["avatar"].take()
    };
    let first = upload().await;
    let second = upload().await;
    let sent_back =
        server.data_of(Request::put("/users/me"), &ada, json!({ "avatar": second })).await;
    assert_eq!(sent_back["avatar"], second);
    let outdated =
        server.send(bearing(Request::put("/users/me"), &ada), &json!({ "avatar": first })).await;
    outdated.expect_error(400, "validation_error");
    assert_eq!(server.download(&first).await.status, 404);
    assert_eq!(server.download(&second).await.status, 200);
    let cleared = server.data_of(Request::delete("/users/me/avatar"), &ada, json!({})).await;
    assert_eq!(cleared["avatar"], Value::Null);
    assert_eq!(server.download(&second).await.status, 404);

    let third = upload().await;
    let path = format!("/users/{}", registered["user"]["id"].as_str().unwrap());
    server.data_of(Request::delete(path), &server.secret, json!({})).await;
    assert_eq!(server.download(&third).await.status, 404);
}

#[tokio::test]
async fn an_upload_needs_the_right_to_change_its_field() {
    let server = TestServer::new().await;
    let ada = server.register("ada@example.com").await;
    let bob = server.register("bob@example.com").await;
    let created = server
        .data_of(Request::post("/organizations"), &token(&ada), json!({ "name": "Acme" }))
        .await;
    let organization = format!("/organizations/{}", created["id"].as_str().unwrap());
    let member = json!({ "userId": bob["user"]["id"] });
    server.data_of(Request::post(format!("{organization}/members")), &server.secret, member).await;
    let settings = json!({ "settings": { "account": { "editable": ["name"] } } });
    server.data_of(Request::patch("/tenant"), &server.secret, settings).await;
    let of_ada = format!("/users/{}/avatar", ada["user"]["id"].as_str().unwrap());
    for path in ["/users/me/avatar", &of_ada, &format!("{organization}/logo")] {
        assert_eq!(server.upload(path, &token(&bob), &jpeg(1)).await.status, 403, "{path}");
        let removal = bearing(Request::delete(path), &token(&bob));
        assert_eq!(send(&server.app, removal, "").await.status, 403, "{path}");
    }
    assert_eq!(server.upload(&of_ada, &server.secret, &jpeg(1)).await.status, 200);
}

#[tokio::test]
async fn the_inviter_learns_what_the_mail_omits() {
    let server = TestServer::new().await;
    let ada = token(&server.register("ada@example.com").await);
    for (name, message, omitted) in [
        ("Noord B.V.", "Welcome to Noord B.V.!", Value::Null),
        ("Plan.io", "See plan.example/start", json!(["message"])),
        ("Call 0800 123 4567", "", json!(["organization"])),
    ] {
        let created =
            server.data_of(Request::post("/organizations"), &ada, json!({ "name": name })).await;
        let path = format!("/organizations/{}/invites", created["id"].as_str().unwrap());
        let body = json!({ "email": "bob@example.com", "message": message });
        assert_eq!(
            server.data_of(Request::post(path), &ada, body).await["omittedFromEmail"],
            omitted
        );
    }
}
