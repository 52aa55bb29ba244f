/** What `why` and `service-down` say about the instances of a service. */
import type { LiteInstance } from '@hivemind/api/health'
import t from 'tap'
import { finding } from '../../src/monitoring/problem-types/index.ts'
import { healthNotes } from '../../src/why/instance-health.ts'

const blue: LiteInstance = {
  service: 'wiki',
  instance: 'blue',
  node: 'a',
  address: '10.0.0.1',
  port: 80,
  protocol: 'tcp',
  health: 'passing'
}
const green: LiteInstance = { ...blue, instance: 'green', health: 'failing' }

t.test('an ID selects the instances of that service with that ID', async t => {
  t.strictSame(healthNotes({ kind: 'service', name: 'wiki/blue' }, [blue, green, { ...blue, service: 'shop' }]), [
    'Instance wiki/blue on a (10.0.0.1:80) is passing.'
  ])
  t.strictSame(healthNotes({ kind: 'role', name: 'wiki' }, [blue]), [])
})

t.test('a failing instance is not lost among many that pass', async t => {
  const notes = healthNotes({ kind: 'service', name: 'wiki' }, [...Array.from({ length: 11 }, () => blue), green])
  t.equal(notes[0], 'Instance wiki/green on a (10.0.0.1:80) is failing.')
  t.match(notes[10], '2 more instances are not shown')
})

t.test('service-down does not claim that the instance of an unreachable node has stopped', async t => {
  const causeOf = (failing: string[], unreachable: string[]): string =>
    finding('service-down', 'service/wiki', { service: 'wiki', failing, unreachable }).cause
  t.equal(causeOf(['a'], []), 'service wiki has no working instance: its check fails on a')
  t.match(causeOf([], ['b']), /is known to work: b cannot be reached, though the service may still run there$/)
  t.match(causeOf(['a'], ['b']), 'is known to work: its check fails on a, and b cannot be reached')
})
