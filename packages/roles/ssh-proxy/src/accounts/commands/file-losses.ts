/** What a configuration file or an imported table takes away, when it undoes what commands have done. */
import { type Loss, steadyNow } from '@hivemind/role'
import type { ImportStep } from '../import/plan.ts'
import { inheritedTraffic, lostByUser } from '../losses.ts'
import type { KeyChange } from '../removed-keys.ts'
import type { AccountsView } from '../view.ts'

type UserWrite = Omit<ImportStep, 'line'>

export const keyChangeOf = ({ name, user, fields }: UserWrite): KeyChange => ({
  name,
  before: user?.keys ?? [],
  after: fields.keys ?? user?.keys ?? []
})

export function fileLosses(writes: readonly UserWrite[], { usage, removedKeys }: AccountsView): readonly Loss[] {
  const now = steadyNow()
  return writes.flatMap(write => {
    const { name, user, fields } = write
    const returning = removedKeys.lossesOf(keyChangeOf(write))
    if (user === null) return [...returning, ...inheritedTraffic(name, usage, now)]
    const { id: _id, name: _name, createdIndex: _index, ...before } = user
    return [
      ...returning,
      ...[...lostByUser(name, before, { ...before, ...fields }, now)].filter(one => typeof one !== 'string')
    ]
  })
}
