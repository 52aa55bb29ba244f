/**
 * Reads the resource `shadow`, and selects its candidates: the instances of a new release, which get copies of a
 * route's requests. Pure.
 */
import {
  isStream,
  readDefinition,
  SHADOW,
  SHADOW_TALLIES,
  type ShadowDefinition,
  type ShadowReport,
  shadowFactName,
  shadowReport,
  shadowTally
} from '@hivemind/contracts'
import type { ResourceRow, RoleState } from '@hivemind/role'
import type { Instance } from '../routes/instance.ts'
import { canBeTapped, type Route } from '../routes/route.ts'
import { parseTargetOf, type Target, targetsProblem } from '../routes/target.ts'
import type { Offer } from './offers.ts'

type Place = Pick<Offer, 'host' | 'port' | 'node'>

export interface Shadow {
  readonly id: string
  readonly name: string
  readonly version: number
  readonly definition: ShadowDefinition
  readonly targets: readonly Target[]
}

export interface SelectedShadow extends Shadow {
  /** All instances of its targets that pass their checks. */
  readonly offered: readonly Instance[]
  /** Whether another balancer has sent writes to them. */
  readonly hasOtherWriters: boolean
  readonly report: ShadowReport
}

/** @returns the shadow, or why it cannot be used */
export function readShadow(row: Pick<ResourceRow, 'id' | 'name' | 'version' | 'definition'>): Shadow | string {
  const definition = readDefinition(SHADOW, row.definition)
  if (typeof definition === 'string') return definition
  try {
    const targets = definition.to.map(text => parseTargetOf(text, definition))
    const { id, name, version } = row
    return (
      targetsProblem(targets) ?? candidateProblem(definition, targets) ?? { id, name, version, definition, targets }
    )
  } catch (error) {
    return (error as Error).message
  }
}

export const targetsOf = ({ definition: { to }, targets }: Shadow): Pick<Route, 'to' | 'targets'> => ({ to, targets })

function candidateProblem(
  { isolated, credentials, instances }: ShadowDefinition,
  [target]: readonly Target[]
): string | null {
  if (target?.type !== 'service' && (target?.type !== 'server' || target.tcp === true))
    return 'to: expected service:NAME, http://HOST:PORT or https://HOST'
  if (target.base !== null)
    return 'to: expected no path, because mirrored requests keep the path sent to the old instance'
  if (target.type === 'service') return null
  if (instances !== undefined) return 'instances: expected the target service:NAME'
  return isolated && credentials !== true
    ? "isolated: writes contain users' cookies and passwords, so a URL gets them only with --credentials"
    : null
}

/**
 * With these directives, an instance gets another request than the client has sent, perhaps a write in place of a read.
 */
const ALTERING = ['proxy_method', 'proxy_pass_request_body', 'proxy_pass_request_headers']

/** Why the requests of a route cannot be copied; null when they can. */
export function copyProblem(route: Route): string | null {
  if (!canBeTapped(route)) {
    const kind = isStream(route) ? 'connections' : route.protocol === 'grpc' ? 'calls of gRPC' : 'requests'
    return `the ${kind} of route ${route.name} cannot be copied; expected an HTTP route to a service or to servers`
  }
  const [name] = route.directives.find(([name]) => ALTERING.includes(name)) ?? []
  return name === undefined
    ? null
    : `route ${route.name} has the directive ${name}, which would not apply to mirrored requests`
}

function candidatesOf({ targets, definition: { instances } }: Shadow, offers: readonly Offer[]): readonly Place[] {
  const usable = offers.filter(
    ({ udp, state, name }) => !udp && (state === 'active' || state === 'standby') && (instances?.includes(name) ?? true)
  )
  return targets.flatMap((target): readonly Place[] =>
    target.type === 'server'
      ? [{ ...target, node: target.host }]
      : usable.filter(({ service }) => target.type === 'service' && service === target.service)
  )
}

export function selectShadows(
  state: RoleState,
  offers: readonly Offer[],
  instanceOf: (place: Place) => Instance
): readonly SelectedShadow[] {
  const others = state.feeds.filter(({ topic, origin }) => topic === SHADOW_TALLIES.name && origin !== state.self.id)
  return state.resources
    .filter(({ kind }) => kind === SHADOW.name)
    .flatMap(row => {
      const shadow = readShadow(row)
      if (typeof shadow === 'string') return []
      const hasOtherWriters = others.some(
        ({ facts }) => (shadowTally.safeParse(facts[shadowFactName(row.id)]).data?.writes ?? 0) > 0
      )
      const offered = candidatesOf(shadow, offers).map(instanceOf)
      return [{ ...shadow, offered, hasOtherWriters, report: shadowReport(shadow, state) }]
    })
    .sort((one, other) => (one.name < other.name ? -1 : 1))
}

export const hasEnded = ({ until, report }: ShadowDefinition, nowMs: number): boolean =>
  report !== undefined || Date.parse(until) <= nowMs
