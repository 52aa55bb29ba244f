/** The reasons that the deployer gives its log entries, and that `hivemind why` reads. */

/** They are a stored format and must not change. */
export const RELEASE_REASONS = {
  order: {
    write: (release: number, origin: string): string => `release ${release} (${origin})`,
    pattern: /^release \d+ \((\w+)\)$/
  },
  phase: {
    write: (release: number, phase: string, detail?: string): string =>
      `release ${release}: ${phase}${detail === undefined ? '' : `: ${detail}`}`,
    pattern: /^release \d+: (\w+)(?:: (.*))?$/s
  }
} as const
