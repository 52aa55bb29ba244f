/** How the program of a container runs and ends: fields of the kind `vm`, and what its node reports about it. Pure. */
import { constants } from 'node:os'
import { programExit, testResult } from '@hivemind/contracts'
import * as z from 'zod'

/** Real-time signals as the C library of GNU counts them, which is what images mean. */
const SIGRTMIN = 34
const SIGRTMAX = 64

/** @param text - such as `SIGQUIT`, `quit`, `3` or `SIGRTMIN+3`. @returns null if it is no signal */
export function signalNumber(text: string): number | null {
  const name = text.toUpperCase().replace(/^SIG/, '')
  const [, realTime, offset = '0'] = /^(RTMIN|RTMAX)([+-]\d{1,2})?$/.exec(name) ?? []
  const number =
    realTime !== undefined
      ? (realTime === 'RTMIN' ? SIGRTMIN : SIGRTMAX) + Number(offset)
      : /^\d{1,2}$/.test(name)
        ? Number(name)
        : constants.signals[`SIG${name}` as NodeJS.Signals]
  return number >= 1 && number <= SIGRTMAX ? number : null
}

/** A NUL character would cut it short. */
const word = z.string().regex(/^[^\0]*$/, 'expected no NUL character')
export const argument = word.max(4_096)
/** A program with its arguments, in the definition of a guest. The log limits the bytes of that definition. */
export const programWords = z.array(word).max(256)

const DAY_SECONDS = 86_400

export const healthCheck = z.object({
  command: programWords.optional().describe('Program and arguments; empty for no check.'),
  intervalSeconds: z.number().min(1).max(DAY_SECONDS).optional().describe('Time between two checks.'),
  timeoutSeconds: z.number().positive().max(DAY_SECONDS).optional().describe('Time limit for each check.'),
  retries: z.int().min(1).max(1_000).optional().describe('Consecutive failures before the container is unhealthy.'),
  startSeconds: z
    .number()
    .min(0)
    .max(DAY_SECONDS)
    .optional()
    .describe('Grace period after a start, during which failures do not count.')
})
export type HealthCheck = z.output<typeof healthCheck>

export const RESTART_POLICIES = ['no', 'on-failure', 'always'] as const

/** The options that take effect when a container starts. */
const containerFields = {
  entrypoint: programWords
    .optional()
    .describe("For containers: overrides the image's entry point and ignores its command."),
  runAs: z
    .string()
    .regex(/^[\w.$@-]{1,64}(:[\w.$@-]{1,64})?$/, 'expected USER or USER:GROUP, as names or numbers')
    .optional()
    .describe("For containers: USER or USER:GROUP, overriding the image's user."),
  workdir: argument
    .startsWith('/', 'expected an absolute path')
    .optional()
    .describe("For containers: the working directory, overriding the image's."),
  stopSignal: z
    .string()
    .max(16)
    .refine(text => signalNumber(text) !== null, 'expected a signal such as SIGQUIT')
    .optional()
    .describe("For containers: the stop signal, overriding the image's."),
  restartPolicy: z
    .enum(RESTART_POLICIES)
    .optional()
    .describe('For containers: the restart policy; by default `on-failure`.'),
  healthCheck: healthCheck.optional().describe("For containers: overrides fields of the image's health check."),
  shmMiB: z.int().min(1).max(67_108_864).optional().describe('For containers: size of /dev/shm; by default 64.')
}
export const CONTAINER_FIELDS = Object.keys(containerFields) as ReadonlyArray<keyof typeof containerFields>

export const runFields = {
  ...containerFields,
  stopSeconds: z
    .int()
    .min(1)
    .max(3_600)
    .optional()
    .describe('Time allowed for a shutdown before the guest is forcibly stopped.')
}
export type RunFields = z.output<z.ZodObject<typeof runFields>>
const RUN_FIELDS = Object.keys(runFields) as ReadonlyArray<keyof RunFields>

/** The run options that are set for a guest. */
export const runFieldsOf = (vm: RunFields): RunFields =>
  Object.fromEntries(RUN_FIELDS.flatMap(name => (vm[name] === undefined ? [] : [[name, vm[name]]])))

const text = { type: 'string' } as const

/** The same fields as JSON Schema, which the log enforces. */
export const runSchema = {
  entrypoint: { type: 'array', maxItems: 256, items: text },
  runAs: text,
  workdir: text,
  stopSignal: text,
  restartPolicy: { type: 'string', enum: [...RESTART_POLICIES] },
  healthCheck: { type: 'object' },
  shmMiB: { type: 'integer', minimum: 1 },
  stopSeconds: { type: 'integer', minimum: 1 }
}

/** What a driver finds out about the program of a guest. */
export const programFacts = z.object({
  /** Set in the first second of a run. `vm start` waits that long, so that it notices an immediate crash. */
  young: z.boolean().optional(),
  /** Absent without a health check, and while it does not run. */
  health: z.enum(['starting', 'healthy', 'unhealthy']).optional(),
  /** Set once its health check has passed, until its program ends. */
  wasHealthy: z.boolean().optional(),
  /** The result of its latest health check, while the deployer asks for a round of tests. */
  lastCheck: testResult.optional(),
  /** The indexes of those `files` of a replica to which it has written. */
  writtenCopies: z.array(z.int()).readonly().optional(),
  /** Those of them that are no folder. */
  singleFiles: z.array(z.int()).readonly().optional(),
  /** The indexes of those `VOLUME`s without a volume to which it has written. Absent up to release 0.1.8. */
  writtenVolumes: z.array(z.int()).readonly().optional(),
  /** How the program last ended on this node. It stays set after a restart. */
  exit: programExit.optional(),
  /** The number of restarts since the program last ran for a longer time. Absent if there were none. */
  restarts: z.int().optional()
})
export type ProgramFacts = z.output<typeof programFacts>
export type ExitFact = NonNullable<ProgramFacts['exit']>

export function describeExit({ code, outcome }: Omit<ExitFact, 'run'>): string {
  if (outcome === 'interrupted') return 'its program was interrupted, and is not started again'
  return outcome === 'out-of-memory'
    ? 'its program was killed, because it needed more memory than the container may use'
    : `its program has ended with exit code ${code}`
}

/** What a running guest uses of its node. 100 percent are one CPU; absent until it was measured twice. */
export const usageFact = z.object({ cpuPercent: z.int().optional(), memoryMiB: z.int() })
export type UsageFact = z.output<typeof usageFact>
