import type { Operations } from './generated/operations.gen.js';

/** Method and path of an operation, such as `GET /users/{userId}`. */
export type Operation = keyof Operations;

/** Path parameters, query and body of an operation. */
export type Input<O extends Operation> = Pick<Operations[O]['input'], 'path' | 'query' | 'body'>;
export type Query<O extends Operation> = NonNullable<Operations[O]['input']['query']>;
export type Body<O extends Operation> = NonNullable<Operations[O]['input']['body']>;

/** Result of an operation: `data` of the response, or the whole response if it has another form. */
export type Output<O extends Operation> = Unwrapped<Operations[O]['output']>;
type Unwrapped<R> = R extends { success: boolean } ? (R extends { data: infer Data } ? Data : void) : R;

/** Query of a URL for the browser. Its parameters have names such as `redirect_uri`, which is `redirectUri` here. */
export type UrlQuery<O extends Operation> = { [K in keyof Query<O> as CamelCase<K>]: Query<O>[K] };
type CamelCase<K> = K extends `${infer First}_${infer Rest}` ? `${First}${Capitalize<CamelCase<Rest>>}` : K;

/** Inserts the path parameters, by their names or in their order, into the path of an operation, and appends the query. */
export function pathOf(operation: string, path: object = {}, query: object = {}): string {
  const values = new Map<string, unknown>(Object.entries(path));
  let index = 0;
  const fill = (_: string, name: string) => segment(values.get(Array.isArray(path) ? String(index++) : name));
  const filled = operation.replace(/^\w+ /, '').replace(/{(\w+)}/g, fill);
  const given = Object.entries(query).filter(([, value]) => value != null);
  return given.length ? `${filled}?${new URLSearchParams(given)}` : filled;
}

/** Encodes a value as one segment of a path. Values that would change the path are rejected. */
function segment(value: unknown): string {
  const text = String(value ?? '');
  if (['', '.', '..'].includes(text)) throw new TypeError(`Not an id: ${JSON.stringify(value)}`);
  return encodeURIComponent(text);
}
