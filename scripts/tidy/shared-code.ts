/**
 * Reports copies of what `@hivemind/system` and `@hivemind/base` have for all packages.
 *
 * Pure.
 */
import { isTest, type Problem, type Source } from './source.ts'

interface SharedCode {
  /** How a copy is recognised. */
  readonly copy: RegExp
  readonly use: string
  /** Files that need their own. */
  readonly except: readonly string[]
}

const SHARED: readonly SharedCode[] = [
  {
    copy: /^import (?!type )[^']*'node:child_process'|\('node:child_process'\)/m,
    use: 'run or runSync of @hivemind/system, unless the process lives on or its output is a stream',
    except: [
      'packages/node/agent/src/audit/audit-log.ts',
      'packages/node/agent/src/processes/spawn.ts',
      'packages/node/agent/src/os/readiness.ts',
      'packages/sdk/command/src/local-agent/offline.ts',
      'packages/node/cli/src/agent/start.ts',
      'packages/roles/deployer/src/client/images/builder.ts',
      'packages/tools/lab/src/clients/ssh-clients.ts',
      'packages/tools/lab/src/cluster/console.ts',
      'packages/node/cli/src/commands/workloads/role/tool.ts',
      'packages/node/cli/src/commands/diagnosis/ui.ts',
      'packages/core/db/src/crash-on-open.ts',
      'packages/sdk/installer/src/machine/ssh.ts',
      'packages/roles/fleet/src/local/machine-processes.ts',
      'packages/roles/hypervisor/src/hypervisor/drivers/container/exec/console.ts',
      'packages/roles/hypervisor/src/hypervisor/drivers/container/images/extract.ts',
      'packages/roles/hypervisor/src/hypervisor/drivers/container/health/check-shell.ts',
      'packages/roles/hypervisor/src/hypervisor/drivers/container/exec/exec.ts',
      'packages/roles/hypervisor/src/hypervisor/drivers/container/network/dial.ts',
      'packages/roles/hypervisor/src/hypervisor/drivers/container/copy/copy.ts',
      'packages/roles/hypervisor/src/hypervisor/drivers/container/runtime.ts',
      'packages/roles/hypervisor/src/hypervisor/drivers/qemu/qemu-process.ts',
      'packages/roles/hypervisor/src/hypervisor/os/holder.ts',
      'packages/roles/hypervisor/src/hypervisor/images/formats/examine.ts',
      'packages/roles/hypervisor/src/hypervisor/images/formats/tools.ts',
      'packages/roles/hypervisor/src/hypervisor/os/tar.ts',
      'packages/roles/nginx/src/nginx/launcher.ts',
      'packages/roles/nginx/src/program/handover.ts',
      'packages/roles/ssh-proxy/src/ssh-proxy/gate/gate.ts',
      'packages/roles/ssh-proxy/src/ssh-proxy/gate/liveness.ts'
    ]
  },
  {
    copy: /\bwriteFile(?:Sync)?\((?:.*\n){1,6}.*\brename(?:Sync)?\(/,
    use: 'replaceFile or replaceFileSync of @hivemind/system',
    except: []
  },
  { copy: /\/proc\/\$\{[^}]+\}\/(?:stat|cmdline|environ)`/, use: 'processes.ts of @hivemind/system', except: [] },
  {
    copy: /Math\.min\([^()]*\b2 \*\* /,
    use: 'backoffMs of @hivemind/base',
    except: ['packages/core/base/src/backoff.ts']
  },
  {
    copy: /\b(?:hivemind [a-z]|chmod |chown )[^`\n]*(?<! in) \$\{[\w.?]*(?:[dD]ir|directory|path|location)\}/,
    use: 'shellWord or the tag hivemind of @hivemind/base for a path in a printed command',
    except: []
  }
]

/** The SDK and the client are published with `base` alone. */
const WITHOUT_SYSTEM: readonly string[] = ['role', 'api']

export function sharedCodeProblems(source: Source): Problem[] {
  const { path, packageName, folder, text } = source
  if (packageName === undefined || packageName === 'system' || folder !== 'src' || isTest(source)) return []
  return SHARED.flatMap(({ copy, use, except }) => {
    if (except.includes(path)) return []
    if (WITHOUT_SYSTEM.includes(packageName) && use.includes('@hivemind/system')) return []
    const at = text.search(copy)
    const reason = `use ${use} (exceptions: scripts/tidy/shared-code.ts)`
    return at < 0 ? [] : [{ path, line: text.slice(0, at).split('\n').length, reason }]
  })
}
