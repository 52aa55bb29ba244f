/**
 * `hivemind app scale`, `stop`, `start`, `restart`, `rollback`, `promote` and `remove`. Each sends one order to the
 * deployer, and then waits until the cluster has carried it out.
 */

import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { shippedPermission } from '@hivemind/catalogue'
import {
  type Context,
  defineCommand,
  errorOf,
  pause,
  throwIfInterrupted,
  usageError,
  type Values
} from '@hivemind/command'
import { checkOption, formatDuration, printable, reasonOf, reasonOption, yesOption } from '@hivemind/command/output'
import { withRetries } from '@hivemind/command/roles'
import { type AppStatus, DEPLOYER, type Plan } from '@hivemind/contracts'
import { announcePlan, sendAnnounced } from '../cluster/announcements.ts'
import { askDeployer, fetchStatus } from '../cluster/requests.ts'
import { type FollowOptions, followOptions, followRollout, showPlan } from '../rollout/progress.ts'

const POLL_MS = 250
const NAME = { name: 'NAME', about: 'Name of the application.' } as const
const options = { ...followOptions, yes: yesOption, 'dry-run': checkOption, reason: reasonOption } as const

const orderCommand = (verb: string) => ({
  name: `app ${verb}`,
  role: DEPLOYER,
  permission: shippedPermission(DEPLOYER, `app-${verb}`),
  options
})

async function order(context: Context, ask: string, input: object, given: Values<typeof options>): Promise<ExitCode> {
  const dryRun = given['dry-run']
  const plan = await sendAnnounced(context, ask, input, { yes: given.yes, dryRun, ...reasonOf(given.reason) })
  const follow = ask === 'app-stop' ? followStop : followRollout
  if (!dryRun) return await follow(context, plan, { ...given, mayBeCanary: ['app-scale', 'app-start'].includes(ask) })
  await showPlan(context, plan)
  return plan.refusals.length === 0 ? EXIT.ok : EXIT.conflict
}

function parseScale(text: string): readonly [string, number] {
  const [, service, count] = /^([^=]+)=(\d{1,9})$/.exec(text) ?? []
  if (service !== undefined) return [service, Number(count)]
  throw usageError(`"${text}": expected SERVICE=COUNT`, 'For example: hivemind app scale shop web=5')
}

export const appScale = defineCommand({
  ...orderCommand('scale'),
  about: 'Change the replica count of services, and wait until they are ready.',
  details: 'The replica count persists across deployments, until you change the count in the Compose file.',
  examples: ['hivemind app scale shop web=5 worker=2'],
  operands: [NAME, { name: 'SERVICE=COUNT', about: 'A service and its replica count; 0 stops it.', many: true }],
  run: async ({ operands: [name, ...counts], options }, context) =>
    await order(context, 'app-scale', { name, replicas: Object.fromEntries(counts.map(parseScale)) }, options)
})

export const appStop = defineCommand({
  ...orderCommand('stop'),
  about: 'Stop services and scheduled jobs until "app start". Volumes and replica counts are kept.',
  details:
    'Services stop in reverse dependency order, and their containers are removed. Stopping a job ' +
    'during a rollout fails its release.',
  examples: ['hivemind app stop shop', 'hivemind app stop shop worker'],
  operands: [NAME, { name: 'SERVICE', about: 'Services to stop; by default all.', optional: true, many: true }],
  run: async ({ operands: [name, ...services], options }, context) =>
    await order(context, 'app-stop', { name, services }, options)
})

export const appStart = defineCommand({
  ...orderCommand('start'),
  about: 'Start stopped services and their dependencies, and wait until they are ready.',
  details: 'After "apply --no-start" of a new application, this rolls out its first release, with its jobs.',
  examples: ['hivemind app start shop', 'hivemind app start shop db'],
  operands: [NAME, { name: 'SERVICE', about: 'Services to start; by default all.', optional: true, many: true }],
  options: {
    ...options,
    force: { kind: 'flag', about: 'Start even if a copy into a volume is incomplete or has no snapshot yet.' }
  },
  run: async ({ operands: [name, ...services], options }, context) =>
    await order(context, 'app-start', { name, services, force: options.force }, options)
})

export const appRestart = defineCommand({
  ...orderCommand('restart'),
  about: 'Restart services by replacing their replicas, as an update does.',
  details: 'This creates a new release with the same content. Jobs do not run again.',
  examples: ['hivemind app restart shop web'],
  operands: [NAME, { name: 'SERVICE', about: 'Services to restart; by default all.', optional: true, many: true }],
  run: async ({ operands: [name, ...services], options }, context) =>
    await order(context, 'app-restart', { name, services }, options)
})

export const appRollback = defineCommand({
  ...orderCommand('rollback'),
  about: 'Roll back to an earlier release, or abort a rollout or canary.',
  details:
    'This creates a new release with the images, environment and secrets of the earlier one. Jobs do not run again, ' +
    'and volumes, backups, stored variables and the users and access rules of routes stay as they are.',
  examples: ['hivemind app rollback shop', 'hivemind app rollback shop 12'],
  operands: [
    NAME,
    {
      name: 'RELEASE',
      optional: true,
      about: 'Release number. Defaults to the serving release during a rollout, and otherwise to the one before it.'
    }
  ],
  async run({ operands: [name, release], options }, context) {
    if (release !== undefined && !/^[1-9]\d{0,8}$/.test(release))
      throw usageError(`"${release}": expected the number of a release`, `List them: hivemind app history ${name}`)
    return await order(context, 'app-rollback', { name, ...(release && { release: Number(release) }) }, options)
  }
})

export const appPromote = defineCommand({
  ...orderCommand('promote'),
  about: 'Promote a canary release, so that it gets all traffic.',
  examples: ['hivemind app promote shop'],
  operands: [NAME],
  run: async ({ operands: [name], options }, context) => await order(context, 'app-promote', { name }, options)
})

export const appRemove = defineCommand({
  ...orderCommand('remove'),
  about: 'Remove an application with its replicas, routes, networks and releases. Its volumes stay.',
  details: 'The exception is a preview (created with --expires): the volumes that it created are deleted too.',
  examples: ['hivemind app remove shop'],
  operands: [NAME],
  async run({ operands: [name = ''], options }, context) {
    if (options['dry-run']) return await order(context, 'app-remove', { name }, options)
    const tried = await askDeployer<Plan>(context, 'app-remove', { name }, { dryRun: true })
    await announcePlan(context, tried, {
      yes: options.yes,
      action: `stop and remove the application ${name}`,
      refusesScripts: true
    })
    const plan = await askDeployer<Plan>(context, 'app-remove', { name }, reasonOf(options.reason))
    return await followRemoval(context, plan, options)
  }
})

/** @param pending - says what is left to do; empty for nothing */
async function awaitEnd(
  context: Context,
  app: string,
  goal: string,
  { detach = false, wait = Infinity }: FollowOptions,
  pending: (status: AppStatus) => string
): Promise<void> {
  const hint = 'The removal continues in the background: hivemind app list.'
  for (const beganMs = performance.now(); !detach; await pause(POLL_MS, context.io.stop)) {
    throwIfInterrupted(context.io.stop, hint)
    const status = await withRetries(context, hint, async () => await fetchStatus(context, app))
    const left = status === null ? '' : pending(status)
    if (left === '') break
    context.progress.step(left)
    if (performance.now() - beganMs > wait)
      throw new HivemindError(
        errorOf('HIVE_CLI_WAIT_OVER', `${app} is not ${goal} after ${formatDuration(wait)}`, { hint })
      )
  }
  context.progress.clear()
}

const followStop: typeof followRollout = async (context, { app, version, changed, services: changes }, given = {}) => {
  await awaitEnd(context, app, 'stopped', given, status => {
    if (status.version < version || (changed && status.state === 'rolling')) return `stopping ${app}`
    const late = status.services.find(({ state }) => state === 'stopping' || state === 'unknown')
    return late === undefined ? '' : `${late.service}: ${late.note || 'it stops'}`
  })
  const services = changes.filter(({ action }) => action !== 'keep').map(({ service }) => service)
  const state = given.detach ? 'stopping' : 'stopped'
  context.output.show({
    kind: 'ApplicationStop',
    item: { app, state, services },
    text: () => (changed ? `${state} in ${app}: ${services.join(', ')}` : `${app}: nothing changes`)
  })
  return EXIT.ok
}

const followRemoval: typeof followRollout = async (context, { app, version, notes }, given = {}) => {
  const { detach } = given
  // An application that is not being removed was created again under the same name. But if it has the version just
  // before the removal, the answer comes from a stale copy of the log.
  await awaitEnd(context, app, 'gone', given, status =>
    status.state !== 'removing' && status.version !== version - 1
      ? ''
      : `removing ${app}: ${status.replicas.length} replicas are left`
  )
  context.output.show({
    kind: 'ApplicationRemoval',
    item: { app, state: detach ? 'removing' : 'removed', notes },
    text: () => [`${app} is ${detach ? 'being ' : ''}removed`, ...notes.map(printable)].join('\n')
  })
  return EXIT.ok
}
