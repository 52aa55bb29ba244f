/**
 * The fault `history`: guests are defined, moved, installed and written to, and then the log forgets that: by a
 * restore, a recovery, the removal of a node, or because all of it is lost. Every guest must come back with its data.
 *
 * Uses agents, network namespaces, QEMU and runc.
 */
import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { draw, type RandomSource } from '@hivemind/base'
import { dockerArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { newLedger } from '../rig/clients/writers.ts'
import { isAlive, type Site, until } from '../rig/index.ts'
import {
  askGuest,
  awaitAnswer,
  guestOf,
  guestSite,
  guestsUnavailable,
  HOSTS,
  startGuestHosts
} from '../rig/steps/guests.ts'
import type { Cycle, Fault } from './fault.ts'

const DISASTERS = ['lose', 'rejoin', 'restore', 'recover'] as const
const CONTAINERS_MAX = 4
const SETTLED_MS = 300_000
/** Answers like the demo guest. */
const COUNTER = `#!/bin/busybox sh
/bin/busybox touch /writes
[ "$REQUEST_METHOD" = POST ] && echo >> /writes
printf 'Content-Type: application/json\\r\\n\\r\\n{"writes":%s}' $(/bin/busybox wc -l < /writes)
`

export const history: Fault = {
  name: 'history',
  unavailable: guestsUnavailable,
  cyclesMax: 200,
  async start(cleanup, chance) {
    const site = guestSite({ cleanup })
    await startGuestHosts(site)
    const trial = new HistoryTrial(site, chance)
    await trial.start()
    return {
      ledger: newLedger(),
      cycle: async nth => await trial.cycle(nth),
      stop: async () => {
        await site.a.try('vm stop * --wait 30s')
        await site.stop()
      }
    }
  }
}

class HistoryTrial {
  readonly #site: Site
  readonly #chance: RandomSource
  /** What each guest has written since its last installation. */
  readonly #writes = new Map<string, number>()
  readonly #addresses = new Map<string, string>()

  constructor(site: Site, chance: RandomSource) {
    this.#site = site
    this.#chance = chance
  }

  async start(): Promise<void> {
    const image = this.#site.path('counter.tar')
    writeFileSync(
      image,
      dockerArchive({ Cmd: ['/bin/busybox', 'httpd', '-f', '-p', '80', '-h', '/srv'] }, [
        [
          { type: 'file', name: 'bin/busybox', text: readFileSync('/bin/busybox') },
          { type: 'file', name: 'srv/cgi-bin/index.cgi', text: COUNTER }
        ]
      ])
    )
    await this.#run('a', `image import counter ${image}`)
    await this.#add('web', '--image demo --memory 96M --disk 64M')
    await this.#add('box-0', '--driver container --image counter --memory 64M')
  }

  async cycle(nth: number): Promise<Cycle> {
    const site = this.#site
    const disaster = DISASTERS[nth % DISASTERS.length] ?? 'restore'
    const backup = site.path(`${nth}.hivebak`)
    if (disaster === 'restore') await this.#run('a', `backup save ${backup}`)
    if (disaster === 'recover') await site.c.kill() // Its log stays behind.
    const changes = await this.#change(nth)
    if (disaster === 'rejoin') await this.#rejoin(HOSTS[1 + draw(this.#chance, 2)] ?? 'b')
    else await this.#replaceLog(disaster, backup)
    const adopted = await this.#adopt()
    const errors = (await Promise.all([...this.#writes.keys()].map(async name => await this.#write(name)))).flat()
    return { summary: `${changes.join(', ')}; ${disaster}; adopted ${adopted.join(', ') || 'none'}`, errors }
  }

  async #run(node: string, line: string): Promise<string> {
    return await this.#site.node(node).run(line)
  }

  /** A role may be on its way to another node. */
  async #repeat(line: string): Promise<string> {
    return await until(line, async () => (await this.#run('a', line)) || 'done', SETTLED_MS)
  }

  async #add(name: string, options: string): Promise<void> {
    await this.#repeat(`vm define ${name} ${options} --network lan --hint a`)
    await this.#repeat(`vm start ${name}`)
    this.#writes.set(name, 0)
    this.#addresses.set(name, (await guestOf(this.#site, name)).address)
    await this.#write(name)
  }

  /** What the log will forget. */
  async #change(nth: number): Promise<readonly string[]> {
    const site = this.#site
    const living = HOSTS.filter(host => site.node(host).pid !== 0)
    const changes: string[] = []
    for (const name of [...this.#writes.keys()]) {
      const { node } = await until(`the state of ${name}`, async () => await guestOf(this.#site, name))
      const others = living.filter(host => host !== node)
      const orders = [
        `migrate ${name} --to ${others[draw(this.#chance, others.length)]}`,
        `provision ${name} --name ${name}`
      ]
      const order = [...orders, `shutdown ${name}`][draw(this.#chance, name === 'web' ? 6 : 4)]
      if (order === undefined || others.length === living.length) continue
      await this.#repeat(`vm ${order}`)
      if (order.startsWith('provision')) this.#writes.set(name, 0)
      if (!order.startsWith('shutdown')) await this.#write(name)
      changes.push(order.replace(/ --name.*/, ''))
    }
    if (this.#writes.size > CONTAINERS_MAX) return changes
    await this.#add(`box-${nth + 1}`, '--driver container --image counter --memory 64M')
    return [...changes, `define box-${nth + 1}`]
  }

  async #reset(node: string): Promise<void> {
    if (this.#site.node(node).pid !== 0) await this.#site.node(node).kill()
    await this.#run(node, 'agent reset --yes')
  }

  async #join(node: string, via: string): Promise<void> {
    const created = await until('a token', async () => await this.#run(via, 'join-token create --voter -o json'))
    const {
      item: { token }
    } = JSON.parse(created) as { readonly item: { readonly token: string } }
    await this.#site.join(node, via, ['--voter', '--token', token])
  }

  async #rejoin(node: string): Promise<void> {
    await this.#run('a', `cp remove ${node} --yes`)
    await this.#repeat(`node remove ${node} --yes --force --reason torture`)
    // It ends by itself, so there may be nothing to kill.
    const agent = this.#site.node(node)
    await until(`the end of ${node}`, async () => !isAlive(agent.pid))
    agent.pid = 0
    await this.#reset(node)
    await this.#join(node, 'a')
  }

  async #replaceLog(disaster: 'restore' | 'recover' | 'lose', backup: string): Promise<void> {
    const site = this.#site
    const first = disaster === 'recover' ? 'c' : 'a'
    const lost = HOSTS.filter(node => node !== 'c' || disaster !== 'recover')
    await Promise.all(lost.map(async node => await this.#reset(node)))
    const { dataDir, address } = site.node(first)
    if (disaster === 'restore') await this.#run('a', `backup restore ${backup} --name a --listen ${address}`)
    if (disaster === 'recover') {
      const plan = JSON.parse(await this.#run('c', `recover plan ${dataDir} -o json`)) as { item: { hash: string } }
      await this.#run('c', `recover apply ${dataDir} --plan ${plan.item.hash} --reason torture --yes`)
    }
    if (disaster === 'lose') await site.init('a')
    else await site.node(first).start()
    for (const node of HOSTS) if (node !== first) await this.#join(node, first)
    if (disaster !== 'restore') return
    // The recovery key is not at hand.
    const input = randomBytes(32).toString('hex')
    await site.a.run('secret set placement.transfer --roles hypervisor', { input })
  }

  /** As the manual says. @returns the guests that needed it */
  async #adopt(): Promise<readonly string[]> {
    await this.#repeat(`role enable hypervisor --on ${HOSTS.join()} --set reservedMiB=0`)
    const names = async (command: string): Promise<ReadonlyArray<Record<'name' | 'state', string>>> =>
      JSON.parse(await this.#run('a', `vm ${command} -o json`)).item
    const adopted: string[] = []
    await until(
      'all guests to have their nodes',
      async () => {
        const kept = await names('disks')
        if (kept.length > 0) await this.#run('a', 'vm adopt *')
        adopted.push(...kept.map(({ name }) => name))
        const settled = (await names('list')).filter(({ state }) => state === 'running' || state === 'stopped')
        return kept.length === 0 && settled.length === this.#writes.size
      },
      SETTLED_MS
    )
    await this.#repeat('vm start *')
    return adopted
  }

  /** Check what it has, and add to it. @returns violations */
  async #write(name: string): Promise<readonly string[]> {
    const address = this.#addresses.get(name) ?? ''
    const { writes } = JSON.parse(await awaitAnswer(this.#site, 'a', address, /"writes"/)) as {
      readonly writes: number
    }
    const expected = this.#writes.get(name)
    await askGuest(this.#site, 'a', address, 'x')
    this.#writes.set(name, (expected ?? 0) + 1)
    return writes === expected ? [] : [`${name} has ${writes} writes on its disk, expected ${expected}`]
  }
}
