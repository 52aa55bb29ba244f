/** A package that new machines cannot get. Pure. */
import type { Problem } from '@hivemind/role'
import { problem } from './problem-types.ts'
import type { PackageView } from './view.ts'

/** @param served - SHA-256 of the package that this node serves; empty for none */
export function packageProblems(
  { wanted, others }: Pick<PackageView, 'wanted' | 'others'>,
  served: string
): readonly Problem[] {
  if (wanted === null || served === wanted.sha256) return []
  const sources = others.filter(({ sha256 }) => sha256 === wanted.sha256)
  if (sources.some(({ isBehindNat }) => !isBehindNat)) return []
  return [problem('package-missing', `package/${wanted.sha256.slice(0, 12)}`, { isBehindNat: sources.length > 0 })]
}
