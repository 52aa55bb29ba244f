/** What roles can do with the SDK, in real processes under the real supervisors. */
import t from 'tap'
import { makeNode, role, until, writeSimpleRole } from '../fixtures/role-node.ts'

t.test('a reconcile that does not return is reported, and so are invalid facts and the line of an error', async t => {
  const { roles, grant, enable, published } = makeNode()
  enable(role('hangs', writeSimpleRole('hangs', 'reconcile: () => new Promise(() => {})')))
  enable(
    role(
      'shouts',
      writeSimpleRole(
        'shouts',
        `publishes: ['t'],
    reconcile (_, { publish }) { publish('t', { good: 1, 'Upper/Case': 1 }) }`
      ),
      { publishes: ['t'] }
    )
  )
  grant('hangs', 7)
  grant('shouts', 8)
  await until('the time that it takes', () => (roles.localStatus('hangs')?.reconcilingMs ?? 0) > 0)
  const { problem, state } = await until('the error', () => {
    const found = roles.localStatus('shouts', true)
    return found?.state === 'failing' && found
  })
  t.equal(state, 'failing')
  t.match(problem, /"Upper\/Case", expected .*; no fact was published \(.*shouts\/index\.ts:6\)/)
  t.equal(published.size, 0)
  await roles.stop()
})

t.test('a role cleans up with the reason for which its node stops working for it', async t => {
  const { roles, grant, enable, control, conditions, lines } = makeNode()
  const tidies = role(
    'tidies',
    writeSimpleRole(
      'tidies',
      `reconcile () {},
    release: (reason, { log, confirm }) => log('info', 'released: ' + reason)`
    )
  )
  const released = (): string =>
    lines
      .filter(line => line.startsWith('released'))
      .map(line => line.slice(10))
      .join()
  const isReady = (): boolean => roles.localStatus('tidies')?.state === 'ready'
  enable(tidies)
  grant('tidies', 7)
  await until('the role', isReady)
  enable({ ...tidies, revision: 2 })
  roles.reconcile()
  await until('the update', () => released() === 'updating' && isReady())
  conditions.degraded = true
  roles.reconcile()
  await until('the loss of the quorum', () => released() === 'updating,degraded')
  conditions.degraded = false
  roles.reconcile()
  await until('the quorum', isReady)
  grant('tidies', null)
  await until('the move', () => released() === 'updating,degraded,moved')
  grant('tidies', 8)
  await until('the return', isReady)
  control.roles.delete('tidies')
  grant('tidies', null)
  await until('the removal', () => released() === 'updating,degraded,moved,removed')
  enable({ ...tidies, revision: 3 })
  grant('tidies', 9)
  await until('the role again', isReady)
  await roles.stop()
  t.equal(released(), 'updating,degraded,moved,removed,stopping')
})

t.test('a role that cleans up for too long is killed', async t => {
  const { roles, grant, enable, control } = makeNode()
  enable(
    role(
      'clings',
      writeSimpleRole(
        'clings',
        `releaseMs: 100, reconcile () {},
    release: () => new Promise(() => {})`
      )
    )
  )
  grant('clings', 7)
  const pid = await until('the role', () => {
    const found = roles.localStatus('clings')
    return found?.state === 'ready' && found.pid
  })
  control.roles.delete('clings')
  grant('clings', null)
  await until('its end', () => {
    try {
      process.kill(pid, 0)
      return false
    } catch {
      return true
    }
  })
  t.equal(roles.localStatus('clings'), null)
  await roles.stop()
})
