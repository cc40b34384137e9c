/** A map with a maximum size. It drops the entry that was written longest ago. */
export class BoundedCache<T> extends Map<string, T> {
  readonly #maxSize: number;

  constructor(maxSize: number) {
    super();
    this.#maxSize = maxSize;
  }

  override set(key: string, value: T): this {
    this.delete(key);
    if (this.size >= this.#maxSize) this.delete(this.keys().next().value!);
    return super.set(key, value);
  }
}
