/** Loads the declared types of problems, and makes the voters' catalogue of them. */
import type { ProblemTypes } from '@hivemind/base'
import type { ShippedRole } from '@hivemind/catalogue'
import { problemTypes as ofAgent } from '../../../packages/node/agent/src/monitoring/problem-types/index.ts'

/** By role; the agent's are under the empty name. */
export type Declarations = ReadonlyMap<string, ProblemTypes>

/** @throws for a type of the agent that does not say who reports it, because voters would drop its reports */
export async function readProblemTypes(roles: readonly ShippedRole[]): Promise<Declarations> {
  for (const [type, { reporter }] of Object.entries(ofAgent))
    if (reporter === undefined) throw new Error(`the agent's problem ${type} declares no reporter`)
  const ofRoles = await Promise.all(
    roles.map(async ({ name, module }) => {
      const { problemTypes = {} } = (await import(module)) as { readonly problemTypes?: ProblemTypes }
      return [name, problemTypes] as const
    })
  )
  return new Map([['', ofAgent], ...ofRoles])
}

export function problemTable(declarations: Declarations): [path: string, text: string] {
  const lines = [...declarations].flatMap(([role, types]) => [
    `  // ${role || 'agent'}`,
    ...Object.entries(types).map(
      ([type, { about, reporter, impact, hidesOthers, adminOnly }]) =>
        `  '${role} ${type}': ${JSON.stringify({ about, reporter, impact, hidesOthers, adminOnly })},`
    )
  ])
  return [
    'packages/sdk/catalogue/src/generated/problem-types.ts',
    [
      '// Made by `npm run docs -- --fix` from the declarations of problems; edit there.',
      "import type { DeclaredProblem } from '../shipped-role.ts'\n",
      'export const PROBLEM_TYPES: Readonly<Record<string, DeclaredProblem>> = {',
      ...lines,
      '}\n'
    ].join('\n')
  ]
}
