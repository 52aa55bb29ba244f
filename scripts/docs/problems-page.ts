/** Makes docs/reference/problems.md from the declarations of problems. Pure. */
import type { ProblemTypes } from '@hivemind/base'
import type { ShippedRole } from '@hivemind/catalogue'
import type { Declarations } from './code/problem-table.ts'
import { code, page, table } from './markdown.ts'

const INTRODUCTION = `# Types of problems

<!-- Made by \`npm run docs -- --fix\` from the problem-types of the agent and of each role; edit there. -->

\`hivemind problems\` prints each problem with its cause and a remedy that names your own objects, so start there.
This page is for writing alert rules, and for looking up a type that you found in a notice or in the metric
\`hivemind_problem\`. [Monitor a cluster](../how-to/monitoring.md) shows how to be told, and how to mute a problem.

A problem is \`critical\` when users are affected, a \`warning\` when they will be, and \`info\` when the cluster is
still healthy. Two roles may use the same type, so match the label \`role\` too. It is empty for the problems that the
agent finds itself.

In a remedy, a word in capitals such as \`NODE\` or \`FILE\` stands for a value that you choose. Where a remedy offers
several ways, one of them is enough. A *setting* belongs to [a role](role-settings.md), usually the one that reports
the problem, and you change it with \`hivemind role update ROLE --set KEY=VALUE\`. A *secret* is set with
[\`hivemind secret set\`](../how-to/secrets.md#set-a-secret).

Replicas and volumes are resources of the kind \`vm\` too: the volume \`shop_data\` is the object
\`vm/volume.shop_data\`.`

const typeTable = (types: ProblemTypes = {}): string =>
  table(
    ['type', 'object', 'severity', 'meaning', 'what to do'],
    Object.entries(types).map(([type, { about, severity, meaning, advice = '' }]) => [
      code(type),
      about.join(', '),
      typeof severity === 'string' ? severity : severity.rule,
      meaning,
      advice
    ])
  )

/** A role and its companion share a section. */
export function problemsPage(roles: readonly ShippedRole[], declarations: Declarations): string {
  const sections = roles
    .filter(({ name }) => !roles.some(({ companion }) => companion === name))
    .flatMap(({ name, companion }) =>
      companion === undefined
        ? [`## ${name}`, typeTable(declarations.get(name))]
        : [
            `## ${name} and ${companion}`,
            ...[name, companion].flatMap(role => [`The role ${code(role)} reports:`, typeTable(declarations.get(role))])
          ]
    )
  return page(INTRODUCTION, '## agent', typeTable(declarations.get('')), ...sections)
}
