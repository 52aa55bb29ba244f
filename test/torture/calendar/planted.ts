/** Two losses that release 0.1.4 had. The calendar must find each when its fix is taken out. */
import type { Trial } from '../mixed/planted.ts'

export const CALENDAR_BUGS: readonly Trial[] = [
  {
    id: 'role-nginx-imported-always-wins',
    bug: 'an imported certificate is served after its end',
    file: 'selection/certificates.ts',
    text: 'rank: rankOf(one, nowMs)',
    becomes: 'rank: one.imported ? RANK.imported : rankOf(one, nowMs)',
    prepare: () => ['--calendar', '--short'],
    finding: /^VIOLATION .* the certificate of moved\.test at \w has expired/
  },
  {
    id: 'role-ssh-proxy-removed-proxy-forgotten',
    bug: 'the usage of a removed proxy is deleted when its month ends',
    file: 'accounts/usage/usage-log.ts',
    text: '({ days }) => isKept(days, month))\n  const gone',
    becomes: '({ days }) => isKept(days, new Date(now).toISOString().slice(0, 7)))\n  const gone',
    // Old usage is deleted once a minute, and only the whole calendar stays so long in February.
    prepare: () => ['--calendar', '--seed', '1'],
    finding: /^VIOLATION .* the report of \d+-01 has \d+ bytes/
  }
]
