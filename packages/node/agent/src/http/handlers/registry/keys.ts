/** The handlers for unique keys, such as an IP address, each of which has at most one holder in the cluster. */
import type { KeyClaim as ApiKeyClaim } from '@hivemind/api'
import { errorOf } from '@hivemind/api/internal'
import { HivemindError, parseSelector, selects } from '@hivemind/base'
import { claimsOf, type KeyClaim } from '@hivemind/control'
import { timeText } from '../../../os/time.ts'
import { type Call, type HandlersOf, list, one } from '../../call/call.ts'
import { catchUp, draft, proposeOne, waitForApplied } from '../../call/write-commands.ts'

export const handlers: HandlersOf<'keys'> = {
  'key-list'(call) {
    const { family, holder, selector: text = '' } = call.query
    const selector = parseSelector(text)
    const { resources } = call.node.control()
    const isChosen = ({ resource }: KeyClaim): boolean => {
      const tags = resources.get(resource)?.tags
      return selector.length === 0 || (tags !== undefined && selects(selector, tags))
    }
    const shown = keyOf(call)
    const start = `${family ?? ''}-`
    const found = [...call.node.control().keys.values()]
      .filter(claim => (family === undefined || claim.id.startsWith(start)) && isChosen(claim))
      .map(shown)
    return list(
      call,
      'KeyList',
      found.filter(one => holder === undefined || one.holder === holder || one.resource === holder)
    )
  },

  async 'key-show'(call) {
    const { key } = call.params
    if (claimsOf(call.node.control(), key).length === 0) await catchUp(call)
    const [found] = claimsOf(call.node.control(), key)
    if (found !== undefined) return one(call, 'KeyClaim', keyOf(call)(found))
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

function keyOf({ node }: Pick<Call<'key-list'>, 'node'>): (claim: KeyClaim) => ApiKeyClaim {
  const { resources } = node.control()
  return ({ id, resource, holder, index, at }) => {
    const found = resources.get(resource)
    return {
      key: id,
      resource: resource === '' ? null : resource,
      index,
      at: timeText(at),
      holder: found === undefined ? holder : `${found.kind}/${found.name}`
    }
  }
}
