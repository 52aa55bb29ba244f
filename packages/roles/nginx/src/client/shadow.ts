/** `hivemind shadow report`: what all balancers have found, and on request examples from each of them. */
import { EXIT } from '@hivemind/base'
import { shippedPermission } from '@hivemind/catalogue'
import { type Context, defineCommand } from '@hivemind/command'
import { shadowReportText } from '@hivemind/command/health'
import { errorFromProblem, printable } from '@hivemind/command/output'
import { lastValue } from '@hivemind/command/roles'
import type { ShadowExample, ShadowReport, ShadowSummary } from '@hivemind/contracts'

const ROLE = 'nginx'

export const shadowReport = defineCommand({
  name: 'shadow report',
  role: ROLE,
  permission: shippedPermission(ROLE, 'shadow-report'),
  about: 'Show where the responses of a candidate differ, which paths were compared, and the verdict.',
  details:
    'The command exits with 0 only if the verdict is "same". If the status differs, nothing else is compared. ' +
    'Bodies are decompressed, and compared as JSON by path, as text word by word, or otherwise and above 512 KiB ' +
    'as a whole. The order of a list counts, but the order of keys does not. White space is ignored, except for ' +
    'line breaks in CSV and plain text. Timestamps may differ by 5 seconds. The compared headers are ' +
    'Content-Type, Vary, Location, Cache-Control, Content-Disposition, Content-Language, WWW-Authenticate, ' +
    'Access-Control-Allow-Origin and -Credentials, Content-Security-Policy, Strict-Transport-Security, ' +
    'X-Frame-Options, X-Content-Type-Options, Referrer-Policy, Permissions-Policy, and the three Cross-Origin ' +
    'policies. Cookies are compared by name, attributes and rough length. A candidate must answer within 10 ' +
    'seconds plus three times what the client waited. If only the candidate differs, the request is repeated up ' +
    'to six times. Each difference adds 1 to the score of its field, a repeatable one adds 4, and noise subtracts ' +
    '3. The verdict is "different" when a field or path reaches 10, or differences in changing fields do. It is ' +
    '"too little traffic" while a field is at 3 or more, too few answers or paths were compared, most copies were ' +
    'dropped, or a balancer has no candidate. A position in a text is identified by its tag and a checksum of the ' +
    'word before it, as in `(text in <p> #3fa2)`. "(more)" after a field means that the candidate differs in more ' +
    'of its places, such as table cells, than the old answers do. "(shape)" means that a field is noise, but has ' +
    'a different type or length in the candidate.',
  examples: ['hivemind shadow report shop.example.com', 'hivemind shadow report shop.example.com --examples'],
  operands: [{ name: 'SHADOW', about: 'Name of the shadow, or its route.' }],
  options: {
    examples: {
      kind: 'flag',
      about: 'Show a request and both values for each difference. Needs the operator permission.'
    }
  },
  async run({ operands: [shadow], options }, context) {
    const {
      output,
      io: { stop: signal },
      globals: { timeout: deadlineMs }
    } = context
    const request = { role: ROLE, ask: 'shadow-report', input: { shadow }, reads: true, signal, deadlineMs }
    const reply = await (await context.client()).askRole(request)
    const report = (await lastValue(reply, ROLE, context)) as ShadowSummary & ShadowReport
    const examples = options.examples ? await examplesOf(report, context) : []
    output.show({
      kind: 'ShadowReport',
      item: { ...report, ...(options.examples && { examples }) },
      text: () => [...examples.map(exampleText), shadowReportText(report, output.style)].join('\n\n')
    })
    return report.verdict === 'same' ? EXIT.ok : EXIT.failure
  }
})

/** Fetch one example for each difference of the report, from the balancers that answer. */
async function examplesOf(
  { name, differences }: ShadowSummary & ShadowReport,
  context: Context
): Promise<readonly ShadowExample[]> {
  const {
    progress,
    io: { stop: signal },
    globals: { timeout: deadlineMs }
  } = context
  const request = { role: ROLE, ask: 'shadow-examples', input: { shadow: name }, on: 'all', signal, deadlineMs }
  const reply = await (await context.client()).askRole(request)
  const all: ShadowExample[] = []
  for await (const { node, value, problem } of reply.type === 'stream' ? reply.rows : []) {
    if (problem === undefined) all.push(...(value as unknown as ShadowExample[]))
    else progress.failed(`${node}: ${errorFromProblem(problem).message}`)
  }
  return [
    ...new Set(
      differences.flatMap(
        ({ path, field }) => all.find(one => one.field === field && (one.path === path || path === '*')) ?? []
      )
    )
  ]
}

const exampleText = ({ field, request, old, candidate }: ShadowExample): string =>
  [`${field} of ${request}`, `  old:       ${old}`, `  candidate: ${candidate}`].map(printable).join('\n')
