/**
 * Calls to the control socket of nginx, through which the role changes and reads the shared memory of the Lua code
 * without a reload. `nginx/config-text.ts` lists the paths.
 */
import { FILES } from '../files.ts'
import { RequestTimeout, readBody, sendRequest } from '../http-sender.ts'

const TIMEOUT_MS = 5_000

export interface Answer { readonly status: number, readonly text: string }

/** @throws when nginx does not answer */
export async function askNginx (
  method: 'GET' | 'PUT', path: string, body = '', encoding: 'utf8' | 'latin1' = 'utf8'
): Promise<Answer> {
  const transport = { address: { socketPath: FILES.control } }
  const response = await sendRequest(transport, { method, path, body }, { idleTimeoutMs: TIMEOUT_MS })
  const content = await readBody(response).catch(async (error: unknown) => {
    throw await response.ended === 'timeout' ? new RequestTimeout(TIMEOUT_MS) : error
  })
  return { status: response.status, text: content?.toString(encoding).trim() ?? '' }
}

/** The configuration that nginx has loaded; null when it does not run. */
export const askGeneration = async (): Promise<string | null> =>
  await askNginx('GET', '/generation').then(({ text }) => text, () => null)
