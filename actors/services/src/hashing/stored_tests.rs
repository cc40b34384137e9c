//! Hashes of one password by other programs: libc's crypt, libargon2, and Python's hashlib in the
//! formats of Django, passlib and Werkzeug.

use janua_base::password::Password;
use janua_base::timestamp::Timestamp;
use rustix::time::{ClockId, clock_gettime};

use super::*;

const RIGHT: &str = "Seven-quiet-rivers-82!";

const FOREIGN: [&str; 28] = [
    "{bcrypt}$2a$04$abcdefghijklmnopqrstuuIGHIID3xjCsL2tON37VNPB.blmVc1KC",
    "$2a$04$abcdefghijklmnopqrstuuIGHIID3xjCsL2tON37VNPB.blmVc1KC",
    "$2b$04$abcdefghijklmnopqrstuuIGHIID3xjCsL2tON37VNPB.blmVc1KC",
    "$2y$04$abcdefghijklmnopqrstuuIGHIID3xjCsL2tON37VNPB.blmVc1KC",
    // Unused bits are set in salt and output, as by some programs.
    "$2b$04$abcdefghijklmnopqrstuvIGHIID3xjCsL2tON37VNPB.blmVc1KC",
    "$2b$04$abcdefghijklmnopqrstuuIGHIID3xjCsL2tON37VNPB.blmVc1KD",
    "bcrypt$$2b$04$abcdefghijklmnopqrstuuIGHIID3xjCsL2tON37VNPB.blmVc1KC",
    "bcrypt_sha256$$2b$04$abcdefghijklmnopqrstuuty1HFZRYtqNbYWummsGw2lRHZbFYYs6",
    "$argon2i$v=19$m=64,t=2,p=1$AAECAwQFBgcICQoLDA0ODw$eoW5M77MaoZhTOpBRSprFBfYtZ3S1RrW",
    "$argon2d$v=19$m=64,t=2,p=1$AAECAwQFBgcICQoLDA0ODw$Mcvu5PQ1VzvGpt/smQGSWIHw9h2itVuM",
    "$argon2i$v=16$m=64,t=2,p=1$AAECAwQFBgcICQoLDA0ODw$Pr9D83rhqSzDvjCeZ5SXLZeiKd8PdQ8YSSdPccRoKtc",
    "argon2$argon2id$v=19$m=64,t=2,p=1$AAECAwQFBgcICQoLDA0ODw$eh/TqAuet6/T0Qnw0fJSfnKH5ovXx4eE",
    "$7$86..../....SodiumChloride$dyehs5.9r0PUVFazydbEUGgxbulG1O8if3pZNpwUVx8",
    "$scrypt$ln=10,r=8,p=1$AAECAwQFBgcICQoLDA0ODw$4qqx/nyuw5+MHnVKPkVSo+NRUD+iwfzV+3NMsXxQQOo",
    "scrypt:1024:8:1$NaCl-of-django$41d66c83a82e8b3a38df3ea556e8b995642494a32cc0e60ec0703c5fa721a2658e55cb37985db12f811e2e9b74f916b13882f62589d411854d3295f042e09ed5",
    "scrypt$1024$NaCl-of-django$8$1$QdZsg6guizo43z6lVui5lWQklKMswOYOwHA8X6chomWOVcs3mF2xL4EeLpt0+RaxOIL2JYnUEYVNMpXwQuCe1Q==",
    "pbkdf2_sha256$1000$NaCl-of-django$XBI+axQV1OoIFCl3QkhgwPSC7X76Md82pB9oM7Ctkew=",
    "pbkdf2:sha512:1000$NaCl-of-django$f557ecb67ee55cf288fbc748b3a13facd1c6de5bc14e8c6b5d2915c54e51aacc7ff6ec0b258cc4267fe2108c1381d0f611767903bc21e5cbcec933fa22687ff4",
    "$pbkdf2-sha256$1000$AAECAwQFBgcICQoLDA0ODw$J/dlNWLQfnUhhcgqgmPhR.InqDYq6UwLOaUn48GxydM",
    "$6$saltstring$zRssh/cLYo24Je2Nkoo4BAwj1L5bAgXe/jr/4xpqa/LM6itX.sc/ZOhy1ygAh9A3JFBKn2mvPiELfwMYxAJNO/",
    "$6$rounds=1000$saltstring$FYhqSJeOCYB1cGzMuOsxzdJOz47a0KfdfqxgMqdflFmCpgwuQFrwLNSCdcm0.dE54L8QXy5L/yt2fIvIh3NCJ.",
    "$5$saltstring$ZxPBhQubGCfSiOyP3s5hLOTgSPa7u.BwwOQ4p8tJY18",
    "$P$5saltsalt7M.Gyz44O6lONaZY.Wl3M1",
    "$H$5saltsalt7M.Gyz44O6lONaZY.Wl3M1",
    "$wp$2y$04$abcdefghijklmnopqrstuuabsNKQ2d5wElG9aZv2QMqW/f5r5979i",
    "AAABAgMEBQYHCAkKCwwNDg+HEtJ0AUE+f4nyMERdLStZhO8tprnemr0//ixoL3Fm7Q==",
    "AQAAAAIAAAPoAAAAEAABAgMEBQYHCAkKCwwNDg+rnZEkpKF9Fr4OdEacXH4ODi8z8Td6pD06aoVObs2jog==",
    "$pbkdf2-sha512$i=1000,l=64$AAECAwQFBgcICQoLDA0ODw$q52RJKShfRa+DnRGnFx+Dg4vM/E3eqQ9OmqFTm7No6LnqWNaIWdjhdmZQY6fUQoQ1T7semyTbDJiAAJEq4TqkQ",
];

/// SHA-1 is too short for a place among the others only by its name.
const SHA1: &str = "$pbkdf2$1000$AAECAwQFBgcICQoLDA0ODw$hxLSdAFBPn.J8jBEXS0rWYTvLaY";

const OURS: Cost = Cost { memory_kib: 32, iterations: 1, parallelism: 1 };

fn stored(text: &str) -> Password {
    Password::new(text.into(), 1, Timestamp::MIN)
}

fn shown(password: &str, text: &str) -> PasswordCheck {
    let mut memory = Memory::default();
    let password = Plaintext::new(password).expect("a password");
    OURS.verify(&password, Some(&stored(text)), &[4; 16], &mut memory).expect("a check")
}

#[test]
fn a_restored_hash_beyond_the_limits_is_not_computed() {
    for cost in ["m=4294967295,t=1", "m=32,t=4294967295"] {
        let text =
            format!("$argon2id$v=19${cost},p=1$AAECAwQFBgcICQoLDA0ODw$AAECAwQFBgcICQoLDA0ODw");
        assert_eq!(shown(RIGHT, &text), PasswordCheck::default());
    }
}

#[test]
fn every_foreign_hash_is_verified_and_rehashed() {
    for text in FOREIGN.into_iter().chain([SHA1]) {
        assert_eq!(check(text), Ok(()), "{text}");
        let wrong = shown("Seven-quiet-rivers-83!", text);
        assert_eq!(wrong, PasswordCheck::default(), "{text}");
        let right = shown(RIGHT, text);
        assert!(right.matches, "{text}");
        let ours = right.rehashed.expect("it is brought to our form");
        assert!(ours.starts_with("$argon2id$v=19$m=32,t=1,p=1$"), "{ours}");
        assert_eq!(
            shown(RIGHT, &ours),
            PasswordCheck { matches: true, ..PasswordCheck::default() }
        );
    }
}

#[test]
fn firebase_hashes_contain_the_parameters_of_their_project() {
    // The example of github.com/firebase/scrypt.
    let text = "$fbscrypt$v=1,n=14,r=8,p=1,ss=Bw==,sk=jxspr8Ki0RYycVU8zykbdLGjFQ3McFUH0uiiTvC8pVMXAn210wjLNmdZJzxUECKbm0QsEmYUSDzZvpjeJ9WmXA==$42xEC+ixf3L2lw==$lSrfV15cpx95/sZS2W9c9Kp6i/LVgQNDNC/qzrCnh1SAyZvqmZqAjTdn3aoItz+VHjoZilo78198JAdRuid5lQ==";
    assert_eq!(check(text), Ok(()));
    assert!(shown("user1password", text).matches);
    assert!(!shown("user2password", text).matches);
}

#[test]
fn a_foreign_hash_may_be_of_any_spelling_of_the_password() {
    let decomposed = "pbkdf2_sha256$1000$NaCl$Cvu+7RmZPIVusIaxgXR+IEFucuD3ftQOWPqJyGYG9do=";
    let composed = "pbkdf2_sha256$1000$NaCl$7miUucMCNmmOHG5mP83fnVf+4eJWD7JQoyZAXX1UNQ0=";
    for text in [decomposed, composed] {
        for password in ["Cafe\u{301}-quiet-rivers-82!", "Caf\u{e9}-quiet-rivers-82!"] {
            let found = shown(password, text);
            let ours = found.rehashed.expect("it has the current format");
            assert!(shown("Caf\u{e9}-quiet-rivers-82!", &ours).matches);
            assert!(shown("Cafe\u{301}-quiet-rivers-82!", &ours).matches);
        }
    }
}

#[test]
fn bcrypt_ignores_bytes_after_the_72nd() {
    let text = "$2b$04$abcdefghijklmnopqrstuubzadhGtS2zEF.gu0yd0opP6cVzb.e0i";
    assert!(shown(&"x".repeat(80), text).matches);
}

#[test]
fn hashes_with_excessive_cost_are_rejected() {
    let hash = "AAECAwQFBgcICQoLDA0ODw";
    for text in [
        "$2b$15$abcdefghijklmnopqrstuuIGHIID3xjCsL2tON37VNPB.blmVc1KC".to_owned(),
        format!("$scrypt$ln=20,r=8,p=1${hash}${hash}"),
        format!("$scrypt$ln=14,r=8,p=64${hash}${hash}"),
        format!("$scrypt$ln=1,r=1,p=1000000${hash}${hash}"),
        format!("$pbkdf2-sha256$4000000000${hash}${hash}"),
        format!("$pbkdf2$1000000${hash}${}", "A".repeat(168)),
        format!("$6$rounds=900000000$salt${}", "a".repeat(86)),
        format!("$pbkdf2-sha512$2000000${hash}${hash}"),
        format!("$P$Zsaltsalt{}", "a".repeat(22)),
        format!("$argon2id$v=19$m=1048576,t=1,p=1${hash}${hash}"),
        format!("$argon2id$v=19$m=65536,t=1000,p=1${hash}${hash}"),
    ] {
        assert_eq!(check(&text), Err(UnsupportedHash::TooExpensive), "{text}");
    }
}

#[test]
fn a_password_is_bounded_after_normalization() {
    assert!(Plaintext::new(&"\u{e9}".repeat(4096)).is_some());
    assert!(Plaintext::new(&"\u{1d160}".repeat(1366)).is_none(), "each becomes three characters");
    assert!(Plaintext::new(&"e\u{301}".repeat(2049)).is_none());
}

/// The CPU time of this thread. Unlike wall time, it does not grow while other tests occupy the cores.
fn cpu_time() -> Duration {
    Duration::try_from(clock_gettime(ClockId::ThreadCPUTime)).expect("a time")
}

#[test]
fn a_spelling_that_would_take_more_than_a_second_is_not_hashed() {
    let sha512 = "a".repeat(86);
    let md5 = "a".repeat(22);
    for text in [
        format!("$6$salt${sha512}"),
        format!("$6$rounds=500000$salt${sha512}"),
        format!("$P$Isaltsalt{md5}"),
    ] {
        assert_eq!(check(&text), Ok(()), "{text}");
        let begun = cpu_time();
        // Each character has three bytes, and nine after its decomposition.
        assert!(!shown(&"\u{d7a3}".repeat(4096), &text).matches);
        assert!(cpu_time() - begun < Duration::from_secs(1), "{text}");
    }
}

#[test]
fn malformed_hashes_are_rejected() {
    let hash = "AAECAwQFBgcICQoLDA0ODw";
    for text in [
        "".to_owned(),
        RIGHT.into(),
        "5f4dcc3b5aa765d61d8327deb882cf99".into(),
        "$1$salt$qJH7.N4xYta3aEG/dfqo/0".into(),
        "$2x$04$abcdefghijklmnopqrstuuIGHIID3xjCsL2tON37VNPB.blmVc1KC".into(),
        "$2b$99$abcdefghijklmnopqrstuuIGHIID3xjCsL2tON37VNPB.blmVc1KC".into(),
        "$2b$04$abcdefghijklmnopqrstuuIGHIID3xjCsL2tON37VNPB.blmVc1K".into(),
        "$2b$04$ébcdefghijklmnopqrstuuIGHIID3xjCsL2tON37VNPB.blmVc1K".into(),
        format!("$scrypt$ln=200,r=8,p=1${hash}${hash}"),
        format!("$scrypt$ln=0,r=8,p=1${hash}${hash}"),
        format!("scrypt:1000:8:1$salt${hash}"),
        format!("$pbkdf2-sha256$0${hash}${hash}"),
        format!("$pbkdf2-md5$1000${hash}${hash}"),
        format!("$pbkdf2-sha256$1000${hash}$AAEC"),
        "pbkdf2:sha256:1000$salt$zz".into(),
        "pbkdf2_sha256$1000$salt$".into(),
        "$argon2id$v=19$m=64,t=2,p=1$AAECAwQFBgcICQoLDA0ODw".into(),
        "$argon2x$v=19$m=64,t=2,p=1$AAECAwQFBgcICQoLDA0ODw$eh/TqAuet6/T0Qnw0fJSfnKH5ovXx4eE".into(),
        "$7$86".into(),
        "$7$zzzzzz/....SodiumChloride$dyehs5".into(),
    ] {
        assert_eq!(check(&text), Err(UnsupportedHash::Unknown), "{text}");
    }
}
