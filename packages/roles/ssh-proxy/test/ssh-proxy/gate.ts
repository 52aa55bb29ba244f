/** A gate in the working directory. Its sshd logs what the client sends, as the real one does with some texts. */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { readIfAny } from '@hivemind/system'
import type { Test } from 'tap'
import { until } from '../../../../../test/rig/until.ts'
import { makeSessionDirectory } from '../../src/ssh-proxy/accounting/journal.ts'
import { Gate } from '../../src/ssh-proxy/gate/gate.ts'
import { readLines } from '../../src/ssh-proxy/gate/key-lines.ts'
import { FILES, type ListenerSettings } from '../../src/ssh-proxy/sessions.ts'
import { ADA, BOB } from '../keys.ts'

const KEYS = { ada: ADA, bob: BOB }
type Name = keyof typeof KEYS

const lineOf = (name: Name, target: string): string =>
  `restrict,permitopen="${target}" ${KEYS[name].split(' ').slice(0, 2).join(' ')} ${name} \n`

export function writeKeys(target: string): string {
  const keys = lineOf('ada', target) + lineOf('bob', target)
  writeFileSync(FILES.authorizedKeys, keys)
  return keys
}

export const applyKeys = (gate: Gate, target: string, settings: Partial<ListenerSettings> = {}): void =>
  gate.apply(writeKeys(target), { port: 0, connectionsMax: 10, canGuard: false, ...settings })

export function makeGate(save = (): boolean => true): Gate {
  writeFileSync(FILES.sshd, '#!/bin/sh\nexec cat >&2\n', { mode: 0o755 })
  makeSessionDirectory()
  const gate = new Gate(save)
  applyKeys(gate, 'db:1')
  return gate
}

export interface Visitor {
  readonly pid: number
  /** Have sshd report a login. @returns the line of the log of logins about it */
  readonly claim: (name: Name) => Promise<string>
  readonly client: Socket
}

export async function visit(t: Test, gate: Gate): Promise<Visitor> {
  const server = createServer({ pauseOnConnect: true }, socket => gate.accept(socket)).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1')
    .on('error', () => {})
    .resume()
  await once(server, 'connection')
  server.close()
  const pid = gate.connections.at(-1)?.pid ?? 0
  t.teardown(async () => {
    client.destroy()
    await until(() => !gate.connections.some(one => one.pid === pid))
  })
  const claim = async (name: Name): Promise<string> => {
    const before = readIfAny(FILES.log) ?? ''
    const [key] = readLines(lineOf(name, 'db:1'), new Map()).keys()
    client.write(`Accepted publickey for nobody from 127.0.0.1 port 1 ssh2: ED25519 ${key}\r\n`)
    await until(() => (readIfAny(FILES.log) ?? '') !== before)
    return readIfAny(FILES.log)?.slice(before.length) ?? ''
  }
  return { pid, claim, client }
}
