/** Keeps a node in the cluster while it has data, such as guests. */
import { HivemindError } from '@hivemind/base'
import { type Control, dataOn } from '@hivemind/control'
import type { FactsView } from '@hivemind/feed'
import { reportedData } from '@hivemind/kernel'
import { errorOf } from '../errors.ts'

type Registry = Pick<Control, 'roles' | 'resources' | 'children' | 'members' | 'failures'>
type Facts = Pick<FactsView, 'facts'> | null

const NAMES_SHOWN = 10

/**
 * The sorted names of a node's data, as `KIND/NAME`: its resources in the log, and the data that its roles report
 * besides.
 *
 * @param published - the facts of that node
 */
export function dataNames(control: Registry, node: string, published: Facts = null): string[] {
  const described = [...dataOn(control, node)].map(({ kind, name }) => `${kind}/${name}`)
  return [...new Set([...described, ...(published === null ? [] : reportedData(node, published.facts))])].sort()
}

/** @throws {HivemindError} HIVE_MEMBER_DATA */
export function expectNoData(control: Registry, { id, name }: Record<'id' | 'name', string>, published?: Facts): void {
  const names = dataNames(control, id, published)
  if (names.length === 0) return
  const more = names.length > NAMES_SHOWN ? ` and ${names.length - NAMES_SHOWN} more` : ''
  const found = `"${name}" has the data of ${names.slice(0, NAMES_SHOWN).join(', ')}${more}`
  throw new HivemindError(errorOf('HIVE_MEMBER_DATA', found))
}
