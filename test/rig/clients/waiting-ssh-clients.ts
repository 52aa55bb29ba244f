/** Real ssh clients that stay at the question whether to trust the host key, and what a proxy keeps for them. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { processIds, statOf } from '@hivemind/system'
import type { Test } from 'tap'
import type { ListenerState } from '../../../packages/roles/ssh-proxy/src/ssh-proxy/sessions.ts'
import { runSystem } from '../index.ts'
import { until } from '../until.ts'
import { Client } from './ssh-clients.ts'

const ASK = ['-o', 'StrictHostKeyChecking=ask', '-o', 'BatchMode=no']

export class WaitingClients {
  readonly #stateFile: string
  readonly #askpass: string
  readonly #port: number
  readonly #clients: Client[] = []
  readonly #addresses = new Set<string>()
  /** The process groups of their sessions on the proxy. */
  readonly #groups = new Set<number>()

  /** @param dataDir - of the proxy's node, which listens on 127.0.0.1 */
  constructor(t: Test, dataDir: string, port: number) {
    this.#stateFile = join(dataDir, 'roles', 'ssh-proxy', 'connections.json')
    this.#askpass = join(dataDir, '..', 'askpass')
    this.#port = port
    // ssh waits for this program's answer, which ends with the input of ssh.
    writeFileSync(this.#askpass, '#!/bin/sh\necho "$1" >&2\nexec cat\n', { mode: 0o755 })
    t.teardown(async () => {
      for (const { child } of this.#clients) child.stdin?.end()
      await Promise.all(this.#clients.map(({ ended }) => ended))
    })
  }

  /** Resolves when each of them has been asked. */
  async add(count: number, from: string): Promise<void> {
    this.#addresses.add(from)
    for (let added = 0; added < count; added++) {
      const client = new Client(
        [...ASK, '-b', from, '-p', String(this.#port), '-N', 'nobody@127.0.0.1'],
        ['env', `SSH_ASKPASS=${this.#askpass}`, 'SSH_ASKPASS_REQUIRE=force']
      )
      this.#clients.push(client)
      await until('the question', () => client.errors.includes('continue connecting') || client.child.exitCode !== null)
      if (client.child.exitCode !== null) throw new Error(`ssh has ended: ${client.errors}`)
      const { connections }: ListenerState = JSON.parse(readFileSync(this.#stateFile, 'utf8'))
      for (const connection of connections) if (connection.from === from) this.#groups.add(connection.pid)
    }
  }

  /** The processes and the open connections that the proxy has for them. */
  leftovers(): readonly string[] {
    const processes = processIds().filter(pid => this.#groups.has(statOf(pid)?.group ?? -1))
    const sockets = runSystem('ss', '-tnH', 'state', 'established', 'sport', '=', `:${this.#port}`).split('\n')
    return [
      ...processes.map(pid => `process ${pid}`),
      ...sockets.filter(line => [...this.#addresses].some(address => line.includes(` ${address}:`)))
    ]
  }
}
