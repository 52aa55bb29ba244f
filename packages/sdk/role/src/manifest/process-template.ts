/**
 * Process templates in a manifest, from which `hivemind process add` creates processes.
 *
 * The log checks them again (packages/core/control). The check here names the invalid field, and also finds mistakes
 * that the log accepts: an unknown endpoint, or a placeholder that stands for nothing.
 */
import { LIMITS, NAMES } from '@hivemind/base'
import * as z from 'zod'
import { named } from './named.ts'

const PLACEHOLDER = /\{\{([^{}]*)\}\}/g
export const processName = named(NAMES.word)
const name = processName
const text = z.string().max(1_024)
const limitedList = <Item extends z.ZodType>(item: Item, count: number) => z.array(item).max(count).default([])

const fields = z.strictObject({
  name,
  about: z.string().max(256).default(''),
  multiplicity: z.int().min(1).max(LIMITS.processesMax).default(1),
  opens: limitedList(name, LIMITS.roleWordsMax),
  settings: z.record(name, text).default({}),
  managed: z.boolean().default(true),
  command: limitedList(text, LIMITS.roleWordsMax),
  environment: z.record(z.string().regex(/^[A-Za-z_][A-Za-z0-9_]{0,63}$/), text).default({}),
  endpoints: limitedList(
    z.strictObject({
      name,
      port: z.int().min(1).max(65_535),
      most: z.int().min(1).max(LIMITS.portsTriedMax).default(100)
    }),
    LIMITS.endpointsMax
  ),
  check: z
    .discriminatedUnion('type', [
      z.strictObject({ type: z.literal('none') }),
      z.strictObject({ type: z.literal('tcp'), endpoint: name }),
      z.strictObject({ type: z.literal('pid-file'), path: text })
    ])
    .default({ type: 'none' }),
  restarts: z.int().min(0).max(1_000).default(5),
  stop: z
    .strictObject({
      signal: z.enum(['SIGTERM', 'SIGINT', 'SIGQUIT', 'SIGHUP']).default('SIGTERM'),
      ms: z.int().min(0).max(3_600_000).default(10_000),
      kills: z.boolean().default(true)
    })
    .prefault({}),
  user: named(NAMES.account).optional()
})
type Template = z.output<typeof fields>

export const template = fields.superRefine((made, context) => {
  for (const [field, message] of templateProblems(made)) context.addIssue({ code: 'custom', path: [field], message })
})
/** A template as a role writes it. Its name is the key in `processes`. */
export type ProcessInput = Omit<z.input<typeof template>, 'name'>

/** Problems that concern several fields, by field. */
function* templateProblems({
  managed,
  command,
  check,
  endpoints,
  opens,
  settings,
  environment,
  user
}: Template): Generator<readonly [string, string]> {
  if (managed && command.length === 0)
    yield ['command', 'expected a program, since a managed process needs one to start']
  if (!managed && command.length > 0) yield ['command', 'must be omitted, since an unmanaged process is never started']
  if (!managed && user !== undefined) yield ['user', 'must be omitted, since an unmanaged process is never started']
  if (!managed && check.type === 'none')
    yield ['check', 'expected a port or a pid file, since an unmanaged process is only monitored']
  const names = endpoints.map(endpoint => endpoint.name)
  if (new Set(names).size < names.length) yield ['endpoints', 'expected unique names']
  if (check.type === 'tcp' && !names.includes(check.endpoint))
    yield ['check', `there is no endpoint "${check.endpoint}"`]
  if (Object.hasOwn(settings, 'instances')) yield ['settings', 'instances is set by multiplicity']
  const undefinedSetting = opens.find(one => one !== 'instances' && !Object.hasOwn(settings, one))
  if (undefinedSetting !== undefined) yield ['opens', `there is no setting "${undefinedSetting}"`]
  const known = new Set(['name', 'member', 'instance', ...names.map(one => `port.${one}`), ...Object.keys(settings)])
  const paths = check.type === 'pid-file' ? [check.path] : []
  const texts = { command, environment: Object.values(environment), check: paths }
  for (const [field, words] of Object.entries(texts)) {
    const unknown = words.flatMap(word => [...word.matchAll(PLACEHOLDER)]).find(([, key = '']) => !known.has(key))
    if (unknown !== undefined)
      yield [field, `unknown placeholder ${unknown[0]}; expected one of ${[...known].join(', ')}`]
  }
}
