/**
 * The tags of a join token: a node that has joined with it writes them to the log once, before its roles start.
 *
 * A file keeps them until the log has them, since the token is deleted when the node becomes a member.
 */
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { decodeJoinToken } from '@hivemind/api'
import type { ErrorDetails, Tags } from '@hivemind/base'
import { replaceFileSync } from '@hivemind/system'
import { draftOf, proposeDraft } from '../calls/drafts.ts'
import type { NodeServices } from './process/node-services.ts'

const FILE = 'join-tags.json'
const POLL_MS = 100
/** A write that is not applied here by then is repeated. */
const REPEAT_MS = 5_000
const WRITE_MS = 10_000

/**
 * Write the tags of the join token, if there are any left to write.
 *
 * @param signal - aborted when the agent stops; the next start continues
 */
export async function applyJoinTags(node: NodeServices, signal: AbortSignal): Promise<void> {
  const { self, dataDirectory, control, log } = node
  const path = join(dataDirectory, FILE)
  const tags = pendingTags(dataDirectory, path)
  for (let writeAt = 0; tags !== null && !signal.aborted; await sleep(POLL_MS, undefined, { signal }).catch(() => {})) {
    const member = control().members.get(self.id)
    if (member === undefined) continue
    if (Object.entries(tags).every(([key, value]) => member.tags?.[key] === value)) break
    if (performance.now() < writeAt) continue
    const problem = await writeTags(node, tags)
    if (problem?.retry === 'no') {
      log.warn({ tags, code: problem.code }, `the tags of the join token cannot be set: ${problem.message}`)
      break
    }
    writeAt = problem === null ? performance.now() + REPEAT_MS : 0
  }
  if (!signal.aborted) rmSync(path, { force: true })
}

function pendingTags(dataDirectory: string, path: string): Tags | null {
  if (existsSync(path)) return JSON.parse(readFileSync(path, 'utf8')) as Tags
  const token = join(dataDirectory, 'join-token')
  if (!existsSync(token)) return null
  const { tags } = decodeJoinToken(readFileSync(token, 'utf8'))
  if (tags === undefined) return null
  replaceFileSync(path, JSON.stringify(tags))
  return tags
}

async function writeTags({ self, request }: NodeServices, tags: Tags): Promise<ErrorDetails | null> {
  const body = { member: self.id, put: tags, drop: [] }
  const draft = draftOf('member-tagged', body, { actor: `node:${self.name}`, reason: 'tags of its join token' })
  const result = await proposeDraft(request, draft, WRITE_MS)
  return result.type === 'refused' ? result.error : null
}
