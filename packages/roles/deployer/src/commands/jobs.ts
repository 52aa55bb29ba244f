/** `hivemind app jobs`, `runs`, `trigger` and `cancel`, and the asks behind `app run` and `app cp`. */

import { applicationName } from '@hivemind/contracts'
import { type Ask, type CommandInput, defineAsk, type RoleState, steadyNow } from '@hivemind/role'
import * as z from 'zod'
import { SOURCE_PATH_MAX } from '../kinds.ts'
import type { OrderContext } from '../orders/order.ts'
import type { OrderQueue } from '../orders/queue.ts'
import { cancelRun, orderCopy, orderRun, triggerJob } from '../orders/runs.ts'
import { jobStatuses, runStatuses } from '../rollout/runs/status.ts'
import { findApplication, findService, servicesOf } from '../state/applications.ts'
import { Snapshot } from '../state/snapshot.ts'
import { presentRelease } from '../state/stops.ts'
import { appInput, scoped } from './queries.ts'

/** The record of a run and the definition of its guest both hold the command. */
const COMMAND_BYTES_MAX = 4_096
/** The answer to an ask has at most 600,000 characters. */
const RUNS_SHOWN = 400

const service = applicationName.describe('Name of the service.')
const target = appInput.extend({ service })
const word = z.string().regex(/^[^\0]*$/, 'expected no NUL character')
const runRequest = target.extend({
  command: z
    .array(word)
    .max(256)
    .default([])
    .refine(
      words => Buffer.byteLength(JSON.stringify(words)) <= COMMAND_BYTES_MAX,
      `expected at most ${COMMAND_BYTES_MAX} bytes; send a longer script on stdin`
    ),
  entrypoint: word.max(255).optional(),
  detach: z.boolean().default(false),
  writeVolumes: z.boolean().default(false)
})
const copyOrder = target.extend({
  path: word.min(1).max(1_024),
  arrivesAs: word.max(255).optional(),
  source: word.max(64).optional(),
  isFolder: z.boolean().optional(),
  deletes: z.boolean().optional(),
  sourcePath: word.max(SOURCE_PATH_MAX).optional()
})
const runsInput = appInput.extend({ service: service.optional().describe('Show only the runs of this service.') })

function listRuns({ name, service }: z.output<typeof runsInput>, { view }: OrderContext) {
  const snapshot = new Snapshot(view)
  const application = findApplication(name, snapshot.applications)
  const runs = runStatuses(name, snapshot, steadyNow()).filter(run => run.service === (service ?? run.service))
  if (service !== undefined && runs.length === 0)
    findService(service, servicesOf(application, presentRelease(application.app)), name)
  return runs.slice(0, RUNS_SHOWN)
}

function listJobs({ name }: z.output<typeof appInput>, { view }: OrderContext) {
  const snapshot = new Snapshot(view)
  return jobStatuses(findApplication(name, snapshot.applications), snapshot, steadyNow())
}

export function jobAsks(queue: OrderQueue): Readonly<Record<string, Ask<unknown, RoleState>>> {
  const inTurn =
    <Input>(answer: (input: Input, context: OrderContext, now: number) => Promise<object>) =>
    async (input: Input, context: OrderContext) =>
      await queue.run(context, async now => await answer(input, context, now))
  const audit = ({ name, service }: z.output<typeof target>): string => `${name} ${service}`
  return {
    'app-jobs': defineAsk(appInput, listJobs, { fromLog: true, scoped }),
    'app-runs': defineAsk(runsInput, listRuns, { fromLog: true, scoped }),
    // A command of one's own can print the secrets of its service.
    'app-run': defineAsk(runRequest, inTurn(orderRun), { needs: 'admin', audit, scoped: { ...scoped, grant: 'run' } }),
    'app-copy': defineAsk(copyOrder, inTurn(orderCopy), {
      needs: 'admin',
      audit,
      scoped: { ...scoped, grant: 'exec' }
    }),
    'app-trigger': defineAsk(target, inTurn(triggerJob), { needs: 'operator', audit, scoped }),
    'app-cancel': defineAsk(target.extend({ run: z.int().min(1).describe('Number of the run.') }), inTurn(cancelRun), {
      needs: 'operator',
      audit,
      scoped
    })
  }
}

export const jobCommands: Readonly<Record<string, CommandInput>> = {
  'app jobs': {
    about: 'List the scheduled (cron) jobs of an application, each with its next run and its last success.',
    arguments: ['name'],
    columns: ['service', 'schedule', 'timeZone', 'next', 'last', 'lastSuccess'],
    examples: ['hivemind app jobs shop']
  },
  'app runs': {
    about: 'List the last runs of scheduled jobs and of "app run", with their exit codes.',
    details: 'To see the output of run 7 of the report service: hivemind app logs shop --replica shop.report.run-7',
    arguments: ['name', 'service'],
    columns: ['service', 'run', 'state', 'exitCode', 'at', 'seconds', 'by', 'command', 'note'],
    examples: ['hivemind app runs shop', 'hivemind app runs shop report -w']
  },
  'app trigger': {
    about: 'Start a scheduled job now.',
    details:
      'The command does not wait for the run to finish; see "app runs" for the result. It fails ' +
      'if the job is already running.',
    arguments: ['name', 'service'],
    columns: ['service', 'run', 'state', 'replica'],
    examples: ['hivemind app trigger shop report']
  },
  'app cancel': {
    about: 'Cancel a run of a scheduled job or of "app run".',
    details: "The program receives the service's stop signal, and is killed after the grace period.",
    arguments: ['name', 'service', 'run'],
    columns: ['service', 'run', 'state', 'note'],
    examples: ['hivemind app cancel shop report 7']
  }
}
