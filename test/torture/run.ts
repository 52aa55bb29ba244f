/**
 * Runs cycles of all selected faults in turn until the time is over or all are done, and counts violations.
 *
 * Creates what the faults need, and removes it at the end, after a failure and on Ctrl-C.
 */
import { prng, type RandomSource } from '@hivemind/base'
import { Cleanup } from '../rig/index.ts'
import type { Fault, FaultCluster } from './fault.ts'

export interface TortureOptions {
  readonly faults: readonly Fault[]
  /** Cycles of each fault; null for no limit but the time. */
  readonly cycles: number | null
  readonly minutes: number
  readonly seed: number
  readonly say: (line: string) => void
}

interface Tally {
  cycles: number
  acknowledged: number
  refused: number
  unknown: number
  broken: number
}

/** @returns the number of violations */
export async function torture(plan: TortureOptions): Promise<number> {
  const end = performance.now() + plan.minutes * 60_000
  const able = plan.faults.filter(fault => isAvailable(fault, plan))
  const tallies = new Map(
    able.map(({ name }) => [name, { cycles: 0, acknowledged: 0, refused: 0, unknown: 0, broken: 0 }])
  )
  const left = (fault: Fault): boolean =>
    performance.now() < end && (tallies.get(fault.name)?.cycles ?? 0) < (plan.cycles ?? Number.POSITIVE_INFINITY)
  for (let seed = plan.seed; able.some(left); seed++) {
    for (const fault of able.filter(left)) {
      const tally = tallies.get(fault.name)
      if (tally !== undefined) await runFault(fault, tally, seed, plan.say, () => left(fault))
    }
  }
  for (const [name, tally] of tallies) plan.say(`${name}: ${summary(tally)}`)
  return [...tallies.values()].reduce((sum, { broken }) => sum + broken, 0)
}

function isAvailable(fault: Fault, { say }: TortureOptions): boolean {
  const why = fault.unavailable()
  if (why !== false) say(`${fault.name}: skipped, ${why}`)
  return why === false
}

/** Run cycles of one fault on one cluster. */
async function runFault(
  fault: Fault,
  tally: Tally,
  seed: number,
  say: TortureOptions['say'],
  left: () => boolean
): Promise<void> {
  const cleanup = new Cleanup()
  const chance: RandomSource = { prng: prng(seed) }
  let trial: FaultCluster | null = null
  try {
    trial = await fault.start(cleanup, chance)
    for (let cycle = 0; cycle < fault.cyclesMax && left(); cycle++) {
      const { summary: said, errors: wrong } = await trial.cycle(tally.cycles++)
      tally.broken += wrong.length
      say(`${fault.name} ${tally.cycles}, seed ${seed}: ${said}: ${wrong.length === 0 ? 'ok' : 'FAILED'}`)
      for (const sentence of wrong) say(`  broken: ${sentence}`)
    }
    for (const figure of trial.figures?.() ?? []) say(`${fault.name}, ${figure}`)
  } finally {
    await trial?.stop()
    cleanup.run()
  }
  tally.acknowledged += trial.ledger.acknowledged.size
  tally.refused += trial.ledger.refused.size
  tally.unknown += trial.ledger.unknown.size
}

const summary = ({ cycles, acknowledged, refused, unknown, broken }: Tally): string =>
  `${cycles} cycles, ${acknowledged} acknowledged, ${refused} refused, ${unknown} unknown, ${broken} violations`
