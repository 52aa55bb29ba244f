/**
 * Kinds that an operator defined before a role did: which ones the role can take over, and what to change otherwise.
 */
import t from 'tap'
import { adoptedKind } from '../../src/roles/kind-adoption.ts'
import type { Control, Kind, Resource, Schema } from '../../src/state.ts'

const text = { type: 'string' } as const
const wanted = { type: 'object', properties: { cpus: { type: 'integer', minimum: 1 }, image: text } }

const vm = (name: string, definition: object, over: Partial<Resource> = {}) =>
  ({ id: name, kind: 'vm', name, definition, keys: [], ...over }) as unknown as Resource

function adopted(schema: Partial<Schema> | null, resources: readonly Resource[], role?: string) {
  const kind = {
    id: 'vm',
    schema: { type: 'object', ...schema },
    revision: 3,
    ...(role === undefined ? {} : { role })
  } as Kind
  const control = {
    kinds: new Map(schema === null ? [] : [['vm', kind]]),
    resources: new Map(resources.map(one => [one.id, one])),
    roles: new Map([['other', {}]])
  } as unknown as Control
  return adoptedKind(control, 'placement', { kind: 'vm', schema: wanted })
}

t.test('a compatible schema is replaced, and resources without one are fine', async t => {
  const web = vm('web', { cpus: 2, rack: 'a4' }, { keys: ['ip-10.0.0.5'] })
  t.equal(adopted(null, [web]), null)
  t.match(adopted({ required: ['cpus'], properties: { cpus: { type: 'number' }, rack: text } }, [web]), { revision: 3 })
  t.equal(adopted(wanted as Schema, [web]), null, 'the same schema stays')
  t.equal(adopted({}, [web], 'other'), null, 'the log refuses a kind of another role')
})

t.test('otherwise the error has the commands that help', async t => {
  t.match(adopted(null, [vm('web', { cpus: 'two', note: "it's old" })]), {
    code: 'HIVE_KIND_IN_USE',
    message: /vm\/web: definition\.cpus is "two", expected a whole number/,
    hint: /hivemind resource change vm\/web -d '\{"cpus":"two","note":"it'\\''s old"\}'$/
  })
  t.match(adopted({ properties: { cpus: text } }, []), {
    code: 'HIVE_ROLE_KIND',
    message: /definition\.cpus is of type string there, and of type integer for the role/,
    hint: /hivemind kind remove vm$/
  })
  const ip = {
    properties: { ip: { type: 'string', key: 'ip' }, cpus: { type: 'integer' } },
    required: ['ip', 'cpus']
  } as const
  t.match(adopted(ip, [vm('web', { ip: '10.0.0.6', cpus: 2 }, { keys: ['serial-7'], claims: ['ip-10.0.0.6'] })]), {
    code: 'HIVE_KIND_IN_USE',
    message: /1 resources hold unique keys .* vm\/web with ip-10\.0\.0\.6/,
    hint: new RegExp(
      'hivemind kind define vm \'.*"required":\\["cpus"\\]\\}\' && ' +
        'hivemind resource change vm/web -d \'{"cpus":2}\' --keys serial-7,ip-10.0.0.6$'
    )
  })
})
