/**
 * The services of this node on disk: a file in the role's directory, replaced as a whole, so that a crash leaves a
 * valid one.
 *
 * Headers of checks have a file of their own: after a return to release 0.1.1, one unknown field would make the role
 * refuse all services of the node.
 */

import { readIfAny, replaceFile } from '@hivemind/system'
import * as z from 'zod'
import { checkHeaders, type Service, services } from './service.ts'

const FILE = 'services.json'
const HEADERS_FILE = 'check-headers.json'

/** Headers count only for the URL that they were given with. */
const savedHeaders = z.array(z.object({ name: z.string(), url: z.string(), headers: checkHeaders }))

/** @throws {Error} when a file exists and is invalid; it is not overwritten */
export async function readServices (): Promise<readonly Service[]> {
  const saved = readList(HEADERS_FILE, savedHeaders)
  return readList(FILE, services).map(service => {
    const { name, check } = service
    if (check?.type !== 'http') return service
    const { headers } = saved.find(one => one.name === name && one.url === check.url) ?? {}
    return headers === undefined ? service : { ...service, check: { ...check, headers } }
  })
}

function readList<Item> (file: string, schema: z.ZodType<Item[]>): readonly Item[] {
  const read = schema.safeParse(JSON.parse(readIfAny(file) ?? '[]'))
  if (read.success) return read.data
  throw new Error(`${file} is invalid: ${read.error.issues[0]?.message ?? 'unknown format'}`)
}

export async function writeServices (all: readonly Service[]): Promise<void> {
  const headers = all.flatMap(({ name, check }) =>
    check?.type === 'http' && check.headers !== undefined ? [{ name, url: check.url, headers: check.headers }] : [])
  if (headers.length > 0 || readIfAny(HEADERS_FILE) !== null) await writeList(HEADERS_FILE, headers)
  await writeList(FILE, all.map(service =>
    service.check?.type === 'http' ? { ...service, check: { ...service.check, headers: undefined } } : service))
}

const writeList = async (file: string, list: readonly object[]): Promise<void> =>
  await replaceFile(file, `${JSON.stringify(list, null, 2)}\n`)
