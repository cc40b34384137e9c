//! Results, errors and limits of expressions.

use janua_expressions::{
    CompileError, EvaluationError, Expression, Field, MAX_STEPS, Value, Variables,
};
use serde_json::{Value as Json, json};

fn evaluate(source: &str) -> Result<Json, EvaluationError> {
    let expression = Expression::compile(source, false).expect(source);
    let variables = Variables::read::<()>(expression.fields(), |field| {
        Ok(Some(Value::from(&match field {
            Field::Email => json!("ada@example.com"),
            Field::Groups | Field::DirectGroups => json!(["admins", "app-Wiki"]),
            Field::Permissions | Field::Scopes => json!(["docs:read"]),
            Field::AppMetadata => json!({
                "seats": 3, "tags": ["admins"], "csv": "a, b", "long": vec![0; 8000],
                "teams": [{ "id": 7, "roles": ["lead"] }],
            }),
            Field::Slug => return Ok(None),
            _ => Json::Null,
        })))
    });
    let mut room = 4096;
    let mut budget = MAX_STEPS;
    let json = expression.evaluate(&variables.unwrap(), &mut budget)?.to_json(&mut room)?;
    assert_eq!(json.to_string().len(), 4096 - room, "{source}");
    Ok(json)
}

#[test]
fn usual_expressions_are_accepted_and_have_their_results() {
    let cases = r#"has(user.appMetadata.plan) ? user.appMetadata.plan : 'free' => "free"
        'admins' in user.groups ? 'Admin' : 'Viewer' => "Admin"
        user.groups.filter(g, g.startsWith('app-')).map(g, g.substring(4).lowerAscii()) => ["wiki"]
        user.groups.map(g, 'x:' + g.replace('app-', '')).join(',') => "x:admins,x:Wiki"
        user.groups.map(g, g.contains('-'), g.split('-')[1]) => ["Wiki"]
        user.groups.exists(g, g.contains('ops') || g.contains('dev') || g.endsWith('s')) => true
        user.groups.filter(g, g in user.appMetadata.tags) => ["admins"]
        user.groups.filter(g, ['ad', 'b', 'c'].exists(p, g.startsWith(p))) => ["admins"]
        user.groups.map(g, g in ['admins'], {'name': {'admins': 'root'}[g]}) => [{"name":"root"}]
        user.appMetadata.tags.filter(t, t in user.groups) => ["admins"]
        (user.groups + user.appMetadata.tags).exists_one(g, g == 'admins') => false
        user.appMetadata.teams.filter(t, 'lead' in t.roles).map(t, string(t.id)) => ["7"]
        user.appMetadata.csv.split(',').map(s, s.trim().upperAscii()) => ["A","B"]
        member.permissions.filter(p, p.startsWith('docs:')).map(p, 'x' + p) => ["xdocs:read"]
        user.email.split('@')[1] // the domain => "example.com"
        [organization == null, has(organization.slug), has(user.lastName)] => [true,false,false]
        [1 + user.appMetadata.seats * -4 % 7, 0x10 / int('3'), double(1) / .4e1] => [-4,5,0.25]
        [user.appMetadata.no || 1 < 1.5, [0, 1].all(n, 1 / n > 1)] => [true,false]
        ['\u00e9\n\001' + r'\n' + """'""", size('é'), {}] => ["é\n\u0001\\n'",1,{}]
        {'b': 1, 'a': 2}.map(user, user) => ["a","b"]
        'metadata' in user => false"#;
    for (source, result) in cases.lines().map(|line| line.split_once(" => ").unwrap()) {
        assert_eq!(evaluate(source), Ok(serde_json::from_str(result).unwrap()), "{source}");
    }
}

#[test]
fn an_evaluation_stops_at_an_error_or_a_limit() {
    for (source, error) in [
        ("user.appMetadata.plan", EvaluationError::Key("plan".into())),
        ("[user][0].metadata", EvaluationError::Key("metadata".into())),
        ("user['meta' + 'data']", EvaluationError::Index),
        ("organization.slug", EvaluationError::Type),
        ("9223372036854775807 + 1", EvaluationError::Number),
        ("1.0 / 0.0", EvaluationError::Number),
        ("{'a': 1, 'a': 2}", EvaluationError::DuplicateKey),
        ("user.appMetadata.long", EvaluationError::Size),
        ("user.appMetadata.long.exists(n, n == 1) || true", EvaluationError::Steps),
    ] {
        assert_eq!(evaluate(source), Err(error), "{source}");
    }
}

#[test]
fn unknown_names_and_expensive_expressions_are_rejected() {
    let repeated = |start: &str, part: &str, count| format!("{start}{}", part.repeat(count));
    for (source, error) in [
        ("1 +".into(), CompileError::Syntax { position: 4, expected: "a value" }),
        ("now".into(), CompileError::Variable("now".into())),
        ("user.mail".into(), CompileError::Field("mail".into())),
        ("user.id.matches('a')".into(), CompileError::Function("matches".into())),
        ("has(user.metadata.a)".into(), CompileError::UserInput),
        ("user['metadata']".into(), CompileError::UserInput),
        (repeated("1", " ", 2048), CompileError::Length),
        (repeated("", "(", 2048), CompileError::Depth),
        (repeated("", "!", 2048), CompileError::Depth),
        (repeated("1", "+1", 1023), CompileError::Depth),
        (repeated("['a']", ".map(x, x + x)", 20), CompileError::Cost),
        (repeated("[1]", ".map(x, [x, x])", 20), CompileError::Cost),
        (repeated("user.appMetadata.l", ".map(x, x + x)", 5), CompileError::Cost),
        (repeated("user.id", ".replace('', user.id)", 3), CompileError::Cost),
        ("user.groups.all(a, user.groups.all(b, true))".into(), CompileError::Cost),
        ("user.appMetadata.all(a, user.appMetadata.all(b, true))".into(), CompileError::Cost),
        ("user.groups.map(g, user.appMetadata)".into(), CompileError::Cost),
    ] {
        assert_eq!(Expression::compile(&source, false).err(), Some(error), "{source}");
    }
}
