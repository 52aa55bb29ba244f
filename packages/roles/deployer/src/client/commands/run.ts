/** `hivemind app run`: the deployer makes a new container, and its hypervisor connects this process with it. */
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { shippedPermission } from '@hivemind/catalogue'
import { type Context, defineCommand, errorOf, pause, throwIfInterrupted, usageError } from '@hivemind/command'
import { reasonOf, reasonOption } from '@hivemind/command/output'
import { noTtyOption, runPipe, withRetries } from '@hivemind/command/roles'
import { DEPLOYER, isOpenRun, type OrderedRun, type RunStatus } from '@hivemind/contracts'
import { askDeployer } from '../cluster/requests.ts'

const POLL_MS = 200
/** A higher exit code means that a signal ended the program. Only the record of the run knows the reason. */
const SIGNALLED = 128
const NOT_RUN = 'The command was not run.'
const ATTACH = {
  name: 'app run',
  ask: 'attach',
  reads: false,
  fields: [],
  pipe: { input: 'attach-input', tunnel: true }
}

export const appRun = defineCommand({
  name: 'app run',
  role: DEPLOYER,
  permission: shippedPermission(DEPLOYER, 'app-run'),
  about: 'Run a one-off command in a new container of a service, and exit with its code.',
  details:
    'The container has the image, environment, networks and volumes of the serving release, but receives no ' +
    'requests. The command gets stdin, and a TTY if stdin and stdout are terminals. It is stopped when you ' +
    'disconnect, unless you give --detach. Every viewer can read its arguments in "app runs", so arguments ' +
    'that look like passwords are refused.',
  examples: ['hivemind app run shop web -- ./manage.py shell', 'hivemind app run shop web --detach -- ./reindex.sh'],
  operands: [
    { name: 'NAME', about: 'Name of the application.' },
    { name: 'SERVICE', about: 'Name of the service.' },
    {
      name: 'COMMAND',
      about: 'Program and arguments, after "--"; by default the service\'s command.',
      optional: true,
      many: true
    }
  ],
  options: {
    detach: { kind: 'flag', short: 'd', about: 'Run the command in the background. "app logs" shows its output.' },
    'write-volumes': { kind: 'flag', about: 'Allow writing to volumes that a replica also writes to.' },
    entrypoint: { kind: 'text', value: 'PROGRAM', about: 'Override the entrypoint of the image.' },
    env: {
      kind: 'text',
      short: 'e',
      value: 'NAME[=VALUE]',
      repeats: true,
      about: 'Set an environment variable; without a value, copy it from this shell. Not with --detach.'
    },
    'no-tty': noTtyOption,
    rm: { kind: 'flag', about: 'Has no effect, since the container is always removed.' },
    reason: reasonOption
  },
  async run({ operands: [name = '', service, ...command], options }, context) {
    const { detach, entrypoint, reason, 'write-volumes': writeVolumes } = options
    if (detach && options.env !== undefined) {
      throw usageError(
        '--env cannot be used with --detach, because every viewer could read the values of that run',
        'For a value that is not secret, begin the command with: env NAME=VALUE'
      )
    }
    const env = options.env?.flatMap(given => variableOf(given, context))
    const request = { name, service, command, entrypoint, detach, writeVolumes }
    const run = await askDeployer<OrderedRun>(context, 'app-run', request, reasonOf(reason))
    if (run.readOnly.length > 0) context.progress.hint(`read-only without --write-volumes: ${run.readOnly.join(', ')}`)
    if (!detach) return await attach(context, name, run, { env, noTty: options['no-tty'] })
    context.output.show({
      kind: 'ApplicationRun',
      item: run,
      text: () =>
        `run ${run.run} of ${service} is ordered\nits state:  hivemind app runs ${name} ${service}\n` +
        `its output: hivemind app logs ${name} --replica ${run.replica}`
    })
    return EXIT.ok
  }
})

/** As in Compose, a name that this shell lacks too leaves the variable of the service as it is. */
function variableOf(given: string, { io }: Context): string[] {
  if (!/^[^=]/.test(given)) throw usageError('--env: expected NAME=VALUE or NAME, but the name is missing')
  if (given.includes('=')) return [given]
  return io.env[given] === undefined ? [] : [`${given}=${io.env[given]}`]
}

/** The variables go only to the container's node, so they are in no log. */
async function attach(
  context: Context,
  name: string,
  ordered: OrderedRun,
  { env, noTty }: { readonly env: readonly string[] | undefined; readonly noTty: boolean }
): Promise<ExitCode> {
  const { service, run, key } = ordered
  const code = await inContainer(
    context,
    name,
    ordered,
    async ({ on, vm }) => await runPipe(context, 'hypervisor', ATTACH, { vm, key, env }, { on, noTty })
  )
  const result = await awaitRunEnd(context, name, ordered)
  if (code > SIGNALLED && result !== undefined) context.progress.hint(`run ${run} of ${service}: ${result.note}`)
  return code
}

/** Wait for the container of a run, and use it. An error cancels the run. */
export async function inContainer<Result>(
  context: Context,
  name: string,
  ordered: OrderedRun,
  use: (guest: NonNullable<RunStatus['guest']>) => Promise<Result>
): Promise<Result> {
  const { service, run } = ordered
  try {
    const { state, guest, exitCode, note } = await awaitContainer(context, name, ordered)
    if (state !== 'running' || guest === undefined) {
      const error = errorOf('HIVE_CLI_ROLE', `run ${run} of ${service} could not start: ${note}`, { hint: NOT_RUN })
      throw new HivemindError({ ...error, exit: (exitCode || error.exit) as ExitCode })
    }
    return await use(guest)
  } catch (error) {
    // If this fails too, its node ends a container that has no client.
    await (await context.client())
      .askRole({ role: DEPLOYER, ask: 'app-cancel', input: { name, service, run } })
      .catch(() => {})
    throw error
  }
}

async function lookUp(context: Context, name: string, { service, run }: RunStatus): Promise<RunStatus | undefined> {
  await pause(POLL_MS, context.io.stop)
  const runs = await askDeployer<readonly RunStatus[]>(context, 'app-runs', { name, service }, { reads: true })
  return runs.find(one => one.run === run)
}

/** Wait until the container of the run is up, or the run has ended without one. */
async function awaitContainer(context: Context, name: string, ordered: RunStatus): Promise<RunStatus> {
  let status = ordered
  while (isOpenRun(status) && status.guest === undefined) {
    if (context.io.stderr.isTTY === true) context.progress.step(`${status.replica}: ${status.note || 'it starts'}`)
    status = (await withRetries(context, NOT_RUN, async () => await lookUp(context, name, ordered))) ?? status
    throwIfInterrupted(context.io.stop, NOT_RUN)
  }
  context.progress.clear()
  return status
}

/**
 * Wait until the deployer has recorded the result. Until then the run blocks its job and counts against a quota, so the
 * next line of a script could be refused. Errors are ignored, so that they do not replace the program's exit code.
 */
export async function awaitRunEnd(context: Context, name: string, ordered: RunStatus): Promise<RunStatus | undefined> {
  for (const endMs = performance.now() + context.globals.timeout; performance.now() < endMs;) {
    const status = await lookUp(context, name, ordered).catch(() => undefined)
    if (status === undefined || !isOpenRun(status)) return status
  }
  return undefined
}
