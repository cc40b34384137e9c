//! Estimate of the steps and the size of an expression for the largest inputs.
//!
//! Invariant: the estimate is an upper bound, so an expression that was accepted does not run out of steps at
//! a login. The fuzzer checks this. The exceptions are three numbers that only the data determines: the items
//! of a list in metadata, the inherited groups and roles, and the matches of `split` and `replace`.
//!
//! Each node is checked against the limits, so no product overflows.

use crate::functions::{Function, MAX_NUMBER_BYTES};
use crate::parser::{Loop, LoopKind, Node};
use crate::shape::Shape;
use crate::steps::{self, MAX_STEPS};
use crate::{CompileError as Error, FieldSet, MAX_DEPTH};

/// Returns the steps of an expression, and the fields that it reads.
pub(crate) fn check(root: &Node) -> Result<(u64, FieldSet), Error> {
    let mut estimate = Estimate::default();
    estimate.visit(root)?;
    Ok((estimate.steps, estimate.fields))
}

#[derive(Default)]
struct Estimate {
    steps: u64,
    fields: FieldSet,
    /// The bounds of the items of the enclosing loops.
    items: Vec<Shape>,
    depth: usize,
}

impl Estimate {
    fn visit(&mut self, node: &Node) -> Result<Shape, Error> {
        if self.depth == MAX_DEPTH {
            return Err(Error::Depth);
        }
        self.depth += 1;
        self.steps += steps::NODE;
        let shape = self.shape(node)?;
        self.depth -= 1;
        if self.steps > MAX_STEPS || shape.is_too_large() { Err(Error::Cost) } else { Ok(shape) }
    }

    fn visit_all(&mut self, nodes: &[Node]) -> Result<Vec<Shape>, Error> {
        nodes.iter().map(|node| self.visit(node)).collect()
    }

    fn shape(&mut self, node: &Node) -> Result<Shape, Error> {
        Ok(match node {
            Node::Literal(value) => Shape::of(value),
            Node::Variable(fields) => {
                self.steps += (fields.len() as u64 + 1) * steps::ALLOCATION;
                let parts = fields.iter().flat_map(|(name, field)| {
                    self.fields.insert(*field);
                    [Shape::text(name.len() as u64), field.shape()]
                });
                Shape::collection(fields.len(), parts)
            }
            Node::Field(field) | Node::HasField(field) => {
                self.fields.insert(*field);
                if matches!(node, Node::Field(_)) { field.shape() } else { Shape::default() }
            }
            Node::Item(number) => self.items[*number].clone(),
            Node::Select(map, key) | Node::Has(map, key) => {
                let map = self.visit(map)?;
                self.steps += steps::look_up(map.values, key.len() as u64);
                if matches!(node, Node::Has(..)) { Shape::default() } else { map.selected_item() }
            }
            Node::List(items) => {
                self.steps += steps::ALLOCATION + items.len() as u64 * steps::ITEM;
                Shape::collection(items.len(), self.visit_all(items)?)
            }
            Node::Map(entries) => {
                self.steps += steps::ALLOCATION;
                let mut parts = Vec::new();
                for (key, value) in entries {
                    let key = self.visit(key)?;
                    self.steps += 2 * steps::look_up(entries.len() as u64, key.bytes);
                    parts.extend([key, self.visit(value)?]);
                }
                Shape::collection(entries.len(), parts)
            }
            Node::Conditional(parts) => {
                let shapes = self.visit_all(&**parts)?;
                shapes[1].union(&shapes[2])
            }
            Node::Logic(_, operands) => self.visit_all(operands).map(|_| Shape::default())?,
            Node::Call(function, arguments) => self.call(*function, arguments)?,
            Node::Loop(body) => self.repeat(body)?,
        })
    }

    fn repeat(&mut self, body: &Loop) -> Result<Shape, Error> {
        let range = self.visit(&body.range)?;
        let before = std::mem::replace(&mut self.steps, 2 * steps::ITEM);
        self.items.push(range.loop_item());
        self.visit_all(body.condition.as_slice())?;
        let result = self.visit_all(body.transform.as_slice())?.pop();
        self.items.pop();
        // A text has no items, but a loop over it must not hide an expensive expression.
        let items = range.items.max(1);
        self.steps = before + steps::ALLOCATION + items * self.steps;
        Ok(match result {
            Some(item) => Shape::list(items, item),
            None if body.kind == LoopKind::Filter => range,
            None => Shape::default(),
        })
    }

    fn call(&mut self, function: Function, arguments: &[Node]) -> Result<Shape, Error> {
        use Function as F;
        let mut shapes = self.visit_all(arguments)?.into_iter();
        let [first, second, third] = std::array::from_fn(|_| shapes.next().unwrap_or_default());
        let scalar = Shape::default();
        let (cost, shape) = match function {
            F::Not | F::Negate | F::Subtract | F::Multiply | F::Divide | F::Remainder => {
                (0, scalar)
            }
            F::Size | F::Contains | F::StartsWith | F::EndsWith => (0, scalar),
            F::Equal | F::NotEqual | F::Less | F::AtMost | F::Greater | F::AtLeast => {
                (first.comparison(&second), scalar)
            }
            F::In => {
                let in_list = second.items * first.comparison(&second.loop_item());
                (in_list.max(steps::look_up(second.values, first.bytes)), scalar)
            }
            F::Index => (steps::look_up(first.values, second.bytes), first.selected_item()),
            F::Add => ((first.items + second.items) * steps::ITEM, first.concatenation(&second)),
            F::ToInt | F::ToDouble => (steps::CONVERSION, scalar),
            F::ToText => (steps::CONVERSION, Shape::text(first.bytes.max(MAX_NUMBER_BYTES))),
            F::LowerAscii | F::UpperAscii | F::Trim | F::Substring => (0, Shape::text(first.bytes)),
            F::Split => (0, Shape::json(first.bytes)),
            F::Replace => {
                let pattern =
                    if let Node::Literal(text) = &arguments[1] { text.length() } else { 0 };
                let matches = first.bytes / pattern.max(1) + 1;
                let growth = matches * third.bytes.saturating_sub(pattern);
                (steps::copy(growth), Shape::text(first.bytes + growth))
            }
            F::Join => {
                let bytes = first.bytes + first.items * second.bytes;
                let cost = steps::ALLOCATION + first.items * steps::ITEM + steps::copy(bytes);
                (cost, Shape::text(bytes))
            }
        };
        self.steps += cost + function.text_steps(first.bytes, second.bytes);
        Ok(shape)
    }
}
