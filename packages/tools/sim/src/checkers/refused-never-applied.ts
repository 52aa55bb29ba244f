/** A command that was refused with `changed: no` never takes effect (bug class RF27). Pure. */
import type { Checker } from '../history.ts'

export function refusedNeverApplied (): Checker {
  const effects = new Set<string>()
  const refused = new Set<string>()
  return {
    name: 'refused-never-applied',
    check (seen) {
      if (seen.type === 'effect') effects.add(seen.command)
      if (seen.type === 'refused') refused.add(seen.command)
      if (seen.type !== 'effect' && seen.type !== 'refused') return null
      const { command } = seen
      if (!effects.has(command) || !refused.has(command)) return null
      return `a refused command never takes effect; "${command}" did`
    }
  }
}
