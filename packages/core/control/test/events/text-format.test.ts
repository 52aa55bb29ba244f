/** Goal: a string can exclude NUL and lone surrogates for as long as its role declares that, and only since 0.1.8. */
import { clusterId } from '@hivemind/base'
import t from 'tap'
import { type Control, checkDeclaredEvent, exportState, importState, precheck, start } from '../../src/index.ts'
import { apply, draftOf, enabling } from '../fixtures/entries.ts'
import { a, claim, declare, eventCluster } from '../fixtures/event-cluster.ts'

const STRING = { type: 'string' }
const TEXT = { type: 'string', format: 'storable-text' }

const objectOf = (properties: object) => ({ type: 'object', properties })
const visited = (items: object, more = {}) => [
  { type: 'visited', schema: objectOf({ names: { type: 'array', items }, ...more }) }
]
const errorFor = (control: Control, payload: object) =>
  checkDeclaredEvent(control, a, draftOf('event-appended', { event: 'visited', payload }))?.message
const acceptsNul = (control: Control): boolean => errorFor(control, { names: ['\0'] }) === undefined

function clusterAfter(...versions: ReadonlyArray<ReturnType<typeof visited>>): Control {
  const control = eventCluster()
  for (const declares of versions) {
    const { error } = declare(control, 'web', declares)
    if (error !== null) throw new Error(error.message)
  }
  return control
}

t.test('text excludes NUL and lone surrogates, also after a snapshot', async t => {
  const control = importState(exportState(clusterAfter(visited(TEXT)))) as Control
  t.strictSame(
    ['é😀\n', 'a\0', '\ud83d'].map(name => errorFor(control, { names: [name] })),
    [
      undefined,
      'payload.names[0] of visited is "a\\u0000", expected text without NUL characters or lone surrogates',
      'payload.names[0] of visited is "\\ud83d", expected text without NUL characters or lone surrogates'
    ]
  )
})

t.test('the format follows the latest declaration, through updates and rollbacks', async t => {
  const history = [STRING, TEXT, STRING, TEXT].map(items => visited(items))
  t.strictSame(
    history.map((_, at) => acceptsNul(clusterAfter(...history.slice(0, at + 1)))),
    [true, false, true, false]
  )
})

t.test('a rollback keeps the format of a field that the earlier version does not have', async t => {
  const control = clusterAfter(visited(STRING), visited(TEXT, { note: TEXT }), visited(STRING))
  t.match(errorFor(control, { note: '\0' }), /^payload\.note/)
})

t.test('an aborted update brings the earlier format back', async t => {
  for (const [before, next] of [
    [STRING, TEXT],
    [TEXT, STRING]
  ] as const) {
    const control = clusterAfter(visited(before))
    const events = { declares: visited(next), imports: [] }
    apply(control, 'role-update-begun', enabling('web', { holders: 0, from: 1, events }))
    t.equal(acceptsNul(control), next === STRING)
    apply(control, 'role-update-decided', { role: 'web', revision: 2, go: false })
    t.equal(acceptsNul(control), before === STRING)
  }
})

t.test('no schema gets the format while a member runs 0.1.7', async t => {
  const upgraded = start()
  const founder = { ...claim('a'), version: '0.1.8' }
  apply(upgraded, 'cluster-created', { cluster: clusterId('c1'), name: 'prod', founder })
  const schema = objectOf({ name: TEXT })
  for (const draft of [
    draftOf('role-enabled', enabling('web', { events: { declares: visited(TEXT), imports: [] } })),
    draftOf('role-enabled', enabling('web', { kinds: [{ kind: 'site', schema }] })),
    draftOf('kind-defined', { kind: 'site', schema, from: 0 })
  ])
    t.strictSame([precheck(eventCluster(), draft)?.code, precheck(upgraded, draft)], ['HIVE_UPGRADE_PENDING', null])
})

t.test('a default that looks like the format does not make an entry of 0.1.7 need 0.1.8', async t => {
  const control = clusterAfter(visited(STRING, { options: { type: 'object', default: TEXT } }))
  t.equal(control.releases.has('0.1.8'), false)
})
