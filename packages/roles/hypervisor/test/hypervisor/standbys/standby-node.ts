/** A process with the role `hypervisor`, which `standby-cluster.ts` starts in the directory of a node. */
import { subscribe } from 'node:diagnostics_channel'
import type { RoleState } from '@hivemind/role'
import { harness } from '@hivemind/role/harness'
import { role } from '../../../src/hypervisor/index.ts'
import { TRANSFER_SECRET } from '../../../src/shared/transfer-secret.ts'

export interface NodeOrder {
  readonly state?: Partial<RoleState>
  /** It dies right after it has started so many more programs. */
  readonly programs?: number
}

const [, , id = ''] = process.argv
const node = harness(role, { config: { port: 0 }, self: { id, name: id }, secrets: { [TRANSFER_SECRET]: 'secret' } })
let programsLeft = 0
let told = ''

subscribe('child_process', () => {
  if (--programsLeft === 0) queueMicrotask(() => process.kill(process.pid, 'SIGKILL'))
})
process.on('message', ({ state, programs = programsLeft }: NodeOrder) => {
  programsLeft = programs
  if (state !== undefined) node.apply(state)
})
process.once('message', () => node.grant())
process.once('disconnect', () => process.exit())
setInterval(() => {
  const facts = JSON.stringify(Object.fromEntries(node.published))
  if (facts !== told) process.send?.(facts)
  told = facts
}, 20)
