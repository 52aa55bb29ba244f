/** Explains why a data directory has no running agent: it does not exist, or the user's lab is stopped. */
import { readFileSync, statSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { HivemindError, shellWord } from '@hivemind/base'
import { type AgentLocation, defaultLabDir, type Environment, errorOf } from '@hivemind/command'
import { hasNoAgent, runningPid } from '@hivemind/command/local-agent'

export interface Absence {
  readonly cause: string
  readonly hint: string
}

/** The data directories of the agents in a `lab.json`. */
interface Lab {
  readonly dir: string
  readonly running: readonly string[]
  readonly down: readonly string[]
}

const ANOTHER = 'choose another agent with --addr or --data-dir.'
const NO_CLUSTER_HINT = `Start a demo with: hivemind lab up --demo; make a cluster with: hivemind init; or ${ANOTHER}`

function labIn(dir: string): Lab | null {
  try {
    const { agents } = JSON.parse(readFileSync(join(dir, 'lab.json'), 'utf8')) as { agents: { dataDir: string }[] }
    const all = agents.map(({ dataDir }) => dataDir)
    const running = all.filter(dataDir => runningPid(dataDir) !== null)
    return { dir, running, down: all.filter(dataDir => !running.includes(dataDir)) }
  } catch {
    return null
  }
}

const startCommand = (dataDir: string): string => `hivemind agent start --data-dir ${shellWord(dataDir)}`

const labUpHint = ({ dir }: Lab, env: Environment): string =>
  `Start the lab with: hivemind lab up${dir === defaultLabDir(env) ? '' : ` --dir ${shellWord(dir)}`}`

const runningText = ({ running }: Lab): string =>
  `a running lab node with --data-dir or HIVEMIND_DATA_DIR: ${running.map(shellWord).join(', ')}`

/** What is wrong with a directory in which no agent was set up. */
function flawOf({ dataDir, from }: Pick<AgentLocation, 'dataDir' | 'from'>, env: Environment, lab: Lab | null): string {
  const isNamed = from === 'environment' && Boolean(env['HIVEMIND_DATA_DIR'])
  const subject = isNamed ? `${dataDir}, which HIVEMIND_DATA_DIR names,` : dataDir
  if (statSync(dataDir, { throwIfNoEntry: false }) === undefined) return `the data directory ${subject} does not exist`
  return `${subject} ${lab?.dir === dataDir ? 'is the folder of a lab, not of one of its nodes' : 'belongs to no cluster'}`
}

function explainNoAgent(
  location: Pick<AgentLocation, 'dataDir' | 'from'>,
  env: Environment,
  runningHint: (lab: Lab) => string
): Absence {
  const lab = labIn(location.dataDir) ?? labIn(dirname(location.dataDir)) ?? labIn(defaultLabDir(env))
  const flaw = flawOf(location, env, lab)
  if (lab === null) return { cause: flaw, hint: NO_CLUSTER_HINT }
  if (lab.running.length > 0) return { cause: flaw, hint: runningHint(lab) }
  const stopped = `the lab in ${lab.dir} is stopped`
  if (location.from === 'default' || location.from === 'lab') return { cause: stopped, hint: labUpHint(lab, env) }
  const hint = `${labUpHint(lab, env)}; then choose one of its nodes: ${lab.down.map(shellWord).join(', ')}`
  return { cause: `${flaw}, and ${stopped}`, hint }
}

/** Why nothing answers at the socket of a data directory. @returns null if it has an agent that is not part of a lab */
export function explainAbsence(location: Pick<AgentLocation, 'dataDir' | 'from'>, env: Environment): Absence | null {
  const { dataDir } = location
  if (hasNoAgent(dataDir)) return explainNoAgent(location, env, lab => `Choose ${runningText(lab)}`)
  const lab = labIn(dirname(dataDir))
  const name = basename(dataDir)
  if (lab === null || !lab.down.some(down => basename(down) === name)) return null
  if (lab.running.length === 0) return { cause: `the lab in ${lab.dir} is stopped`, hint: labUpHint(lab, env) }
  return {
    cause: `the node ${name} of the lab is down`,
    hint: `Start it with: ${startCommand(dataDir)}; or choose ${runningText(lab)}`
  }
}

/** @throws {HivemindError} HIVE_CLI_CONFIGURATION if the directory has no agent that could be started */
export function assertHasAgent(location: AgentLocation, env: Environment): void {
  if (!hasNoAgent(location.dataDir)) return
  const { cause, hint } = explainNoAgent(location, env, ({ dir, down }) =>
    down.length === 0
      ? `All nodes of the lab in ${dir} are running.`
      : `Start a node of the lab that is down: ${down.map(startCommand).join('; or: ')}`
  )
  throw new HivemindError(errorOf('HIVE_CLI_CONFIGURATION', `there is no agent.json to start from: ${cause}`, { hint }))
}
