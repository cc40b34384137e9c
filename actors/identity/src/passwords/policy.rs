//! Policy for new passwords.

use janua_actors::error::{Detail, Problem, RequestError};
use janua_actors::settings;
use janua_services::hashing::Plaintext;
use janua_state::frame::command::Rejection;
use janua_state::identity::users::User;
use unicode_normalization::UnicodeNormalization;
use zxcvbn::Score;

/// Maximum length of a password, in characters (NIST SP 800-63B-4 §3.1.1.2 recommends at least 64).
pub const MAX_PASSWORD_LENGTH: usize = 256;

/// Minimum length of a name or local part that a password must not contain.
const MIN_NAME_LENGTH: usize = 6;

/// Maximum length of the scored part of a password, in characters. It is a multiple of many
/// numbers, so that most repeated short texts are recognised.
const MAX_SCORED_LENGTH: usize = 60;

/// Limit on the work of scoring one password, as [`work`] counts it. At this limit, scoring takes
/// about as long as one hash of the default cost.
const MAX_WORK: usize = 100_000;

/// Symbols that zxcvbn also reads as letters, one text for each letter (its `L33T_TABLE`).
const SUBSTITUTES: [&str; 12] =
    ["4@", "8", "({[<", "3", "69", "1!|", "1|7", "0", "$5", "+7", "%", "2"];

/// Maximum number of adjacent keys in a row that are scored. From 28 on, a power in zxcvbn overflows, which panics in a
/// debug build. The profile of an application that embeds Janua decides that.
const MAX_WALK_LENGTH: usize = 24;

/// The rows of the keyboards on which zxcvbn finds walks: QWERTY, Dvorak and two keypads.
const KEYBOARDS: [&[&str]; 4] = [
    &["`1234567890-=", " qwertyuiop[]\\", " asdfghjkl;'", " zxcvbnm,./"],
    &["`1234567890[]", " ',.pyfgcrl/=\\", " aoeuidhtns-", " ;qjkxbmwvz"],
    &[" /*-", "789+", "456", "123", " 0."],
    &[" =/*", "789-", "456+", "123", " 0."],
];

/// Symbols that need the shift key, and the other symbols of their keys.
const SHIFTED: (&str, &str) = ("~!@#$%^&*()_+{}|:\"<>?", "`1234567890-=[]\\;',./");

/// Password rules for one user (NIST SP 800-63B-4 §3.1.1.2).
pub struct Rules {
    min_length: usize,
    score: u8,
    email: String,
    local_part: String,
    names: Vec<String>,
    breach_check: bool,
}

impl Rules {
    /// Returns the rules for an existing user.
    pub fn of_user(settings: &settings::Passwords, user: &User) -> Self {
        let profile = &user.profile;
        Self::of(settings, profile.login_name(), [&profile.first_name, &profile.last_name])
    }

    /// Returns the rules for a user with this email address, given name and family name.
    pub fn of(settings: &settings::Passwords, email: &str, names: [&Option<String>; 2]) -> Self {
        let local_part = email.rsplit_once('@').map_or(email, |(local, _)| local).to_owned();
        Self {
            min_length: settings.min_length(),
            score: settings.min_score,
            email: email.to_lowercase(),
            local_part: normal(&local_part),
            names: names.into_iter().flatten().map(|name| normal(name)).collect(),
            breach_check: settings.breach_check,
        }
    }

    /// True if the password must also be looked up among breached ones.
    pub fn breach_check(&self) -> bool {
        self.breach_check
    }

    /// Rejects a password that violates the policy. The list of common passwords is that of zxcvbn.
    /// A listed password is rejected regardless of the tenant's minimum score.
    pub fn check(&self, password: &Plaintext) -> Result<(), RequestError> {
        let text = password.expose();
        let length = text.chars().count();
        if length < self.min_length {
            let message = format!("must have at least {} characters", self.min_length);
            return Err(weak(Problem::TooShort, message));
        }
        if length > MAX_PASSWORD_LENGTH {
            let message = format!("must have at most {MAX_PASSWORD_LENGTH} characters");
            return Err(weak(Problem::TooLong, message));
        }
        let lower = normal(text);
        let contains_word =
            |word: &str| word.chars().count() >= MIN_NAME_LENGTH && lower.contains(word);
        if contains_word(&self.email)
            || contains_word(&self.local_part)
            || self.names.iter().any(|name| contains_word(name))
        {
            return Err(weak(Problem::Invalid, "must not contain your name or email address"));
        }
        let estimate = zxcvbn::zxcvbn(scored_part(text), &[]);
        if u8::from(estimate.score()) < self.score || is_common(&estimate) {
            return Err(weak(Problem::Invalid, advice(&estimate)));
        }
        Ok(())
    }
}

/// Normalises names and passwords for comparison.
fn normal(text: &str) -> String {
    text.to_lowercase().nfc().collect()
}

/// Returns the beginning of a password that is scored: all of it, unless that exceeds
/// [`MAX_WORK`] or [`MAX_WALK_LENGTH`].
///
/// Decision: the rest is ignored, so it never weakens a strong beginning. A short text reaches the
/// limit only with a dozen different symbols, and is strong by then.
fn scored_part(text: &str) -> &str {
    let ends = text.char_indices().map(|(at, char)| at + char.len_utf8());
    let parts = ends.take(MAX_SCORED_LENGTH).map(|end| &text[..end]);
    let is_scored = |part: &&str| work(part) <= MAX_WORK && !ends_with_long_walk(part);
    parts.take_while(is_scored).last().unwrap_or_default()
}

/// True if the last characters are more than [`MAX_WALK_LENGTH`] adjacent keys of one keyboard.
fn ends_with_long_walk(text: &str) -> bool {
    KEYBOARDS.iter().any(|rows| {
        let keys = text.chars().rev().map(|char| position(rows, char));
        let steps = keys.clone().zip(keys.skip(1)).take_while(|step| match step {
            (Some(from), Some(to)) => from.0.abs_diff(to.0).max(from.1.abs_diff(to.1)) == 1,
            _ => false,
        });
        steps.count() >= MAX_WALK_LENGTH
    })
}

/// Returns the row and the column of the key of a character.
fn position(rows: &[&str], char: char) -> Option<(usize, usize)> {
    let find = |key| rows.iter().enumerate().find_map(|(row, keys)| Some((row, keys.find(key)?)));
    find(char.to_ascii_lowercase()).or_else(|| find(SHIFTED.1.chars().nth(SHIFTED.0.find(char)?)?))
}

/// Computes an upper limit of the look-ups that zxcvbn makes for a text. It looks up every part, in
/// every combination of letters that its symbols may represent. A symbol for two letters counts
/// twice for each.
fn work(text: &str) -> usize {
    let weight = |symbol: char| match symbol {
        _ if !text.contains(symbol) => 0,
        '1' | '|' | '7' => 2,
        _ => 1,
    };
    let readings = SUBSTITUTES.map(|symbols| symbols.chars().map(weight).sum::<usize>().max(1));
    readings.iter().product::<usize>() * text.chars().count().pow(2)
}

fn weak(problem: Problem, message: impl Into<String>) -> RequestError {
    let detail = Detail::new("password", message).of_kind(problem);
    RequestError::Rejected(Rejection::WeakPassword, vec![detail])
}

pub fn breached() -> RequestError {
    let detail = Detail::new("password", "appeared in a data breach");
    RequestError::Rejected(Rejection::PasswordBreached, vec![detail])
}

fn is_common(estimate: &zxcvbn::Entropy) -> bool {
    use zxcvbn::feedback::Warning::{
        ThisIsACommonPassword, ThisIsATop10Password, ThisIsATop100Password,
    };
    let warning = estimate.feedback().and_then(|feedback| feedback.warning());
    matches!(warning, Some(ThisIsATop10Password | ThisIsATop100Password | ThisIsACommonPassword))
}

fn advice(estimate: &zxcvbn::Entropy) -> String {
    let warning = estimate.feedback().and_then(|feedback| feedback.warning());
    match (estimate.score(), warning) {
        (_, Some(warning)) => format!("is too easily guessed: {warning}"),
        (Score::Zero, None) => "is too common".into(),
        _ => "is too easily guessed: use a longer one, such as several unrelated words".into(),
    }
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use janua_actors::settings::Settings;
    use janua_services::hashing::{Cost, Memory};

    use super::*;

    fn check_password(password: &str) -> Result<(), RequestError> {
        let names = [&Some("John".to_owned()), &Some("Featherstone".to_owned())];
        Rules::of(&Settings::default().passwords, "wilhelmina@example.com", names)
            .check(&Plaintext::new(password).expect("a password"))
    }

    fn is_weak(password: &str) -> bool {
        matches!(check_password(password), Err(RequestError::Rejected(Rejection::WeakPassword, _)))
    }

    #[test]
    fn passwords_of_the_api_reference_are_accepted() {
        for password in
            ["SecurePassword123!", "OldPassword123!", "NewPassword456!", "UserPassword123!"]
        {
            assert_eq!(check_password(password), Ok(()), "{password}");
        }
    }

    #[test]
    fn a_rejected_password_has_its_kind_of_problem() {
        let long = "aB3$".repeat(65);
        for (password, problem) in [
            ("short1!", Problem::TooShort),
            (&long, Problem::TooLong),
            ("Password123", Problem::Invalid),
        ] {
            let Err(RequestError::Rejected(Rejection::WeakPassword, details)) =
                check_password(password)
            else {
                panic!("{password} was accepted");
            };
            assert_eq!(details[0].problem, problem, "{password}");
        }
    }

    #[test]
    fn common_passwords_are_rejected() {
        let long = "aB3$".repeat(65);
        for password in [
            "short1!",
            "password",
            "Password123",
            "qwertyuiop",
            "12345678",
            "aaaaaaaaaaaa",
            "my wilhelmina 93 gets in",
            "xq7 FEATHERSTONE zk2",
            &long,
        ] {
            assert!(is_weak(password), "{password}");
        }
    }

    /// Texts with the highest scoring cost. They contain symbols for letters, keyboard patterns,
    /// repeats, dates, and results of a search for slow texts.
    const SLOW: [&str; 10] = [
        "4@8({[<3691!|70$5+%2",
        "4@8({[<3691!|70$5+%2password",
        "qwertyuiop[]\\asdfghjkl;'",
        "qwazsxedcrfvtgbyhnujm1q2w3e4r5t",
        "er",
        "abababcabababcabababd",
        "11/11/1999",
        "0123456789:;<=>?@",
        "@é-(wasswrddsswaordpas!worp9ababépasspodab66@<s1A11/11/1999/11/9",
        "[2c1@$@$5İ11551İ201111İ145[4459[95İ$@9@[9[İİ@5zx0vbn[20119İ[İ",
    ];

    #[test]
    fn no_password_costs_much_more_to_check_than_to_hash() {
        let quickest = |mut work: Box<dyn FnMut()>| {
            let timed = (0..5).map(|_| {
                let begun = Instant::now();
                work();
                begun.elapsed()
            });
            timed.min().unwrap()
        };
        let mut memory = Memory::default();
        let hashes = move || {
            Cost::default()
                .hash(&Plaintext::new("password").expect("a password"), &[1; 16], &mut memory)
                .unwrap();
        };
        let hash = quickest(Box::new(hashes));
        for text in SLOW {
            let password: String = text.chars().cycle().take(MAX_PASSWORD_LENGTH).collect();
            assert!(work(scored_part(&password)) <= MAX_WORK, "{text}");
            let check = quickest(Box::new(move || drop(check_password(&password))));
            // The factor is generous, because other load on the system also counts.
            assert!(check < hash * 5, "{text}: {check:?}, a hash {hash:?}");
        }
    }

    #[test]
    fn no_scored_keyboard_walk_is_long_enough_to_overflow() {
        for turn in ["as", "AsW", "W@", "oe", "15", "*-", "=/"] {
            let walk = turn.repeat(30);
            assert_eq!(scored_part(&walk).len(), MAX_WALK_LENGTH, "{turn}");
            assert!(is_weak(&walk), "{turn}");
            assert!(!is_weak(&format!("tundra Gherkin violin {walk}")), "{turn}");
        }
        let phrase = "correct horse battery staple in a tall tower";
        assert_eq!(scored_part(phrase), phrase);
    }

    #[test]
    fn a_suffix_does_not_weaken_a_strong_password() {
        for strong in ["4@8({[<3691!|70$5+%2", "kT9#vQ2!xLm7$wRz", "correct horse battery staple"] {
            for rest in ["a", "password", strong, "1234567890", "4@8({[<3691!|70$5+%2"] {
                let rest = rest.chars().cycle().take(MAX_PASSWORD_LENGTH - strong.len());
                let long: String = strong.chars().chain(rest).collect();
                assert_eq!(check_password(&long), Ok(()), "{long}");
            }
        }
    }

    #[test]
    fn a_long_common_password_is_rejected() {
        for weak in ["a", "ab", "password", "1234567890", "qwerty", "4@", "11/11/1999"] {
            let long: String = weak.chars().cycle().take(MAX_PASSWORD_LENGTH).collect();
            assert!(is_weak(&long), "{long}");
        }
    }
}
