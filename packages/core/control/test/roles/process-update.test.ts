/** What a process keeps when it gets the current template of its role, and when that is refused. */
import { nodeId } from '@hivemind/base'
import t from 'tap'
import { type Control, type Process, type ProcessTemplate, processesOf, templateStateOf } from '../../src/index.ts'
import { checkUnderstood } from '../../src/previous.ts'
import { apply, enabling, founded, template } from '../fixtures/entries.ts'

const revisionOf = (control: Control): number => control.roles.get('web')?.revision ?? 0
const second = (control: Control): Process => processesOf(control)[1] as Process
const stateOf = (control: Control): string => templateStateOf(control, second(control))
const portsHeld = ({ keys }: Control): number[] =>
  [...keys.keys()].flatMap(key => (key.startsWith('port-') ? Number(key.split('/')[1]) : [])).sort()

function change(control: Control, over: Partial<ProcessTemplate>): void {
  const role = enabling('web', { holders: 0, from: revisionOf(control), processes: [template('site', over)] })
  t.equal(apply(control, 'role-enabled', role).error, null)
}

/** Two processes at the ports 80 and 81, whose role has then changed their template. */
function changed(over: Partial<ProcessTemplate>): Control {
  const control = founded()
  change(control, {})
  const adds = [{ role: 'web', template: 'site', settings: { instances: '2', level: 'debug' } }]
  apply(control, 'processes-added', { member: nodeId('a'), enables: [], adds })
  change(control, over)
  return control
}

function update(control: Control): string {
  const { id, version: from } = second(control).resource
  return apply(control, 'process-updated', { id, from, revision: revisionOf(control) || 1 }).error?.code ?? 'ok'
}

t.test('a process is outdated only if an update would change it', async t => {
  t.equal(stateOf(changed({ about: 'other words', multiplicity: 2 })), 'current')
  t.equal(stateOf(changed({ settings: { level: 'warn' } })), 'current', 'it keeps an open setting')
  t.equal(stateOf(changed({ endpoints: [{ name: 'http', port: 90, most: 3 }] })), 'current', 'it keeps its port')
  for (const over of [{ command: ['/bin/next'] }, { user: 'www' }, { opens: [] }, { restarts: 1 }]) {
    const control = changed(over)
    t.same([stateOf(control), update(control), stateOf(control)], ['outdated', 'ok', 'current'], JSON.stringify(over))
  }
})

t.test('a rollback of the role makes an updated process outdated again', async t => {
  const control = changed({ command: ['/bin/next'] })
  update(control)
  change(control, {})
  t.same(
    processesOf(control).map(process => templateStateOf(control, process)),
    ['current', 'outdated']
  )
  update(control)
  t.same(second(control).definition.command, ['/bin/serve', 'a.site-2', '81', 'debug'])
})

t.test('new endpoints get free ports, and dropped ones release theirs', async t => {
  const http = { name: 'http', port: 80, most: 3 }
  const control = changed({ endpoints: [{ ...http, name: 'admin' }, http] })
  update(control)
  t.same(second(control).definition.endpoints, [
    { name: 'admin', port: 82 },
    { name: 'http', port: 81 }
  ])
  t.same(portsHeld(control), [80, 81, 82])
  change(control, { endpoints: [{ ...http, name: 'web' }] })
  update(control)
  t.same(second(control).definition.endpoints, [{ name: 'web', port: 81 }])
  t.same(portsHeld(control), [80, 81])
})

t.test('an update that cannot work is refused', async t => {
  const http = { name: 'http', port: 80, most: 2 }
  t.equal(update(changed({ endpoints: [http, { ...http, name: 'admin' }] })), 'HIVE_PROCESS_PORTS')
  t.equal(update(changed({ managed: false, command: [] })), 'HIVE_PROCESS_UPDATE')
  const renamed = changed({ name: 'other' })
  t.same([stateOf(renamed), update(renamed)], ['removed', 'HIVE_PROCESS_TEMPLATE'])
  const disabled = changed({})
  apply(disabled, 'role-disabled', { role: 'web', from: 2 })
  t.same([stateOf(disabled), update(disabled)], ['removed', 'HIVE_ROLE_UNKNOWN'])
})

t.test('a member of 0.1.7 holds the entry back', async t => {
  const control = changed({})
  const members = new Map([...control.members].map(([id, member]) => [id, { ...member, version: '0.1.7' }]))
  const entry = { type: 'process-updated', body: { id: 'p1-1', from: 1, revision: 2 } } as const
  t.equal(checkUnderstood({ ...control, members }, entry)?.code, 'HIVE_UPGRADE_PENDING')
})
