/** Routes of unique keys: which holder has which. */
import { errorOf, type KeyClaim as Shown } from '@hivemind/api'
import { HivemindError, parseSelector, selects } from '@hivemind/base'
import { claimsOf, type KeyClaim } from '@hivemind/control'
import { type Call, type Handler, list, one } from '../service.ts'
import { timeText } from '../../os/time.ts'
import { catchUp, draft, proposeOne } from '../write-commands.ts'
import { waitForApplied } from './resources.ts'

export const listKeys: Handler<'key-list'> = call => {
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
}

export const showKey: Handler<'key-show'> = async call => {
  const { key } = call.params
  if (claimsOf(call.node.control(), key).length === 0) await catchUp(call)
  const [found] = claimsOf(call.node.control(), key)
  if (found !== undefined) return one(call, 'KeyClaim', keyOf(call)(found))
  throw new HivemindError(
    errorOf('HIVE_NOT_FOUND', `no resource or role holds key ${key}`, { hint: 'List them: hivemind key list.' })
  )
}

export const claimKey: Handler<'key-claim'> = async call => {
  const { key, holder, reason } = call.body
  const entry = draft(call, 'key-claimed', { key, holder }, { reason })
  const written = await proposeOne(call, entry)
  await waitForApplied(call, written.index)
  return one(call, 'KeyClaimed', { ...written, ...entry.body }, 'linearizable')
}

export const releaseKey: Handler<'key-release'> = async call => {
  const { holder, reason } = call.query
  const { key } = call.params
  const entry = draft(call, 'key-released', { key, holder }, { reason })
  const written = await proposeOne(call, entry)
  await waitForApplied(call, written.index)
  return one(call, 'KeyReleased', { ...written, ...entry.body }, 'linearizable')
}

function keyOf ({ node }: Pick<Call<'key-list'>, 'node'>): (claim: KeyClaim) => Shown {
  const { resources } = node.control()
  return ({ id, resource, holder, index, at }) => {
    const found = resources.get(resource)
    return {
      key: id, resource: resource === '' ? null : resource, index, at: timeText(at),
      holder: found === undefined ? holder : `${found.kind}/${found.name}`
    }
  }
}
