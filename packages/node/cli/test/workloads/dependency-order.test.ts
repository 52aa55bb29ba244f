/** Processes start after those of the roles that their role needs. */
import t from 'tap'
import { dependenciesOf, stagesOf } from '../../src/commands/workloads/process/dependency-order.ts'

/** @param needs - for each role, those that it requires */
function order(needs: Readonly<Record<string, string>>, withProcesses: string): string {
  const roles = Object.entries(needs).map(([name, requires]) => ({ name, performs: [name], requires: [...requires] }))
  const stages = stagesOf(
    [...withProcesses].map(role => ({ role })),
    dependenciesOf(roles)
  )
  return stages.map(stage => stage.map(({ role }) => role).join('')).join(' ')
}

t.test('stages follow the capabilities of roles', async t => {
  t.equal(order({ a: 'b', b: 'c', c: '', d: '' }, 'abcd'), 'cd b a')
  t.equal(order({ a: 'b', b: 'c', c: '' }, 'aac'), 'c aa', 'through a role without processes')
  t.equal(order({ a: 'b', b: 'a', c: 'a' }, 'abc'), 'ab c', 'roles that need each other start together')
  t.equal(order({}, 'x'), 'x', 'a role that is not enabled any more')
})
