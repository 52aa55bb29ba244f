/** What the role needs while the log has its manifest of an earlier release, which is until `upgrade finish`. */
import { fitsTopic } from '@hivemind/contracts'
import type { RoleState } from '@hivemind/role'
import { factOf, fullName, type Health, type Service } from './service.ts'

/** A capability. The manifest of 0.1.6 lacks it, so instances have no IDs until `upgrade finish`. */
export const INSTANCE_IDS = 'host.instance-ids/1'

/** A capability. The manifest of 0.1.7 declares no size, so the topic has 32 KiB until `upgrade finish`. */
export const LARGE_TOPIC = 'host.large-topic/1'

export interface View {
  readonly supportsIds: boolean
  readonly hasLargeTopic: boolean
}

/**
 * Voters report a lost service only if its facts have this mark. `upgrade run` stops at a new critical problem, so a
 * service that was down all along gets the mark only when the upgrade is finished.
 */
const registeredMark = ({ id }: Service, { supportsIds }: View): { readonly registered?: true } =>
  supportsIds || id !== undefined ? { registered: true } : {}

/** The facts that this node publishes. */
export const factsOf = (rows: ReadonlyArray<{ readonly service: Service; readonly health: Health }>, view: View) =>
  Object.fromEntries(
    rows.map(({ service, health }) => [
      `service/${fullName(service)}`,
      { ...factOf(service, health), ...registeredMark(service, view) }
    ])
  )

/** Whether all services can be published. The agent leaves out the reasons of failures if it must. */
export function arePublishable(services: readonly Service[], view: View): boolean {
  const health: Health = { state: 'passing', against: 0, reason: '', since: Date.now() }
  return (
    view.hasLargeTopic ||
    fitsTopic(
      factsOf(
        services.map(service => ({ service, health })),
        view
      )
    )
  )
}

export const selectView = ({ capabilities = [] }: RoleState): View => ({
  supportsIds: capabilities.includes(INSTANCE_IDS),
  hasLargeTopic: capabilities.includes(LARGE_TOPIC)
})

export const IDS_PENDING =
  'an instance cannot have an ID until the upgrade is finished; upgrade all nodes, and run: hivemind upgrade finish'

export const LARGE_TOPIC_PENDING =
  'the services of a node are limited to 32 KiB until the upgrade is finished; deregister one or use fewer tags, ' +
  'or upgrade all nodes, and run: hivemind upgrade finish'
