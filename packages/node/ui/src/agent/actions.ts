/** All that the console changes. Each action does what its command does. */
import type { ClusterProblem, JoinRequest, Reply } from '@hivemind/api'
import { hivemind, shellLine } from '@hivemind/base/problems'
import type { BackupEntry, Plan } from '@hivemind/contracts'
import { capitalised, commandText, dateText } from '../model/format.ts'
import { commandsOf } from '../model/problems.ts'
import { call } from './calls.ts'
import { BACKUP, DEPLOYER, type Right } from './queries.ts'

export interface Action {
  /** The label of the action's button, and of the button that confirms it. */
  readonly label: string
  readonly question: string
  readonly consequence: string
  /** The words after `hivemind`. */
  readonly command: readonly string[]
  readonly right: Right
  /** What a deployer's token must have been granted. */
  readonly grant?: string
  /** The application that it changes, which may be only for admins. */
  readonly app?: string
  /** Whether the action's command has the option `--reason`. */
  readonly reason?: 'optional' | 'required'
  readonly choices?: readonly Choice[]
  readonly isDisruptive?: boolean
  /** What to say afterwards. A function gets the result of `run`. */
  readonly done: string | ((reply: unknown) => string)
  /** @param accept - the losses that the question has shown */
  readonly run: (reason: string, accept: readonly string[]) => Promise<unknown>
  /** What a dry run announces, such as interruptions. Each text completes "This ...". It is refused as `run` is. */
  readonly announcements?: (accept: readonly string[]) => Promise<readonly string[]>
}

/** A value that the person chooses in the question. */
export interface Choice {
  readonly label: string
  readonly value: string
  /** What is typed, unless there are options; by default a whole number. */
  readonly type?: 'name' | 'text'
  /** Values with their texts. */
  readonly options?: ReadonlyArray<readonly [value: string, text: string]>
  /** The same action with another value. */
  readonly with: (value: string) => Action
}

type Request = Pick<Action, 'right' | 'app' | 'run' | 'announcements'>
type Value = string | number | boolean | Value[] | { [name: string]: Value }
type Input = Readonly<Record<string, Value>>

const given = (reason: string): Input => (reason === '' ? {} : { reason })

/** Release 0.1.8 rejects the field, even if it is empty. */
const accepting = (accept: readonly string[]): Input => (accept.length === 0 ? {} : { accept: [...accept] })

const order = (role: string, ask: string, inputFor: (reason: string) => Input): Request => ({
  right: { route: 'role-ask', role, needs: 'operator' },
  async announcements(accept) {
    const { item } = await call('role-ask', {
      params: { name: role, ask },
      body: { input: inputFor(''), dryRun: true, ...accepting(accept) }
    })
    return item.losses ?? []
  },
  run: (reason, accept) =>
    call('role-ask', {
      params: { name: role, ask },
      body: { input: inputFor(reason), ...given(reason), ...accepting(accept) }
    })
})

const orderApp = (ask: string, name: string, more: Input = {}): Request => ({
  app: name,
  ...order(DEPLOYER, ask, () => ({ name, ...more }))
})

const planIn = (reply: unknown): Plan => (reply as Reply<'role-ask'>).item.answer as unknown as Plan

const replacementText = ({ name, data }: NonNullable<JoinRequest['replaces']>): string =>
  `This removes the existing ${name} permanently, and gives its name and roles to the new node. ` +
  (data.length === 0 ? '' : `The data of ${data.join(', ')} stays on the disks of the old one. `)

export const approve = ({ id, claim, voter, replaces }: JoinRequest): Action => ({
  label: 'Approve',
  isDisruptive: replaces !== undefined,
  question:
    replaces === undefined
      ? `Let ${claim.name} join${voter ? ' as a voter' : ''}?`
      : `Replace ${claim.name} with a new ${voter ? 'voter' : 'node'}?`,
  consequence:
    `${replaces === undefined ? '' : replacementText(replaces)}Anybody can claim a name. Check that the ` +
    `joining node prints the ID ${claim.id}.`,
  command: ['join-request', 'approve', id],
  right: { route: 'join-request-approve' },
  done: `${claim.name} may join.`,
  run: () => call('join-request-approve', { params: { id }, body: {} })
})

export const deny = ({ id, claim }: JoinRequest): Action => ({
  label: 'Deny',
  question: `Turn ${claim.name} away?`,
  consequence: 'The joining node is told the reason.',
  command: ['join-request', 'deny', id],
  right: { route: 'join-request-deny' },
  reason: 'required',
  isDisruptive: true,
  done: `${claim.name} was turned away.`,
  run: reason => call('join-request-deny', { params: { id }, body: { reason } })
})

const setDraining = (name: string, draining: boolean): Request => ({
  right: { route: 'member-drain' },
  run: (reason, accept) =>
    call('member-drain', { params: { name }, body: { draining, ...given(reason), ...accepting(accept) } })
})

export const drain = (name: string): Action => ({
  label: 'Drain',
  question: `Drain ${name}?`,
  consequence:
    'The node gets no new work. Its guests move to other nodes, and so do roles with a limited number of holders.',
  command: ['node', 'drain', name],
  reason: 'optional',
  isDisruptive: true,
  done: `${name} is draining.`,
  ...setDraining(name, true),
  async announcements(accept) {
    if (!(await call('role-list', {})).items.some(role => role.name === 'placement')) return []
    await call('member-drain', { params: { name }, body: { dryRun: true, ...accepting(accept) } })
    const query = { input: JSON.stringify({ node: name }) }
    const { item } = await call('role-look', { params: { name: 'placement', ask: 'drain-forecast' }, query })
    return (item.answer as { readonly losses?: readonly string[] }).losses ?? []
  }
})

export const endDrain = (name: string): Action => ({
  label: 'End drain',
  question: `End the drain of ${name}?`,
  consequence: 'The node accepts new work again. Anything that has moved does not move back.',
  command: ['node', 'drain', name, '--undo'],
  done: `${name} gets work again.`,
  ...setDraining(name, false)
})

const ROLLBACK =
  'It is rolled out as a new release. Jobs do not run again, volumes keep their data, and stored ' +
  'variables keep their current values.'

export const rollBack = (name: string): Action => ({
  label: 'Roll back',
  question: `Roll ${name} back to the previously applied version?`,
  consequence: ROLLBACK,
  command: ['app', 'rollback', name],
  reason: 'optional',
  isDisruptive: true,
  done: reply =>
    planIn(reply).changed ? `${name} is rolling back.` : `${name} already runs the same version. Nothing changes.`,
  ...orderApp('app-rollback', name)
})

export const rollBackTo = (name: string, release: number): Action => ({
  ...rollBack(name),
  question: `Roll ${name} back to release ${release}?`,
  command: ['app', 'rollback', name, String(release)],
  ...orderApp('app-rollback', name, { release })
})

export const promote = (name: string): Action => ({
  label: 'Promote',
  question: `Promote the canary of ${name}?`,
  consequence: 'The new release gets all requests.',
  command: ['app', 'promote', name],
  done: `The canary of ${name} is promoted.`,
  ...orderApp('app-promote', name)
})

/** @param services - none for all */
export const restart = (name: string, ...services: string[]): Action => ({
  label: services.length === 0 ? 'Restart all' : 'Restart',
  question: `Restart ${services.join(', ') || 'all services'} of ${name}?`,
  consequence: 'New replicas replace the current ones, as in an update. Volumes keep their data.',
  command: ['app', 'restart', name, ...services],
  isDisruptive: true,
  done: `${name} is restarting.`,
  ...orderApp('app-restart', name, { services })
})

export const scale = (name: string, service: string, count: string): Action => ({
  label: 'Scale',
  question: `Scale ${service} of ${name}?`,
  isDisruptive: count === '0',
  consequence: 'The replica count persists until a Compose file changes it. With 0 replicas, the service stops.',
  choices: [{ label: 'Replicas', value: count, with: other => scale(name, service, other) }],
  command: ['app', 'scale', name, `${service}=${count}`],
  done: `${service} is scaled to ${count}.`,
  ...orderApp('app-scale', name, { replicas: { [service]: Number(count) } })
})

const VARIABLE_CHANGE =
  'A new release replaces the services that use the variable, without a build. If it fails, the change is undone.'

function variableOutcome(reply: unknown): string {
  const { changed, release, notes, warnings = [] } = planIn(reply)
  const outcome = changed
    ? [`release ${release} is being rolled out`]
    : ['saved; no service needs to be replaced', ...notes]
  return [...outcome, ...warnings].map(text => `${capitalised(text)}.`).join(' ')
}

export const changeVariable = (app: string, name: string, value = ''): Action => ({
  label: 'Change',
  question: `Change ${name} of ${app}?`,
  consequence: VARIABLE_CHANGE,
  choices: [{ label: 'Value', type: 'text', value, with: other => changeVariable(app, name, other) }],
  command: hivemind`app env set ${app} ${name || 'NAME'}`.slice(1),
  reason: 'optional',
  done: variableOutcome,
  // As in the command, a single line loses its line end, which is easily pasted with a key.
  ...orderApp('app-env-set', app, { variables: [{ name, value: value.replace(/^(.*)\n$/, '$1') }] })
})

export const setVariable = (app: string, name = '', value = ''): Action => ({
  ...changeVariable(app, name.trim(), value),
  label: 'Set variable',
  question: `Set a variable of ${app}?`,
  choices: [
    { label: 'Name', type: 'name', value: name, with: other => setVariable(app, other, value) },
    { label: 'Value', type: 'text', value, with: other => setVariable(app, name, other) }
  ]
})

export const removeVariable = (app: string, name: string): Action => ({
  label: 'Remove',
  question: `Remove ${name} from ${app}?`,
  consequence: VARIABLE_CHANGE,
  isDisruptive: true,
  command: hivemind`app env unset ${app} ${name}`.slice(1),
  reason: 'optional',
  done: variableOutcome,
  ...orderApp('app-env-unset', app, { variables: [name] })
})

export const runJob = (name: string, service: string): Action => ({
  label: 'Run now',
  question: `Run the job ${service} of ${name}?`,
  consequence: 'It runs once, with the active release. Its schedule does not change.',
  command: ['app', 'trigger', name, service],
  done: `${service} is starting.`,
  ...orderApp('app-trigger', name, { service })
})

export const cancelRun = (name: string, service: string, run: number): Action => ({
  label: 'Cancel run',
  question: `Cancel run ${run} of ${service}?`,
  isDisruptive: true,
  consequence: 'Its program is stopped. Completed work is not undone.',
  command: ['app', 'cancel', name, service, String(run)],
  done: `Run ${run} is cancelled.`,
  ...orderApp('app-cancel', name, { service, run })
})

const orderGuest = (verb: string, name: string, more: Input = {}): Request & Pick<Action, 'command'> => ({
  command: ['vm', verb, name],
  ...order('placement', `vm-${verb}`, () => ({ names: [name], detach: true, ...more }))
})

export const startGuest = (name: string): Action => ({
  label: 'Start',
  question: `Start ${name}?`,
  consequence: 'A guest without a node is placed on the node that fits best.',
  done: `${name} is starting.`,
  ...orderGuest('start', name)
})

export const stopGuest = (name: string, verb = 'shutdown'): Action => ({
  label: 'Stop',
  question: `Stop ${name}?`,
  consequence: 'It keeps its disks, and stays stopped until it is started.',
  choices: [
    {
      label: 'How',
      value: verb,
      with: other => stopGuest(name, other),
      options: [
        ['shutdown', 'Ask it to shut down'],
        ['stop', 'Immediately, as if its power was cut']
      ]
    }
  ],
  isDisruptive: true,
  done: `${name} is stopping.`,
  ...orderGuest(verb, name)
})

export const restartGuest = (name: string): Action => ({
  label: 'Restart',
  question: `Restart ${name}?`,
  consequence: 'It shuts down, and starts again on its node.',
  isDisruptive: true,
  done: `${name} is restarting.`,
  ...orderGuest('reboot', name)
})

export const moveGuest = (name: string, nodes: NonNullable<Choice['options']>, to = ''): Action => ({
  label: 'Move',
  question: `Move ${name} to another node?`,
  isDisruptive: true,
  done: `${name} is moving.`,
  consequence: 'Its disks and volumes move with it. A container is stopped until they are transferred.',
  choices: [
    {
      label: 'To',
      value: to,
      options: [['', 'The node that fits best'], ...nodes],
      with: other => moveGuest(name, nodes, other)
    }
  ],
  ...orderGuest('migrate', name, to === '' ? {} : { to }),
  command: ['vm', 'migrate', name, ...(to === '' ? [] : ['--to', to])]
})

const MUTE_HOURS = [
  ['1', '1 hour'],
  ['4', '4 hours'],
  ['12', '12 hours'],
  ['24', '1 day'],
  ['168', '1 week']
] as const

export function mute(problem: ClusterProblem, hours = '1'): Action {
  const { role, type, object } = problem
  return {
    label: 'Mute',
    question: `Mute this problem of ${object}?`,
    reason: 'required',
    done: 'The problem is muted.',
    consequence: 'It stays listed, but sends no alerts and does not count against the health of the cluster.',
    choices: [{ label: 'For', value: hours, options: MUTE_HOURS, with: other => mute(problem, other) }],
    command: ['problems', 'mute', object, '--type', type, '--for', `${hours}h`],
    right: { route: 'problem-mute' },
    run: reason => call('problem-mute', { body: { role, type, object, forMs: Number(hours) * 3_600_000, reason } })
  }
}

export const unmute = ({ role, type, object }: ClusterProblem): Action => ({
  label: 'Unmute',
  question: `Unmute this problem of ${object}?`,
  consequence: "It affects the cluster's health and sends alerts again.",
  command: ['problems', 'unmute', object, '--type', type],
  right: { route: 'problem-unmute' },
  done: 'The problem is no longer muted.',
  run: () => call('problem-unmute', { body: { role, type, object } })
})

/** The actions that repair a problem: those on its object or its application whose commands its remedy names. */
export function repairsOf(problem: ClusterProblem): readonly Action[] {
  const { object } = problem
  const [kind = '', name = '', service] = object.split('/')
  const ofService = service === undefined ? [restart(name)] : [restart(name, service), runJob(name, service)]
  const [app = '', part = ''] = name.split('.') // The name of a replica begins with its application and its service.
  const actions = new Map([
    ['app', [...ofService, rollBack(name), backUp(name)]],
    ['vm', [startGuest(name), restartGuest(name), restart(app, part)]],
    ['node', [endDrain(name)]]
  ])
  // Some commands also take KIND/NAME.
  const commands = commandsOf(problem).map(words => shellLine(words.map(word => (word === object ? name : word))))
  const rollbacks = commandsOf(problem).flatMap(([, , verb, owner = '', release]) =>
    verb === 'rollback' && release !== undefined ? rollBackTo(owner, Number(release)) : []
  )
  return [...rollbacks, ...(actions.get(kind) ?? [])].filter(({ command }) => commands.includes(commandText(command)))
}

export const backUp = (name: string): Action => ({
  label: 'Back up now',
  question: `Back up ${name}?`,
  consequence: 'Its services keep running during the backup.',
  command: ['app', 'backup', name],
  done: `The backup of ${name} has begun.`,
  ...order(BACKUP, 'app-backup', () => ({ name: `app/${name}`, detach: true }))
})

export const restoreData = (name: string, { name: record, at }: BackupEntry): Action => ({
  label: 'Restore data',
  question: `Restore the volumes of ${name} as they were on ${dateText(at)}?`,
  consequence: 'Their services restart without the data written since then. The current data is kept on its node.',
  command: ['app', 'restore', name, '--at', new Date(at).toISOString()],
  isDisruptive: true,
  done: `${name} is being restored.`,
  grant: 'restores',
  ...orderApp('app-restore', name, { record })
})

export const disableUser = (name: string): Action => ({
  label: 'Disable',
  question: `Disable ${name}?`,
  consequence: "The proxies close the user's sessions and refuse new ones.",
  command: ['user', 'disable', name],
  reason: 'optional',
  isDisruptive: true,
  done: `${name} is disabled.`,
  ...order('accounts', 'user-disable', reason => ({ name, ...given(reason) }))
})

export const enableUser = (name: string): Action => ({
  label: 'Enable',
  question: `Enable ${name}?`,
  consequence: 'The user can log in again.',
  command: ['user', 'enable', name],
  done: `${name} is enabled.`,
  ...order('accounts', 'user-enable', () => ({ name }))
})
