/** A developer's machine, which reaches a cluster through the HTTPS port of its node a. Starts commands. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { mkdtempSync } from 'node:fs'
import { type CommandResult, expectOk, run } from '../commands.ts'
import type { Site } from '../site.ts'

export const HTTPS_PORT = 7443

export class Laptop {
  readonly env: { HOME: string; HIVEMIND_TOKEN: string }
  readonly #site: Site

  constructor(site: Site) {
    this.#site = site
    this.env = { HOME: mkdtempSync(site.path('laptop-')), HIVEMIND_TOKEN: '' }
  }

  /**
   * @param token - the name and the options of its new token
   * @param through - the address of a relay to the port
   */
  async signIn(token: readonly string[], through?: string): Promise<void> {
    const listen = `${this.#site.network.ip('a')}:${HTTPS_PORT}`
    const body = { on: true, listen }
    const {
      item: { pin }
    } = await this.#site.living.client.call('https-set', { body })
    this.env.HIVEMIND_TOKEN = (await this.#site.run('access-token create', ...token)).trim()
    expectOk(await this.run(['context', 'add', 'work', `https://${through ?? listen}/#${pin}`]))
  }

  async run(words: readonly string[], input = ''): Promise<CommandResult> {
    return await run(['--timeout', '60s', ...words], undefined, { env: this.env, input })
  }

  /** Nothing reads the output of this command yet. @param prefix - runs it on another host */
  start(words: readonly string[], prefix: readonly string[] = []): ChildProcessWithoutNullStreams {
    const line = [...prefix, process.execPath, this.#site.living.hivemind, '--timeout', '60s', ...words]
    return spawn('env', line, { env: { PATH: process.env['PATH'], ...this.env } })
  }
}
