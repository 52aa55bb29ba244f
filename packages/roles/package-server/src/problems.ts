/** A package that new machines cannot get. Pure. */
import type { Problem } from '@hivemind/role'
import type { PackageView } from './view.ts'

/** @param served - SHA-256 of the package that this node serves; empty for none */
export function packageProblems (
  { wanted, others }: Pick<PackageView, 'wanted' | 'others'>,
  served: string
): readonly Problem[] {
  if (wanted === null || [served, ...others.map(({ sha256 }) => sha256)].includes(wanted.sha256)) return []
  return [{
    type: 'package-missing', object: `package/${wanted.sha256.slice(0, 12)}`, severity: 'warning',
    cause: 'no reachable node serves the package that was added, so new machines cannot install it',
    remedy: 'Start the node that has it, or add it again: hivemind package add FILE'
  }]
}
