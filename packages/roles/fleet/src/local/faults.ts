/** Has the provider `local` fail as real ones do, to show and test how a pool copes. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { type Provider, ProviderError } from '@hivemind/clouds'
import { readIfAny, replaceFileSync } from '@hivemind/system'

export interface Faults {
  readonly soldOut?: readonly string[] | undefined
  readonly failEvery?: number | undefined
}

const RETRY_MS = 1_000

/** Failures are 429 and 500 in turn. Every other call that is answered with 500 has been carried out all the same. */
export function withFaults (provider: Provider, directory: string, { soldOut = [], failEvery }: Faults): Provider {
  async function call<Value> (request: () => Promise<Value>): Promise<Value> {
    const failure = failEvery === undefined ? 0 : countCall(directory) / failEvery
    if (failure === 0 || !Number.isInteger(failure)) return await request()
    if (failure % 2 === 1)
      throw new ProviderError('local: 429 too many requests', { refused: true, status: 429, retryMs: RETRY_MS })
    if (failure % 4 === 0) await request()
    throw new ProviderError('local: 500 internal error', { status: 500 })
  }
  return {
    ...provider,
    list: async cluster => await call(async () => await provider.list(cluster)),
    delete: async id => await call(async () => await provider.delete(id)),
    create: async order => await call(async () => {
      if (!soldOut.includes(order.size)) return await provider.create(order)
      throw new ProviderError(`local: size ${order.size} is sold out`, { refused: true })
    })
  }
}

/** In a file, as the provider is opened anew for each round, and by each holder. */
function countCall (directory: string): number {
  const file = join(directory, 'calls')
  const calls = (Number(readIfAny(file)) || 0) + 1
  mkdirSync(directory, { recursive: true, mode: 0o700 })
  replaceFileSync(file, String(calls), { durable: false })
  return calls
}
