/**
 * Providers that teams add as modules of their own; docs/how-to/machine-pools.md has the interface. All that a module
 * returns is checked, and each call has a time limit, so that a mistake in it does not stop the fleet at other
 * providers.
 */
import { isAbsolute } from 'node:path'
import { pathToFileURL } from 'node:url'
import * as z from 'zod'
import type { AccountContext } from './accounts.ts'
import type { Provider } from './cloud.ts'
import { fingerprintOf, ProviderError } from './http-client.ts'

const SECRET_PREFIX = 'fleet-provider-'
/** The secret of a module is named with this prefix and the name of its provider. */
export const MODULE_SECRETS = `${SECRET_PREFIX}*`
const TIMEOUT_MS = 30_000
/** A shorter secret may be a password, which its fingerprint would help to guess. */
const TOKEN_LENGTH_MIN = 20

export const moduleSetting = z.strictObject({
  module: z
    .string('expected the path of a module, because there is no built-in provider with that name')
    .max(1_024)
    .refine(isAbsolute, 'expected an absolute path')
    .describe('Path of the module, on each node that may hold the role.'),
  settings: z.record(z.string(), z.json()).optional().describe('Settings passed to the module.')
})
type ModuleSetting = z.output<typeof moduleSetting>

type Call = (argument: unknown, account: object) => unknown
type Module = Readonly<Record<'list' | 'create' | 'remove', Call> & Partial<Record<'sizes' | 'hasImage', Call>>>

const id = z.string().min(1).max(128)
const instances = z.array(z.object({ id, machine: z.string(), address: z.union([z.ipv4(), z.ipv6()]).nullish() }))
const sizes = z.array(z.object({ name: z.string(), prices: z.record(z.string(), z.int().min(0)) }))
const thrown = z.object({ refused: z.boolean().optional(), retryMs: z.number().min(0).max(3_600_000).optional() })

/** @throws when it cannot be loaded, or lacks a function */
export async function loadModule(path: string): Promise<Module> {
  const loaded = (await import(pathToFileURL(path).href)) as Readonly<Record<string, unknown>>
  const missing = ['list', 'create', 'remove'].filter(name => typeof loaded[name] !== 'function')
  if (missing.length > 0) throw new Error(`${path} does not export the functions ${missing.join(', ')}`)
  return loaded as unknown as Module
}

export async function openModule(
  name: string,
  { module: path, settings = {} }: ModuleSetting,
  context: Omit<AccountContext, 'config'>,
  timeoutMs = TIMEOUT_MS
): Promise<Provider> {
  const module = await loadModule(path)
  const secret = async (): Promise<string> => (await context.secret(`${SECRET_PREFIX}${name}`)).trim()
  async function call<Value>(what: keyof Module, argument: unknown, schema: z.ZodType<Value>): Promise<Value> {
    const signal = AbortSignal.any([context.signal, AbortSignal.timeout(timeoutMs)])
    const read = schema.safeParse(
      await within(signal, what, () => module[what]?.(argument, { settings, secret, signal }))
    )
    if (read.success) return read.data
    const [issue] = read.error.issues
    throw new ProviderError(`${what}: unexpected result: ${issue?.path.join('.')}: ${issue?.message}`)
  }
  const token = await secret().catch(() => '') // A module need not have a secret.
  return {
    account: fingerprintOf(settings, token.length < TOKEN_LENGTH_MIN ? '' : token),
    list: async cluster => await call('list', cluster, instances),
    create: async order => ({ ...(await call('create', order, z.object({ id }))), machine: order.machine }),
    delete: async id => {
      await call('remove', id, z.unknown())
    },
    ...(module.sizes && {
      sizes: async () =>
        (await call('sizes', null, sizes)).map(({ name, prices }) => ({
          name,
          regions: Object.keys(prices),
          priceIn: region => prices[region] ?? null
        }))
    }),
    ...(module.hasImage && { hasImage: async image => await call('hasImage', image, z.boolean()) })
  }
}

/** @throws {ProviderError} for whatever the work throws, and when the signal is aborted first */
async function within(signal: AbortSignal, what: string, work: () => unknown): Promise<unknown> {
  const aborted = Promise.withResolvers<never>()
  const abort = (): void => aborted.reject(new Error('no answer'))
  signal.addEventListener('abort', abort)
  try {
    signal.throwIfAborted()
    return await Promise.race([work(), aborted.promise])
  } catch (error) {
    const { refused = false, retryMs } = thrown.safeParse(error).data ?? {}
    const message = `${what}: ${error instanceof Error ? error.message : String(error)}`.replaceAll(/\s+/g, ' ')
    // After a pause the fleet sends the same order again, so only a refusal may ask for one.
    throw new ProviderError(message.slice(0, 300), {
      refused,
      ...(refused && retryMs !== undefined ? { retryMs } : {})
    })
  } finally {
    signal.removeEventListener('abort', abort)
  }
}
