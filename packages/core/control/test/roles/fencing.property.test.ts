/**
 * A role never has more valid fencing tokens than holders, and an old token never becomes valid again.
 */
import * as fc from 'fast-check'
import t from 'tap'
import { type Control, fenceOf, grantsOf, isInService, type Role, runsOn, start } from '../../src/index.ts'
import { history, write } from '../fixtures/random-history.ts'

const MACHINES = ['a', 'b', 'c', 'd', 'e'] as never[]

/**
 * A role for every node has one token for all members. It excludes nobody, and only pauses while a member is set up or
 * leaves, since a departure can be cancelled.
 */
function tokenOf(control: Control, role: Role, member: never): number | null {
  const isPaused = role.holders === 0 && control.members.has(member) && !isInService(control, member)
  return isPaused && runsOn(control, role, member) ? role.changedIndex : fenceOf(control, role.id, member)
}

/** All fencing tokens that have not ended, as `role member fence`. */
const valid = (control: Control): string[] =>
  [...control.roles.values()].flatMap(role =>
    MACHINES.map(member => [role.id, member, tokenOf(control, role, member)])
      .filter(([, , fence]) => fence !== null)
      .map(row => row.join(' '))
  )

t.test('a role has at most `holders` grants, and a fence that lost its validity never regains it', async () => {
  await fc.assert(
    fc.property(history(80), entries => {
      const control = start()
      const over = new Set<string>()
      let before: string[] = []
      for (const entry of entries) {
        write(control, entry)
        const now = valid(control)
        for (const row of before) if (!now.includes(row)) over.add(row)
        if (now.some(row => over.has(row))) return false
        for (const [name, { holders }] of control.roles) if (grantsOf(control, name).length > holders) return false
        before = now
      }
      return true
    }),
    { numRuns: 300 }
  )
})
