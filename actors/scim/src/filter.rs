//! Filters (RFC 7644 §3.4.2.2).

use std::cmp::Ordering;

use janua_base::timestamp::Timestamp;
use scim_v2::filter::{AttrExp, AttrPath, CompValue, CompareOp, Filter, ValFilter};
use serde_json::Value;

use crate::error::{INVALID_FILTER, ScimError, TOO_MANY};
use crate::path::{self, Attributes, Location};
use crate::schema::{self, Attribute, DataType, ResourceType};

/// Maximum length of a filter or a path, in bytes.
const MAX_LENGTH: usize = 65_536;

/// The number of bytes for which a term counts once more.
const BYTES_PER_TERM: usize = 128;

/// Rejects a filter or a path that is too long to be parsed.
pub(crate) fn require_length(field: &str, text: &str) -> Result<(), ScimError> {
    if text.len() > MAX_LENGTH {
        return Err(ScimError::new(
            TOO_MANY,
            field,
            format!("must have at most {MAX_LENGTH} bytes"),
        ));
    }
    Ok(())
}

/// The number of terms of a filter. A long term counts as several.
pub fn terms(filter: &Filter) -> usize {
    match filter {
        Filter::Attr(expression) => terms_of(expression),
        Filter::ValuePath(selection) => {
            length(&selection.attr) / BYTES_PER_TERM + terms_in_brackets(&selection.filter)
        }
        Filter::Not(inner) => terms(inner) + usize::from(matches!(**inner, Filter::Not(_))),
        Filter::And(all) | Filter::Or(all) => all.iter().map(terms).sum(),
    }
}

/// The number of terms of a filter in brackets.
pub(crate) fn terms_in_brackets(filter: &ValFilter) -> usize {
    match filter {
        ValFilter::Attr(expression) => terms_of(expression),
        ValFilter::Not(inner) => {
            terms_in_brackets(inner) + usize::from(matches!(**inner, ValFilter::Not(_)))
        }
        ValFilter::And(all) | ValFilter::Or(all) => all.iter().map(terms_in_brackets).sum(),
    }
}

fn terms_of(expression: &AttrExp) -> usize {
    let bytes = match expression {
        AttrExp::Comparison(path, _, CompValue::Str(text)) => length(path) + text.len(),
        AttrExp::Comparison(path, ..) | AttrExp::Present(path) => length(path),
    };
    1 + bytes / BYTES_PER_TERM
}

fn length(path: &AttrPath) -> usize {
    path.name.len() + path.uri.iter().chain(&path.sub_attr).map(String::len).sum::<usize>()
}

/// Parses a filter.
///
/// Microsoft Entra ID sends `emails[type eq "work"].value eq "…"`, which the grammar does not allow. It means
/// `emails[type eq "work" and value eq "…"]`.
pub fn parse(text: &str) -> Result<Filter, ScimError> {
    require_length("filter", text)?;
    let parsed = text.parse::<Filter>().or_else(|error| match move_into_brackets(text) {
        Some(moved) => moved.parse().map_err(|_| error),
        None => Err(error),
    });
    parsed.map_err(|error| ScimError::new(INVALID_FILTER, "filter", error.to_string()))
}

fn move_into_brackets(text: &str) -> Option<String> {
    let (selection, comparison) = text.split_once("].")?;
    let is_single = !comparison.contains([']', '[']) && !comparison.contains(" and ");
    is_single.then(|| format!("{selection} and {comparison}]"))
}

/// Rejects a comparison that the type of its attribute does not allow.
pub fn check(filter: &Filter, resource_type: ResourceType) -> Result<(), ScimError> {
    match filter {
        Filter::Attr(AttrExp::Comparison(path, operator, _)) => {
            let location = Location::new(resource_type, &Attributes::new(), path);
            let has_no_order = location.target(resource_type).is_some_and(|found| {
                matches!(found.data_type, DataType::Boolean | DataType::Binary)
            });
            let orders =
                matches!(operator, CompareOp::Gt | CompareOp::Ge | CompareOp::Lt | CompareOp::Le);
            if has_no_order && orders {
                let message = format!("{path} has no order");
                return Err(ScimError::new(INVALID_FILTER, "filter", message));
            }
            Ok(())
        }
        Filter::Attr(AttrExp::Present(_)) | Filter::ValuePath(_) => Ok(()),
        Filter::Not(inner) => check(inner, resource_type),
        Filter::And(all) | Filter::Or(all) => {
            all.iter().try_for_each(|one| check(one, resource_type))
        }
    }
}

/// True if a resource matches.
pub fn matches(filter: &Filter, resource_type: ResourceType, resource: &Attributes) -> bool {
    match filter {
        Filter::Attr(expression) => {
            let (AttrExp::Present(path) | AttrExp::Comparison(path, ..)) = expression;
            let location = Location::new(resource_type, resource, path);
            let definition = location.target(resource_type);
            holds(expression, &location.values(resource), definition)
        }
        Filter::ValuePath(selection) => {
            let location = Location::new(resource_type, resource, &selection.attr);
            let definition = location.definition(resource_type);
            let items = path::items(location.value(resource));
            items.iter().any(|item| selects(&selection.filter, item, definition))
        }
        Filter::Not(inner) => !matches(inner, resource_type, resource),
        Filter::And(all) => all.iter().all(|one| matches(one, resource_type, resource)),
        Filter::Or(any) => any.iter().any(|one| matches(one, resource_type, resource)),
    }
}

/// True if a filter in brackets selects a value of an attribute.
pub fn selects(filter: &ValFilter, item: &Value, definition: Option<&'static Attribute>) -> bool {
    match filter {
        ValFilter::Attr(expression) => {
            let (AttrExp::Present(path) | AttrExp::Comparison(path, ..)) = expression;
            let AttrPath { name, .. } = path;
            let attributes = definition.map_or(&[][..], |definition| definition.attributes);
            let values: Vec<_> = path::part_of(item, Some(name)).into_iter().collect();
            holds(expression, &values, schema::find(attributes, name))
        }
        ValFilter::Not(inner) => !selects(inner, item, definition),
        ValFilter::And(all) => all.iter().all(|one| selects(one, item, definition)),
        ValFilter::Or(any) => any.iter().any(|one| selects(one, item, definition)),
    }
}

/// Evaluates an expression about the values of an attribute. One value has to match; for `ne`, none may be equal.
fn holds(expression: &AttrExp, values: &[&Value], definition: Option<&Attribute>) -> bool {
    match expression {
        AttrExp::Present(_) => !values.is_empty(),
        AttrExp::Comparison(_, CompareOp::Eq, CompValue::Null) => values.is_empty(),
        AttrExp::Comparison(_, CompareOp::Ne, CompValue::Null) => !values.is_empty(),
        AttrExp::Comparison(_, CompareOp::Ne, wanted) => {
            !values.iter().any(|value| compare(value, &CompareOp::Eq, wanted, definition))
        }
        AttrExp::Comparison(_, operator, wanted) => {
            values.iter().any(|value| compare(value, operator, wanted, definition))
        }
    }
}

fn compare(
    value: &Value,
    operator: &CompareOp,
    wanted: &CompValue,
    definition: Option<&Attribute>,
) -> bool {
    match (value, wanted) {
        (Value::String(text), CompValue::Str(wanted)) => {
            if definition.is_some_and(|found| found.data_type == DataType::DateTime)
                && let (Ok(time), Ok(wanted)) =
                    (text.parse::<Timestamp>(), wanted.parse::<Timestamp>())
            {
                return is_ordered(operator, time.cmp(&wanted));
            }
            let is_case_exact = definition.is_some_and(|found| found.is_case_exact);
            if is_case_exact {
                compare_texts(operator, text, wanted)
            } else {
                compare_texts(operator, &text.to_lowercase(), &wanted.to_lowercase())
            }
        }
        (Value::Bool(value), CompValue::True) => *operator == CompareOp::Eq && *value,
        (Value::Bool(value), CompValue::False) => *operator == CompareOp::Eq && !value,
        // Microsoft Entra ID sends booleans as texts.
        (Value::Bool(value), CompValue::Str(wanted)) => {
            *operator == CompareOp::Eq && wanted.eq_ignore_ascii_case(&value.to_string())
        }
        (Value::Number(number), CompValue::Number(wanted)) => {
            let ordering = number.as_f64().partial_cmp(&wanted.as_f64());
            ordering.is_some_and(|ordering| is_ordered(operator, ordering))
        }
        _ => false,
    }
}

fn compare_texts(operator: &CompareOp, text: &str, wanted: &str) -> bool {
    match operator {
        CompareOp::Co => text.contains(wanted),
        CompareOp::Sw => text.starts_with(wanted),
        CompareOp::Ew => text.ends_with(wanted),
        _ => is_ordered(operator, text.cmp(wanted)),
    }
}

fn is_ordered(operator: &CompareOp, ordering: Ordering) -> bool {
    match operator {
        CompareOp::Eq => ordering.is_eq(),
        CompareOp::Ne => ordering.is_ne(),
        CompareOp::Gt => ordering.is_gt(),
        CompareOp::Ge => ordering.is_ge(),
        CompareOp::Lt => ordering.is_lt(),
        CompareOp::Le => ordering.is_le(),
        CompareOp::Co | CompareOp::Sw | CompareOp::Ew => false,
    }
}
