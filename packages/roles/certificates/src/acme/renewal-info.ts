/** Asks the CA when it wants a certificate to be renewed (ARI, RFC 9773), which `acme-client` cannot. */
import * as z from 'zod'
import type { Config } from '../config.ts'
import type { RenewalWindow } from '../timing.ts'
import { loaded, openHttp, retryAfterMs } from './authority.ts'

const directory = z.object({ renewalInfo: z.url({ protocol: /^https$/ }) })
const time = z.iso.datetime({ offset: true }).transform(text => Date.parse(text))
const renewalInfo = z.object({
  suggestedWindow: z.object({ start: time, end: time }).refine(({ start, end }) => start < end),
  explanationURL: z.url().max(512).optional().catch(undefined)
})

export interface Suggestion {
  readonly window: RenewalWindow
  /** Address of a page that says why; empty for none. */
  readonly explanation: string
  /** When to ask again; 0 if the CA does not say. */
  readonly waitMs: number
}

/** @returns null for a CA without ARI @throws {AuthorityError} */
export async function renewalInfoUrl (config: Config, signal: AbortSignal): Promise<string | null> {
  const { data } = await (await openHttp(config)).get<unknown>(config.directory, { signal })
  return directory.safeParse(data).data?.renewalInfo.replace(/\/$/, '') ?? null
}

/** @throws {AuthorityError} if the CA refuses; a plain error for an answer that makes no sense */
export async function askRenewalInfo (url: string, signal: AbortSignal): Promise<Suggestion> {
  const { default: { axios } } = await loaded // `renewalInfoUrl` has set it up.
  const { data, headers } = await axios.get<unknown>(url, { signal, maxContentLength: 65_536 })
  const read = renewalInfo.safeParse(data).data
  if (read === undefined) throw new Error('its answer has no valid "suggestedWindow"')
  return { window: read.suggestedWindow, explanation: read.explanationURL ?? '', waitMs: retryAfterMs(headers) }
}
