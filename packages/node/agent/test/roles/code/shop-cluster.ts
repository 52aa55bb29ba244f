/** The real state machine of a cluster with one node, in which the `shop` role declares types of events. */
import { clusterId, index, nodeId, term, wallMs } from '@hivemind/base'
import { type Control, type EntryBodies, type EventTypeSpec, type RoleSpec, start, step } from '@hivemind/control'
import { MANIFEST } from '../../http/fixtures/applied.ts'

export const NODE = nodeId('a')
const AROUND = { version: 1, txid: '7a', actor: 'operator', cause: '', reason: '', trace: '', session: '', sequence: 0 }

/** @returns whether the entry took effect */
export function apply<Type extends keyof EntryBodies>(control: Control, type: Type, body: EntryBodies[Type]): boolean {
  const envelope = { ...AROUND, type, body, at: wallMs(0) }
  const entry = { index: index(control.appliedIndex + 1), term: term(1), kind: 'command', envelope } as const
  return step(control, entry).error === null
}

export function newCluster(): Control {
  const control = start()
  const founder = { id: NODE, name: 'a', addresses: ['a.example:7400'], version: '0.1.8' }
  apply(control, 'cluster-created', { cluster: clusterId('c1'), name: 'prod', founder })
  return control
}

export const declare = (control: Control, declares: readonly EventTypeSpec[], more: Partial<RoleSpec> = {}): boolean =>
  apply(control, 'role-enabled', {
    ...MANIFEST,
    role: 'shop',
    source: { type: 'path', at: '/1' },
    members: [],
    requires: [],
    processes: [],
    from: control.roles.get('shop')?.revision ?? 0,
    events: { declares, imports: [] },
    ...more
  })
