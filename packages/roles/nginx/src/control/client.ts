/**
 * Calls to the control socket of nginx, through which the role changes and reads the shared memory of the Lua code
 * without a reload. `nginx/config-text.ts` lists the paths.
 *
 * An idle role makes these calls too, and they need neither TLS nor retries. So they do not use `http-sender.ts`, which
 * would add a few megabytes to the memory of every balancer.
 */
import { request } from 'node:http'
import { FILES } from '../files.ts'

const TIMEOUT_MS = 5_000

export interface Answer {
  readonly status: number
  readonly text: string
}

/** @throws when nginx does not answer */
export async function askNginx(
  method: 'GET' | 'PUT',
  path: string,
  body = '',
  encoding: 'utf8' | 'latin1' = 'utf8'
): Promise<Answer> {
  return await new Promise((resolve, reject) => {
    const asked = request({ socketPath: FILES.control, method, path, timeout: TIMEOUT_MS, agent: false }, answer => {
      let text = ''
      answer
        .setEncoding(encoding)
        .on('data', (part: string) => {
          text += part
        })
        .on('error', reject)
        .on('end', () => resolve({ status: answer.statusCode ?? 0, text: text.trim() }))
    })
    asked
      .on('error', reject)
      .on('timeout', () => asked.destroy(new Error(`no answer in ${TIMEOUT_MS} ms`)))
      .end(body)
  })
}

/** The configuration that nginx has loaded; null when it does not run. */
export const askGeneration = async (): Promise<string | null> =>
  await askNginx('GET', '/generation').then(
    ({ text }) => text,
    () => null
  )
