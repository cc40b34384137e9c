import type { Input, Operation, Output } from '../api.js';
import type { JanuaClient } from '../client.js';
import { type ItemsKey, list, type Position } from '../list.js';
import type { CallOptions } from '../transport.js';

/** One value for each parameter in the path of an operation. */
type PathValues<O> = O extends `${string}}${infer Rest}` ? [string | number, ...PathValues<Rest>] : [];

/** The input of an operation. Its path parameters may be a list, which keeps their names out of the bundle. */
type ShortInput<O extends Operation> = Input<O> | (Omit<Input<O>, 'path'> & { path: PathValues<O> });

/** A group of operations. */
export abstract class Resource {
  declare protected readonly client: JanuaClient;

  constructor(client: JanuaClient) {
    this.client = client;
  }

  protected request<O extends Operation>(operation: O, input: ShortInput<O>, options?: CallOptions) {
    return this.client.request(operation, input as Input<O>, options);
  }

  /** Requests a list whose items are in the member `key`. */
  protected items<O extends Operation, K extends ItemsKey<Output<O>>>(
    operation: O,
    key: K,
    input: ShortInput<O>,
    options?: CallOptions,
  ) {
    const query = input.query as Position | undefined;
    const load = (position: Position) =>
      this.request(operation, { ...input, query: { ...query, ...position } } as Input<O>, options);
    return list(load, key, query?.offset ?? 0);
  }
}
