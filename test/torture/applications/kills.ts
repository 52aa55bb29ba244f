/** Kills a process at a step of a rollout, or takes a node away, and checks what is left of the application. */
import { setTimeout as pause } from 'node:timers/promises'
import { draw, type RandomSource } from '@hivemind/base'
import { type AppStatus, DEPLOYER } from '@hivemind/contracts'
import { sendSignal } from '@hivemind/system'
import { get } from '../../rig/clients/load.ts'
import { APP, migrationsAt, type Shop, WEB } from '../../rig/fixtures/shop.ts'
import { type RunningCommand, type Site, startCommand, until } from '../../rig/index.ts'
import { appStatus, balancersOf, bringBack, containersOf, HOSTS, loseNode } from '../../rig/steps/applications.ts'
import type { Cycle } from '../fault.ts'

const VICTIMS = ['holder', 'leader', 'hypervisor', 'client'] as const
const REPLICAS = 3
const CONTAINERS = 4
const DELAY_MS = 300
const SETTLED_MS = 120_000
const REPLACED_MS_MAX = 30_000

const statesOf = ({ replicas }: AppStatus, service: string, old: readonly string[]): readonly string[] =>
  replicas.filter(one => one.service === service && !old.includes(one.name)).map(({ state }) => state)

/** With 4 victims and 7 steps, 28 rollouts have each pair. */
const STEPS: Readonly<Record<string, (status: AppStatus, old: readonly string[]) => boolean>> = {
  'the order': () => true,
  'the start of the job': (status, old) => statesOf(status, 'migrate', old).length > 0,
  'the end of the job': (status, old) => statesOf(status, 'migrate', old).includes('finished'),
  'the start of replicas': (status, old) => statesOf(status, 'web', old).length > 0,
  'the first good replica': (status, old) => statesOf(status, 'web', old).some(state => /ready|serving/.test(state)),
  'the switch of traffic': (status, old) => statesOf(status, 'web', old).includes('serving'),
  'the end of old replicas': ({ serving, wanted }) => serving === wanted
}

export class Kills {
  readonly #site: Site
  readonly #shop: Shop
  readonly #chance: RandomSource
  #migrations: readonly string[] = []

  constructor(site: Site, shop: Shop, chance: RandomSource) {
    this.#site = site
    this.#shop = shop
    this.#chance = chance
  }

  async duringRollout(nth: number): Promise<Cycle> {
    const site = this.#site
    const version = `kill-${nth}`
    const victim = VICTIMS[nth % VICTIMS.length] ?? 'client'
    const [step = '', isReached = () => true] = Object.entries(STEPS)[nth % Object.keys(STEPS).length] ?? []
    const before = await appStatus(site, APP)
    const words = ['apply', '-f', this.#shop.write(version), '--builder', 'buildah', '--data-dir', site.living.dataDir]
    const client = startCommand(words, 'pipe', site.commandEnv)
    await until(step, async () => {
      const status = await appStatus(site, APP)
      const old = before.replicas.map(({ name }) => name)
      return status.wanted > before.wanted && (status.state === 'settled' || isReached(status, old))
    })
    await pause(draw(this.#chance, DELAY_MS))
    const killed = await this.#kill(victim, client)
    await client.ended
    const { serving, wanted, releases } = await this.#settled()
    const code = client.child.exitCode
    const errors = [
      ...(wanted === before.wanted + 1 ? [] : [`${wanted - before.wanted} releases were ordered`]),
      ...(victim === 'client' || code === (serving === wanted ? 0 : 1)
        ? []
        : [`apply: exit ${code}\n${client.written()}`]),
      ...(await this.#check(serving === wanted ? version : null))
    ]
    const outcome = serving === wanted ? 'serves' : `was rolled back: ${releases[0]?.reason}`
    return { summary: `${version}: ${killed} killed at ${step}; the release ${outcome}`, errors }
  }

  async #kill(victim: (typeof VICTIMS)[number], client: RunningCommand): Promise<string> {
    const site = this.#site
    if (victim === 'client') {
      client.child.kill('SIGKILL')
      return 'the client'
    }
    const { name, client: api } =
      victim === 'hypervisor'
        ? site.node(HOSTS[draw(this.#chance, HOSTS.length)] ?? 'a')
        : victim === 'leader'
          ? await site.leader()
          : await this.#site.holder(DEPLOYER)
    const role = victim === 'holder' ? DEPLOYER : 'hypervisor'
    const pid = (await api.call('role-show', { params: { name: role } })).item.here?.pid ?? 0
    if (victim !== 'leader' && pid > 1 && draw(this.#chance, 2) === 0) {
      sendSignal(pid, 'SIGKILL')
      return `the role ${role} on ${name}`
    }
    await site.node(name).kill()
    await pause(draw(this.#chance, 8_000))
    await site.node(name).start()
    return `the agent of the ${victim} ${name}`
  }

  async #settled(): Promise<AppStatus> {
    return await until(
      'the end of the rollout',
      async () => {
        const status = await appStatus(this.#site, APP)
        return status.state === 'settled' && status
      },
      SETTLED_MS
    )
  }

  /** @param version - that must serve; null for any earlier one */
  async #check(version: string | null): Promise<readonly string[]> {
    let errors: readonly string[] = []
    await until(
      'a clean state',
      async () => {
        errors = await this.#findErrors(version).catch((error: Error) => [error.message])
        return errors.length === 0
      },
      SETTLED_MS
    ).catch(() => {})
    return errors
  }

  async #findErrors(version: string | null): Promise<readonly string[]> {
    const site = this.#site
    const { replicas, releases } = await appStatus(site, APP)
    const web = replicas.filter(({ service, name }) => service === 'web' && name !== releases[0]?.replica)
    const answers = await Promise.all(balancersOf(site).map(async address => (await get(address, WEB)).body))
    const migrations = await migrationsAt(site.network.ip(site.living.name))
    const containers = containersOf(site).length
    const errors = Object.entries({
      [`replicas: ${JSON.stringify(web)}`]:
        web.length === REPLICAS &&
        web.every(({ state }) => state === 'serving') &&
        new Set(web.map(({ revision }) => revision)).size === 1,
      [`${containers} containers run`]: containers === CONTAINERS,
      [`the answers are ${answers.join(', ')}`]: answers.every(answer => answer === (version ?? answers[0])),
      [`a migration has run twice: ${migrations.join()}`]: new Set(migrations).size === migrations.length,
      'the migration has not run': version === null || migrations.includes(version),
      'the volume has lost data': this.#migrations.every((one, at) => migrations[at] === one)
    }).flatMap(([error, isGood]) => (isGood ? [] : [error]))
    if (errors.length === 0) this.#migrations = migrations
    return errors
  }

  /** A node without the volume loses its power, and comes back when its replicas serve elsewhere. */
  async loseNode(): Promise<Cycle> {
    const site = this.#site
    const { replicas } = await appStatus(site, APP)
    const kept = replicas.find(({ service }) => service === 'db')?.node
    const lost = replicas.find(({ service, node }) => service === 'web' && node !== kept)?.node ?? ''
    const startedMs = performance.now()
    await loseNode(site, lost)
    await until(
      'replicas elsewhere',
      async () =>
        (await appStatus(site, APP)).replicas.filter(
          one => one.service === 'web' && one.state === 'serving' && one.node !== lost
        ).length === REPLICAS
    )
    const ms = performance.now() - startedMs
    await bringBack(site, lost)
    return {
      summary: `node ${lost} lost: its replicas serve elsewhere after ${(ms / 1_000).toFixed(1)} s`,
      errors: [
        ...(ms <= REPLACED_MS_MAX ? [] : [`that is more than ${REPLACED_MS_MAX / 1_000} s`]),
        ...(await this.#check(null))
      ]
    }
  }
}
