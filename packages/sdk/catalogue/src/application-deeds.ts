/**
 * Puts a write of an application into words, for `hivemind why`. The fields of that resource are the deployer's
 * bookkeeping, so a list of the changed ones would tell its developer nothing. Pure.
 */
import { RELEASE_REASONS } from '@hivemind/base'

/** As far as it is read here. The log checks only the types of the top-level fields. */
interface Definition {
  readonly wanted?: number
  readonly canaryPercent?: number
  readonly removing?: boolean
  readonly stopped?: readonly unknown[]
  readonly scale?: Readonly<Record<string, unknown>>
}

interface Write {
  /** Undefined if the log no longer has it. */
  readonly before: Definition | undefined
  readonly after: Definition
  /** That of the person, or else that of the deployer. */
  readonly reason: string
}

/** What the author did, such as `scaled web to 3 in app/shop`, and the part of the reason that this does not say. */
export interface Deed {
  readonly action: string
  readonly reason: string
}

const STEPS: ReadonlyMap<string, string> = new Map([
  ['cloning', 'started a shadow for'],
  ['shadowing', 'began to copy requests to'],
  ['clearing', 'ended the shadow for'],
  ['starting', 'began to roll out'],
  ['canary', 'gave a share of the requests to'],
  ['watching', 'switched to'],
  ['finishing', 'accepted'],
  ['returning', 'gave up'],
  ['done', 'ended the rollout of']
])
const PURPOSES: ReadonlyMap<string, string> = new Map([
  ['apply', ''],
  ['rollback', ' to roll back'],
  ['restart', ' to restart services'],
  ['restore', ' to restore data'],
  ['env', ' to change variables']
])

/** @param app - how to name the application */
export function applicationDeed(app: string, { before, after, reason }: Write): Deed {
  const release = `release ${after.wanted} of ${app}`
  const purpose = PURPOSES.get(RELEASE_REASONS.order.pattern.exec(reason)?.[1] ?? '')
  if (purpose !== undefined) return { action: `ordered ${release}${purpose}`, reason: '' }
  if (before !== undefined && before.wanted !== after.wanted) return { action: `ordered ${release}`, reason }
  const [, phase = '', detail = ''] = RELEASE_REASONS.phase.pattern.exec(reason) ?? []
  if (STEPS.has(phase)) return { action: `${STEPS.get(phase)} ${release}`, reason: detail }
  return { action: `${before === undefined ? 'changed' : orderBetween(before, after)} ${app}`, reason }
}

function orderBetween(before: Definition, { removing, canaryPercent, scale, stopped = [] }: Definition): string {
  if (removing === true && before.removing !== true) return 'ordered the removal of'
  if (canaryPercent !== before.canaryPercent)
    return `gave ${canaryPercent === undefined ? 'all' : `${canaryPercent} % of the`} requests to the canary of`
  const added = stopped.filter(service => !before.stopped?.includes(service))
  if (added.length > 0) return `stopped ${added.join(', ')} in`
  const started = before.stopped?.filter(service => !stopped.includes(service)) ?? []
  if (started.length > 0) return `started ${started.join(', ')} in`
  const scaled = Object.entries(scale ?? {})
    .filter(([service, count]) => count !== before.scale?.[service])
    .map(([service, count]) => `${service} to ${JSON.stringify(count)}`)
  return scaled.length === 0 ? 'changed' : `scaled ${scaled.join(' and ')} in`
}
