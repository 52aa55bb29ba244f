/**
 * The services of this node on disk: a file in the role's directory, replaced as a whole, so that a crash leaves a
 * valid one.
 *
 * Headers of checks have a file of their own.
 */

import { isOutOfSpace, readIfAny, replaceFile } from '@hivemind/system'
import * as z from 'zod'
import { checkHeaders, fullName, type Service, services } from './service.ts'

const FILE = 'services.json'
const HEADERS_FILE = 'check-headers.json'

/** Headers count only for the URL that they were given with. `name` includes the ID. */
const savedHeaders = z.array(z.object({ name: z.string(), url: z.string(), headers: checkHeaders }))

/** @throws {Error} when a file exists and is invalid; it is not overwritten */
export async function readServices(): Promise<readonly Service[]> {
  const saved = readList(HEADERS_FILE, savedHeaders)
  return readList(FILE, services).map(service => {
    const { check } = service
    if (check?.type !== 'http') return service
    const { headers } = saved.find(one => one.name === fullName(service) && one.url === check.url) ?? {}
    return headers === undefined ? service : { ...service, check: { ...check, headers } }
  })
}

function readList<Item>(file: string, schema: z.ZodType<Item[]>): readonly Item[] {
  const read = schema.safeParse(JSON.parse(readIfAny(file) ?? '[]'))
  if (read.success) return read.data
  throw new Error(`${file} is invalid: ${read.error.issues[0]?.message ?? 'unknown format'}`)
}

export async function writeServices(all: readonly Service[]): Promise<void> {
  const headers = all.flatMap(({ check, ...service }) =>
    check?.type === 'http' && check.headers !== undefined
      ? [{ name: fullName(service), url: check.url, headers: check.headers }]
      : []
  )
  const headersBefore = readIfAny(HEADERS_FILE)
  if (headers.length > 0 || headersBefore !== null) await writeList(HEADERS_FILE, headers)
  await writeList(
    FILE,
    all.map(service =>
      service.check?.type === 'http' ? { ...service, check: { ...service.check, headers: undefined } } : service
    )
  ).catch(async error => {
    // The change is refused, so the services that stay must keep their headers.
    if (headersBefore !== null || headers.length > 0) await writeList(HEADERS_FILE, JSON.parse(headersBefore ?? '[]'))
    throw error
  })
}

async function writeList(file: string, list: readonly object[]): Promise<void> {
  try {
    await replaceFile(file, `${JSON.stringify(list, null, 2)}\n`)
  } catch (cause) {
    if (!isOutOfSpace(cause)) throw cause
    throw new Error(
      `the disk of ${process.cwd()} is full, so the services of this node were not changed; free some space, and ` +
        'try again',
      { cause }
    )
  }
}
