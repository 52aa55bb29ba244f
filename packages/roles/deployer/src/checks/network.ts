/** Checks whether services can have their networks, hosts and ports, and what that takes away from others. Pure. */

import type { Consequence } from '@hivemind/contracts'
import { clashesOf } from '../releases/clashes.ts'
import { scaleTunnelRefusals, tunnelRefusals } from '../releases/consequences/missing-tunnels.ts'
import { networkLosses } from '../releases/consequences/new-networks.ts'
import { SharedNetworks } from '../releases/shared-networks.ts'
import { cededBy } from '../rollout/resources/takeover.ts'
import { warningOf } from '../warning-types.ts'
import {
  asRunning,
  type Change,
  type ChangeWith,
  demandingServices,
  isOnlyShadow,
  runningCounts,
  withCountInSpec,
  writesRelease
} from './change.ts'
import { announce, refuse } from './check.ts'

export const sharedNetworksOf = ({ app, snapshot, caller }: Change): SharedNetworks =>
  new SharedNetworks(app, snapshot, caller.scope)

export function sharedNetworks(change: Change): Consequence[] {
  const { after, inventory } = change
  return refuse(sharedNetworksOf(change).refusals(after.services, inventory.running))
}

export function impossibleTakeover({ release: { takeover, draft } }: ChangeWith<'release'>): Consequence[] {
  return refuse(takeover.refusals(draft))
}

export function takenHostsAndNames(change: Change): Consequence[] {
  const { app, release, snapshot } = change
  const services = demandingServices(change)
  if (services.length === 0) return []
  const moved = release === undefined ? cededBy(app, snapshot) : [...release.takeover.routes, ...release.takeover.ceded]
  return refuse(clashesOf(snapshot.view, app, services.map(withCountInSpec), moved))
}

export function missingTunnels(change: Change): Consequence[] {
  const { app, before, after, snapshot } = change
  if (writesRelease(change)) return refuse(tunnelRefusals(app, after.services, snapshot))
  const present = asRunning(before).map(one => ({ ...one, number: one.keeps ?? 0 }))
  return refuse(scaleTunnelRefusals(app, present, runningCounts(after), snapshot))
}

export function lockedOutTokens(change: Change): Consequence[] {
  if (isOnlyShadow(change)) return []
  return announce(
    'interrupts',
    warningOf('token-restricted', sharedNetworksOf(change).lockouts(change.after.services, change.now))
  )
}

export function newNetworks(change: Change): Consequence[] {
  if (isOnlyShadow(change)) return []
  return announce(
    'interrupts',
    warningOf('network-clash', networkLosses(change.app, change.after.services, change.snapshot))
  )
}
