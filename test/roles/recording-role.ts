/**
 * A role that records its tasks, for tests of tasks: every member appends a line for each task.
 *
 * Uses the agents of a fleet, and a directory with two files for each member: the lines, each written once however
 * often the action ran, and the attempts.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Client } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { type Agent, expectOk, type Fleet, until } from '../support/fleet.ts'

/** Page size of task lists. */
const ROWS_MAX = 5_000
const QUEUE = 'lines'

const ROLE_SOURCE = `import { appendFile, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { defineRole } from '@hivemind/role'
import { z } from 'zod'
export const role = defineRole({
  name: 'scribe', version: '1.0.0', holders: 'every', 
  config: z.object({ room: z.string(), workMs: z.number().default(0) }),
  select: () => 0, reconcile () {},
  actions: {
    write: {
      about: 'writes a line, once', input: z.object({ line: z.string() }),
      async run ({ line }, { task, attempt, config, self }) {
        const path = join(config.room, self.name)
        await appendFile(path + '.attempts', task + '#' + attempt + '\\n')
        await pause(config.workMs)
        const before = await readFile(path, 'utf8').catch(() => '')
        if (!before.split('\\n').includes(line)) await appendFile(path, line + '\\n')
        return line
      }
    },
    refuse: { input: z.object({}), run () { throw new Error('it will not') } }
  }
})
`

const linesIn = (path: string): readonly string[] => {
  try {
    return readFileSync(path, 'utf8').trimEnd().split('\n')
  } catch {
    return []
  }
}

/** The lines that a member has written. */
export const linesOf = (room: string, name: string): readonly string[] => linesIn(join(room, name))
/** The attempts that a member has run, as `TASK#N`. */
export const attemptsOf = (room: string, name: string): readonly string[] => linesIn(join(room, `${name}.attempts`))

/** Enable the role on all members; each task takes `workMs`. */
export async function enableRecordingRole(fleet: Fleet, through: string, room: string, workMs = 0): Promise<void> {
  const at = join(room, 'scribe.ts')
  writeFileSync(at, ROLE_SOURCE)
  const config = JSON.stringify({ room, workMs })
  expectOk(await fleet.run(through, ['role', 'enable', at, '--config', config, '--timeout', '60s']))
}

/** The lines `line-0`, `line-1` and so on. */
export const numberedLines = (count: number): readonly string[] =>
  Array.from({ length: count }, (_, at) => `line-${at}`)

/**
 * Add a task for each line, in order and through any agent. A task that exists already was added by an attempt without
 * an answer. Attempts are repeated because the torture run kills the very agents that are asked.
 */
export async function addTasks(clients: () => readonly Client[], lines: readonly string[]): Promise<void> {
  for (const [at, line] of lines.entries()) {
    const body = { id: `T-${line}`, role: 'scribe', action: 'write', input: { line }, queue: QUEUE }
    await until(`the task for ${line} to be added`, async () => {
      const up = clients()
      try {
        await up[at % up.length]?.call('task-add', { body }, { deadlineMs: 5_000 })
        return true
      } catch (error) {
        if (error instanceof HivemindError && error.code === 'HIVE_TASK_TAKEN') return true
        throw error
      }
    })
  }
}

/** Check that every member has written every line once and in order. @returns violations, one sentence each */
export async function taskErrors(
  agents: readonly Agent[],
  through: Agent,
  room: string,
  lines: readonly string[]
): Promise<readonly string[]> {
  const wrong = agents.flatMap(({ name }) => lineErrors(name, linesOf(room, name), attemptsOf(room, name), lines))
  const { items } = await through.client.call('task-list', { query: { role: 'scribe', limit: ROWS_MAX } })
  const done = new Map(
    items
      .filter(({ action }) => action === 'write')
      .map(({ input, state, targets }) => [input['line'], state === 'done' && targets.done === agents.length])
  )
  for (const line of lines)
    if (done.get(line) !== true) wrong.push(`the task for ${line} is not done by all ${agents.length} members`)
  return wrong
}

function lineErrors(
  name: string,
  found: readonly string[],
  attempts: readonly string[],
  lines: readonly string[]
): string[] {
  const wrong: string[] = []
  const at = lines.findIndex((line, at) => found[at] !== line)
  if (at >= 0) wrong.push(`${name} wrote ${found[at] ?? 'nothing'} as line ${at}, expected ${lines[at]}`)
  if (found.length > lines.length) wrong.push(`${name} wrote ${found.length} lines, expected ${lines.length}`)
  if (new Set(attempts).size < attempts.length) wrong.push(`${name} ran an attempt twice`)
  return wrong
}
