/** Why a lost node is not switched off, or would not be. Pure. */
import type { Problem } from '@hivemind/role'
import type { Host, PlacementView } from '../view.ts'

export const unconfirmed = ({ lineage }: Pick<PlacementView, 'lineage'>): Problem => ({
  type: 'fence-unconfirmed', object: 'role/placement', severity: 'warning', adminOnly: true,
  cause: 'this cluster was restored or recovered, so it switches no node off and promotes no standby by itself',
  remedy: `If no other cluster uses its machines: hivemind role update placement --set fence.lineage=${lineage}`
})

export const failing = ({ name, reachable }: Pick<Host, 'name' | 'reachable'>, error: string): Problem => ({
  type: 'fence-fails', object: `node/${name}`, severity: reachable ? 'warning' : 'critical',
  cause: `${name} ${reachable ? 'could not be switched off if it were lost' : 'cannot be switched off'}: ${error}`,
  remedy: 'Correct the token of the provider, or the setting "fence": hivemind role show placement'
})

export const withheld = ({ name }: Pick<Host, 'name'>, obstacles: readonly string[]): Problem => ({
  type: 'failover-withheld', object: `node/${name}`, severity: 'warning',
  cause: `${name} does not fail over by itself: ${obstacles.join('; ')}`,
  remedy: 'Bring it back, or switch it off yourself. Then promote each volume with a standby ' +
    `(hivemind volume promote VOLUME). For guests on a shared storage: hivemind vm fence ${name} --reason TEXT`
})
