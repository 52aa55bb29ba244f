/** The handlers for unique keys, such as an IP address, each of which has at most one holder in the cluster. */
import type { KeyClaim as ApiKeyClaim } from '@hivemind/api'
import { errorOf } from '@hivemind/api/internal'
import { HivemindError, parseSelector, selects } from '@hivemind/base'
import { claimsOf, type KeyClaim, type Resource } from '@hivemind/control'
import { forEachInSlices } from '../../../os/slices.ts'
import { timeText } from '../../../os/time.ts'
import { type HandlersOf, list, one } from '../../call/call.ts'
import { catchUp, draft, proposeOne, waitForApplied } from '../../call/write-commands.ts'

export const handlers: HandlersOf<'keys'> = {
  async 'key-list'(call) {
    const { family, holder, selector: text = '' } = call.query
    const selector = parseSelector(text)
    const { keys, resources } = call.node.control()
    // Claims and resources are replaced and never changed, so these copies keep the present state.
    const [claims, all] = [[...keys.values()], [...resources.values()]]
    const envelope = list(call, 'KeyList', [])
    const byId = new Map<string, Resource>()
    const start = `${family ?? ''}-`
    const chosen: KeyClaim[] = []
    await forEachInSlices(all, one => byId.set(one.id, one))
    await forEachInSlices(claims, claim => {
      const resource = byId.get(claim.resource)
      const isHeld = holder === undefined || claim.resource === holder || holderOf(claim, resource) === holder
      const isSelected = selector.length === 0 || (resource !== undefined && selects(selector, resource.tags))
      if (isHeld && isSelected && (family === undefined || claim.id.startsWith(start))) chosen.push(claim)
    })
    const items = chosen.values().map(claim => keyOf(claim, byId.get(claim.resource)))
    return { ...envelope, items }
  },

  async 'key-show'(call) {
    const { key } = call.params
    if (claimsOf(call.node.control(), key).length === 0) await catchUp(call)
    const [found] = claimsOf(call.node.control(), key)
    if (found !== undefined)
      return one(call, 'KeyClaim', keyOf(found, call.node.control().resources.get(found.resource)))
    throw new HivemindError(
      errorOf('HIVE_NOT_FOUND', `no resource or role holds key ${key}`, { hint: 'List them: hivemind key list.' })
    )
  },

  async 'key-claim'(call) {
    const { key, holder, reason } = call.body
    const entry = draft(call, 'key-claimed', { key, holder }, { reason })
    const written = await proposeOne(call, entry)
    await waitForApplied(call, written.index)
    return one(call, 'KeyClaimed', { ...written, ...entry.body }, 'linearizable')
  },

  async 'key-release'(call) {
    const { holder, reason } = call.query
    const { key } = call.params
    const entry = draft(call, 'key-released', { key, holder }, { reason })
    const written = await proposeOne(call, entry)
    await waitForApplied(call, written.index)
    return one(call, 'KeyReleased', { ...written, ...entry.body }, 'linearizable')
  }
}

const holderOf = ({ holder }: KeyClaim, resource: Resource | undefined): string =>
  resource === undefined ? holder : `${resource.kind}/${resource.name}`

const keyOf = (claim: KeyClaim, resource: Resource | undefined): ApiKeyClaim => ({
  key: claim.id,
  resource: claim.resource === '' ? null : claim.resource,
  index: claim.index,
  at: timeText(claim.at),
  holder: holderOf(claim, resource)
})
