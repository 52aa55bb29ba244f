/** Starts a lab with the same commands that a user would type, and prints them. */
import { type ErrorDetails, EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { type CommandIo, type Context, errorOf } from '@hivemind/command'
import { paint } from '@hivemind/command/output'
import { type Lab, type LabAgent, writeLab } from './lab-file.ts'

/** Many agents start at once, perhaps on a small computer. */
const TIMEOUT = '1m'

/** Start a new lab: first one agent, then all others at once. */
export async function startLab(context: Context, dir: string, agents: readonly LabAgent[]): Promise<Lab> {
  const lab: Lab = { whole: false, startedAt: new Date().toISOString(), agents }
  writeLab(dir, lab)
  const [founder, ...others] = agents
  if (founder === undefined) throw new Error('a lab needs at least one agent')
  await runCommand(context, ['init', '--cluster', 'lab', ...agentOptions(founder)])
  const tokens = new Map<LabAgent['part'], string>()
  for (const part of new Set(others.map(other => other.part))) {
    const uses = others.filter(other => other.part === part).length
    const words = ['--uses', String(uses), '--ttl', '10m', '--data-dir', founder.dataDir]
    const made = await runCommand(context, ['join-token', 'create', ...voterOption(part), ...words])
    tokens.set(part, (made as { token: string }).token)
  }
  await settleAll(
    others.map(other => {
      const token = tokens.get(other.part) ?? ''
      return runCommand(context, [
        'join',
        founder.listen,
        '--token',
        token,
        ...voterOption(other.part),
        ...agentOptions(other)
      ])
    })
  )
  const whole = { ...lab, whole: true }
  writeLab(dir, whole)
  return whole
}

/** Unlike `Promise.all`, this fails only when no command can start an agent any more, which the cleanup would miss. */
async function settleAll(commands: readonly Promise<unknown>[]): Promise<void> {
  await Promise.allSettled(commands)
  await Promise.all(commands)
}

const voterOption = (part: LabAgent['part']): string[] => (part === 'voter' ? ['--voter'] : [])
const agentOptions = (agent: LabAgent): string[] => [
  '--name',
  agent.name,
  '--data-dir',
  agent.dataDir,
  '--listen',
  agent.listen
]

/** Restart a stopped lab. */
export async function restartLab(context: Context, lab: Lab): Promise<void> {
  await settleAll(lab.agents.map(({ dataDir }) => runCommand(context, ['agent', 'start', '--data-dir', dataDir])))
}

/**
 * Run one command and return its JSON output.
 *
 * @param exits - with which it may have an output
 * @throws {HivemindError} the error of the command
 */
export async function runCommand(
  context: Context,
  words: readonly string[],
  exits: readonly ExitCode[] = [EXIT.ok]
): Promise<unknown> {
  const { progress, io } = context
  const shown = words.map((word, at) => (words[at - 1] === '--token' ? '...' : word)).join(' ')
  progress.print(paint(progress.style, 'dim', `$ hivemind ${shown}`))
  let out = ''
  let errors = ''
  // The arguments already name the agent of the lab; ignore another one in the environment.
  const { HIVEMIND_ADDR: _addr, HIVEMIND_DATA_DIR: _dir, HIVEMIND_OUTPUT: _output, ...env } = io.env
  const inner: CommandIo = {
    ...io,
    env,
    stdout: {
      write: text => {
        out += text
      }
    },
    stderr: {
      write: text => {
        errors += text
      }
    }
  }
  const exit = await context.program.run([...words, '--timeout', TIMEOUT, '-o', 'json'], inner)
  if (exits.includes(exit) && out !== '') {
    const { item, items } = JSON.parse(out) as { item?: unknown; items?: unknown }
    return item ?? items
  }
  throw new HivemindError(
    errorIn(errors) ??
      errorOf('HIVE_CLI_UNEXPECTED', `hivemind ${words.slice(0, 2).join(' ')} ended with exit code ${exit}`)
  )
}

/** The JSON error in the output of a command. */
function errorIn(text: string): ErrorDetails | null {
  const line = text
    .trimEnd()
    .split('\n')
    .findLast(each => each.startsWith('{'))
  if (line === undefined) return null
  const { error } = JSON.parse(line) as { error: ErrorDetails }
  return { ...error, status: 500 }
}
