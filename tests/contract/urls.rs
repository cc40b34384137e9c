//! A feature takes its URLs from `TenantRef::urls`, so that it cannot forget the domain of a tenant.

use std::fs;

use janua_tests::program::workspace;

use crate::layout::sources;

/// The files that may read the URLs of the cluster.
const READERS: [&str; 11] = [
    "actors/src/settings/webauthn.rs",
    "actors/src/tenant/urls.rs",
    "http/src/app/mod.rs",
    "http/src/app/public_url.rs",
    "http/src/hosts/loopback.rs",
    "http/src/hosts/mod.rs",
    "http/src/openapi/mod.rs",
    "http/src/server/handshake.rs",
    "http/src/server/redirect.rs",
    "http/src/settings.rs",
    "http/src/steps/head_checks.rs",
];

#[test]
fn no_feature_reads_the_url_of_the_cluster() {
    let mut files = ["actors", "http"].map(|name| sources(&workspace().join(name))).concat();
    files.retain(|path| {
        let text = fs::read_to_string(path).unwrap();
        // These are the name of the setting, and the field of a response.
        let text = text.replace("http.public_url", "").replace("tenant.public_url", "");
        [".public_url", ".link_base_url", ".console_url("].iter().any(|read| text.contains(read))
            && !READERS.iter().any(|reader| path.ends_with(reader))
    });
    assert!(files.is_empty(), "use TenantRef::urls in {files:?}");
}
