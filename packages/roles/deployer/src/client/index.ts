/**
 * What the role adds to the command line: `plan`, `apply`, and the `app` commands that read files, follow a rollout or
 * talk to several nodes. Start reading at commands/apply.ts.
 */
import type { RoleClient } from '@hivemind/command/clients'

export const client: RoleClient = {
  commands: {
    plan: async core => (await import('./commands/apply.ts')).planCommand(core),
    apply: async core => (await import('./commands/apply.ts')).applyCommand(core),
    'app check': async () => (await import('./commands/compose-files.ts')).appCheck,
    'app forward': async () => (await import('./commands/forward.ts')).appForward,
    'app cp': async () => (await import('./commands/copy.ts')).appCopy,
    'app env': async () => (await import('./commands/env.ts')).appEnv,
    'app logs': async () => (await import('./commands/logs.ts')).appLogs,
    'app run': async () => (await import('./commands/run.ts')).appRun,
    'app restore': async () => (await import('./commands/restore.ts')).appRestore,
    'app scale': async () => (await import('./commands/app.ts')).appScale,
    'app stop': async () => (await import('./commands/app.ts')).appStop,
    'app start': async () => (await import('./commands/app.ts')).appStart,
    'app restart': async () => (await import('./commands/app.ts')).appRestart,
    'app rollback': async () => (await import('./commands/app.ts')).appRollback,
    'app promote': async () => (await import('./commands/app.ts')).appPromote,
    'app remove': async () => (await import('./commands/app.ts')).appRemove
  },
  extends: {
    doctor: async () => (await import('./cluster/doctor.ts')).doctor,
    problems: async () => (await import('./commands/problems.ts')).diagnose,
    why: async () => (await import('./commands/why.ts')).why,
    'backup verify --app': async () => (await import('./verification.ts')).verifyApplication,
    'access-token create --apps': async () => (await import('./cluster/token-warnings.ts')).checkScope,
    'access-token revoke': async () => (await import('./cluster/leftovers.ts')).fetchLeftovers
  },
  operands: { app: async () => (await import('./names.ts')).normalizeOperands },
  generatedSecrets: /^hivemind-deployer\./
}
