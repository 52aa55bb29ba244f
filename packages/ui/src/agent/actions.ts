/** All that the console changes. Each action does what its command does. */
import type { JoinRequest } from '@hivemind/api'
import type { BackupEntry } from '@hivemind/contracts'
import { dateText } from '../model/format.ts'
import { call } from './calls.ts'
import { BACKUP, DEPLOYER, type Right } from './queries.ts'

export interface Action {
  /** Of its button, and of the one that confirms it. */
  readonly label: string
  readonly question: string
  readonly consequence: string
  /** The words after `hivemind`. */
  readonly command: readonly string[]
  readonly right: Right
  /** Whether it has the option `--reason`. */
  readonly reason?: 'optional' | 'required'
  readonly isDisruptive?: boolean
  readonly done: string
  readonly run: (reason: string) => Promise<unknown>
}

type Request = Pick<Action, 'right' | 'run'>
type Input = Readonly<Record<string, string | number | boolean>>

const given = (reason: string): Input => reason === '' ? {} : { reason }

const order = (role: string, ask: string, inputFor: (reason: string) => Input): Request => ({
  right: { route: 'role-ask', role, needs: 'operator' },
  run: reason => call('role-ask', { params: { name: role, ask }, body: { input: inputFor(reason), ...given(reason) } })
})

const replacementText = ({ name, data }: NonNullable<JoinRequest['replaces']>): string =>
  `This removes the present ${name} for good, and gives its name and roles to the new node. ` +
  (data.length === 0 ? '' : `The data of ${data.join(', ')} stays on the disks of the old one. `)

export const approve = ({ id, claim, voter, replaces }: JoinRequest): Action => ({
  label: 'Approve', isDisruptive: replaces !== undefined,
  question: replaces === undefined
    ? `Let ${claim.name} join${voter ? ' as a voter' : ''}?`
    : `Replace ${claim.name} with a new ${voter ? 'voter' : 'node'}?`,
  consequence: `${replaces === undefined ? '' : replacementText(replaces)}Anybody can claim a name. Check that the ` +
    `joining node prints the ID ${claim.id}.`,
  command: ['join-request', 'approve', id], right: { route: 'join-request-approve' }, done: `${claim.name} may join.`,
  run: () => call('join-request-approve', { params: { id }, body: {} })
})

export const deny = ({ id, claim }: JoinRequest): Action => ({
  label: 'Deny', question: `Turn ${claim.name} away?`, consequence: 'The joining node is told the reason.',
  command: ['join-request', 'deny', id], right: { route: 'join-request-deny' }, reason: 'required', isDisruptive: true,
  done: `${claim.name} was turned away.`, run: reason => call('join-request-deny', { params: { id }, body: { reason } })
})

const setDraining = (name: string, draining: boolean): Request => ({
  right: { route: 'member-drain' },
  run: reason => call('member-drain', { params: { name }, body: { draining, ...given(reason) } })
})

export const drain = (name: string): Action => ({
  label: 'Drain', question: `Drain ${name}?`,
  consequence: 'It gets no new work. Its guests move to other nodes, and so do roles with a limited number of holders.',
  command: ['node', 'drain', name], reason: 'optional', isDisruptive: true, done: `${name} is draining.`,
  ...setDraining(name, true)
})

export const endDrain = (name: string): Action => ({
  label: 'End drain', question: `End the drain of ${name}?`,
  consequence: 'It gets new work again. What has moved away does not return.',
  command: ['node', 'drain', name, '--undo'], done: `${name} gets work again.`, ...setDraining(name, false)
})

const ROLLBACK = 'It is rolled out as a new release. Jobs do not run again, and volumes keep their data.'

export const rollBack = (name: string): Action => ({
  label: 'Roll back', question: `Roll ${name} back to the release that served before?`, consequence: ROLLBACK,
  command: ['app', 'rollback', name], isDisruptive: true, done: `${name} is rolling back.`,
  ...order(DEPLOYER, 'app-rollback', () => ({ name }))
})

export const restore = (name: string, release: number): Action => ({
  ...rollBack(name), label: 'Restore', question: `Roll ${name} back to release ${release}?`,
  command: ['app', 'rollback', name, String(release)], ...order(DEPLOYER, 'app-rollback', () => ({ name, release }))
})

export const promote = (name: string): Action => ({
  label: 'Promote', question: `Promote the canary of ${name}?`, consequence: 'The new release gets all requests.',
  command: ['app', 'promote', name], done: `The canary of ${name} is promoted.`,
  ...order(DEPLOYER, 'app-promote', () => ({ name }))
})

export const backUp = (name: string): Action => ({
  label: 'Back up now', question: `Back up ${name}?`, consequence: 'Its services go on meanwhile.',
  command: ['app', 'backup', name], done: `The backup of ${name} has begun.`,
  ...order(BACKUP, 'app-backup', () => ({ name: `app/${name}`, detach: true }))
})

export const restoreData = (name: string, { name: record, at }: BackupEntry): Action => ({
  label: 'Restore data', question: `Restore the volumes of ${name} as they were on ${dateText(at)}?`,
  consequence: 'Their services restart without what was written since. The present data is kept on its node.',
  command: ['app', 'restore', name, '--at', new Date(at).toISOString()], isDisruptive: true,
  done: `${name} is being restored.`, ...order(DEPLOYER, 'app-restore', () => ({ name, record }))
})

export const disableUser = (name: string): Action => ({
  label: 'Disable', question: `Disable ${name}?`,
  consequence: 'The proxies end the sessions of the user, and refuse new ones.',
  command: ['user', 'disable', name], reason: 'optional', isDisruptive: true, done: `${name} is disabled.`,
  ...order('accounts', 'user-disable', reason => ({ name, ...given(reason) }))
})

export const enableUser = (name: string): Action => ({
  label: 'Enable', question: `Enable ${name}?`, consequence: 'The user can log in again.',
  command: ['user', 'enable', name], done: `${name} is enabled.`, ...order('accounts', 'user-enable', () => ({ name }))
})
