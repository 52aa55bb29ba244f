/** Adds to problems the errors that roles have thrown, if the caller may read those. */
import type { LogLine } from '@hivemind/contracts'
import { type RoleSymptom, roleErrorLine, roleErrorRequest } from '@hivemind/contracts/diagnosis'
import type { Context } from '../context.ts'

/** The problems are worth more than their details, so a slow node is left out. */
const DETAILS_MS = 3_000
const PROBLEMS_MAX = 8

export async function withRoleErrors<Problem extends RoleSymptom>(
  context: Context,
  problems: readonly Problem[]
): Promise<Array<Problem & { readonly logged?: readonly LogLine[] }>> {
  const client = await context.client()
  const limits = { deadlineMs: Math.min(DETAILS_MS, context.globals.timeout), signal: context.io.stop }
  const chosen = problems.filter(problem => roleErrorRequest(problem) !== undefined).slice(0, PROBLEMS_MAX)
  return await Promise.all(
    problems.map(async problem => {
      const request = chosen.includes(problem) ? roleErrorRequest(problem) : undefined
      const reply = request && (await client.call(request.route, request.args as never, limits).catch(() => undefined))
      const line = reply && roleErrorLine(problem, reply)
      return { ...problem, ...(line && { logged: [line] }) }
    })
  )
}
