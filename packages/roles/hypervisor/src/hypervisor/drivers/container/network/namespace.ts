/**
 * Chooses the network namespace of a container: its own, that of its node, or that of another replica.
 *
 * A replica that shares its namespace is the *owner*, and says so in its run record. Each start of the owner makes a
 * new namespace, and a running program cannot be moved there. So the *members* are started again after their owner.
 */
import { readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { ReplicaFields } from '@hivemind/contracts'
import { type GuestPlace, WaitingError } from '../../driver.ts'
import { isAlive, type ProcessId, readRun, type Supervision } from '../run-record.ts'

export type Namespace =
  | { readonly type: 'own' | 'node' }
  | { readonly type: 'joined', readonly owner: ProcessId, readonly directory: string }

const groupOf = ({ application, runtime, isClone }: ReplicaFields): string =>
  `${application}/${runtime?.networkOf}${isClone === true ? '/clone' : ''}`

/** @returns the name under which members find this replica; undefined unless it is an owner */
export const ownedGroup = (replica: ReplicaFields | undefined): string | undefined =>
  replica !== undefined && replica.runtime?.networkOf === replica.service ? groupOf(replica) : undefined

/** @throws while the owner of a member does not run */
export function findNamespace ({ vm: { replica }, directory: own }: GuestPlace): Namespace {
  if (replica?.runtime === undefined) return { type: 'own' }
  const { hostNetwork, networkOf = replica.service } = replica.runtime
  if (networkOf === replica.service) return { type: hostNetwork && replica.isClone !== true ? 'node' : 'own' }
  for (const directory of readdirSync(dirname(own)).map(name => join(dirname(own), name))) {
    const run = readRun({ directory })
    if (run?.networkGroup === groupOf(replica) && !run.isAsked && isAlive(run))
      return { type: 'joined', owner: { pid: run.pid, ticks: run.ticks }, directory }
  }
  throw new WaitingError(`it waits for the service ${networkOf}, whose network it uses`)
}

export const hasLostOwner = ({ networkOwner }: Supervision): boolean =>
  networkOwner !== undefined && !isAlive(networkOwner)
