/** The problem that stands for the end of a list that is cut. Roles, agents and voters each limit theirs. Pure. */
import { defineProblem, type Severity, step } from './problems.ts'

export const MORE_PROBLEMS = defineProblem({
  about: ['cluster', 'node', 'role'], reporter: 'own-node', hidesOthers: true,
  severity: { rule: 'that of the worst one left out', of: ({ severity }) => severity },
  meaning: 'The list is cut, at 100 problems of a role on one node, at most 200 of a node, and 1,000 of the cluster.',
  advice: 'Repair the listed ones.',
  cause: ({ owner, count }: { owner: string, count: number, severity: Severity }) =>
    `${owner} has ${count} more problems than are listed`,
  remedy: () => [step('Repair the listed ones.'), step('The lists of the roles show all.')]
})
