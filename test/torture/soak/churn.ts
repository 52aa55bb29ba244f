/** A workload for a soak in which replicas only come and go, so that a small leak for each of them adds up soon. */
import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { APP, Shop } from '../../rig/fixtures/shop.ts'
import { expectOk, type Site, until } from '../../rig/index.ts'
import { applyFile } from '../../rig/steps/applications.ts'
import type { Steps, Workload } from './workload.ts'

const AT_ONCE_MAX = 25

const COMPOSE = `name: ${APP}
services:
  web:
    build: image
    command: [sh, -c, "echo started; exec httpd -f -p 8000"]
    stop_signal: SIGKILL
    mem_limit: 32M
    storage_opt: { size: 64M }
`

export class Churn implements Workload {
  readonly nodes = 1
  readonly failures: string[] = []
  readonly #site: Site
  readonly #perRound: number
  #replicas = 0

  constructor(site: Site, replicasPerRound: number) {
    this.#site = site
    this.#perRound = replicasPerRound
  }

  get summary(): string {
    return `${this.#replicas} replicas`
  }

  async start(): Promise<void> {
    const { file } = new Shop(this.#site.directory)
    writeFileSync(file, COMPOSE)
    expectOk(await applyFile(this.#site, file, ['--yes']))
  }

  steps(): Steps {
    return {
      'the scaling': async () => {
        for (let left = this.#perRound; left > 0; left -= AT_ONCE_MAX) await this.#pass(Math.min(left, AT_ONCE_MAX))
      }
    }
  }

  /** One replica stays, so that the hypervisor never sleeps, which would end its process. */
  async #pass(count: number): Promise<void> {
    for (const wanted of [1 + count, 1]) await this.#site.run('app scale', APP, `web=${wanted}`, '--yes')
    const guests = join(this.#site.living.dataDir, 'roles/hypervisor/guests')
    await until('the removal of the replicas', () => readdirSync(guests).length === 1)
    this.#replicas += count
  }
}
