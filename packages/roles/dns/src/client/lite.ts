/** `hivemind-lite dns`. It has an export of its own, so that the small program contains no other command of a role. */
import type { LiteQuery } from '@hivemind/command/clients'
import { type DnsAnswer, dnsAnswerText, exitCodeOf } from './answers.ts'

export const client: LiteQuery = {
  name: 'dns',
  about: 'Query the name server of this node: dns NAME [TYPE].',
  operands: ['NAME', '[TYPE]'],
  request: ([name = '', type = 'A']) => ({ role: 'dns', ask: 'query', input: { name, type } }),
  text: (answer, style) => dnsAnswerText(answer as DnsAnswer, style),
  exitCode: answer => exitCodeOf(answer as DnsAnswer)
}
