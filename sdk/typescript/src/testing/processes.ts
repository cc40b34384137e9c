import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

const START_TIMEOUT = 120_000;

/** A child process that ends when its standard input closes. It therefore ends with the tests, even after a crash. */
export class AttachedProcess {
  /** Standard output so far. */
  output = '';
  #errors = '';
  #hasEnded = false;
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #ended: Promise<unknown>;

  constructor(program: string, args: string[], env: Record<string, string | undefined>) {
    const child = (this.#child = spawn(program, args, { env, detached: true }));
    child.stdout.on('data', (text) => (this.output += text));
    child.stderr.on('data', (text) => (this.#errors += text));
    child.on('error', ({ message }) => (this.#errors += `${message}. Is it installed, and in PATH?`));
    this.#ended = new Promise((resolve) => child.on('close', resolve)).then(() => (this.#hasEnded = true));
    for (const handle of this.#handles()) handle.unref();
  }

  /** Runs a shell command, and shows its errors. A watcher ends the process group, and so all its children. */
  static shell(command: string, env: Record<string, string | undefined>): AttachedProcess {
    const script = 'exec 3<&0; (read -r _ <&3; kill -KILL 0) & sh -c "$0" </dev/null';
    const shell = new AttachedProcess('sh', ['-c', script, command], env);
    shell.#child.stderr.on('data', (text) => process.stderr.write(text));
    return shell;
  }

  /** Waits until the process is ready. If it ends or hangs, the error contains its own errors. */
  async waitUntil(name: string, isReady: () => boolean | Promise<boolean>): Promise<void> {
    const deadline = performance.now() + START_TIMEOUT;
    while (!(await isReady())) {
      if (this.#hasEnded || performance.now() > deadline) throw new Error(`${name} did not start: ${this.#errors}`);
      await sleep(25);
    }
  }

  /** Ends the process, and waits for that. */
  async stop(): Promise<void> {
    for (const handle of this.#handles()) handle.ref();
    this.#child.stdin.destroy();
    await this.#ended;
  }

  #handles() {
    const { stdin, stdout, stderr } = this.#child;
    return [this.#child, ...([stdin, stdout, stderr] as Socket[])];
  }
}

/** Returns a port at which nothing listens now. */
export async function freePort(): Promise<number> {
  const server = createServer().listen(0);
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}

/** True if a port of this machine accepts connections. */
export async function isListening(port: number): Promise<boolean> {
  const socket = connect(port, 'localhost');
  const [{ status }] = await Promise.allSettled([once(socket, 'connect')]);
  socket.destroy();
  return status === 'fulfilled';
}
