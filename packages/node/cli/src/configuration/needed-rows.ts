/** Reads only the resources that a configuration can change: those that it names, and those of its source. */
import type { Client, Kind, Resource } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { SOURCE_TAG } from '@hivemind/command/configuration'
import type { Configuration } from './file.ts'
import type { RowReader } from './sections/index.ts'
import { RESOURCES } from './sections/team-kinds.ts'

/** A call for one resource costs about as much as so many rows of a list. */
const ROWS_PER_CALL = 100

export const neededRows =
  (client: Client, { source, entries }: Configuration, kinds: readonly Kind[]): RowReader =>
  async (kind, { path }) => {
    const list = async (selector?: string): Promise<Resource[]> =>
      (await client.call('resource-list', { query: { kind, selector } })).items
    const names = (entries.get(path.join('.')) ?? []).map(({ key }) => key)
    // The entries of shipped sections may refer to each other, and not all of their keys are names of resources.
    const isShipped = path[0] !== RESOURCES
    if (isShipped && names.length > 0) return await list()
    const rows = source === undefined ? [] : await list(`${SOURCE_TAG}=${source}`)
    // What a removal takes away depends on the others too, as when a general route would serve a protected path.
    if (isShipped && rows.length > 0) return await list()
    const missing = new Set(names).difference(new Set(rows.map(({ name }) => name)))
    const count = kinds.find(({ name }) => name === kind)?.resources ?? 0
    if (missing.size * ROWS_PER_CALL > count) return await list()
    for (const name of missing) rows.push(...(await rowNamed(client, `${kind}/${name}`)))
    return rows
  }

async function rowNamed(client: Client, name: string): Promise<Resource[]> {
  try {
    return [(await client.call('resource-show', { params: { name } })).item]
  } catch (error) {
    if (error instanceof HivemindError && error.code === 'HIVE_NOT_FOUND') return []
    throw error
  }
}
