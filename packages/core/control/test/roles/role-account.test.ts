/** The user account of a role and its processes. */
import t from 'tap'
import { type Control, exportState, importState, processesOf, roleAt } from '../../src/index.ts'
import { apply, enabling, founded, template } from '../fixtures/entries.ts'

const userOf = ({ roles }: Control): string | undefined => roles.get('web')?.user

t.test('the account survives an update, and is removed when the role is enabled without one', async t => {
  const control = founded()
  const [member = ''] = control.members.keys()
  apply(control, 'role-enabled', enabling('web', { holders: 0, user: 'www-data' }))
  t.equal(userOf(control), 'www-data')
  const { from: _from, members: _members, ...next } = enabling('web', { holders: 0, version: '1.1.0' })
  apply(control, 'role-update-begun', { ...next, from: 1 })
  const role = control.roles.get('web')
  t.match(role === undefined ? null : roleAt(role, member as never), { version: '1.1.0', user: 'www-data' })
  apply(control, 'role-update-reported', { role: 'web', member: member as never, revision: 2, problem: '' })
  t.match(control.roles.get('web'), { version: '1.1.0', user: 'www-data' })
  const again = importState(JSON.parse(JSON.stringify(exportState(control))))
  t.same('code' in again ? again : exportState(again), exportState(control))
  apply(control, 'role-enabled', enabling('web', { from: 2 }))
  t.equal(userOf(control), undefined)
})

t.test('an invalid account name is refused', async t => {
  const control = founded()
  for (const user of ['', '0', '-u', 'a b', 'a'.repeat(33), '../x']) {
    t.match(apply(control, 'role-enabled', enabling('web', { user })).error, { code: 'HIVE_FACT_MALFORMED' }, user)
  }
})

t.test('a process runs as the account of its template, or of its role at the time it is added', async t => {
  const control = founded()
  const [member = ''] = control.members.keys()
  const usersOf = (): readonly (string | undefined)[] => processesOf(control).map(({ definition }) => definition.user)
  const add = (from: number, user?: string): void => {
    const { error } = apply(control, 'processes-added', {
      member: member as never,
      adds: [{ role: 'web', template: '', settings: {} }],
      enables: [
        enabling('web', {
          from,
          ...(user === undefined ? {} : { user }),
          processes: [
            template('site', { endpoints: [], check: { type: 'none' } }),
            template('mail', {
              endpoints: [],
              check: { type: 'none' },
              command: ['/bin/mail'],
              user: 'mail'
            })
          ]
        })
      ]
    })
    t.equal(error, null)
  }
  add(0, 'www-data')
  t.same(usersOf(), ['www-data', 'mail'])
  add(1)
  t.same(usersOf(), ['www-data', 'mail', undefined, 'mail'], 'existing processes keep their account')
  const again = importState(JSON.parse(JSON.stringify(exportState(control))))
  t.same('code' in again ? again : exportState(again), exportState(control))
  t.match(
    apply(
      control,
      'role-enabled',
      enabling('web', {
        from: 2,
        processes: [template('site', { user: '../x' })]
      })
    ).error,
    { code: 'HIVE_FACT_MALFORMED' }
  )
})

t.test('a disabled role keeps its setup only if the entry says so, until it is enabled again', async t => {
  const control = founded()
  apply(control, 'role-enabled', enabling('web', { user: 'www-data', config: { port: 80 } }))
  apply(control, 'role-disabled', { role: 'web', from: 1 })
  t.equal(control.disabledRoles.size, 0)
  apply(control, 'role-enabled', enabling('web', { user: 'www-data', config: { port: 80 } }))
  apply(control, 'role-disabled', { role: 'web', from: 1, keeps: true })
  const restored = importState(JSON.parse(JSON.stringify(exportState(control))))
  t.match('code' in restored ? restored : restored.disabledRoles.get('web'), { user: 'www-data', config: { port: 80 } })
  t.ok(control.releases.has('0.1.9'), 'no node of 0.1.8 can join')
  apply(control, 'role-enabled', enabling('web'))
  t.equal(control.disabledRoles.size, 0)
})
