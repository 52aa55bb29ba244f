/**
 * The commands of text tests, and their output: the effects of all nodes, without those of SWIM and the feeds.
 *
 * Commands with many effects also leave out writes, Raft's frames and leader queries, unless they have `show=all`.
 */
import { epoch, type Index, index, type NodeId, nodeId, ticks } from '@hivemind/base'
import { exportState } from '@hivemind/control'
import type { Entry } from '@hivemind/raft'
import { type Effect, type Request, type Stamp, stamp, view } from '../src/index.ts'
import { Cluster, type Node, type Packet } from './cluster.ts'
import type { Command } from './datadriven.ts'
import {
  clusterDisk, copyOf, corruptEntry, type Disk, forgedSnapshot, foundingDisk, recoverDisk, truncateLog
} from './disk.ts'
import { type Args, draft, eventDraft, planOf, type Settings, split, tokenOf } from './drafts.ts'
import { falseReport, showFailures } from './failure-reports.ts'
import { list, showEffect, showEntry, showFacts, showGrants, showNode, showRoles } from './formatting.ts'
import { addressesFrame, admitFrame, FRAMES, hereFrame, publishInput } from './frames.ts'
import { approvalInput, rejectionInput } from './join-replies.ts'

/** A command without lines of its own shows the effects that it caused. */
type CommandHandler<Output> = (args: Args, settings: Settings) => Output

export class Harness {
  #cluster: Cluster = this.#fresh()
  #lines: string[] = []
  #brief = false
  #nextId = 1
  readonly #copies = new Map<NodeId, Disk>()

  #fresh (): Cluster { return new Cluster((node, effect) => this.#record(node, effect)) }

  #record (node: Node, effect: Effect): void {
    if (isSwim(effect) || (this.#brief && isNoise(effect))) return
    this.#lines.push(`${node.id}: ${showEffect(effect)}`)
  }

  /** Perform a command of a text test. @returns the lines it answers with */
  perform ({ name, args, settings }: Command): string {
    const handler = this.#commands[name]
    if (handler === undefined) throw new Error(`unknown command "${name}"`)
    this.#brief = !SHOW_ALL.has(name) && settings['show'] !== 'all'
    this.#lines = []
    const lines = handler(args, settings) ?? this.#lines
    return lines.length === 0 ? 'nothing' : lines.join('\n')
  }

  /** `REQUEST-OF-e` stands for the id of e's join request. */
  #withRequestIds (text: string): string {
    return text.replace(/REQUEST-OF-(\w+)/, (_, id: string) => this.#cluster.at(id).kernel.joining?.request ?? 'none')
  }

  #node (args: Args, at = 0): Node { return this.#cluster.at(args[at] ?? '') }

  readonly #commands: Readonly<Record<string, CommandHandler<Args> | CommandHandler<void>>> = {
    bootstrap: ([id = '']) => this.#bootstrap(nodeId(id)),
    cluster: (args, settings) => this.#startCluster(args, settings),
    join: ([id = ''], settings) => { this.#cluster.newcomer(nodeId(id), planOf(id, settings)) },
    status: args => this.#status(args),
    view: ([id = '', field = '']) => [JSON.stringify(Object(view(this.#cluster.at(id).kernel))[field])],
    log: args => [list(this.#node(args).disk.entries.slice(-Number(args[1] ?? 1000)).map(showEntry))],
    hang: args => { this.#node(args).hangs = true },
    'clock-jump': args => this.#cluster.give(this.#node(args), { type: 'clock-jumped' }),
    tick: args => { for (let n = Number(args[1] ?? 1); n > 0; n--) this.#cluster.tick(this.#node(args)) },
    run: ([rounds = '1']) => { for (let n = Number(rounds); n > 0; n--) this.#cluster.tickAll() },
    elect: args => { this.#cluster.elect(this.#node(args)) },
    deliver: (_words, settings) => this.#deliver(settings, packet => this.#cluster.deliver(packet)),
    drop: (_, settings) => this.#deliver(settings, () => {}),
    'deliver-all': () => { this.#cluster.deliverAll() },
    clock: ([ms = '0']) => { this.#cluster.now += Number(ms); return ['later'] },
    corrupt: args => { corruptEntry(this.#node(args).disk, Number(args[1])) },
    damage: (args, { keeps }) => { truncateLog(this.#node(args).disk, Number(keeps)) },
    crash: args => { for (const id of args) this.#cluster.crash(this.#cluster.at(id)) },
    move: ([id = ''], { to = '' }) => { this.#cluster.move(this.#cluster.at(id), to) },
    'copy-disk': args => { this.#copies.set(this.#node(args).id, copyOf(this.#node(args).disk)) },
    'restore-disk': args => {
      const node = this.#node(args)
      node.disk = copyOf(this.#copies.get(node.id) ?? node.disk)
    },
    vouch: args => { this.#cluster.give(this.#node(args), { type: 'vouched', peer: this.#node(args, 1).id }) },
    recover: (args, { others, lost }) => {
      const { disk, id } = this.#node(args)
      recoverDisk(disk, id, split(others).map(nodeId), split(lost).map(nodeId))
    },
    restart: args => { this.#cluster.restart(this.#node(args)); this.#cluster.connectPeers() },
    disconnect: args => { this.#cluster.setLink(args, false) },
    'connect-one-way': args => {
      this.#cluster.oneWayConnections.add(args.join('|'))
      this.#cluster.connectPeers()
    },
    connect: args => { this.#cluster.setLink(args, true) },
    event: ([id = '', ...events], settings) => {
      const owner = settings['session-of']
      const session = owner === undefined ? {} : { session: this.#cluster.at(owner).kernel.session }
      const drafts = events.map((event, at) => eventDraft(event, { ...settings, ...session }, at))
      this.#request([id], settings, { type: 'propose', drafts })
    },
    propose: ([id = '', type = '', body = '{}'], settings) =>
      this.#propose([id], type, JSON.parse(this.#withRequestIds(body)), settings),
    token: (args, settings) => this.#propose(args, 'token-created', tokenOf(args[1] ?? '', settings)),
    set: ([id = '', key], { to: value }) => this.#propose([id], 'setting-changed', { key, value }),
    read: (args, settings) => this.#request(args, settings, {
      type: 'read-index',
      ...settings['last-read-of'] === undefined ? {} : { lastReadOf: nodeId(settings['last-read-of']) }
    }),
    transfer: ([id = '', to], settings) =>
      this.#request([id], settings, { type: 'transfer', to: to ? nodeId(to) : null }),
    publish: ([id = '', ...fact], { topic }) => {
      this.#cluster.give(this.#cluster.at(id), publishInput(fact, topic))
    },
    'watch-facts': args => {
      this.#cluster.give(this.#node(args), { type: 'look', member: this.#node(args, 1).id })
    },
    facts: (args, { topic }) => showFacts(this.#node(args).kernel, topic),
    shutdown: args => { this.#cluster.give(this.#node(args), { type: 'stopping' }) },
    hello: (args, settings) => this.#hello(args, settings),
    preflight: (args, settings) => this.#preflight(args, settings),
    frame: (args, settings) => this.#frame(args, settings),
    admit: ([from = '', to = '', id = ''], settings) => this.#frame([from, to], {}, admitFrame(id, settings)),
    answer: ([from = '', to = ''], settings) => this.#frame([from, to], {}, hereFrame(settings)),
    report: ([from, to, ...all]) => { this.#frame([from ?? '', to ?? ''], {}, falseReport(all)) },
    advertise: ([from = '', to = ''], settings) => this.#frame([from, to], {}, addressesFrame(from, settings)),
    'tick-late': args => { this.#cluster.tick(this.#node(args), Number(args[1])) },
    assignments: args => showGrants(this.#node(args).kernel),
    roles: args => showRoles(this.#node(args).kernel),
    failures: args => showFailures(view(this.#node(args).kernel)),
    approve: ([id = ''], settings) => { this.#cluster.give(this.#cluster.at(id), approvalInput(id, settings)) },
    reject: ([id = ''], settings) => { this.#cluster.give(this.#cluster.at(id), rejectionInput(settings)) },
    fill: (args) => this.#fill(args),
    compact: args => {
      const node = this.#node(args)
      node.disk.snapshot = exportState(node.kernel.control)
      this.#cluster.give(node, { type: 'snapshot-taken', index: node.kernel.control.appliedIndex })
    },
    'pull-by-hand': args => { this.#node(args).manual = true; return ['fed by hand'] },
    'pull-automatically': args => { this.#node(args).manual = false; return ['fed by itself'] },
    feed: args => this.#cluster.feedPull(this.#node(args)),
    'pull-ends': args => this.#cluster.endPull(this.#node(args), args[1] ?? 'HIVE_NET_CLOSED'),
    pulled: (args, settings) => this.#pulled(args, settings),
    'upstream-status': (args, settings) => this.#upstreamStatus(args, settings),
    'install-snapshot': (args, settings) => this.#install(args, settings)
  }

  #bootstrap (id: NodeId): void {
    this.#cluster = this.#fresh()
    this.#cluster.begin(id, foundingDisk(id, this.#cluster.now), null)
  }

  /** Start a running cluster: the voters, of which the first leads, and `members=d,e`. `leases=yes` turns leases on. */
  #startCluster (args: Args, settings: Settings): Args {
    this.#cluster = this.#fresh()
    this.#nextId = 1
    this.#cluster.leaseReads = settings['leases'] === 'yes'
    const members = split(settings['members'])
    const disk = clusterDisk(args.map(nodeId), members.map(nodeId), this.#cluster.now, settings['version'])
    for (const id of [...args, ...members]) {
      const { kernel } = this.#cluster.begin(nodeId(id), copyOf(disk), null)
      kernel.raft.leaseGrantTicks = ticks(0) // No lease of an earlier leader is valid any more.
    }
    this.#cluster.connectPeers()
    this.#cluster.elect(this.#node(args))
    for (let rounds = 5; rounds > 0; rounds--) this.#cluster.tickAll()
    return this.#status([])
  }

  #status (args: Args): Args {
    const nodes = args.length > 0 ? args.map(id => this.#cluster.at(id)) : [...this.#cluster.nodes.values()]
    return nodes.map(node => node.up ? showNode(node.kernel) : `${node.id} down`)
  }

  /** Take the packets that match out of the network, oldest first. */
  #deliver (settings: Settings, take: (packet: Packet) => void): void {
    const { from, to, protocol } = settings
    const matches = (packet: Packet): boolean =>
      (from ?? packet.from) === packet.from &&
      (to ?? packet.to) === packet.to &&
      (protocol ?? protocolOf(packet)) === protocolOf(packet)
    const chosen = this.#cluster.network.filter(matches)
    this.#cluster.network = this.#cluster.network.filter(packet => !chosen.includes(packet))
    for (const packet of chosen) take(packet)
    this.#cluster.connectPeers()
  }

  #request (args: Args, settings: Settings, request: Request): void {
    const id = this.#nextId++
    const deadlineTicks = Number(settings['deadline'] ?? 500)
    this.#cluster.give(this.#node(args), { type: 'request', id, deadlineTicks, request })
  }

  readonly #propose = (args: Args, type: string, body: unknown, settings: Settings = {}): void =>
    this.#request(args, settings, { type: 'propose', drafts: [draft(type, body, settings, 0)] })

  /** Append many events at once through a node, and wait until they are applied. */
  #fill (args: Args): Args {
    const drafts = Array.from({ length: Number(args[1]) }, () => eventDraft('filler', {}, 0))
    this.#request(args, {}, { type: 'propose', drafts })
    for (let rounds = 20; rounds > 0; rounds--) this.#cluster.tickAll()
    return this.#status([])
  }

  #hello ([from = '', to = '']: Args, settings: Settings): void {
    const { cluster, lineage, epoch: own } = this.#stamp(to, settings)
    const booting = settings['booting'] !== 'no'
    const message = { type: 'hello', cluster, lineage, epoch: own, booting, version: '0.1.0' } as const
    this.#cluster.deliver({ kind: 'join', from: nodeId(from), to: nodeId(to), id: 0, message })
    this.#cluster.network = this.#cluster.network.filter(packet => packet.kind !== 'reply')
  }

  /** Send a join preflight as an unknown node, with the settings of `join`. */
  #preflight ([from = '', to = '']: Args, settings: Settings): void {
    const { name, listen, version, ...plan } = planOf(from, settings)
    const message = {
      ...plan, type: 'look', cluster: (plan.token?.cluster ?? '') as Stamp['cluster'],
      claim: { id: nodeId(from), name, addresses: listen, version }
    } as const
    this.#cluster.deliver({ kind: 'join', from: nodeId(from), to: nodeId(to), id: 0, message })
    this.#cluster.network = this.#cluster.network.filter(packet => packet.kind !== 'reply')
  }

  #stamp (id: string, settings: Settings): Stamp {
    const own = stamp(this.#cluster.at(id).kernel)
    return {
      cluster: (settings['cluster'] ?? own.cluster) as Stamp['cluster'],
      lineage: Number(settings['lineage'] ?? own.lineage),
      epoch: epoch(Number(settings['epoch'] ?? own.epoch))
    }
  }

  /** A frame that no node of the cluster would send. */
  #frame ([from = '', to = '', protocol = '']: Args, settings: Settings, framed = FRAMES[protocol]): void {
    if (framed === undefined) throw new Error(`no frame of "${protocol}"`)
    const stamp = this.#stamp(to, settings)
    this.#cluster.give(this.#cluster.at(to), { type: 'frame', from: nodeId(from), stamp, framed })
  }

  /** Give a node entries from another one's log: `from=a entries=3-5`. */
  #pulled (args: Args, settings: Settings): void {
    const node = this.#node(args)
    const [first = 0, last = first] = (settings['entries'] ?? '').split('-').map(Number)
    const log: readonly Entry[] = this.#cluster.at(settings['from'] ?? '').disk.entries
    const entries = log.filter(entry => entry.index >= first && entry.index <= last)
    this.#cluster.give(node, { type: 'pulled', pull: node.kernel.pull?.id ?? 0, entries })
  }

  #upstreamStatus (args: Args, settings: Settings): void {
    const node = this.#node(args)
    const leader = settings['leader'] === undefined ? null : nodeId(settings['leader'])
    const commit = view(node.kernel).appliedIndex
    const degraded = settings['degraded'] === 'yes'
    const ageTicks = ticks(Number(settings['age'] ?? 0))
    this.#cluster.give(node, {
      type: 'upstream-status',
      pull: node.kernel.pull?.id ?? 0,
      commit,
      leader,
      ageTicks,
      degraded
    })
  }

  /**
   * Install the state of another node, as a pull does. `at=` announces a wrong index, and `forged=yes` changes the
   * content.
   */
  #install (args: Args, settings: Settings): void {
    const node = this.#node(args)
    const source = this.#cluster.at(settings['from'] ?? '')
    const { appliedIndex, appliedTerm } = source.kernel.control
    const at: Index = index(Number(settings['at'] ?? appliedIndex))
    const snapshot = (settings['forged'] === 'yes' ? forgedSnapshot : exportState)(source.kernel.control)
    if (at === appliedIndex) {
      Object.assign(node.disk, { ...copyOf(source.disk), hard: node.disk.hard, snapshot, commit: appliedIndex })
      node.disk.entries = node.disk.entries.filter(entry => entry.index <= appliedIndex)
    }
    this.#cluster.give(node, {
      type: 'state-installed', pull: node.kernel.pull?.id ?? 0, snapshot, index: at, term: appliedTerm
    })
    if (node.pull !== null) node.pull.at = appliedIndex
  }
}

/** Commands that always show all effects. */
const SHOW_ALL: ReadonlySet<string> = new Set([
  'bootstrap', 'approve', 'frame', 'compact', 'feed', 'pull-ends', 'pulled', 'upstream-status', 'install-snapshot',
  'tick', 'shutdown'
])

const isSwim = (effect: Effect): boolean =>
  (effect.type === 'send' && (effect.framed.protocol === 'swim' || effect.framed.protocol === 'feed')) ||
  (effect.type === 'note' && /^(peer is|refuted a suspicion)/.test(effect.message))

function isNoise (effect: Effect): boolean {
  if (effect.type === 'persist') return true
  if (effect.type !== 'send') return false
  const { protocol, message } = effect.framed
  return protocol === 'raft' || message.type === 'where' || message.type === 'here'
}

const protocolOf = (packet: Packet): string => packet.kind === 'frame' ? packet.framed.protocol : packet.kind
