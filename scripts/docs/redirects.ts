/**
 * A redirect is a one-line page at a path that an earlier release had, which links to the page of today. Releases up to
 * 0.1.2 had every page directly in `docs`. Only the packages have redirects. Pure.
 */
import { posix } from 'node:path'

/** Pages that were renamed, joined with another, or moved beside their code. Both paths start at `docs`. */
const MOVED: Readonly<Record<string, string>> = {
  autoscaling: 'how-to/machine-pools.md#autoscale-a-web-service',
  capacity: 'how-to/machine-pools.md',
  fleet: 'how-to/machine-pools.md',
  operations: 'README.md',
  'rate-limits': 'how-to/route-access.md',
  scaling: 'how-to/machine-pools.md',
  'wildcard-certificates': 'how-to/https.md',
  'concepts/balancing': 'how-to/traffic.md#load-balancing',
  'concepts/data-protection': 'how-to/backups.md#backup-or-standby',
  'concepts/requests': 'how-to/traffic.md#the-path-of-a-request',
  'concepts/rollouts': 'how-to/releases.md#how-a-zero-downtime-rollout-works',
  'concepts/scaling-decisions': 'how-to/machine-pools.md',
  'concepts/trust': 'reference/security.md',
  'how-to/cache': 'how-to/route-access.md#cache-responses',
  'how-to/grow-a-web-service': 'how-to/machine-pools.md#autoscale-a-web-service',
  'how-to/images': 'how-to/containers.md#images',
  'how-to/load-tests': 'how-to/shadows.md#load-tests',
  'how-to/mute': 'how-to/monitoring.md#mute-a-problem',
  'how-to/patch-day': 'how-to/nodes.md#patch-the-operating-system',
  'how-to/processes': 'how-to/tasks.md#run-a-managed-process',
  'internals/backup-format': '../packages/node/agent/src/backup/README.md',
  'internals/divergence': '../packages/core/raft/README.md',
  'internals/feeds': '../packages/core/feed/README.md',
  'internals/machine': '../test/machine/README.md',
  'internals/mutants': '../scripts/mutants/README.md',
  'internals/network': '../packages/core/net/README.md',
  'internals/raft': '../packages/core/raft/README.md',
  'internals/simulation': '../packages/tools/sim/README.md',
  'internals/torture': '../test/torture/README.md',
  'internals/tunnels': '../packages/sdk/system/src/tunnel/README.md',
  'internals/volumes': '../packages/sdk/contracts/src/life-cycle/README.md',
  'reference/administration': 'how-to/setup.md',
  'reference/applications': 'how-to/applications.md',
  'reference/console': 'how-to/console.md',
  'reference/dns': 'how-to/dns.md',
  'reference/docker-differences': 'reference/compose.md#what-differs-from-docker',
  'reference/guests': 'how-to/vms.md',
  'reference/health': 'how-to/monitoring.md',
  'reference/host-checks': 'reference/evidence.md',
  'reference/jobs': 'how-to/jobs.md',
  'reference/names': 'concepts/cluster.md#names-and-renaming',
  'reference/pools': 'how-to/machine-pools.md',
  'reference/providers': 'how-to/machine-pools.md#providers',
  'reference/roles': 'how-to/roles.md',
  'reference/rollouts': 'how-to/releases.md',
  'reference/ssh-proxy': 'how-to/ssh-proxy.md',
  'reference/traffic-tests': 'how-to/shadows.md',
  'reference/web-applications': 'reference/routes.md',
  'reference/why': 'how-to/why.md',
  'start/cluster-tutorial': 'concepts/cluster.md',
  'start/comparison': 'start/migrating.md#comparison-with-other-products'
}

/** Where two folders have a page of one name, the redirect leads to the later one. */
const FOLDERS = ['internals', 'reference', 'concepts', 'how-to', 'start']

type Redirect = readonly [path: string, text: string]

/** The redirects of the Debian package, which installed the whole manual. @param paths - of all pages, from the root */
export function installedRedirects(paths: readonly string[]): Redirect[] {
  const present = paths.filter(path => path.endsWith('.md')).map(path => posix.relative('docs', path))
  const pages = [...present.map(path => [path.replace(/\.md$/, ''), path] as const), ...Object.entries(MOVED)]
  const withoutFolders = FOLDERS.flatMap(folder => pages.filter(([name]) => name.startsWith(`${folder}/`))).map(
    ([name, target]) => [posix.basename(name), target] as const
  )
  return [...new Map([...withoutFolders, ...Object.entries(MOVED)])].map(([name, target]) => {
    const link = posix.relative(posix.dirname(`docs/${name}`), `docs/${target}`)
    return [`docs/${name}.md`, `This page is at [${link}](${link}).\n`]
  })
}
