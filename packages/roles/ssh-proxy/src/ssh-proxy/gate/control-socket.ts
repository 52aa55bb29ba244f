/**
 * The unix socket on which the programs of a session ask the listener, with one line: its PAM rule at the login
 * (`login SESSION`), and its guard (`connect SESSION ADDRESS PORT`). SESSION is their process group.
 */
import { chmodSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { createInterface } from 'node:readline'
import { FILES } from '../sessions.ts'
import type { Target } from './targets.ts'

export interface RequestHandlers {
  /** @returns what to tell a client who has proved that he has a key; null to let him in */
  readonly login: (pid: number) => string | null
  readonly connect: (pid: number, to: Target) => Promise<boolean>
}

export function serveRequests (handlers: RequestHandlers): void {
  rmSync(FILES.socket, { force: true })
  createServer(socket => {
    createInterface({ input: socket }).on('error', () => {}).once('line', line => {
      answer(line, handlers).then(text => socket.end(text), () => socket.destroy())
    })
    socket.on('error', () => {})
  }).listen(FILES.socket, () => chmodSync(FILES.socket, 0o600))
}

async function answer (line: string, { login, connect }: RequestHandlers): Promise<string> {
  const [request, pid, host = '', port = ''] = line.split(' ')
  if (request === 'login') return login(Number(pid)) ?? ''
  return await connect(Number(pid), { host, port }) ? 'yes\n' : 'no\n'
}
