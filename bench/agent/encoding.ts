/**
 * Measures how long exporting, encoding, decoding and importing a large state takes, and for how long each step blocks
 * the event loop. The state has the most members that the log accepts and 100,000 resources, created from log entries
 * in this process.
 */
import { parseArgs } from 'node:util'
import { type Control, exportState, importState } from '@hivemind/control'
import { decodeState } from '@hivemind/wire'
import { apply, asking, founded } from '../../packages/core/control/test/fixtures/entries.ts'
import { encodeSnapshot } from '../../packages/node/agent/src/storage/snapshot-store.ts'
import { loadAverageText } from '../measure/comparison.ts'

/** Limit for the time that the event loop may be blocked while a state is exported and encoded. */
const BLOCKED_MS_MAX = 50

function createState(members: number, resources: number): Control {
  const control = founded()
  for (let at = 0; at < members; at++) {
    apply(control, 'join-requested', asking(`r${at}`, `m${at}`))
    apply(control, 'join-approved', { request: `r${at}`, by: 'operator' })
  }
  for (let at = 0; at < resources; at++) {
    apply(control, 'resource-created', {
      id: `vm-${at}`,
      kind: 'vm',
      name: `vm-${at}`,
      tags: { zone: `z${at % 8}` },
      parent: '',
      keys: [],
      definition: { image: 'debian-13', cpus: 2, memoryMb: 2_048, disks: [{ name: 'root', gb: 20 }] }
    })
  }
  return control
}

interface Measured<Result> {
  readonly result: Result
  readonly blockedMs: number
  readonly ms: number
}

/** @returns the result, how long it took, and the longest time in which no timer fired */
async function measured<Result>(work: () => Promise<Result>): Promise<Measured<Result>> {
  let last = performance.now()
  let blockedMs = 0
  const check = (): void => {
    const now = performance.now()
    blockedMs = Math.max(blockedMs, now - last)
    last = now
  }
  const timer = setInterval(check, 1)
  const startedAt = performance.now()
  const result = await work()
  const ms = performance.now() - startedAt
  await new Promise(setImmediate)
  check()
  clearInterval(timer)
  return { result, blockedMs, ms }
}

const { values } = parseArgs({
  options: {
    members: { type: 'string', default: '10000' },
    resources: { type: 'string', default: '100000' },
    json: { type: 'boolean', default: false }
  }
})
const control = createState(Number(values.members), Number(values.resources))
const exported = await measured(async () => exportState(control))
const encoded = await measured(() => encodeSnapshot(exported.result))
const decoded = await measured(async () => decodeState(encoded.result))
const imported = await measured(async () => importState(decoded.result))
if ('code' in imported.result) throw new Error(imported.result.message)
const steps = { exported, encoded, decoded, imported }
const figures = Object.entries(steps).map(([step, { ms, blockedMs }]) => ({ step, ms, blockedMs }))
const isMet = Math.max(exported.blockedMs, encoded.blockedMs) <= BLOCKED_MS_MAX
if (!isMet) process.exitCode = 1
const { length } = encoded.result
const sizes = `${control.members.size} members, ${control.resources.size} resources: ${(length / 1e6).toFixed(1)} MB`
console.log(
  values.json
    ? JSON.stringify({ members: control.members.size, resources: control.resources.size, bytes: length, figures })
    : [
        sizes,
        '| step | ms | event loop blocked, ms |',
        '|---|---|---|',
        ...figures.map(({ step, ms, blockedMs }) => `| ${step} | ${ms.toFixed(0)} | ${blockedMs.toFixed(0)} |`),
        `limit: a snapshot blocks the event loop for at most ${BLOCKED_MS_MAX} ms; ${isMet ? 'met' : 'not met'}`,
        loadAverageText()
      ].join('\n')
)
