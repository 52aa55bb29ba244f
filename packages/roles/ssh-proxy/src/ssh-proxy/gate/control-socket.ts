/**
 * The Unix socket on which the helper programs of a session ask the listener for a decision. A request is one line, in
 * which SESSION is the process group of the session:
 * - `login SESSION` comes from the PAM rule. The answer is the text of a refusal, or empty.
 * - `connect SESSION ADDRESS PORT` comes from the guard. The answer is `yes` or `no`.
 * - `node STATE` comes from the role (`node-state.ts`). The answer is `ok`.
 */
import { chmodSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { createInterface } from 'node:readline'
import { FILES } from '../sessions.ts'
import type { Target } from './targets.ts'

export interface RequestHandlers {
  /** @returns the refusal to show to a client that has proved its key, or null to allow the login */
  readonly login: (pid: number) => Promise<string | null>
  readonly connect: (pid: number, to: Target) => Promise<boolean>
  readonly node: { take(state: string): void }
}

export function serveRequests(handlers: RequestHandlers): void {
  rmSync(FILES.socket, { force: true })
  createServer(socket => {
    createInterface({ input: socket })
      .on('error', () => {})
      .once('line', line => {
        answer(line, handlers).then(
          text => socket.end(text),
          () => socket.destroy()
        )
      })
    socket.on('error', () => {})
  }).listen(FILES.socket, () => chmodSync(FILES.socket, 0o600))
}

async function answer(line: string, { login, connect, node }: RequestHandlers): Promise<string> {
  const [request, subject = '', host = '', port = ''] = line.split(' ')
  if (request === 'node') {
    node.take(subject)
    return 'ok\n'
  }
  if (request === 'login') return (await login(Number(subject))) ?? ''
  return (await connect(Number(subject), { host, port })) ? 'yes\n' : 'no\n'
}
