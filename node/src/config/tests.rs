//! Tests of layers, messages and the documented file.

use std::path::Path;

use super::layers::DEFAULTS;
use super::*;

fn load_text(
    text: &str,
    variables: &[(&str, &str)],
    flags: &[(&str, &str, &str)],
) -> Result<Config, Vec<Problem>> {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), text).unwrap();
    let variables = variables.iter().map(|(name, value)| ((*name).into(), (*value).into()));
    let mut inputs = vec![Input::File(file.path().into()), Input::Variables(variables.collect())];
    inputs.extend(flags.iter().map(|&(flag, key, value)| {
        Input::Value(Source::Flag(flag.into()), key.into(), value.into())
    }));
    load(&inputs)
}

fn defaults() -> Config {
    load(&[]).unwrap()
}

/// Returns the only problem of a file, formatted for the operator.
fn problem(text: &str) -> String {
    let problems = load_text(text, &[], &[]).unwrap_err();
    assert_eq!(problems.len(), 1, "{problems:?}");
    problems[0].to_string()
}

#[test]
fn the_documented_file_contains_every_key_and_the_defaults() {
    let mut layers = Layers::new();
    let config = Config::read(&mut layers);
    assert!(layers.unread().is_empty(), "documented, but never read: {:?}", layers.unread());
    let shipped = Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../cluster.toml"));
    assert_eq!(load(&[Input::File(shipped.into())]).as_ref(), Ok(&config));
    assert_eq!(config, defaults());
}

#[test]
fn the_documented_file_lists_the_settings_of_the_cluster() {
    let lines = DEFAULTS.lines().skip_while(|line| !line.contains("belong to the cluster")).skip(1);
    let listed = lines.map_while(|line| line.strip_prefix("#   ")).flat_map(|line| line.split(' '));
    let listed: Vec<_> = listed.map(|name| name.trim_matches(['[', ']'])).collect();
    assert_eq!(listed, scope::OF_CLUSTER);

    let text = "mail.smtp_url = 'smtps://user:hunter2@mail.example'\n[oauth.github]\nclient_id = 'a'\nclient_secret = 'hunter2'";
    let settings = load_text(text, &[], &[]).unwrap().cluster_settings();
    for name in listed {
        assert!(settings.keys().any(|key| key.starts_with(name)), "{name}");
    }
    assert!(!format!("{settings:?}").contains("hunter2") && !settings.contains_key("node.name"));
}

#[test]
fn every_documented_key_has_a_comment() {
    let keys =
        DEFAULTS.lines().filter(|line| !line.starts_with(['#', '[']) && line.contains(" = "));
    for line in keys {
        assert!(line.contains("# "), "{line}");
    }
}

#[test]
fn the_defaults_are_the_promised_ones() {
    let config = defaults();
    assert_eq!(config.http.listen.to_string(), "127.0.0.1:3000");
    assert_eq!(config.node.data_dir, Path::new("data"));
    assert_eq!(config.tenancy.default_tenant.as_deref(), Some("default"));
    assert_eq!(config.cluster.shards.0, 16);
    assert_eq!(config.http.body_timeout.0.as_secs(), 10);
    assert_eq!(config.http.request_timeout.0.as_secs(), 15);
    assert_eq!(config.tokens.access_ttl.0.as_secs(), 3600);
    assert_eq!(config.tokens.session_ttl.0.as_secs(), 7 * 86400);
    assert_eq!(config.tokens.signing_algorithm, Algorithm::ES256);
    let argon2 = &config.passwords;
    assert_eq!((argon2.memory_kib.0, argon2.iterations.0, argon2.parallelism.0), (19456, 2, 1));
    assert_eq!(config.sessions.per_user.0, 200);
    let limits = serde_json::to_value(&config.limits).unwrap();
    assert_eq!(limits["authentication"], "10/min");
    assert_eq!(limits["api"], "1000/hour");
}

#[test]
fn the_public_url_determines_other_defaults() {
    for (public_url, domain, origin, ehlo_name) in [
        ("http://localhost:3000", "localhost", "http://localhost:3000", None),
        ("http://127.0.0.1:8080", "localhost", "http://localhost:8080", None),
        (
            "https://id.example.com",
            "id.example.com",
            "https://id.example.com",
            Some("id.example.com"),
        ),
        (
            "https://ID.Example.com:443/",
            "id.example.com",
            "https://id.example.com",
            Some("id.example.com"),
        ),
        (
            "https://b\u{fc}cher.example",
            "xn--bcher-kva.example",
            "https://xn--bcher-kva.example",
            Some("xn--bcher-kva.example"),
        ),
        (
            "https://example.com:8443/auth",
            "example.com",
            "https://example.com:8443",
            Some("example.com"),
        ),
    ] {
        let config = load_text(&format!("[http]\npublic_url = \"{public_url}\""), &[], &[]);
        let config = config.expect(public_url);
        assert_eq!(config.relying_party_id(), domain);
        assert_eq!(config.passkey_origins(), [origin]);
        assert_eq!(config.sender(), format!("Janua <no-reply@{domain}>"));
        assert_eq!(config.ehlo_name().as_deref(), ehlo_name);
    }
    let file = "[http]\npublic_url = \"https://id.example.com\"\n[webauthn]\nrp_id = \"example.com\"\n\
                [mail]\nfrom = \"hello@example.com\"\nehlo_name = \"mail.example.com\"";
    let config = load_text(file, &[], &[]).expect("a parent domain is allowed");
    assert_eq!(config.passkey_origins(), ["https://id.example.com"]);
    assert_eq!(config.sender(), "hello@example.com");
    assert_eq!(config.ehlo_name().as_deref(), Some("mail.example.com"));
    let foreign = problem("[webauthn]\nrp_id = \"example.com\"");
    assert!(foreign.starts_with("webauthn.rp_id (/"), "{foreign}");
}

#[test]
fn flags_override_the_environment_and_the_file() {
    let file = "[node]\nname = \"file\"\ndata_dir = \"file\"\n[http]\nlisten = \"127.0.0.1:1\"\n";
    let variables = [("JANUA_NODE__NAME", "variable"), ("JANUA_HTTP__LISTEN", "127.0.0.1:2")];
    let flags = [("--listen", "http.listen", "127.0.0.1:3")];
    let config = load_text(file, &variables, &flags).unwrap();
    assert_eq!(config.node.data_dir, Path::new("file"));
    assert_eq!(config.node.name, "variable");
    assert_eq!(config.http.listen.port(), 3);
}

#[test]
fn a_variable_holds_lists_numbers_switches_and_providers() {
    let config = load_text(
        "",
        &[
            ("JANUA_HTTP__TRUSTED_PROXIES", "10.0.0.0/8, fd00::/8"),
            ("JANUA_CLUSTER__SHARDS", "4"),
            ("JANUA_OUTBOUND__ALLOW_PRIVATE_ADDRESSES", "true"),
            ("JANUA_OAUTH__GOOGLE__CLIENT_ID", "id"),
            ("JANUA_OAUTH__GOOGLE__CLIENT_SECRET", "secret"),
            ("JANUA_URL", "another command's"),
        ],
        &[],
    );
    let config = config.unwrap();
    assert_eq!(config.http.trusted_proxies.len(), 2);
    assert_eq!(config.cluster.shards.0, 4);
    assert!(config.outbound.allow_private_addresses);
    assert_eq!(config.oauth["google"].client_id.as_deref(), Some("id"));
}

#[test]
fn networks_and_the_proxy_are_checked_without_showing_a_password() {
    let text = problem("[outbound]\nallowed_networks = [\"intranet\"]");
    assert!(text.contains("outbound.allowed_networks") && text.contains("CIDR"), "{text}");
    for entry in ["https://a.example", "a.example:443", "*.example"] {
        let text = problem(&format!("[outbound]\nno_proxy = [\"{entry}\"]"));
        assert!(text.starts_with("outbound.no_proxy"), "{text}");
    }
    for url in ["me:hidden@proxy:3128", "socks5://me:hidden@proxy", "http://me:hidden@proxy/x"] {
        let text = problem(&format!("[outbound]\nproxy = \"{url}\""));
        assert!(text.starts_with("outbound.proxy") && !text.contains("hidden"), "{text}");
    }
    let variables = [
        ("JANUA_OUTBOUND__PROXY", "http://me:hidden@proxy:3128"),
        ("JANUA_OUTBOUND__ALLOWED_NETWORKS", "10.1.0.0/16, 169.254.0.0/16"),
    ];
    let config = load_text("", &variables, &[]).unwrap();
    assert!(!format!("{config:?} {}", serde_json::json!(config)).contains("hidden"));
    assert!(warnings(&config).iter().any(|warning| warning.contains("169.254.169.254")));
}

#[test]
fn the_default_public_url_follows_the_port_outside_a_cluster() {
    let url = |text: &str| load_text(text, &[], &[]).unwrap().http.public_url.as_str().to_owned();
    let listen = "[http]\nlisten = \"127.0.0.1:3100\"\n";
    assert_eq!(url(listen), "http://localhost:3100");
    for other in ["public_url = \"http://localhost:3000\"", "[cluster]\njoin = [\"a:7000\"]"] {
        assert_eq!(url(&format!("{listen}{other}")), "http://localhost:3000");
    }
}

#[test]
fn an_unknown_key_is_named_with_its_file_and_the_known_ones() {
    let text = problem("[http]\nlisten_on = \"127.0.0.1:1\"\n");
    assert!(text.starts_with("http.listen_on (/"), "{text}");
    assert!(text.contains("there is no such key; [http] has admin_listen,"), "{text}");
    assert!(
        problem("[htp]\n")
            .contains("the sections are acme, admission, backup, bootstrap, cluster,")
    );
    assert!(problem("[oauth.google]\nclient = \"x\"\n").contains("[oauth.NAME] has client_id,"));
}

#[test]
fn a_bad_value_is_named_with_what_is_allowed() {
    for (text, key, allowed) in [
        ("[http]\nlisten = \"localhost\"", "http.listen", "an IP address and a port"),
        ("[http]\npublic_url = \"ftp://x\"", "http.public_url", "an http:// or https:// address"),
        (
            "[http]\ntrusted_proxies = [\"10.0.0.0/33\"]",
            "http.trusted_proxies",
            "a list, each a CIDR",
        ),
        ("[http]\nmax_body_bytes = 1", "http.max_body_bytes", "a whole number from 1024 to"),
        ("[acme]\neab_key = 'a2V5'", "acme.eab_key", "together with acme.eab_key_id"),
        ("[acme]\ndirectory = 'http://ca.example'", "acme.directory", "must be https"),
        ("[http]\ntls_key = \"key.pem\"", "http.tls_key", "must be given together"),
        (
            "[tokens]\naccess_ttl = \"soon\"",
            "tokens.access_ttl",
            "a duration, such as 30s, 15min, 1h or 7d",
        ),
        (
            "[tokens]\naccess_ttl = \"1h\"\nsession_ttl = \"1min\"",
            "tokens.access_ttl",
            "must not be longer than",
        ),
        (
            "[http]\nbody_timeout = \"10s\"\nrequest_timeout = \"10s\"",
            "http.body_timeout",
            "must be shorter than http.request_timeout",
        ),
        (
            "[tenancy]\ndefault_tenant = \"Default\"",
            "tenancy.default_tenant",
            "lower-case letters, digits, `_` and `-`, at most 64",
        ),
        ("[tokens]\nsession_ttl = \"400d\"", "tokens.session_ttl", "from 10s to 366d"),
        (
            "[tokens]\nsigning_algorithm = \"none\"",
            "tokens.signing_algorithm",
            "one of ES256, EdDSA, RS256, HS256",
        ),
        (
            "[limits]\napi = \"10/fortnight\"",
            "limits.api",
            "N/second, N/min, N/hour or N/day, or 0 for off",
        ),
        ("[limits]\napi = \"0/hour\"", "limits.api", "or 0 for off"),
        ("[passwords]\niterations = 0", "passwords.iterations", "a whole number from 1 to 64"),
        (
            "[passwords]\nmemory_kib = 8\nparallelism = 2",
            "passwords.memory_kib",
            "at least 8 times",
        ),
        ("[node]\nzone = \"a,b\"", "node.zone", "at most 64 letters"),
        ("[cluster]\nreplicas = 2", "cluster.replicas", "must be 1, 3 or 5"),
        ("[cluster]\njoin = [\"node\"]", "cluster.join", "each a host and a port"),
        (
            "[bootstrap]\nsecret_key = \"jsk_short\"",
            "bootstrap.secret_key",
            "begin with jsk_ and have at least 32",
        ),
        ("[webauthn]\norigins = [\"https://evil.example\"]", "webauthn.origins", "at localhost"),
        ("[mail]\nsmtp_url = \"mail.example\"", "mail.smtp_url", "smtp:// or smtps://"),
        (
            "[mail]\nsmtp_url = \"mail://host\"",
            "mail.smtp_url",
            "or empty, but it begins with neither",
        ),
        ("[log]\nlevel = \"info,=\"", "log.level", "directives"),
        (
            "[oauth.apple]\nclient_id='x'\nteam_id='t'\nkey_id='k'\nprivate_key='y'",
            "oauth.apple.private_key",
            "P-256",
        ),
        ("[log]\nlevel = \"wran\"", "log.level", "off, error, warn, info, debug, trace"),
        ("[log]\nlevel = \"info,janua_http\"", "log.level", "directives"),
        (
            "[oauth.acme]\nclient_id=\"x\"\nclient_secret=\"y\"",
            "oauth.acme.issuer",
            "must be given",
        ),
    ] {
        let found = problem(text);
        assert!(found.starts_with(&format!("{key} (/")), "{text}: {found}");
        assert!(found.contains(allowed), "{text}: {found}");
    }
}

#[test]
fn the_log_takes_levels_and_directives() {
    for level in ["off", "WARN", "trace", "info,janua_http=debug,raft_engine=warn", "a::b=off"] {
        let config = load_text(&format!("[log]\nlevel = \"{level}\""), &[], &[]);
        assert_eq!(config.expect(level).log.level, level);
    }
}

#[test]
fn the_variable_or_the_flag_is_named_instead_of_the_file() {
    let problems = load_text("", &[("JANUA_HTTP__LISTEN", "x")], &[]).unwrap_err();
    assert!(
        problems[0]
            .to_string()
            .starts_with("http.listen (environment variable JANUA_HTTP__LISTEN): ")
    );
    let problems = load_text("", &[], &[("--listen", "http.listen", "x")]).unwrap_err();
    assert!(problems[0].to_string().starts_with("http.listen (flag --listen): "));
}

#[test]
fn an_empty_variable_or_flag_lifts_no_restriction() {
    let provider = "oauth.microsoft.client_id = 'id'\noauth.microsoft.client_secret = 'secret'";
    for key in [
        "bootstrap.configuration",
        "http.admin_listen",
        "http.metrics_listen",
        "oauth.microsoft.issuer",
    ] {
        let variable = format!("JANUA_{}", key.replace('.', "__").to_uppercase());
        for loaded in [
            load_text(provider, &[(variable.as_str(), "")], &[]),
            load_text(provider, &[], &[("--set", key, "")]),
        ] {
            let problem = loaded.unwrap_err().remove(0);
            assert_eq!(problem.key, key);
            assert!(problem.message.starts_with("is empty"), "{problem}");
        }
        load_text(&format!("{provider}\n{key} = ''"), &[], &[]).expect(key);
    }
    let config = load_text("", &[("JANUA_TENANCY__DEFAULT_TENANT", "")], &[]).unwrap();
    assert!(config.tenancy.default_tenant.is_none());
}

#[test]
fn every_problem_is_reported_at_once() {
    let text =
        "[http]\nlisten = 5\nnothing = 1\n[tokens]\naccess_ttl = \"\"\n[cluster]\nreplicas = 4\n";
    let problems = load_text(text, &[("JANUA_LIMITS__API", "many")], &[]).unwrap_err();
    let keys: Vec<_> = problems.iter().map(|problem| problem.key.as_str()).collect();
    assert_eq!(
        keys,
        ["http.nothing", "http.listen", "tokens.access_ttl", "limits.api", "cluster.replicas"]
    );
}

#[test]
fn a_secret_is_never_repeated() {
    let text = "[bootstrap]\noperator_token = \"jop_hush\"\n[mail]\nsmtp_url = \"http://user:hush@host\"\n";
    let problems = load_text(text, &[("JANUA_CLUSTER__SECRET", "hush")], &[]).unwrap_err();
    assert_eq!(problems.len(), 3);
    let broken = load_text("[cluster]\nsecret = \"hush\nx", &[], &[]).unwrap_err();
    for problem in problems.iter().chain(&broken) {
        assert!(!problem.to_string().contains("hush"), "{problem}");
    }
    let secret = "jop_hush-hush-hush-hush-hush-hush-hush";
    let config =
        load_text(&format!("[bootstrap]\noperator_token = \"{secret}\""), &[], &[]).unwrap();
    assert!(!format!("{config:?}").contains("hush"));
    assert!(!serde_json::to_string(&config).unwrap().contains("hush"));
}

#[test]
fn a_file_that_cannot_be_read_is_named() {
    let problems = load(&[Input::File("/nowhere/cluster.toml".into())]);
    assert!(
        problems.unwrap_err()[0]
            .to_string()
            .starts_with("/nowhere/cluster.toml: the file cannot be read")
    );
    assert!(problem("[http\n").contains("line 1 is not TOML"));
}

#[test]
fn start_up_warns_about_a_wrong_url_and_an_unencrypted_key() {
    let warnings = warnings(&defaults());
    assert_eq!(warnings.len(), 1, "{warnings:?}");
    assert!(warnings[0].contains("the cluster key is stored unencrypted"));
    let moved = load_text(
        "[http]\nlisten = \"127.0.0.1:4000\"",
        &[("JANUA_CLUSTER__SECRET", &"s".repeat(32))],
        &[],
    )
    .unwrap();
    assert!(super::warnings(&moved)[0].ends_with("--public-url http://localhost:4000"));
    let joining = "[http]\nlisten = \"127.0.0.1:4000\"\n[cluster]\njoin = [\"a:7000\"]";
    assert!(super::warnings(&load_text(joining, &[], &[]).unwrap())[0].contains("first node"));
    let closed = "[http]\npublic_url = \"https://id.example.com\"\n\
                  [storage]\nkey_file = \"/etc/janua.key\"\n\
                  [mail]\nsmtp_url = \"smtps://mail.example.com\"\n";
    assert!(super::warnings(&load_text(closed, &[], &[]).unwrap()).is_empty());
}

#[test]
fn an_advertised_address_is_one_to_which_others_can_connect() {
    let text = |address: &str| format!("[cluster]\nadvertise = \"{address}\"");
    for wrong in ["0.0.0.0:7000", "[::]:7000", "http://janua:7000", "janua", "janua:0", "::1:7000"]
    {
        assert!(problem(&text(wrong)).contains("cluster.advertise"), "{wrong}");
    }
    for right in ["janua-0.janua.svc:7000", "10.0.0.1:7000", "[2001:db8::1]:7000"] {
        assert!(load_text(&text(right), &[], &[]).is_ok(), "{right}");
    }
}

#[test]
fn a_schedule_of_backups_has_one_usable_place() {
    for (keys, wrong) in [
        ("interval = '1h'", "backup.interval"),
        ("interval = '500ms'\ndirectory = 'backups'", "at least 1s"),
        ("continuous = '10s'\ndirectory = 'backups'", "needs backup.interval"),
        ("interval = '1h'\ncontinuous = '500ms'\ndirectory = 'backups'", "at least 1s"),
        ("directory = 'data/backups'", "outside node.data_dir"),
        ("bucket = 'backups'\naccess_key_id = 'id'", "backup.secret_access_key"),
    ] {
        assert!(problem(&format!("[backup]\n{keys}")).contains(wrong), "{keys}");
    }
}

#[test]
fn a_host_that_is_no_mail_domain_needs_no_sender() {
    let config = load_text("[http]\npublic_url = 'http://janua_auth:3000'", &[], &[]);
    assert_eq!(config.expect("a configuration").sender(), "Janua <no-reply@localhost>");
}

#[test]
fn a_key_with_single_underscores_is_an_error_but_no_variable_of_kubernetes() {
    for (name, meant) in [
        ("JANUA_STORAGE_KEY_SECRET", "JANUA_STORAGE__KEY_SECRET"),
        ("JANUA_BOOTSTRAP_CONFIGURATION", "JANUA_BOOTSTRAP__CONFIGURATION"),
        ("JANUA_OAUTH_MY_IDP_ISSUER", "JANUA_OAUTH__MY_IDP__ISSUER"),
    ] {
        let problem = load_text("", &[(name, "hush")], &[]).unwrap_err()[0].to_string();
        assert!(problem.contains(meant) && !problem.contains("hush"), "{problem}");
    }
    let keys = Vec::from_iter(Layers::new().keys().cloned());
    let sections = keys.iter().filter_map(|key| key.split('.').next()).chain(["oauth"]);
    for service in sections.map(str::to_uppercase) {
        for ending in ["PORT", "SERVICE_HOST", "SERVICE_PORT", "PORT_3000_TCP_ADDR"] {
            let name = format!("JANUA_{service}_{ending}");
            assert!(load_text("", &[(&name, "1"), ("JANUA_URL", "1")], &[]).is_ok(), "{name}");
        }
    }
}

#[test]
fn a_secret_in_place_of_a_path_or_in_a_url_is_not_quoted() {
    let secret = "MIGHAgEAMBMGByqGSM49/hush+AgEGCCqGSM49AwEHBG0wawIBAQQg";
    let short = tempfile::NamedTempFile::new().unwrap();
    let path = short.path().to_str().unwrap();
    let problems = |settings: &[(&str, &str)]| {
        let input =
            |&(key, value): &(&str, &str)| Input::Value(Source::Code, key.into(), value.into());
        format!("{:?}", load_to_serve(&Vec::from_iter(settings.iter().map(input))).unwrap_err())
    };
    for settings in [
        &[("storage.key_file", secret)][..],
        &[("storage.previous_key_file", secret)],
        &[("http.tls_key", secret), ("http.tls_certificate", path)],
        &[("http.tls_certificate", secret), ("http.tls_key", path)],
        &[("backup.web_identity_token_file", secret)],
        &[("backup.endpoint", "https://user:hush@s3.example")],
    ] {
        let text = problems(settings);
        assert!(text.contains(settings[0].0) && !text.contains("hush"), "{text}");
    }
    assert!(problems(&[("storage.key_file", path)]).contains(path));
}
