/** The section `dns` of a configuration file: static records, by name and type. */
import { HivemindError } from '@hivemind/base'
import {
  type Entry,
  oneByOne,
  pickFields,
  presentOf,
  type Remark,
  type RoleSection,
  removeResource,
  shippedRows,
  writeResource
} from '@hivemind/command/configuration'
import { DNS_RECORD } from '@hivemind/contracts'
import * as z from 'zod'
import { recordFrom, resourceName } from './record.ts'

const { values, ttlSeconds } = DNS_RECORD.schema.shape
const FIELDS = ['values', 'ttlSeconds']
/** A zone may have thousands of records. */
const CONCURRENCY = 16

/** @throws {SyntaxError} */
function recordOf(key: string, values: readonly string[] = []): { name: string; type: string } {
  const words = key.trim().split(/\s+/)
  const [nameText = '', typeText = ''] = words
  if (words.length !== 2) throw new SyntaxError('expected a name and a type, such as "www.example.com A"')
  try {
    const { name, type } = recordFrom(nameText, typeText, values)
    return { name, type }
  } catch (error) {
    throw error instanceof HivemindError ? new SyntaxError(error.message) : error
  }
}

export const section: RoleSection = {
  order: 40,
  path: ['dns'],
  noun: 'dns',
  kind: DNS_RECORD.name,
  isPublic: true,
  schema: z.strictObject({ values, ttlSeconds }),
  keyOf: text => Object.values(recordOf(text)).join(' '),
  specOf(fields, key) {
    recordOf(key, fields['values'] as readonly string[])
    return pickFields(fields, FIELDS)
  },
  list: cluster =>
    shippedRows(cluster, DNS_RECORD.name).map(row =>
      presentOf(row, `${row.definition['name']} ${row.definition['type']}`, pickFields(row.definition, FIELDS))
    ),
  clashes: aliasClashes,
  roleOf: () => 'dns',
  dependsOn: ['zone', 'zones', 'reverse'],
  perform: oneByOne(async (change, session) => {
    if (change.wanted === undefined) return await removeResource(change, session)
    const record = recordOf(change.key)
    const definition = { ...record, ...change.wanted.spec }
    return await writeResource(change, { kind: DNS_RECORD.name, name: resourceName(record), definition }, session)
  }, CONCURRENCY)
}

/** A name with a CNAME has no other records (RFC 1034 3.6.2). */
function aliasClashes(entries: readonly Entry[]): readonly Remark[] {
  const aliases = new Set(entries.map(({ key }) => key).filter(key => key.endsWith(' CNAME')))
  return entries
    .filter(({ key }) => !aliases.has(key) && aliases.has(key.replace(/\S+$/, 'CNAME')))
    .map(({ place }) => ({ ...place, message: 'a name with a CNAME cannot have other records' }))
}
