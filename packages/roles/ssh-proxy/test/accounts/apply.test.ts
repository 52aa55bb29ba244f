/** Users of a configuration are checked together. */
import { userSettings } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import t from 'tap'
import { problemsOf } from '../../src/accounts/commands/apply.ts'
import { NEW_USER, type User } from '../../src/shared/user.ts'
import { ADA, BOB } from '../keys.ts'

const USERS: readonly User[] = [
  { ...NEW_USER, id: 'R1', name: 'ada', keys: [ADA] },
  { ...NEW_USER, id: 'R2', name: 'bob', keys: [BOB] }
]

/** Existing users are at version 1. */
function refusalsOf(...orders: ReadonlyArray<readonly [name: string, version: number, keys: string[] | null]>) {
  return problemsOf(
    orders.map(([name, version, keys]) => {
      const user = USERS.find(one => one.name === name)
      const row = user && ({ version: 1 } as ResourceRow)
      return { name, version, settings: keys && userSettings.parse({ keys }), user, row }
    }),
    USERS
  ).map(({ name, problem }) => `${name}: ${problem}`)
}

t.test('a key can change hands, and has one user in the end', t => {
  t.same(refusalsOf(['ada', 1, [BOB]], ['bob', 1, [ADA]]), [])
  t.same(refusalsOf(['eve', 0, [ADA]], ['ada', 1, null]), [])
  t.match(refusalsOf(['eve', 0, [ADA]]), [/^eve: key .* belongs to ada/])
  t.end()
})

t.test('a user who is not as the plan saw it is neither changed nor removed', t => {
  t.match(refusalsOf(['ada', 0, []], ['bob', 2, null], ['eve', 1, []]), [/^ada: .*since the plan/, /^bob/, /^eve/])
  t.end()
})
