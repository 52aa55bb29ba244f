/** What terminals and programs of roles have in common: their first value, their size, and their exit code. */
import type { RoleAnswerRow, RoleReply } from '@hivemind/api'
import { type ExitCode, HivemindError } from '@hivemind/base'
import { SerialQueue } from '@hivemind/system'
import type { CommandIo } from '../context.ts'
import { errorOf } from '../errors.ts'
import { errorFromProblem } from '../output/reply.ts'
import { isRow } from './answer-text.ts'

/** Read the first value of a session's stream. It has the ID that every request with input must carry. */
export async function readSessionStart(reply: RoleReply, role: string) {
  const first = reply.type === 'stream' ? (await reply.rows.next()).value : undefined
  const value = first === undefined ? null : valueIn(first)
  const { id, title = role, resizes } = isRow(value) ? value : {}
  if (reply.type !== 'stream' || first === undefined || typeof id !== 'string')
    throw new HivemindError(errorOf('HIVE_CLI_ROLE', `role ${role} did not open a terminal`))
  return { rows: reply.rows, node: first.node, id, title: String(title), resizes: resizes === true }
}

export function valueIn({ value, problem }: RoleAnswerRow): unknown {
  if (problem !== undefined) throw new HivemindError(errorFromProblem(problem))
  return value
}

/** The exit code of the remote program, if the value has one. It can be any number, not only one of `EXIT`. */
export const exitCodeIn = (value: unknown): ExitCode | undefined =>
  isRow(value) && Number.isInteger(value['exit']) ? (value['exit'] as ExitCode) : undefined

/** The size of the terminal; undefined unless both stdin and stdout are one. An unknown size counts as 80 by 24. */
export const sizeOf = ({
  stdin,
  stdout
}: CommandIo): { readonly rows: number; readonly columns: number } | undefined =>
  stdin.isTTY === true && stdout.isTTY === true ? { rows: stdout.rows || 24, columns: stdout.columns || 80 } : undefined

/** Send each new size, one after the other. @returns a function that ends this */
export function followSize(io: CommandIo, send: (input: object) => Promise<unknown>): () => void {
  const stdout = io.stdout as Partial<Pick<NodeJS.EventEmitter, 'on' | 'off'>>
  const sizes = new SerialQueue()
  // If the connection is lost, the stream says so.
  const resize = (): void => {
    sizes.run(async () => await send({ size: sizeOf(io) })).catch(() => {})
  }
  stdout.on?.('resize', resize)
  return () => {
    stdout.off?.('resize', resize)
  }
}
