/** Reports the TCP connections that its node has accepted. Each report gets into the log exactly once. */
import { USAGE } from '@hivemind/example-metering'
import { type Context, defineRole, type PayloadOf } from '@hivemind/role'
import { z } from 'zod'
import { connectionsBetween, type Reading, readCounter } from './counter.ts'
import { load, type State, save } from './state-file.ts'

const config = z.object({ file: z.string().default('meter.json'), procfs: z.string().default('/proc') })
type MeterContext = Context<z.output<typeof config>>

export const role = defineRole({
  name: 'meter',
  version: '1.0.0',
  holders: 'every',
  config,
  proposes: { events: [USAGE] },
  every: { measure: { ms: 5_000, run: measure } }
})

/** After an error, the next run continues from the file. The kernel goes on counting meanwhile. */
async function measure(context: MeterContext): Promise<void> {
  const { file, procfs } = context.config
  const saved = await load(file)
  const reading = await readCounter(procfs)
  // Without the file we cannot tell what was billed already, so we count from now.
  if (saved === null) return await save(file, { reading })
  await sendPending(saved, context)
  const connections = connectionsBetween(saved.reading, reading)
  if (connections > 0) await submit(reading, { node: context.self.name, connections, total: reading.total }, context)
}

/** Save the report with its number first, so that every retry sends the same report under the same number. */
async function submit(reading: Reading, report: PayloadOf<typeof USAGE>, context: MeterContext): Promise<void> {
  const state = { reading, pending: { sequence: (await context.lastSequence(USAGE)) + 1, report } }
  await save(context.config.file, state)
  await sendPending(state, context)
}

async function sendPending({ reading, pending }: State, context: MeterContext): Promise<void> {
  if (pending === undefined) return
  try {
    await context.append(USAGE, pending.report, { sequence: pending.sequence })
  } catch (error) {
    if (!isGap(error)) throw error
    context.log('warn', 'the log lacks earlier reports, as after a restore; the pending report gets a new number')
    return await submit(reading, pending.report, context)
  }
  await save(context.config.file, { reading })
}

const isGap = (error: unknown): boolean => error instanceof Error && 'code' in error && error.code === 'HIVE_EVENT_GAP'
