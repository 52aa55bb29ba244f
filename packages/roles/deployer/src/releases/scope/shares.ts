/**
 * Checks an order against the caller's share of what all applications have together. A deployer's own part is that of
 * the applications which its token covers. An order that needs no more than before is never refused. Pure.
 */
import { freeSubnets, SHADOW, SHADOWS_MAX, type Stock, stockRefusal } from '@hivemind/contracts'
import { type Caller, coversApp } from '@hivemind/role'
import { APP, REVISION, type Revision, type SecretUse } from '../../kinds.ts'
import { type NamedSpec, readRow } from '../../state/applications.ts'
import { releaseState, runningReleases } from '../../state/history.ts'
import { BUDGET, type Inventory, secretOwners, secretsOf, UNITS, Usage } from '../../state/inventory.ts'
import { networkName, originalOf, TAGS } from '../../state/names.ts'
import type { Snapshot } from '../../state/snapshot.ts'
import type { View } from '../../view.ts'

export const APPLICATIONS_MAX = 256

/** @param owners - the application of each thing, with those that the order adds */
function countRefusals(
  limit: Pick<Stock, 'unit' | 'all'>,
  owners: ReadonlyArray<string | undefined>,
  caller: Caller,
  advice: string
): string[] {
  const own = caller.scope && owners.filter(app => coversApp(caller.scope, app)).length
  const refusal = stockRefusal({ ...limit, used: owners.length, own }, caller)
  return refusal === null ? [] : [`${refusal}: ${advice}`]
}

export function applicationShareRefusals(app: string, { rows }: Inventory, caller: Caller): string[] {
  const names = rows(APP.name).map(({ name }) => name)
  if (names.includes(app)) return []
  return countRefusals({ unit: 'applications', all: APPLICATIONS_MAX }, [...names, app], caller, 'remove one')
}

/** Revisions and secrets. What only earlier releases need is pruned well before any caller is refused. */
export function budgetRefusals(
  revisions: readonly Revision[],
  secrets: readonly SecretUse[],
  inventory: Inventory,
  caller: Caller
): string[] {
  const usageOf = (scope: Caller['scope']): Usage => {
    const rows = secretOwners(inventory).filter(({ definition }) => coversApp(scope, String(definition['app'])))
    return new Usage().add(rows.flatMap(row => readRow(REVISION, row) ?? [])).addSecrets(secretsOf(rows))
  }
  const usage = usageOf(undefined)
  const before = usage.amounts
  const after = usage.add(revisions).addSecrets(secrets).amounts
  const own = caller.scope && usageOf(caller.scope).add(revisions).addSecrets(secrets).amounts
  return (['revisions', 'secrets', 'secretBytes'] as const)
    .filter(name => after[name] > before[name])
    .map(name => stockRefusal({ unit: UNITS[name], all: BUDGET[name], used: after[name], own: own?.[name] }, caller))
    .flatMap(refusal =>
      refusal === null ? [] : `${refusal}: remove an application, or wait until old releases are pruned`
    )
}

/** The names of the networks that services need, each with its application. A shadow has a copy of each. */
const networksOf = (app: string, services: readonly NamedSpec[], isShadow: boolean): Array<[string, string]> =>
  services
    .flatMap(({ spec }) =>
      spec.networks.filter(({ external }) => !external).map(network => networkName(app, network, spec))
    )
    .flatMap(name => (isShadow ? [name, `shadow of ${name}`] : [name]))
    .map(name => [name, app])

/** The rollout creates networks later, so those that releases have yet to get count too. */
export function networkShareRefusals(
  app: string,
  services: readonly NamedSpec[],
  isShadow: boolean,
  snapshot: Snapshot,
  caller: Caller
): string[] {
  const present = new Map([
    ...snapshot.networks.flatMap(({ name, tags: { [TAGS.app]: owner } }) =>
      owner !== undefined && owner === originalOf(owner) ? [[name, owner] as const] : []
    ),
    ...[...snapshot.applications].flatMap(([name, { app }]) =>
      networksOf(name, runningReleases(name, snapshot).flat(), releaseState(app, app.wanted) === 'shadow')
    )
  ])
  const wanted = new Map([...present, ...networksOf(app, services, isShadow)])
  if (wanted.size === present.size) return []
  const others = snapshot.networks.filter(({ tags }) => !(TAGS.app in tags)).map(({ definition }) => definition)
  const all = [...freeSubnets({ networks: others, members: snapshot.view.members })].length
  return countRefusals({ unit: 'networks of applications', all }, [...wanted.values()], caller, 'use fewer networks')
}

/** @param routes - each gets a shadow of its own */
export function shadowShareRefusals(app: string, routes: readonly string[], view: View, caller: Caller): string[] {
  const running = view.resources.filter(({ kind, definition }) => kind === SHADOW.name && !definition['report'])
  const owners = [...running.map(({ tags }) => tags[TAGS.app]), ...routes.map(() => app)]
  return countRefusals({ unit: 'shadows', all: SHADOWS_MAX }, owners, caller, 'wait until one has ended')
}
