import { JanuaError } from './errors.js';
import { Deadline, sleep } from './timing.js';

/** The server sends a comment every 15 seconds. After a longer time without data, the connection is lost. */
const MAX_SILENCE = 40_000;

/** Delay before a stream connects again. */
const RECONNECT_DELAY = 1_000;

/** Reads server-sent events without end. It connects again after an interruption, and throws if the server rejects it. */
export async function* readMessages(
  open: (signal: AbortSignal) => Promise<ReadableStream<BufferSource>>,
  signal?: AbortSignal,
): AsyncGenerator<{ id?: string; data?: string }, never> {
  for (;;) {
    const deadline = new Deadline(MAX_SILENCE, signal);
    try {
      let message = {};
      for await (const line of readLines(await open(deadline.signal))) {
        deadline.restart();
        const [, name, value] = line.match(/^(id|data): (.*)/) ?? [];
        if (name) message = { ...message, [name]: value };
        if (line) continue;
        yield message;
        message = {};
      }
    } catch (error) {
      signal?.throwIfAborted();
      const isPermanent = error instanceof JanuaError && error.code !== 'connection_failed' && error.status < 500;
      if (isPermanent) throw error;
    } finally {
      deadline.clear();
    }
    await sleep(RECONNECT_DELAY, signal);
  }
}

/** Reads the lines of a response. */
export async function* readLines(body: ReadableStream<BufferSource>): AsyncGenerator<string> {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let text = '';
  try {
    for (;;) {
      const { done, value } = await reader.read();
      if (done) break;
      const lines = (text + value).split('\n');
      text = lines.pop()!;
      yield* lines;
    }
    if (text) yield text;
  } finally {
    // The caller can leave the loop before the end of the response.
    await reader.cancel().catch(() => {});
  }
}
