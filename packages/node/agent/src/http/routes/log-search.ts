/** The route that finds entries of the log by actor and object. */
import { isObject } from '@hivemind/api'
import type { LocalNode } from '../../status/local-node.ts'
import { type Handler, list } from '../service.ts'
import { rowOf } from '../../history/log-rows.ts'

/** A search that makes the index of a long log answers in pages, so that its client can show progress. */
const PAGE_MS = 1_000
/** They must fit into the next request. */
const IDS_MAX = 30

export const searchLog: Handler<'log-search'> = async call => {
  const { node, deadlineMs, query } = call
  const end = node.readableIndex()
  const { actor = '', object = '', from = 1, through = end, limit = 100 } = query
  const present = idsOf(node, object)
  const ids = new Set([...present, ...query.ids?.split(',').filter(id => id !== '') ?? []])
  const lateMs = performance.now() + Math.min(PAGE_MS, deadlineMs / 4)
  const isLate = (): boolean => performance.now() > lateMs
  const { found, next } = await node.searchLog({ actor, object, ids, from, through, end, limit, isLate })
  const items = []
  const removed = new Map<unknown, string>(node.view().tombstones.map(({ id, name }) => [id, name]))
  for (const { index, resource } of found) {
    const named = resource?.name ? { object: resource.kind ? `${resource.kind}/${resource.name}` : resource.name } : {}
    for (const row of (await node.readLog(index, 1)).map(one => rowOf(one))) {
      const member = removed.get(Object(row.payload).member)
      items.push({ ...row, ...named, ...member !== undefined && { member } })
    }
  }
  const learned = [...ids].filter(id => !present.includes(id)).slice(-IDS_MAX)
  return { ...list(call, 'LogMatchList', items), page: { next, ids: learned.join() } }
}

/** Entries name nodes and resources by their ID. */
function idsOf (node: LocalNode, object: string): readonly string[] {
  if (object === '') return []
  const { members, tombstones } = node.view()
  return [
    ...[...members, ...tombstones].filter(({ name }) => name === object),
    ...[...node.control().resources.values()].filter(resource => isObject(resource, object))
  ].map(({ id }) => id)
}
