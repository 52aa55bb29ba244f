/** Types the commands of a mixed run, each of them once, and records what they promised and what followed. */
import { globSync } from 'node:fs'
import { dirname } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { type AppStatus, DEPLOYER } from '@hivemind/contracts'
import { until } from '../../rig/until.ts'
import type { Clients } from './clients.ts'
import type { Faults } from './faults.ts'
import { type Effect, entriesOf, type Facts, isDisturbed } from './history.ts'
import type { Journal } from './journal.ts'
import { Repository } from './repository.ts'
import { addMachine, invite, type MachineSite, outsideOf, writeRelease, writeRole } from './site.ts'
import { type CommandName, NODES, parseSteps, SETTINGS } from './steps.ts'
import { APP, commandOf, ROLE, VOLUME, variableOf } from './workload.ts'

export const FIRST_VERSION = '1.0.0'
/** After this time the operator presses Ctrl-C. A command may rightly wait for the end of a fault. */
const PATIENCE_SECONDS = { usual: 180, duringFault: 90 }
const READ_MS = 30_000
/** A service stays at scale 0 until each of its clients has tried it. */
const PAUSE_MS = 3_000

const lasting = (fact: string, becomes: string): Effect => ({ fact, becomes, lasts: true })

export class Operator {
  readonly #site: MachineSite
  readonly #clients: Clients
  readonly #faults: Faults
  readonly #journal: Journal
  readonly #repository: Repository
  /** The releases that have served, the newest last. */
  readonly #releases = [{ number: '1', version: FIRST_VERSION }]
  readonly #drained = new Set<string>()
  #versions = 0
  #commands = 0
  #isObserving = true
  /** A write that is newer than all backups, so that a restore must take it away. */
  #marker = 0

  constructor(site: MachineSite, clients: Clients, faults: Faults, journal: Journal) {
    this.#site = site
    this.#clients = clients
    this.#faults = faults
    this.#journal = journal
    this.#repository = new Repository(site.path('repository'))
  }

  /** The nodes without a fault take turns. */
  get #node(): string {
    const nodes = this.#faults.sparedNodes
    return nodes[this.#commands % nodes.length] ?? NODES[0]
  }

  /** The node that a step means. */
  async resolve(word: string): Promise<string> {
    if (word === 'holder') return this.#clients.readActs().node
    if (word === 'db') return await until('a database', () => this.#nodesOf('db')[0])
    if (word !== 'leader') return word
    return await until('a leader', async () => (await this.#site.node(this.#node).client.status()).leader?.name)
  }

  async perform(name: CommandName, operand = ''): Promise<unknown> {
    switch (name) {
      case 'apply': {
        const version = `1.0.${++this.#versions}`
        return await this.#release(['apply', '--yes', '-f', writeRelease(this.#site, operand, version)], version)
      }
      case 'rollback': {
        const { number = '1', version = FIRST_VERSION } = this.#releases.at(-2) ?? {}
        return await this.#release(['app', 'rollback', APP, number], version)
      }
      case 'scale':
        return await this.type(
          ['app', 'scale', APP, `web=${operand}`],
          [lasting('the scale', operand), { fact: 'the lack of replicas', becomes: '0' }]
        )
      case 'restart':
        return await this.type(['app', 'restart', APP, operand])
      case 'variable': {
        const file = this.#site.write('variables', `${variableOf(operand)}=value-${++this.#versions}\n`)
        return await this.type(['app', 'env', 'set', APP, '--file', file])
      }
      case 'configure':
        return await this.type(['role', 'update', operand, '--set', `${SETTINGS[operand]}=${1_000 + ++this.#versions}`])
      case 'pause':
        return await this.#unobserved(() => this.#pause(operand))
      case 'during':
        return await this.#unobserved(() => this.#overlap(operand))
      case 'restart-agent':
        return await this.#unobserved(async () => this.#restartAgent(await this.resolve(operand)))
      case 'backup':
        return await this.type(['app', 'backup', APP], [{ fact: 'the list of snapshots' }])
      case 'restore':
        return await this.#restore()
      case 'salvage':
        return await this.#restore('--salvage')
      case 'migrate':
        return await this.#migrate()
      case 'fetch': {
        const to = dirname(this.#site.write(`fetched/${this.#commands}/.keep`, ''))
        return await this.type(
          ['app', 'restore', APP, '--volume', 'data', '--path', 'orders', '--to', to],
          [{ fact: 'the number of fetched files' }]
        )
      }
      case 'damage':
        this.#repository.damage()
        return await this.type(['backup', 'verify', '--read-back'], [{ fact: 'the repository', becomes: 'whole' }])
      case 'promote':
        return await this.type(['volume', 'promote', VOLUME, '--yes'], [{ fact: 'the node of db' }])
      case 'drain':
        return await this.#drain(await this.resolve(operand))
      case 'undrain':
        return await this.#undrain()
      case 'replace':
        return await this.#replace(await this.resolve(operand))
      case 'update-role': {
        const version = `1.0.${++this.#versions}`
        return await this.type(['role', 'update', ROLE, writeRole(this.#site, version)], [lasting('the role', version)])
      }
    }
  }

  /** @returns its output, or null if it has failed */
  async type(words: readonly string[], effects: readonly Effect[] = [], on?: string): Promise<string | null> {
    this.#commands++
    const before = await this.observe()
    const node = on ?? this.#node
    const startMs = Date.now()
    const patience = PATIENCE_SECONDS[this.#faults.areActive ? 'duringFault' : 'usual']
    const { code, stdout, stderr } = await this.#site.node(node).type(words, patience)
    const endMs = Date.now()
    if (!isDisturbed(this.#journal.history)) this.#clients.tryNow()
    const after = await this.observe()
    this.#journal.record(
      {
        type: 'command',
        line: `${words.join(' ')} # on ${node}`,
        startMs,
        code,
        output: stdout + stderr,
        effects,
        ...(before && after && { facts: { before, after } })
      },
      endMs
    )
    return code === 0 ? stdout : null
  }

  /** Pages are requested once, because the next request must see a change. @returns null if a fault interferes */
  async observe(): Promise<Facts | null> {
    if (!this.#isObserving || isDisturbed(this.#journal.history)) return null
    const pages = await Promise.all(NODES.map(node => this.#clients.page(node).catch(error => `${error} at ${node}`)))
    const running = this.#nodesOf('web').length
    const facts: Record<string, string> = {
      'the release': [...new Set(pages)].join(),
      'the role': this.#clients.readActs().version,
      'the node of db': this.#nodesOf('db').join(),
      'the list of snapshots': this.#repository.snapshots.join(),
      'the repository': this.#repository.isWhole ? 'whole' : 'damaged',
      'the number of fetched files': String(globSync(this.#site.path('fetched/*/orders')).length)
    }
    for (const node of NODES) facts[`the load of ${node}`] = `${this.#site.node(node).countContainers()} containers`
    const [orders, scale, members] = await Promise.all([
      this.#read(async () => await this.#clients.read(this.#node)),
      this.#read(async () => (await this.#status()).services.find(({ service }) => service === 'web')?.wanted),
      this.#read(async () => await this.#site.node(this.#node).client.members())
    ])
    if (orders !== null) facts['the last write'] = orders.includes(this.#marker) ? 'served' : 'gone'
    facts['the scale'] = String(scale)
    facts['the lack of replicas'] = String(Math.max(0, (scale ?? 0) - running))
    for (const { name, draining, raft } of members ?? []) {
      facts[`node ${name}`] = draining === true ? 'drained' : 'in use'
      facts[`the rank of ${name}`] = raft
    }
    return isDisturbed(this.#journal.history) ? null : facts
  }

  /** Replace those placeholders of a remedy that have only one possible value. */
  fillIn(remedy: string): string {
    return remedy
      .replaceAll('REPOSITORY', this.#site.path('repository'))
      .replaceAll('--recovery-key-file FILE', `--recovery-key-file ${this.#site.path('recovery.key')}`)
  }

  /** Let the notifier send to the server of this process, with its default settings. */
  async enableNotices(): Promise<void> {
    const node = this.#site.node(this.#node)
    const file = this.#site.write('webhook', `http://${outsideOf(this.#site)}/notices`)
    await node.run(`node add ${NODES[0]} --role ssh-proxy`) // The drain of the only proxy would deserve a notice.
    await node.run('role enable hivemind-notifier')
    await node.run('secret set hivemind-webhook --roles hivemind-notifier --file', file)
    await node.run('notice test')
    this.#clients.takesNotices = true
  }

  /** @returns null if there is no answer, or if a fault has begun */
  async #read<Found>(look: () => Promise<Found | undefined>): Promise<Found | null> {
    const attempt = async () => ({ found: isDisturbed(this.#journal.history) ? null : await look() })
    return await until('an answer', attempt, READ_MS).then(
      ({ found }) => found ?? null,
      () => null
    )
  }

  async #status(): Promise<AppStatus> {
    const ask = { role: DEPLOYER, ask: 'app-show', input: { name: APP }, reads: true }
    const reply = await this.#site.node(this.#node).client.askRole(ask)
    if (reply.type !== 'reply') throw new Error('the deployer does not answer')
    return reply.reply.item.answer as unknown as AppStatus
  }

  /** The node of each container of a service. */
  #nodesOf(service: string): readonly string[] {
    return NODES.flatMap(node => Array(this.#site.node(node).countContainers(commandOf(service))).fill(node))
  }

  async #release(words: readonly string[], version: string): Promise<void> {
    const output = await this.type(words, [lasting('the release', version)])
    const number = /release (\d+) of \S+ serves/.exec(output ?? '')?.[1]
    if (number !== undefined) this.#releases.push({ number, version })
  }

  /** In the middle of a step, facts say nothing about one command. Lasting effects are checked after the step. */
  async #unobserved(step: () => Promise<void>): Promise<void> {
    const wasObserving = this.#isObserving
    this.#isObserving = false
    try {
      await step()
    } finally {
      this.#isObserving = wasObserving
    }
  }

  async #pause(service: string): Promise<void> {
    await this.type(['app', 'scale', APP, `${service}=0`])
    await delay(PAUSE_MS)
    await (service === 'web' ? this.perform('scale', '2') : this.type(['app', 'scale', APP, `${service}=1`]))
  }

  /** A colleague types a command as soon as the cluster has the release. */
  async #overlap(operand: string): Promise<void> {
    const [variant, ...words] = operand.split(' ')
    const [second] = parseSteps(words.join(' '))
    if (second?.type !== 'command') throw new Error(`"${operand}" has no second command`)
    const { wanted } = await until('the status of the shop', () => this.#status())
    let hasEnded = false
    await Promise.all([
      this.perform('apply', variant).finally(() => {
        hasEnded = true
      }),
      until('the rollout', async () => hasEnded || (await this.#status()).wanted !== wanted).then(() =>
        this.perform(second.name, second.operand)
      )
    ])
  }

  async #restartAgent(node: string): Promise<void> {
    const machine = this.#site.node(node)
    await this.type(['agent', 'stop'], [], node)
    machine.startAgent()
    await until(`${node} to know the leader`, async () => (await machine.client.status()).leader?.name)
  }

  async #restore(...options: readonly string[]): Promise<void> {
    this.#marker = await this.#clients.write(this.#node).catch(() => 0)
    await this.type(['app', 'restore', APP, ...options, '--yes'], [{ fact: 'the last write', becomes: 'gone' }])
  }

  /** A migration fails, and the operator takes the way back that `apply` prints. */
  async #migrate(): Promise<void> {
    await this.perform('apply', 'migration')
    const { output = '' } = entriesOf(this.#journal.history, 'command').at(-1) ?? {}
    const [, release] = /--before-release (\d+)/.exec(output) ?? []
    if (release !== undefined) await this.#restore('--before-release', release)
  }

  async #drain(node: string): Promise<void> {
    this.#drained.add(node)
    await this.type(
      ['node', 'drain', node],
      [lasting(`node ${node}`, 'drained'), { fact: `the load of ${node}`, becomes: '0 containers' }]
    )
  }

  async #undrain(): Promise<void> {
    for (const node of this.#drained) {
      const output = await this.type(['node', 'drain', node, '--undo'], [lasting(`node ${node}`, 'in use')])
      if (output !== null) this.#drained.delete(node)
    }
  }

  /** The machine is lost with its disk, and a new one takes its name. */
  async #replace(node: string): Promise<void> {
    await this.#faults.begin('replace', 'power', node)
    const via = this.#node
    await addMachine(this.#site, node)
    await until(`${via} to miss ${node}`, async () =>
      (await this.#site.node(via).client.members()).some(
        ({ name, condition }) => name === node && condition === 'unreachable'
      )
    )
    const words = await invite(this.#site, node, via, '--replace', node)
    await this.#faults.end('replace')
    await this.type(['join', ...words], [lasting(`the rank of ${node}`, 'voter'), { fact: `node ${node}` }], node)
  }
}
