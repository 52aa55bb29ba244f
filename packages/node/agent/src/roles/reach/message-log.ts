/**
 * The messages of each role on this node, for `hivemind role logs`: a copy of the lines of the agent's log that name
 * the role. That log itself will not do, because it may go to a journal or a terminal, and its level may hide them.
 *
 * The errors of `withheld-errors.ts` have files of their own, so that a role which logs much does not push them out.
 */
import { appendFileSync, mkdirSync, renameSync, statSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { RoleMessage } from '@hivemind/api'
import { NAMES } from '@hivemind/base'
import type { Input } from '../../calls/table.ts'
import type { Logger } from '../../os/logging.ts'
import { FAILURE, type Failure } from '../process/failure-fields.ts'

/** The file before it is kept too. Both fit into one answer to another node. */
const FILE_BYTES_MAX = 256 * 1024
const ERRORS = '.errors'
const TEXT_MAX = 4_000
const STACK_MAX = 8_000
/** The fields that the agent's log hides as well. */
const SECRET_FIELDS: ReadonlySet<string> = new Set(['token', 'secret', 'authorization'])

type RoleLog = Pick<Logger, 'info' | 'warn'>
type Fields = Readonly<Record<string, unknown>> & { readonly [FAILURE]?: Failure }
type Listener = (role: string, message: RoleMessage) => void

type Line = RoleMessage & { readonly subject?: string }

export class MessageLog {
  readonly #directory: string
  readonly #listener: Listener

  /** @param listener - gets each message at once */
  constructor(dataDirectory: string, listener: Listener = () => {}) {
    this.#directory = join(dataDirectory, 'roles', '.messages')
    this.#listener = listener
  }

  /** A log that writes to the given one, and keeps here what has the field `role`. */
  beside(log: RoleLog): RoleLog {
    const writer =
      (level: RoleMessage['level']) =>
      (given: unknown, message?: string): void => {
        const fields = Object(given) as Fields
        const stack = fields[FAILURE]?.stack
        log[level](stack === undefined ? given : { stack, ...fields }, message)
        this.#append(level, fields, message ?? '')
      }
    return { info: writer('info'), warn: writer('warn') }
  }

  /** @returns the oldest first. The query may come from another node. */
  async read({ role, count, sinceMs, subjects }: Input<'role-messages'>): Promise<readonly Line[]> {
    const path = this.#pathOf(role, subjects === undefined ? '' : ERRORS)
    if (path === null) return []
    const texts = await Promise.all([`${path}.1`, path].map(async one => await readFile(one, 'utf8').catch(() => '')))
    const lines = texts
      .join('')
      .split('\n')
      .flatMap(parseLine)
      .filter(({ at }) => Date.parse(at) >= sinceMs)
    if (subjects === undefined) return lines.slice(-count)
    const wanted = new Set(subjects)
    const latest = new Map(lines.map(line => [line.subject ?? '', line]))
    return [...latest].flatMap(([subject, line]) => (wanted.has(subject) ? line : []))
  }

  keepError(role: string, subject: string, error: string): void {
    const path = this.#pathOf(role, ERRORS)
    const text = error.slice(0, TEXT_MAX)
    if (path !== null) this.#write(path, { at: new Date().toISOString(), level: 'warn', subject, text })
  }

  #append(level: RoleMessage['level'], { role, ...fields }: Fields, message: string): void {
    const path = this.#pathOf(role)
    if (path === null) return
    try {
      const line = messageOf(level, fields, message)
      this.#listener(String(role), line)
      this.#write(path, line)
    } catch {
      /* Its fields cannot be written as JSON. */
    }
  }

  #write(path: string, line: Line): void {
    try {
      const size = statSync(path, { throwIfNoEntry: false })?.size
      if (size === undefined) mkdirSync(this.#directory, { recursive: true, mode: 0o700 })
      else if (size >= FILE_BYTES_MAX) renameSync(path, `${path}.1`)
      // The line break comes first, so that a line that a full disk has cut does not spoil the next one.
      appendFileSync(path, `\n${JSON.stringify(line)}`, { mode: 0o600 })
    } catch {
      /* A role must go on when the disk is full, which is a problem of its own. */
    }
  }

  #pathOf(role: unknown, suffix = ''): string | null {
    return typeof role === 'string' && NAMES.role.pattern.test(role) ? join(this.#directory, role + suffix) : null
  }
}

/** A stack follows its message, indented. */
function messageOf(level: RoleMessage['level'], fields: Fields, message: string): RoleMessage {
  const { isError, stack } = fields[FAILURE] ?? {}
  const text = textOf(message, fields) + (stack ? `\n${stack.slice(0, STACK_MAX).replace(/^/gm, '  ')}` : '')
  return { at: new Date().toISOString(), level, text, ...(isError === true && { isError }) }
}

function textOf(message: string, fields: Fields): string {
  if (fields['stream'] === 'stdout' || fields['stream'] === 'stderr') return message.slice(0, TEXT_MAX)
  const json = JSON.stringify(fields, (name, value: unknown) => (SECRET_FIELDS.has(name) ? '[Redacted]' : value))
  return (json === '{}' ? message : `${message} ${json}`).slice(0, TEXT_MAX)
}

function parseLine(line: string): readonly Line[] {
  try {
    return [JSON.parse(line) as Line]
  } catch {
    return []
  }
}
