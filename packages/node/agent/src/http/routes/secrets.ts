/** Routes of secrets. Values only pass through: voters encrypt them. */
import { errorOf, type Secret as Shown } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { presentSecretKey, type Secret } from '@hivemind/control'
import { type Call, type Handler, list, one } from '../service.ts'
import { timeText } from '../../os/time.ts'
import { catchUp, draft, proposeOne } from '../write-commands.ts'
import { waitForApplied } from './resources.ts'

type AnyCall = Pick<Call<'secret-show'>, 'node'>

/** A list does not wait longer for a voter. */
const READABLE_MS = 2_000

export const listSecrets: Handler<'secret-list'> = async call => {
  const shown = await shownBy(call)
  return list(call, 'SecretList', [...call.node.control().secrets.values()].map(shown))
}

export const showSecret: Handler<'secret-show'> = async call => {
  const { name } = call.params
  if (!call.node.control().secrets.has(name)) await catchUp(call)
  const secret = known(call, name)
  return one(call, 'Secret', (await shownBy(call))(secret))
}

export const setSecret: Handler<'secret-set'> = async call => {
  const { name, value = null, roles = null, reason = '' } = call.body
  const { recoveryKey, version, name: _name, ...written } =
    await call.node.askVoter('set', { name, value, roles, reason, actor: call.caller.actor }, call.deadlineMs)
  await waitForApplied(call, written.index)
  return one(call, 'SecretSet', { ...written, secret: { name, version }, recoveryKey }, 'linearizable')
}

export const removeSecret: Handler<'secret-remove'> = async call => {
  const { name } = call.params
  await catchUp(call)
  const { version: from } = known(call, name)
  const written = await proposeOne(call, draft(call, 'secret-removed', { name, from }, { reason: call.query.reason }))
  await waitForApplied(call, written.index)
  return one(call, 'SecretRemoved', { ...written, secret: { name } }, 'linearizable')
}

export const rotateKey: Handler<'secret-rotate'> = async call => {
  const { reason = '', recoveryKey } = call.body
  const rotated = await call.node.askVoter('rotate', { reason, recoveryKey, actor: call.caller.actor }, call.deadlineMs)
  await waitForApplied(call, rotated.index)
  return one(call, 'SecretKeyRotated', {
    ...rotated, unreadable: [...rotated.unreadable], left: [...rotated.left]
  }, 'linearizable')
}

export const foundKey: Handler<'secret-found'> = async call =>
  one(call, 'SecretKeyFounded', await call.node.askVoter('found', {}, call.deadlineMs))

export const unlockSecrets: Handler<'secret-unlock'> = async call =>
  one(call, 'SecretsUnlocked', await call.node.askVoter('unlock', call.body, call.deadlineMs))

function known ({ node }: AnyCall, name: string): Secret {
  const found = node.control().secrets.get(name)
  if (found !== undefined) return found
  throw new HivemindError(
    errorOf('HIVE_NOT_FOUND', `there is no secret "${name}"`, { hint: 'List them: hivemind secret list.' })
  )
}

async function shownBy ({ node }: AnyCall): Promise<(secret: Secret) => Shown> {
  const keys = node.control().secrets.size === 0
    ? null
    : await node.askVoter('readable', {}, READABLE_MS).then(answer => new Set(answer.keys), () => null)
  const present = presentSecretKey(node.control())
  return ({ id: name, version, roles, key, changedIndex, changedAt }) => ({
    name, version, roles: [...roles], readable: keys?.has(key) ?? null, needsOldKey: key !== present,
    changedIndex, changedAt: timeText(changedAt)
  })
}
