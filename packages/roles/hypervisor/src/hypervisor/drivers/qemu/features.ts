/** Asks QEMU which processors it can give to guests on this node. */
import { existsSync } from 'node:fs'
import { run } from '@hivemind/system'
import * as z from 'zod'
import { ACCELERATION, PROCESSORS, processorFeature, UEFI_FEATURE } from '../../../shared/processors.ts'
import { once } from '../once.ts'
import { chooseAccelerator } from './accelerator.ts'
import { architecture } from './architecture.ts'

const ANSWER_MS = 60_000

const COMMANDS = [
  { execute: 'qmp_capabilities' },
  { execute: 'query-cpu-definitions', id: 'models' },
  { execute: 'query-cpu-model-expansion', arguments: { type: 'full', model: { name: 'max' } }, id: 'flags' },
  { execute: 'quit' }
]

const models = z.array(z.object({ name: z.string(), 'unavailable-features': z.array(z.string()).optional() }))
const flags = z.object({ model: z.object({ props: z.record(z.string(), z.unknown()) }) })

const findProcessors = once(async (): Promise<readonly string[]> => {
  const { stdout } = await run(architecture().program, [
    '-machine', 'none', '-accel', await chooseAccelerator(), '-nodefaults', '-no-user-config', '-display', 'none',
    '-qmp', 'stdio'
  ], { input: COMMANDS.map(command => `${JSON.stringify(command)}\n`).join(''), timeoutMs: ANSWER_MS })
  const lines = stdout.trim().split('\n').map(line => JSON.parse(line) as { id?: string, return?: unknown })
  const answer = (wanted: string): unknown => lines.find(({ id }) => id === wanted)?.return
  const usable = models.parse(answer('models')).filter(model => model['unavailable-features']?.length === 0)
  const { props } = flags.parse(answer('flags')).model
  return Object.entries(PROCESSORS)
    .filter(([, one]) => usable.some(({ name }) => name === one.model) && one.flags.every(flag => props[flag] === true))
    .map(([name]) => name)
})

/** What guests can ask for. Those on arm64 always have UEFI, and the processor of their node. */
export async function features (): Promise<readonly string[]> {
  const { uefi } = architecture()
  const acceleration = ACCELERATION[await chooseAccelerator()]
  if (uefi === undefined) return [acceleration, UEFI_FEATURE]
  const processors = (await findProcessors()).map(processorFeature)
  return [acceleration, ...processors, ...existsSync(uefi.code) ? [UEFI_FEATURE] : []]
}
