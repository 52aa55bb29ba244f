/** Goal: the remedy for a closed target approves nothing that its problem does not explain. */
import t from 'tap'
import { TargetGuard } from '../../src/instances/target-guard.ts'
import { route } from '../nginx.ts'

const FIRST = 'http://127.0.0.1:3000'
const SECOND = 'http://127.0.0.2:2375'
const ADDRESSES: Readonly<Record<string, readonly string[]>> = {
  'open.test': ['192.0.2.1'],
  'twice.test': ['127.0.0.1', '127.0.0.2']
}
const guard = new TargetGuard({ addressesOf: host => ADDRESSES[host] ?? [host], sent: () => ({}) })

const problemOf = (settings: object) =>
  guard.problemOf(route('shop.test', '/', FIRST, settings), { permitted: [], networks: [], services: [], behind: null })
const namedBy = (settings: object) => problemOf(settings)?.steps?.flatMap(({ command }) => command?.at(-1) ?? [])

t.test('the command is offered if it approves only the explained target', async t => {
  t.strictSame(namedBy({}), [FIRST])
  t.strictSame(namedBy({ to: [FIRST, SECOND], adminTargets: [SECOND] }), [`${FIRST},${SECOND}`])
  t.strictSame(namedBy({ clusters: ['https://open.test'] }), [FIRST])
})

t.test('only the permit is offered if the command would approve more', async t => {
  for (const settings of [
    { to: [FIRST, SECOND] },
    { to: [FIRST, 'http://open.test'] },
    { to: [FIRST, SECOND], inheritedTargets: [FIRST, SECOND] },
    { to: ['service:shop'], clusters: [FIRST, SECOND] }
  ]) {
    t.strictSame(namedBy(settings), [], JSON.stringify(settings))
    t.match(problemOf(settings)?.remedy, `adds tcp://127.0.0.1:3000 to the nginx role's "tcpPermitted"`)
  }
})

t.test('the cause has every closed address of a name', async t => {
  t.match(problemOf({ to: ['http://twice.test'] })?.cause, /127.0.0.1 is a loopback .*127.0.0.2 is a loopback/)
})
