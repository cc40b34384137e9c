//! Evaluation of an expression.

use crate::parser::{Loop, LoopKind, Node};
use crate::steps::{self, Meter};
use crate::{EvaluationError as Error, Value, Variables};

/// Returns the result and the remaining steps.
pub(crate) fn run(root: &Node, variables: &Variables, steps: u64) -> (Result<Value, Error>, u64) {
    let mut evaluation = Evaluation { variables, meter: Meter(steps), items: Vec::new() };
    (evaluation.value(root), evaluation.meter.0)
}

struct Evaluation<'a> {
    variables: &'a Variables,
    meter: Meter,
    /// The current items of the enclosing loops.
    items: Vec<Value>,
}

impl Evaluation<'_> {
    fn value(&mut self, node: &Node) -> Result<Value, Error> {
        self.meter.charge(steps::NODE)?;
        match node {
            Node::Literal(value) => Ok(value.clone()),
            Node::Variable(fields) => {
                self.meter.charge((fields.len() as u64 + 1) * steps::ALLOCATION)?;
                Ok(self.variables.collect(fields).unwrap_or_default())
            }
            Node::Field(field) => self.variables.get(*field).cloned().ok_or(Error::Type),
            Node::HasField(field) => {
                Ok(Value::Bool(!matches!(self.variables.get(*field), None | Some(Value::Null))))
            }
            Node::Item(number) => Ok(self.items[*number].clone()),
            Node::Select(map, key) => {
                let found = self.value(map)?.get(key, &mut self.meter)?.cloned();
                found.ok_or_else(|| Error::Key(key.clone()))
            }
            Node::Has(map, key) => {
                Ok(Value::Bool(self.value(map)?.get(key, &mut self.meter)?.is_some()))
            }
            Node::List(items) => {
                self.meter.charge(steps::ALLOCATION + items.len() as u64 * steps::ITEM)?;
                items.iter().map(|item| self.value(item)).collect::<Result<_, _>>().map(Value::List)
            }
            Node::Map(entries) => self.map(entries),
            Node::Conditional(parts) => {
                let [condition, then, otherwise] = &**parts;
                let branch = if self.is_true(condition)? { then } else { otherwise };
                self.value(branch)
            }
            Node::Logic(decisive, operands) => {
                decide(*decisive, operands.iter().map(|operand| self.is_true(operand)))
            }
            Node::Call(function, arguments) => {
                let mut values = [const { Value::Null }; 3];
                for (value, argument) in values.iter_mut().zip(arguments) {
                    *value = self.value(argument)?;
                }
                function.call(&values[..arguments.len()], &mut self.meter)
            }
            Node::Loop(body) => match self.value(&body.range)? {
                Value::List(items) => self.repeat(body, items.iter().cloned()),
                Value::Map(entries) => {
                    self.repeat(body, entries.iter().map(|(key, _)| Value::Text(key.clone())))
                }
                _ => Err(Error::Type),
            },
        }
    }

    fn is_true(&mut self, node: &Node) -> Result<bool, Error> {
        if let Value::Bool(value) = self.value(node)? { Ok(value) } else { Err(Error::Type) }
    }

    fn map(&mut self, entries: &[(Node, Node)]) -> Result<Value, Error> {
        self.meter.charge(steps::ALLOCATION)?;
        let mut values = Vec::new();
        for (key, value) in entries {
            let Value::Text(key) = self.value(key)? else { return Err(Error::Type) };
            self.meter.charge(2 * steps::look_up(entries.len() as u64, key.len() as u64))?;
            values.push((key, self.value(value)?));
        }
        Value::map(values)
    }

    fn repeat(&mut self, body: &Loop, items: impl Iterator<Item = Value>) -> Result<Value, Error> {
        self.meter.charge(steps::ALLOCATION)?;
        let results = items.map(|item| {
            self.items.push(item);
            let result = self.apply(body);
            self.items.pop();
            result
        });
        if let LoopKind::All | LoopKind::Exists = body.kind {
            let conditions = results.map(|result| Ok(result?.is_some()));
            return decide(body.kind == LoopKind::Exists, conditions);
        }
        let kept = results.filter_map(Result::transpose).collect::<Result<Vec<_>, _>>()?;
        if body.kind == LoopKind::ExistsOne {
            return Ok(Value::Bool(kept.len() == 1));
        }
        Ok(Value::List(kept.into()))
    }

    /// The result for the current item; `None` if the item does not meet the condition.
    fn apply(&mut self, body: &Loop) -> Result<Option<Value>, Error> {
        self.meter.charge(2 * steps::ITEM)?;
        match (&body.condition, &body.transform) {
            (Some(condition), _) if !self.is_true(condition)? => Ok(None),
            (_, Some(transform)) => self.value(transform).map(Some),
            (_, None) => Ok(self.items.last().cloned()),
        }
    }
}

/// Combines conditions. In CEL, a decisive one overrides the errors of the others.
fn decide(
    decisive: bool,
    conditions: impl Iterator<Item = Result<bool, Error>>,
) -> Result<Value, Error> {
    let mut result = Ok(!decisive);
    for condition in conditions {
        match condition {
            Ok(value) if value == decisive => return Ok(Value::Bool(decisive)),
            Err(Error::Steps) => return Err(Error::Steps),
            other => result = result.and(other),
        }
    }
    result.map(Value::Bool)
}
