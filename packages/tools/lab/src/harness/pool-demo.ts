/** Runs a demo of a pool of machines: starts everything, shows it while clients come and go, and deletes it. */
import type { Client, Explanation } from '@hivemind/api'
import { type ExitCode, HivemindError } from '@hivemind/base'
import { type Context, dial, errorOf, pause, socketAddr, throwIfInterrupted } from '@hivemind/command'
import { formatDuration, type Style } from '@hivemind/command/output'
import { openLabConsole } from '../cluster/console.ts'
import { explainCreated } from './explanations.ts'
import { Decisions, decisionText, listMachines, type Machine, machinesText } from './machines.ts'

const TICK_MS = 100
const SHOW_MS = 500
const START_MS = 120_000

export interface DemoFigures {
  readonly seconds: number
  readonly machines: {
    readonly created: number
    readonly deleted: number
    readonly most: number
    readonly mostConnections: number
  }
  readonly why: readonly Explanation[]
}

interface Demo {
  /** Kind of the output. */
  readonly kind: string
  /** Title of the load of a machine. */
  readonly load: string
  /** Machines that must be ready before clients come. */
  readonly wanted: number
  /** Whether clients can use the machines. */
  readonly isReady: () => Promise<boolean>
  /** Let clients arrive and leave as planned for `ms` milliseconds after the start. */
  readonly move: (ms: number) => void
  readonly clientsText: (style: Style) => string
  /** Wait until the last requests are answered. */
  readonly settle?: () => Promise<void>
  /** Show the figures after the end. */
  readonly finish: (figures: DemoFigures, client: Client) => Promise<ExitCode>
  /** End all clients. */
  readonly stop: () => Promise<void>
}

/** @param endMs - how long clients come; infinite until Ctrl-C */
export async function runDemo(context: Context, dataDir: string, endMs: number, demo: Demo): Promise<ExitCode> {
  const {
    progress,
    output,
    io: { stop }
  } = context
  const client = await dial(socketAddr(dataDir), context.globals.timeout)
  const isLive = output.style.width !== null && output.form === 'table'
  const decisions = new Decisions(decision => {
    if (!isLive) progress.print(decisionText(decision, progress.style))
  })
  const following = new AbortController()
  const followed = decisions.follow(client.log, following.signal)
  try {
    const address = await openLabConsole(context, dataDir)
    await waitForMachines(context, client, demo)
    const startedMs = performance.now()
    const elapsed = (): number => performance.now() - startedMs
    let mostConnections = 0
    while (elapsed() < endMs && !stop.aborted) {
      const machines = await listMachines(client)
      mostConnections = Math.max(mostConnections, ...machines.map(({ connections }) => connections ?? 0))
      if (isLive) showState(context, demo, elapsed(), machines, decisions, address)
      const untilMs = Math.min(elapsed() + SHOW_MS, endMs)
      for (let now = elapsed(); now < untilMs && !stop.aborted; now = elapsed()) {
        demo.move(now)
        await pause(TICK_MS, stop)
      }
    }
    const seconds = Math.round(elapsed() / 1_000)
    await demo.settle?.()
    const { created, deleted, most } = decisions
    const machines = { created, deleted, most, mostConnections }
    return await demo.finish({ seconds, machines, why: await explainCreated(client) }, client)
  } finally {
    await demo.stop()
    following.abort()
    await followed
    client.close()
  }
}

function showState(
  { output }: Context,
  { kind, load, clientsText }: Demo,
  ms: number,
  machines: readonly Machine[],
  { latest }: Decisions,
  address: string
): void {
  output.redraw({
    kind,
    text: style =>
      [
        `${formatDuration(Math.floor(ms / 1_000) * 1_000)}  ${clientsText(style)}`,
        '',
        machinesText(machines, latest, load, style),
        '',
        address,
        'Ctrl-C stops it'
      ].join('\n')
  })
}

async function waitForMachines(
  { io: { stop }, progress }: Context,
  client: Client,
  { wanted, isReady }: Demo
): Promise<void> {
  const endMs = performance.now() + START_MS
  progress.step(`waiting for ${wanted} machines`)
  for (;;) {
    const ready = (await listMachines(client)).filter(({ state }) => state === 'ready').length
    if (ready >= wanted && (await isReady())) break
    if (performance.now() > endMs) {
      const message = `after ${START_MS / 1_000} s, ${ready} of ${wanted} machines are ready`
      const hint = 'Try again when this machine is less busy.'
      throw new HivemindError(errorOf('HIVE_CLI_WAIT_OVER', message, { hint }))
    }
    await pause(SHOW_MS, stop)
    throwIfInterrupted(stop, 'Everything is being stopped.')
  }
  progress.done(`${wanted} machines are ready`)
}
