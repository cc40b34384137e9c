//! Fuzzer of the check: `fuzz SECONDS SEED`. It generates expressions, and mutates the slowest ones.
//!
//! It fails on a panic, on a slow check or evaluation, on more steps than the estimate, and on another result than
//! that of the crate `cel`.

use std::sync::Arc;
use std::time::{Duration, Instant};

use janua_expressions::{EvaluationError, Expression, Field, MAX_STEPS, Value, Variables};
use rustix::time::{ClockId, clock_gettime};
use serde_json::{Value as Json, json};

const MAX_EVALUATION: Duration = Duration::from_millis(1);
const MAX_CHECK: Duration = Duration::from_millis(5);

/// Forms of texts, lists, booleans, numbers and other values: first those without a `$`, which stands for another form.
const GRAMMAR: [(char, &str, &str); 5] = [
    (
        'T',
        r"x;x;'';'a';'ab';'12';' é\n';'aaaaaaab';user.email;user.firstName;user.appMetadata.t",
        "$T + $T;($T).lowerAscii();($T).upperAscii();($T).trim();($T).substring($N);string($N);\
         ($T).substring($N, $N);($T).replace($T, $T);($L).join($T);($L)[$N];($B ? $T : $T)",
    ),
    (
        'L',
        "[];['a', 'b'];[1, 2, 3];[x, x];user.groups;scopes;member.roles;member.permissions;user.metadata.l",
        "$L + $L;[$V, $V];[$T];($L).map(x, $V);($L).map(x, $T);($L).map(x, $B, $V);($T).split($T);\
         ($L).filter(x, $B);($L).map(x, x + x);($B ? $L : $L)",
    ),
    (
        'B',
        "true;false;x == x;has(user.appMetadata.t)",
        "$B || $B;$B && $B;!($B);($V) == ($V);$T != $T;$T < $T;$N >= $N;($V) in $L;$T in ($V);\
         ($T).contains($T);($T).startsWith($T);($T).endsWith($T);($L).all(x, $B);\
         ($L).exists(x, $B);($V).exists_one(x, $B)",
    ),
    (
        'N',
        "0;1;2;-1;250;0x7fffffffffffffff;2.5;1e300",
        "$N + $N;$N - $N;$N * $N;$N / $N;$N % $N;-($N);size($V);int($V);double($V)",
    ),
    (
        'V',
        "x;null;user;member;user.appMetadata",
        "$T;$L;$L;$B;$B;$N;{$T: $V, 'k': $V};($V).k;($V)[$T]",
    ),
];

struct Random(u64);

impl Random {
    fn below(&mut self, bound: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (self.0 >> 33) as usize % bound
    }

    fn choose<'a>(&mut self, forms: &'a str) -> &'a str {
        forms.split(';').nth(self.below(forms.split(';').count())).unwrap_or_default()
    }

    fn expand(&mut self, form: &str, depth: usize) -> String {
        let mut parts = form.split('$');
        let mut text = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let rule = GRAMMAR.iter().find(|rule| part.starts_with(rule.0)).expect("a rule");
            let forms = if self.below(depth + 1) == 0 { rule.1 } else { rule.2 };
            let form = self.choose(forms);
            text += &self.expand(form, depth.saturating_sub(1));
            text += &part[1..];
        }
        text
    }

    fn mutate(&mut self, source: &str) -> String {
        let start = source.floor_char_boundary(self.below(source.len() + 1));
        let end = source.floor_char_boundary(start + self.below(40));
        let middle = match self.below(4) {
            0 => source[start..end].repeat(self.below(4)),
            1 => source[start..end].repeat(self.below(2048 / (end - start + 1))),
            2 => return format!("[{source}, {source}].size()"),
            _ => {
                let form = self.choose("$V;$T;$B;$L;(;[;{;';\\;\\u;r';''';é;.;-;!;?;1e;0x;//;\0");
                self.expand(form, 2)
            }
        };
        [&source[..start], &middle, &source[end..]].concat()
    }
}

/// The largest value of a field, made of one repeated text. `divisor` makes it smaller.
fn input(field: Field, unit: &str, metadata: &Json, divisor: usize) -> Json {
    let text = |bytes: usize| unit.repeat((bytes / unit.len()).div_ceil(divisor));
    let texts = |count: usize, bytes| json!(vec![text(bytes); count.div_ceil(divisor)]);
    match field {
        Field::Groups | Field::DirectGroups => texts(200, 256),
        Field::Roles => texts(21, 32),
        Field::Permissions => texts(600, 81),
        Field::Scopes => texts(207, 128),
        Field::AppMetadata | Field::Metadata => metadata.clone(),
        Field::Email => text(255).into(),
        Field::FirstName => text(400).into(),
        _ => Json::Null,
    }
}

fn variables(unit: &str, metadata: &Json, divisor: usize) -> Variables {
    let fields = Expression::compile("[user, member, scopes]", true).expect("valid").fields();
    let read = |field| Ok::<_, ()>(Some(Value::from(&input(field, unit, metadata, divisor))));
    Variables::read(fields, read).expect("no error")
}

fn result(expression: &Expression, variables: &Variables) -> Result<Json, EvaluationError> {
    let mut budget = MAX_STEPS;
    expression.evaluate(variables, &mut budget)?.to_json(&mut 4096)
}

/// The CPU time of some work. A time above `record` is measured again, because interrupts count too.
fn measure<T>(record: Duration, work: impl Fn() -> T) -> Duration {
    let now = || Duration::try_from(clock_gettime(ClockId::ThreadCPUTime)).expect("a time");
    let mut best = Duration::MAX;
    for _ in 0..20 {
        let start = now();
        std::hint::black_box(work());
        best = best.min(now() - start);
        if best <= record {
            break;
        }
    }
    best
}

/// Prints the current expression after a panic.
struct Report<'a>(&'a str);

impl Drop for Report<'_> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("expression: {:?}", self.0);
        }
    }
}

fn main() {
    let argument = |index| std::env::args().nth(index).and_then(|text| text.parse().ok());
    let seconds = argument(1).unwrap_or(60);
    let seed = argument(2).unwrap_or(1);
    let keys: Json = (0..1800).map(|key| (key.to_string(), 0)).collect();
    let largest = [
        variables("a", &json!({ "t": "a".repeat(16_000), "l": vec![0; 8000] }), 1),
        variables(" ", &json!({ "t": " ".repeat(16_000), "l": vec!["a"; 4000] }), 1),
        variables("aé", &json!({ "t": "ab".repeat(8000), "l": keys }), 1),
        variables("ba", &json!({ "t": "a", "l": vec![json!({ "k": [0] }); 400] }), 1),
    ];
    let small = variables("aB", &json!({ "t": "a,b", "l": ["a", 1] }), 100);
    let mut env = cel::Env::stdlib();
    cel::extensions::strings(&mut env).expect("an extension");
    let env = Arc::new(env);
    let mut context = cel::Context::with_env(env.clone());
    for name in ["user", "member", "scopes"] {
        let value = result(&Expression::compile(name, true).expect("valid"), &small);
        context.add_variable_from_value(name, to_cel(&value.expect("a value")));
    }

    let mut random = Random(seed);
    let start = Instant::now();
    let mut slowest = vec![(Duration::ZERO, String::new()); 256];
    let mut count = 0u64;
    let mut accepted = 0u64;
    let mut compared = 0u64;
    let mut check = Duration::ZERO;
    while start.elapsed().as_secs() < seconds {
        let slot = random.below(256);
        let depth = 2 + random.below(5);
        let is_new = count.is_multiple_of(2);
        let source = if is_new {
            let form = random.choose("['a'].map(x, $V);user.groups.all(x, $B);scopes.map(x, $V)");
            random.expand(form, depth)
        } else {
            random.mutate(&slowest[slot].1)
        };
        let _report = Report(&source);
        count += 1;
        check = check.max(measure(check, || Expression::compile(&source, true)));
        assert!(check < MAX_CHECK, "the check took {check:?}");
        let Ok(expression) = Expression::compile(&source, true) else { continue };
        accepted += 1;

        let variables = &largest[slot % largest.len()];
        let time = measure(slowest[slot].0, || result(&expression, variables));
        if time > slowest[slot].0 {
            slowest[slot] = (time, source.clone());
        }
        let names = source.replace("user.", "");
        if !["user", "etadata", "split", "replace"].iter().any(|name| names.contains(name)) {
            let error = expression.evaluate(variables, &mut expression.steps()).err();
            assert_ne!(error, Some(EvaluationError::Steps), "the estimate is too low");
        }
        // CEL does not define the text of a large double.
        if is_new
            && source.len() < 150
            && !source.contains("string(")
            && let Ok(own) = result(&expression, &small)
            && let Ok(other) = env.compile(&source).expect("valid CEL").execute(&context)
        {
            assert_eq!(to_cel(&own), other);
            compared += 1;
        }
    }
    let (time, source) = slowest.into_iter().max().unwrap_or_default();
    println!("seed {seed}: {count} expressions, {accepted} accepted, {compared} compared with cel");
    println!("slowest check: {check:?}; slowest evaluation: {time:?}, of {source:?}");
    // The time depends on the processor. It is judged last, so that a slow one does not end the search early.
    assert!(time < MAX_EVALUATION, "the evaluation took {time:?}");
}

/// Converts JSON. `cel::to_value` would make positive numbers unsigned.
fn to_cel(json: &Json) -> cel::Value {
    match json {
        Json::Array(items) => items.iter().map(to_cel).collect::<Vec<_>>().into(),
        Json::Object(entries) => {
            let entries = entries.iter().map(|(key, item)| (key.clone(), to_cel(item)));
            entries.collect::<std::collections::HashMap<_, _>>().into()
        }
        _ => json.as_i64().map_or_else(|| cel::to_value(json).expect("a value"), cel::Value::Int),
    }
}
