/** What a configuration file or an imported table takes away, when it undoes what commands have done. */
import type { UserDefinition } from '@hivemind/contracts'
import { type Loss, steadyNow } from '@hivemind/role'
import { keysOf } from '../../shared/access.ts'
import { expiryTime } from '../../shared/expiry.ts'
import { NEW_USER, type User } from '../../shared/user.ts'
import type { ImportStep } from '../import/plan.ts'
import { inheritedTraffic, liftedLimits, lostByUser } from '../losses.ts'
import { addedKeys, barredKeyLoss, forgetKeys, type KeyChange, writeRecords } from '../removed-keys.ts'
import type { AccountsView, WriteContext } from '../view.ts'

type UserWrite = Omit<ImportStep, 'line'>

export const keyChangeOf = ({ name, user, fields }: UserWrite): KeyChange => ({
  name,
  before: user?.keys ?? [],
  after: fields.keys ?? user?.keys ?? []
})

export const isBarred = ({ enabled, expires }: UserDefinition, now: number): boolean =>
  !enabled || expiryTime(expires) <= now

export function fileLosses(writes: readonly UserWrite[], view: AccountsView): readonly Loss[] {
  const { users, usage, removedKeys, formerLimits } = view
  const now = steadyNow()
  const owners = new Map(users.flatMap(user => keysOf(user).keys.map(({ fingerprint }) => [fingerprint, user])))
  return writes.flatMap(write => {
    const { name, user, fields } = write
    const after = { ...NEW_USER, ...user, ...fields }
    const byKeys = [
      ...removedKeys.lossesOf(keyChangeOf(write), isBarred(after, now)),
      ...(isBarred(after, now) ? [] : movedKeyLosses(write, owners, now))
    ]
    if (user === null) return [...byKeys, ...inheritedTraffic(name, usage, now)]
    const { id: _id, name: _name, createdIndex: _index, ...before } = user
    return [
      ...byKeys,
      ...formerLimits.lossesOf(user, after),
      ...[...lostByUser(name, before, { ...before, ...fields }, now)].filter(one => typeof one !== 'string')
    ]
  })
}

/** A new user with the key of a present one is the same person under a new name, and must keep the limits. */
const movedKeyLosses = (write: UserWrite, owners: ReadonlyMap<string, User>, now: number): readonly Loss[] =>
  addedKeys(keyChangeOf(write)).flatMap(key => {
    const { name, user, fields } = write
    const owner = owners.get(key)
    if (owner === undefined) return []
    if (isBarred(owner, now)) return barredKeyLoss(name, key, owner.name)
    return user === null ? [...liftedLimits(name, owner, { ...NEW_USER, ...fields }, now)] : []
  })

/** Call this with the users that a file has written. A failure only means that a file needs `--accept` once more. */
export async function forgetRestored(writes: readonly UserWrite[], context: WriteContext): Promise<void> {
  await forgetKeys(writes.map(keyChangeOf), context)
  const { formerLimits } = context.view
  await writeRecords(
    writes.flatMap(({ user, fields }) => (user === null ? [] : formerLimits.afterFile(user, { ...user, ...fields }))),
    context
  )
}
