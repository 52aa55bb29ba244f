/** The handlers for secrets and their key. This agent only passes a value on to a voter, which encrypts it. */
import type { Secret as ApiSecret } from '@hivemind/api'
import { errorOf } from '@hivemind/api/internal'
import { HivemindError } from '@hivemind/base'
import { presentSecretKey, type Secret } from '@hivemind/control'
import { timeText } from '../../../os/time.ts'
import { type AnyCall, type HandlersOf, list, one } from '../../call/call.ts'
import { catchUp, draft, proposeOne, waitForApplied } from '../../call/write-commands.ts'

/** How long a response waits for a voter to say which secrets it can decrypt. */
const READABLE_MS = 2_000

export const handlers: HandlersOf<'secrets'> = {
  async 'secret-list'(call) {
    const shown = await shownBy(call)
    return list(call, 'SecretList', [...call.node.control().secrets.values()].map(shown))
  },

  async 'secret-show'(call) {
    const { name } = call.params
    if (!call.node.control().secrets.has(name)) await catchUp(call)
    const secret = requireSecret(call, name)
    return one(call, 'Secret', (await shownBy(call))(secret))
  },

  async 'secret-set'(call) {
    const {
      body: { name, value = null, roles = null, reason = '' },
      caller: { actor }
    } = call
    const {
      recoveryKey,
      version,
      name: _name,
      ...written
    } = await call.node.askVoter('secret-set', { name, value, roles, reason, actor }, call.deadlineMs)
    await waitForApplied(call, written.index)
    return one(call, 'SecretSet', { ...written, secret: { name, version }, recoveryKey }, 'linearizable')
  },

  async 'secret-remove'(call) {
    const { name } = call.params
    const { version: from } = requireSecret(call, name)
    const written = await proposeOne(call, draft(call, 'secret-removed', { name, from }, { reason: call.query.reason }))
    await waitForApplied(call, written.index)
    return one(call, 'SecretRemoved', { ...written, secret: { name } }, 'linearizable')
  },

  async 'secret-rotate'(call) {
    const { reason = '', recoveryKey } = call.body
    const { actor } = call.caller
    const rotated = await call.node.askVoter('secret-rotate', { reason, recoveryKey, actor }, call.deadlineMs)
    await waitForApplied(call, rotated.index)
    return one(
      call,
      'SecretKeyRotated',
      {
        ...rotated,
        unreadable: [...rotated.unreadable],
        left: [...rotated.left]
      },
      'linearizable'
    )
  },

  async 'secret-found'(call) {
    return one(call, 'SecretKeyFounded', await call.node.askVoter('secret-found', {}, call.deadlineMs))
  },

  async 'secret-unlock'(call) {
    return one(call, 'SecretsUnlocked', await call.node.askVoter('secret-unlock', call.body, call.deadlineMs))
  }
}

function requireSecret({ node }: AnyCall, name: string): Secret {
  const found = node.control().secrets.get(name)
  if (found !== undefined) return found
  throw new HivemindError(
    errorOf('HIVE_NOT_FOUND', `there is no secret "${name}"`, { hint: 'List them: hivemind secret list.' })
  )
}

async function shownBy({ node }: AnyCall): Promise<(secret: Secret) => ApiSecret> {
  const keys =
    node.control().secrets.size === 0
      ? null
      : await node.askVoter('secret-readable', {}, READABLE_MS).then(
          answer => new Set(answer.keys),
          () => null
        )
  const present = presentSecretKey(node.control())
  return ({ id: name, version, roles, key, changedIndex, changedAt }) => ({
    name,
    version,
    roles: [...roles],
    readable: keys?.has(key) ?? null,
    needsOldKey: key !== present,
    changedIndex,
    changedAt: timeText(changedAt)
  })
}
