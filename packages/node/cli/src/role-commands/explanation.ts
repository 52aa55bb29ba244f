/**
 * Says why a command has failed, with lines that another role has, such as the last output of a guest. They are asked
 * for with the rights of the caller, so the first role needs no access to them.
 */
import type { RoleAnswerRow, RoleCommands, RoleReply } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import { isRow, outputLine, requestIn } from '@hivemind/command/roles'

const EXPLAINED_MAX = 3

type Query = NonNullable<RoleCommands['commands'][number]['explain']>

export const withExplanation = (context: Context, query: Query, reply: RoleReply): RoleReply =>
  reply.type === 'stream' && context.output.form === 'table'
    ? { type: 'stream', rows: explained(context, query, reply.rows) }
    : reply

async function * explained (
  context: Context, query: Query, rows: AsyncIterable<RoleAnswerRow>
): AsyncGenerator<RoleAnswerRow, void, void> {
  const failed: Array<Readonly<Record<string, unknown>>> = []
  for await (const row of rows) {
    const { value, problem } = row
    if (isRow(value) && value['explain'] !== undefined && failed.length < EXPLAINED_MAX) failed.push(value)
    if (problem !== undefined) for (const one of failed.splice(0)) await show(context, query, one)
    yield row
  }
}

async function show (
  { client, io }: Context, query: Query, { name = 'it', explain }: Readonly<Record<string, unknown>>
): Promise<void> {
  try {
    const reply = await (await client()).askRole({ ...query, ...requestIn(explain), reads: true, signal: io.stop })
    const lines: string[] = []
    for await (const { value } of reply.type === 'stream' ? reply.rows : [])
      if (value !== undefined) lines.push(`  ${outputLine(value)}\n`)
    if (lines.length > 0) io.stderr.write(`The last lines of ${outputLine(name)}:\n${lines.join('')}`)
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error // The failure of the command itself says more.
  }
}
