/** The commands that change something, with arguments that take each one as far as its agent. */
import { writeFileSync } from 'node:fs'
import { newRecoveryKey } from '@hivemind/api/internal'
import type { AnyCommand } from '@hivemind/command'
import { loadAll } from '../../packages/node/cli/src/program/catalogue.ts'
import { onlyReads } from '../../packages/node/cli/src/program/effects.ts'
import type { Site } from '../rig/index.ts'

/** A role with an action and a command, which each add a line to a file, and a command that removes a `note`. */
export function writePayrollRole(site: Site): string {
  const source = `import { appendFileSync } from 'node:fs'
import { defineAsk, defineRole } from '@hivemind/role'
import { z } from 'zod'
const pay = ({ to }) => appendFileSync(${JSON.stringify(site.path('paid'))}, to + '\\n')
const payee = z.object({ to: z.string().default('all') })
export const role = defineRole({
  name: 'payroll', version: '1.0.0', holders: 'every', degraded: 'continue', config: z.object({}),
  watches: { resources: ['note'] }, proposes: { resources: ['note'] },
  select: state => [...state.resources.values()], reconcile () {},
  actions: { pay: { input: payee, repeatable: false, run: pay } },
  asks: {
    bonus: defineAsk(payee, pay),
    flush: defineAsk(z.object({}), () => 'flushed', { allowsStale: true }),
    forget: defineAsk(z.object({}), (_, { view }) => (view.length === 0 ? 'nothing to do' : 'forgotten'))
  },
  commands: { bonus: { about: 'Pay.' }, flush: { about: 'Flush.' }, forget: { about: 'Forget.' } }
})
`
  writeFileSync(site.path('payroll.ts'), source)
  writeFileSync(site.path('paid'), '')
  return site.path('payroll.ts')
}

/** Any other command gets `x` for each operand. */
function argumentsIn(site: Site): Readonly<Record<string, string>> {
  const file = (name: string, text: string): string => {
    writeFileSync(site.path(name), text)
    return site.path(name)
  }
  const configuration = file('empty.yaml', 'hivemind: 1\nsource: test\n')
  const text = file('text', 'x')
  return {
    apply: `-f ${configuration}`,
    plan: `-f ${configuration}`,
    'access-token revoke': 'x',
    'address move': 'x --to a',
    'app cancel': 'x x 1',
    'app cp': `x x:/x ${site.path('copy')}`,
    'app env': 'unset x X',
    'app scale': 'x x=1',
    'auth provider': 'https://127.0.0.1 --client-id x --groups x=viewer',
    'backup enable': `${site.path('repository')} --recovery-key-file ${file('recovery.key', newRecoveryKey())}`,
    'certificate import': `${text} --key ${text}`,
    'dns delete': 'x.test A',
    'dns import': file('zone', '$ORIGIN test.\nx 60 IN A 192.0.2.1\n'),
    'dns set': 'x.test A 192.0.2.1',
    'join-request deny': 'x --reason x',
    'key claim': 'x --holder x',
    'key release': 'x --holder x',
    'kind define': 'x {}',
    'log append': '--type x 1',
    'node add': 'a --role payroll',
    'person change': 'x --permission viewer',
    'pool add': 'x --provider local --region x --size x --image x --maximum 1',
    'problems mute': 'x --reason x',
    'process remove': 'x',
    'process reset': 'x',
    'process start': 'x',
    'process stop': 'x',
    'process update': 'x',
    'resource change': 'x -d {}',
    'role restart': 'payroll',
    'role update': 'payroll --on a,b',
    'role seek': 'x x --to next --yes',
    'route add': 'x.test --to service:x',
    'route lift-limits': 'x --until 1h --reason x',
    'scale announce': 'x x --at 1h --machines 1 --for 1h',
    'shadow start': 'x --to service:x',
    'user import': text,
    'vm fence': 'x --reason x',
    'vm import': text
  }
}

export interface ChangingCommand {
  readonly command: AnyCommand
  readonly words: readonly string[]
}

export async function changingCommands(site: Site): Promise<readonly ChangingCommand[]> {
  const given = argumentsIn(site)
  return (await loadAll())
    .filter(command => !onlyReads(command))
    .map(command => {
      const { name, operands, options } = command
      const placeholders = operands.filter(({ optional }) => optional !== true).map(() => 'x')
      const rest = given[name]?.split(' ') ?? placeholders
      return { command, words: [...name.split(' '), ...('yes' in options ? ['--yes'] : []), ...rest] }
    })
}
