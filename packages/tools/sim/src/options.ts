/**
 * Command-line options of `npm run sim`.
 *
 * Pure.
 */
import { parseArgs } from 'node:util'
import { LIMITS } from '@hivemind/base'
import { FAULT_TICKS, SIMULATIONS, type SimulationName } from './run.ts'
import { scenariosOf } from './swim/run.ts'
import { MEMBERS_MIN, SCENARIO_NAMES } from './swim/scenarios.ts'

export const HELP = `usage: npm run sim -- [SIMULATION] [options]

Run simulated clusters from random seeds and check their properties.

  SIMULATION       raft, kernel, tasks, restores, moves, joins, forgeries, epochs, links, swim or size
                   (default: raft and kernel)
  --world NAME     the same as SIMULATION
  --seeds N        number of seeds (default 100; swim and size 1)
  --from N         first seed (default 1)
  --seed N         run this seed only
  --ticks N        duration of the faults (default: raft ${FAULT_TICKS.raft}, others ${FAULT_TICKS.kernel})
  --trace          print the history of each seed, one line for each event (not for swim and size)
  --members N      swim and size: number of members (default 128 and ${LIMITS.membersSupported})
  --scenario NAME  swim: run one scenario only: ${SCENARIO_NAMES.slice(0, 8).join(', ')},
                   ${SCENARIO_NAMES.slice(8).join(', ')}
  --json           print the summary as JSON
  --help           print this help

exit code 0: no violation; 1: a property was violated; 2: wrong options

examples:
  npm run sim -- raft --seeds 1000
  npm run sim -- kernel --seed 25 --trace
  npm run sim -- swim --members 1000 --json
`

export interface Options {
  readonly simulations: readonly SimulationName[]
  /** The SWIM scenarios to run; null for other simulations. */
  readonly swim: { readonly members: number; readonly scenarios: readonly string[] } | null
  /** The number of members for `size`; null for other simulations. */
  readonly size: number | null
  readonly from: number
  readonly seeds: number
  readonly ticks: number | undefined
  readonly trace: boolean
  readonly json: boolean
  readonly help: boolean
}

/** @throws {Error} with a sentence about the wrong option */
export function parseOptions(words: readonly string[]): Options {
  const {
    values,
    positionals: [first, ...more]
  } = parseArgs({
    args: [...words],
    allowPositionals: true,
    options: {
      seeds: { type: 'string' },
      from: { type: 'string' },
      seed: { type: 'string' },
      world: { type: 'string' },
      members: { type: 'string' },
      scenario: { type: 'string' },
      ticks: { type: 'string' },
      trace: { type: 'boolean', default: false },
      json: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false }
    }
  })
  const seed = wholeNumber('seed', values.seed)
  if (more.length > 0) throw new Error(`found ${[first, ...more].join(' ')}, expected one simulation`)
  const wanted = first ?? values.world
  const simulations = SIMULATIONS.filter(name =>
    wanted === undefined ? name === 'raft' || name === 'kernel' : name === wanted
  )
  if (simulations.length === 0 && wanted !== 'swim' && wanted !== 'size')
    throw new Error(
      `unknown simulation ${wanted}, expected raft, kernel, tasks, restores, moves, joins, forgeries, epochs, links, swim or size`
    )
  if (seed !== undefined && (values.seeds ?? values.from) !== undefined) {
    throw new Error('--seed runs a single seed and cannot be combined with --seeds or --from')
  }
  return {
    simulations,
    swim: wanted === 'swim' ? swimOptions(values) : null,
    size: wanted === 'size' ? membersOf(values.members, LIMITS.membersSupported) : null,
    from: seed ?? wholeNumber('from', values.from) ?? 1,
    ticks: wholeNumber('ticks', values.ticks),
    seeds: seed === undefined ? (wholeNumber('seeds', values.seeds) ?? (simulations.length === 0 ? 1 : 100)) : 1,
    trace: values.trace,
    json: values.json,
    help: values.help
  }
}

function swimOptions(values: { readonly members?: string; readonly scenario?: string }): Options['swim'] {
  const members = membersOf(values.members, 128)
  const scenarios = scenariosOf(values.scenario)
  if (scenarios.length > 0) return { members, scenarios }
  throw new Error(`--scenario is ${values.scenario}, expected one of ${SCENARIO_NAMES.join(', ')}`)
}

function membersOf(text: string | undefined, byDefault: number): number {
  const members = wholeNumber('members', text) ?? byDefault
  if (members < MEMBERS_MIN) throw new Error(`--members is ${members}, expected ${MEMBERS_MIN} or more`)
  return members
}

function wholeNumber(name: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  if (!/^\d{1,9}$/.test(text)) throw new Error(`--${name} is ${text}, expected a whole number below a billion`)
  return Number(text)
}
