//! The grammar of CEL. The parser reads each symbol once, and resolves all names.

use std::sync::Arc;

use crate::functions::Function;
use crate::lexer::Lexer;
use crate::variables::{self, Field, Fields};
use crate::{CompileError as Error, MAX_DEPTH, Value};

/// A part of an expression.
#[derive(Debug)]
pub(crate) enum Node {
    Literal(Value),
    /// A whole variable.
    Variable(Fields),
    Field(Field),
    /// `has` of a field: false if the field or its variable is null.
    HasField(Field),
    /// The current item of a loop. The outermost loop has the number 0.
    Item(usize),
    Select(Box<Node>, Arc<str>),
    Has(Box<Node>, Arc<str>),
    List(Vec<Node>),
    Map(Vec<(Node, Node)>),
    Conditional(Box<[Node; 3]>),
    /// `||` or `&&`, with the value of an operand that decides it.
    Logic(bool, Vec<Node>),
    /// An operator or a function. The receiver is the first argument.
    Call(Function, Vec<Node>),
    Loop(Box<Loop>),
}

/// A macro over the items of a list or the keys of a map.
#[derive(Debug)]
pub(crate) struct Loop {
    pub kind: LoopKind,
    pub range: Node,
    pub condition: Option<Node>,
    pub transform: Option<Node>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LoopKind {
    All,
    Exists,
    ExistsOne,
    Filter,
    Map,
}

/// Binary operators, from the lowest precedence to the highest.
const OPERATORS: [&[(&str, Function)]; 3] = [
    &[
        ("==", Function::Equal),
        ("!=", Function::NotEqual),
        ("<=", Function::AtMost),
        (">=", Function::AtLeast),
        ("<", Function::Less),
        (">", Function::Greater),
        ("in", Function::In),
    ],
    &[("+", Function::Add), ("-", Function::Subtract)],
    &[("*", Function::Multiply), ("/", Function::Divide), ("%", Function::Remainder)],
];

pub(crate) fn parse(source: &str, has_user_input: bool) -> Result<Node, Error> {
    let lexer = Lexer::new(source);
    let mut parser = Parser { lexer, has_user_input, items: Vec::new(), depth: 0 };
    let root = parser.expression()?;
    if parser.lexer.is_at_end() { Ok(root) } else { Err(parser.lexer.error("an operator")) }
}

struct Parser<'a> {
    lexer: Lexer<'a>,
    has_user_input: bool,
    /// The names of the items of the enclosing loops.
    items: Vec<&'a str>,
    depth: usize,
}

impl Parser<'_> {
    /// Invariant: every recursion of the grammar goes through this depth check. Otherwise an expression such
    /// as `((((…))))` could overflow the stack.
    fn nested(&mut self, rule: fn(&mut Self) -> Result<Node, Error>) -> Result<Node, Error> {
        if self.depth == MAX_DEPTH {
            return Err(Error::Depth);
        }
        self.depth += 1;
        let node = rule(self);
        self.depth -= 1;
        node
    }

    fn expression(&mut self) -> Result<Node, Error> {
        self.nested(Self::conditional)
    }

    fn conditional(&mut self) -> Result<Node, Error> {
        let condition = self.logic(true)?;
        if !self.lexer.accept("?") {
            return Ok(condition);
        }
        let then = self.logic(true)?;
        self.lexer.require(":")?;
        Ok(Node::Conditional(Box::new([condition, then, self.expression()?])))
    }

    fn logic(&mut self, is_or: bool) -> Result<Node, Error> {
        let mut operands = Vec::new();
        loop {
            let operand = if is_or { self.logic(false) } else { self.binary(0) }?;
            let is_last = !self.lexer.accept(if is_or { "||" } else { "&&" });
            if is_last && operands.is_empty() {
                return Ok(operand);
            }
            operands.push(operand);
            if is_last {
                return Ok(Node::Logic(is_or, operands));
            }
        }
    }

    fn binary(&mut self, level: usize) -> Result<Node, Error> {
        let Some(operators) = OPERATORS.get(level) else { return self.operand() };
        let mut left = self.binary(level + 1)?;
        while let Some((_, function)) = operators.iter().find(|one| self.lexer.accept(one.0)) {
            left = Node::Call(*function, vec![left, self.binary(level + 1)?]);
        }
        Ok(left)
    }

    fn operand(&mut self) -> Result<Node, Error> {
        let mut node = self.primary()?;
        loop {
            if self.lexer.accept(".") {
                let name = self.lexer.name("a name")?;
                let is_call = self.lexer.accept("(");
                node = if is_call { self.method(node, name) } else { select(node, name) }?;
            } else if self.lexer.accept("[") {
                node = match self.expression()? {
                    Node::Literal(Value::Text(name)) => select(node, &name)?,
                    index => Node::Call(Function::Index, vec![node, index]),
                };
                self.lexer.require("]")?;
            } else {
                return Ok(node);
            }
        }
    }

    fn primary(&mut self) -> Result<Node, Error> {
        if let Some(value) = self.lexer.literal()? {
            return Ok(Node::Literal(value));
        }
        match ["!", "-", "[", "{", "("].into_iter().find(|symbol| self.lexer.accept(symbol)) {
            Some("!") => Ok(Node::Call(Function::Not, vec![self.nested(Self::operand)?])),
            Some("-") => Ok(Node::Call(Function::Negate, vec![self.nested(Self::operand)?])),
            Some("[") => self.sequence("]", Self::expression).map(list),
            Some("{") => self.sequence("}", Self::entry).map(map),
            Some(_) => self.last_argument(),
            None => {
                let name = self.lexer.name("a value")?;
                if self.lexer.accept("(") { self.function(name) } else { self.variable(name) }
            }
        }
    }

    fn last_argument(&mut self) -> Result<Node, Error> {
        let node = self.expression()?;
        self.lexer.require(")")?;
        Ok(node)
    }

    fn sequence<T>(
        &mut self,
        end: &'static str,
        rule: fn(&mut Self) -> Result<T, Error>,
    ) -> Result<Vec<T>, Error> {
        let mut parts = Vec::new();
        while !self.lexer.accept(end) {
            parts.push(rule(self)?);
            if !self.lexer.accept(",") {
                self.lexer.require(end)?;
                break;
            }
        }
        Ok(parts)
    }

    fn entry(&mut self) -> Result<(Node, Node), Error> {
        let key = self.expression()?;
        self.lexer.require(":")?;
        Ok((key, self.expression()?))
    }

    fn variable(&self, name: &str) -> Result<Node, Error> {
        if let Some(number) = self.items.iter().rposition(|item| *item == name) {
            return Ok(Node::Item(number));
        }
        match variables::fields_of(name, self.has_user_input) {
            Some(fields) => Ok(Node::Variable(fields)),
            None if name == "scopes" => Ok(Node::Field(Field::Scopes)),
            None => Err(Error::Variable(name.into())),
        }
    }

    fn function(&mut self, name: &str) -> Result<Node, Error> {
        let unknown = || Error::Function(name.into());
        if name != "has" {
            let function = Function::global(name).ok_or_else(unknown)?;
            return Ok(Node::Call(function, vec![self.last_argument()?]));
        }
        match self.last_argument()? {
            Node::Select(operand, key) => Ok(Node::Has(operand, key)),
            Node::Field(field) => Ok(Node::HasField(field)),
            _ => Err(unknown()),
        }
    }

    fn method(&mut self, receiver: Node, name: &str) -> Result<Node, Error> {
        let unknown = || Error::Function(name.into());
        let kind = match name {
            "all" => LoopKind::All,
            "exists" => LoopKind::Exists,
            "exists_one" | "existsOne" => LoopKind::ExistsOne,
            "filter" => LoopKind::Filter,
            "map" => LoopKind::Map,
            _ => {
                let mut arguments = self.sequence(")", Self::expression)?;
                let function = Function::method(name, arguments.len()).ok_or_else(unknown)?;
                arguments.insert(0, receiver);
                return Ok(Node::Call(function, arguments));
            }
        };
        self.items.push(self.lexer.name("a name")?);
        self.lexer.require(",")?;
        let mut arguments = self.sequence(")", Self::expression)?;
        self.items.pop();
        if !matches!((kind, arguments.len()), (_, 1) | (LoopKind::Map, 2)) {
            return Err(unknown());
        }
        let transform = arguments.pop_if(|_| kind == LoopKind::Map);
        let condition = arguments.pop();
        Ok(Node::Loop(Box::new(Loop { kind, range: receiver, condition, transform })))
    }
}

fn select(operand: Node, name: &str) -> Result<Node, Error> {
    let Node::Variable(fields) = operand else {
        return Ok(Node::Select(Box::new(operand), name.into()));
    };
    let is_user = || fields.iter().any(|(_, field)| *field == Field::UserId);
    match fields.iter().find(|(known, _)| *known == name) {
        Some((_, field)) => Ok(Node::Field(*field)),
        None if name == "metadata" && is_user() => Err(Error::UserInput),
        None => Err(Error::Field(name.into())),
    }
}

/// A list or map of literals is a literal, so that a loop does not build it again for each item.
fn list(items: Vec<Node>) -> Node {
    let literals = items.iter().map(|item| match item {
        Node::Literal(value) => Some(value.clone()),
        _ => None,
    });
    let literal = literals.collect::<Option<_>>().map(Value::List);
    literal.map_or(Node::List(items), Node::Literal)
}

fn map(entries: Vec<(Node, Node)>) -> Node {
    let literals = entries.iter().map(|entry| match entry {
        (Node::Literal(Value::Text(key)), Node::Literal(item)) => Some((key.clone(), item.clone())),
        _ => None,
    });
    let literal = literals.collect::<Option<_>>().and_then(|all| Value::map(all).ok());
    literal.map_or(Node::Map(entries), Node::Literal)
}
