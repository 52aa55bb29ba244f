/** A role's process gets the memory and the priority that its code declares. Real processes. */
import { getPriority } from 'node:os'
import t from 'tap'
import { niceOf } from '../../../src/processes/spawn.ts'
import { makeNode, role, until, writeSimpleRole } from '../../fixtures/role-node.ts'

const REPORTS = `reconcile (_, { log }) {
  const { heap_size_limit } = process.getBuiltinModule('node:v8').getHeapStatistics()
  log('info', 'heap ' + Math.round(heap_size_limit / 2 ** 20))
}`

t.test('a role gets the memory and priority that it declares, at the next start without a second process', async t => {
  const large = role('large', writeSimpleRole('large', `memoryMiB: 1536, nice: 11, ${REPORTS}`))
  const pids: number[] = []
  for (const start of ['first', 'second']) {
    const { roles, grant, enable, lines, control } = makeNode()
    enable(large)
    grant('large', 7)
    await until('the role', () => {
      const { pid = null, state } = roles.localStatus('large') ?? {}
      if (pid !== null && !pids.includes(pid)) pids.push(pid)
      return state === 'ready'
    })
    const heap = Number(lines.find(line => line.startsWith('heap '))?.slice(5))
    t.ok(heap >= 768 && heap < 1_000, `${heap} MiB for objects`)
    t.equal(getPriority(pids.at(-1)), niceOf({ nice: 11 }, getPriority()))
    t.equal(roles.localStatus('large')?.crashes, 0)
    t.notOk(
      lines.some(line => line.includes('exited')),
      'a restart for its memory is no failure'
    )
    t.equal(pids.length, start === 'first' ? 2 : 3)
    if (start === 'second') control.roles.delete('large')
    await roles.stop()
  }
})

t.test('a role that declares nothing has 512 MiB, and one that uses more is killed', async t => {
  const { roles, grant, enable, lines } = makeNode()
  enable(role('plain', writeSimpleRole('plain', REPORTS)))
  enable(
    role(
      'greedy',
      writeSimpleRole(
        'greedy',
        `memoryMiB: 128, reconcile () {
    globalThis.kept = process.getBuiltinModule('node:buffer').Buffer.alloc(200 * 2 ** 20, 1)
  }`
      )
    )
  )
  grant('plain', 7)
  grant('greedy', 8)
  const heap = await until('its memory', () => lines.find(line => line.startsWith('heap ')))
  t.ok(Number(heap.slice(5)) < 400, heap)
  const lastEnd = await until('the end', () => roles.localStatus('greedy')?.lastEnd || null)
  t.match(lastEnd, /it used \d+ MiB of memory, at most 128 are allowed/)
  await roles.stop()
})
