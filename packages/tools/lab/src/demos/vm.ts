/** `hivemind lab vm`: boots two guests on three hypervisors, migrates them, and measures how long each one pauses. */
import type { Client } from '@hivemind/api'
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { type Context, dial, errorOf, pause, socketAddr, throwIfInterrupted, usageError } from '@hivemind/command'
import { formatDuration, renderTable, type Style } from '@hivemind/command/output'
import { GuestClient } from '../clients/guest-client.ts'
import { openLabConsole } from '../cluster/console.ts'
import { enterNetwork } from '../cluster/own-network.ts'
import { runCommand } from '../cluster/start.ts'
import { type DemoOptions, inDemoDirectory } from '../harness/directory.ts'
import { explainCreated, lastExplained } from '../harness/explanations.ts'
import { startHosts } from '../harness/hosts.ts'
import { type Program, requirePrograms } from '../harness/programs.ts'

const SHOW_MS = 500
/** The time between two migrations, if `--for` is not given. */
const MOVE_EVERY_MS = 30_000
/** An emulated guest takes a while. */
const BOOT_MS = 300_000

export async function runVmDemo(context: Context, { for: endMs = Infinity, dir }: DemoOptions): Promise<ExitCode> {
  requirePrograms(PROGRAMS)
  const { isolation, host, problem } = enterNetwork('auto', context.io.env)
  if (isolation !== 'namespaces')
    throw usageError(`nodes need their own network namespaces: ${problem}`, 'Run it as root.')
  return await inDemoDirectory(context, 'vm', dir, async directory => {
    const startedMs = performance.now()
    const dataDir = await startVmCluster(context, directory, host)
    const client = await dial(socketAddr(dataDir), context.globals.timeout)
    try {
      return await new VmDemo(context, client, dataDir).run(startedMs + endMs)
    } finally {
      client.close()
    }
  })
}

/** A row of `hivemind vm list`. */
interface Guest {
  readonly name: string
  readonly state: string
  readonly node: string
  readonly address: string
  readonly problem: string
}

interface Move {
  readonly guest: string
  readonly from: string
  readonly to: string
  readonly seconds: number
  /** How long the guest did not answer. */
  readonly pauseMs: number
}

class VmDemo {
  readonly #context: Context
  readonly #client: Client
  readonly #dataDir: string
  readonly #clients = new Map<string, GuestClient>()
  readonly #moves: Move[] = []
  #address = ''

  constructor(context: Context, client: Client, dataDir: string) {
    this.#context = context
    this.#client = client
    this.#dataDir = dataDir
  }

  async run(endMs: number): Promise<ExitCode> {
    const {
      io: { stop }
    } = this.#context
    this.#address = await openLabConsole(this.#context, this.#dataDir)
    try {
      const startedMs = performance.now()
      await this.#command('start', GUESTS.join())
      const bootSeconds = await this.#awaitAnswers(startedMs)
      do {
        await this.#move(GUESTS[this.#moves.length % GUESTS.length] ?? '')
        const nextMs = endMs === Infinity ? performance.now() + MOVE_EVERY_MS : endMs
        while (performance.now() < nextMs && !stop.aborted) await this.#show()
      } while (performance.now() < endMs && !stop.aborted)
      return await this.#finish(bootSeconds)
    } finally {
      for (const client of this.#clients.values()) client.stop()
    }
  }

  async #command(...words: readonly string[]): Promise<unknown> {
    return await runCommand(this.#context, ['vm', ...words, '--data-dir', this.#dataDir])
  }

  async #list(): Promise<readonly Guest[]> {
    const reply = await this.#client.askRole({ role: 'placement', ask: 'vm-list', reads: true })
    return reply.type === 'reply' ? (reply.reply.item.answer as unknown as readonly Guest[]) : []
  }

  /** @returns the seconds until all guests have answered */
  async #awaitAnswers(startedMs: number): Promise<number> {
    const {
      io: { stop },
      progress
    } = this.#context
    for (const { name, address } of await this.#list()) {
      const client = new GuestClient(address)
      void client.run()
      this.#clients.set(name, client)
    }
    progress.step('waiting for the guests to answer')
    while ([...this.#clients.values()].some(({ answered }) => answered === 0)) {
      if (performance.now() - startedMs > BOOT_MS)
        throw new HivemindError(errorOf('HIVE_CLI_WAIT_OVER', `the guests did not answer within ${BOOT_MS / 1_000} s`))
      await pause(SHOW_MS, stop)
      throwIfInterrupted(stop, 'Everything is being stopped.')
    }
    const seconds = secondsSince(startedMs)
    progress.done(`both guests answer, after ${seconds} s`)
    return seconds
  }

  async #move(guest: string): Promise<void> {
    const nodeOf = async (): Promise<string> => (await this.#list()).find(({ name }) => name === guest)?.node ?? ''
    const from = await nodeOf()
    const startedMs = performance.now()
    const client = this.#clients.get(guest)
    client?.takeLongestMs()
    await this.#command('migrate', guest)
    const seconds = secondsSince(startedMs)
    await this.#show()
    const move = { guest, from, to: await nodeOf(), seconds, pauseMs: client?.takeLongestMs() ?? 0 }
    this.#moves.push(move)
    this.#context.progress.print(moveText(move))
  }

  async #show(): Promise<void> {
    const {
      output,
      io: { stop }
    } = this.#context
    if (output.style.width !== null && output.form === 'table') {
      const guests = await this.#list()
      output.redraw({
        kind: 'VmDemo',
        text: style =>
          [
            guestsText(guests, style),
            '',
            ...this.#moves.slice(-8).map(moveText),
            '',
            this.#address,
            'Ctrl-C stops it'
          ].join('\n')
      })
    }
    await pause(SHOW_MS, stop)
  }

  async #finish(bootSeconds: number): Promise<ExitCode> {
    const guests = (await this.#list()).map(({ name, state, node, address }) => ({
      name,
      state,
      node,
      address,
      answers: this.#clients.get(name)?.answered ?? 0
    }))
    const moves = this.#moves
    const why = await explainCreated(this.#client)
    this.#context.output.show({
      kind: 'VmDemo',
      item: { bootSeconds, guests, moves, why },
      text: style =>
        [...lastExplained(why, style), '', `both guests answered after ${bootSeconds} s`, ...moves.map(moveText)].join(
          '\n'
        )
    })
    const isGood = guests.every(({ state }) => state === 'running') && moves.every(({ from, to }) => from !== to)
    return isGood ? EXIT.ok : EXIT.failure
  }
}

const secondsSince = (ms: number): number => Math.round((performance.now() - ms) / 100) / 10

const moveText = ({ guest, from, to, seconds, pauseMs }: Move): string =>
  `${guest} moved from ${from} to ${to} in ${seconds} s, unresponsive for ${formatDuration(pauseMs)}`

const guestsText = (guests: readonly Guest[], style: Style): string =>
  renderTable(
    {
      columns: [
        { title: 'GUEST' },
        { title: 'STATE' },
        { title: 'NODE' },
        { title: 'ADDRESS' },
        { title: 'PROBLEM', cut: true }
      ],
      rows: guests.map(({ name, state, node, address, problem }) => [
        name,
        { text: state, paint: state === 'running' ? 'green' : 'yellow' },
        node,
        address,
        problem
      ]),
      empty: 'none'
    },
    style
  )

const GUESTS = ['web-1', 'web-2'] as const
/** What the demo needs besides hivemind, and the Debian packages with them. */
const PROGRAMS: readonly Program[] = [
  ['/usr/bin/qemu-system-x86_64', 'qemu-system-x86'],
  ['/usr/bin/qemu-img', 'qemu-utils'],
  ['/usr/bin/genisoimage', 'genisoimage'],
  ['/usr/sbin/nft', 'nftables']
]

/**
 * Start everything with the commands that a user would type.
 *
 * @param host - address of the voter
 * @returns its data directory
 */
async function startVmCluster(context: Context, dir: string, host: string): Promise<string> {
  const dataDir = await startHosts(context, dir, host)
  const run = async (...words: readonly string[]): Promise<unknown> =>
    await runCommand(context, [...words, '--data-dir', dataDir])
  await run('network', 'add', 'lan', '10.20.0.0/24')
  await run('image', 'import', 'demo', '--demo')
  for (const name of GUESTS) {
    await run(
      'vm',
      'define',
      name,
      '--image',
      'demo',
      '--cpus',
      '1',
      '--memory',
      '128M',
      '--disk',
      '64M',
      '--network',
      'lan'
    )
  }
  return dataDir
}
