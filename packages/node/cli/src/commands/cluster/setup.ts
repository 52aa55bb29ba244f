/**
 * `hivemind setup`: installs machines over ssh. `@hivemind/installer` plans and performs the steps; this file asks the
 * user, and saves the context and the ssh destinations on this computer.
 */
import { EXIT, parseName } from '@hivemind/base'
import { SHIPPED_ROLES } from '@hivemind/catalogue'
import {
  type Context,
  chosen,
  contextNamed,
  defineCommand,
  keepToken,
  keepVoters,
  knownVoters,
  parsedBy,
  readContexts
} from '@hivemind/command'
import { checkOption, yesOption } from '@hivemind/command/output'
import { performSetup, prepareSetup, type SetupKeeper, setupPlanText } from '@hivemind/installer'
import { contextUseText, saveContext, setupTokenName } from '../../access/new-context.ts'
import { showRecoveryKey } from '../../access/recovery-key.ts'
import {
  askCluster,
  changeRecord,
  confirmPlan,
  findCheckout,
  findTarget,
  locateContext,
  overSsh,
  type Target
} from '../../cluster/over-ssh.ts'

export const setup = defineCommand({
  name: 'setup',
  about: 'Install hivemind on machines over ssh, and make them a cluster or add them to yours.',
  details:
    'The command inspects all machines, shows its plan, and asks before it changes anything. It installs what ' +
    'applications need, creates the cluster, joins the other machines, and adds a context here. If you have a ' +
    'cluster already, the machines join that one. It runs your own ssh, so keys and jump hosts come from ' +
    '~/.ssh/config. After an interruption, run the same command again.',
  examples: [
    'hivemind setup root@10.0.0.1 root@10.0.0.2 root@10.0.0.3',
    'hivemind setup admin@10.0.0.4:2222 --roles hypervisor',
    'hivemind setup root@10.1.0.1 --cluster staging --package hivemind_0.1.9_amd64.deb'
  ],
  operands: [
    { name: 'MACHINE', about: '[user@]host[:port], as root or with sudo that needs no password.', many: true }
  ],
  needsNoAgent: true,
  options: {
    cluster: {
      kind: 'text',
      value: 'NAME',
      about:
        'Name of the cluster and its context; a new name creates a cluster. The default is the current cluster, or ' +
        `"hivemind" if there is none. To add a context for a machine's existing cluster, give the cluster ID.`
    },
    package: {
      kind: 'text',
      value: 'FILE',
      repeats: true,
      about:
        "The Debian package, once for each CPU architecture. The default is the cluster's package, or else a package " +
        'built in this checkout.'
    },
    roles: {
      kind: 'text',
      value: 'ROLES',
      repeats: ',',
      about: 'Also install all system packages of these shipped roles.'
    },
    'dry-run': checkOption,
    yes: yesOption
  },
  async run({ operands: destinations, options }, context) {
    const { cluster: given, package: packageFiles = [] } = options
    const packages = (options.roles?.split(',') ?? []).flatMap(packagesOf)
    const target = await findTarget(
      context,
      given === undefined ? undefined : parsedBy('--cluster', () => parseName('label', given))
    )
    const {
      name,
      record: { id, owesKey },
      known,
      needsContext,
      ownsContext,
      silentGateway
    } = target
    const checkout = findCheckout()
    const request = {
      id,
      name,
      destinations,
      known,
      packageFiles,
      checkout,
      packages,
      needsContext,
      ownsContext,
      tokenName: setupTokenName(id, context.io.env),
      silentGateway,
      owesKey
    }
    return await overSsh(context, async tools => {
      const prepared = await prepareSetup(request, tools)
      const nodes = prepared.plan.nodes.map(({ machine: { destination }, name, address, action, isVoter }) => ({
        destination,
        name,
        address,
        action,
        voter: isVoter
      }))
      if (!(await confirmPlan(context, setupPlanText(prepared), options))) {
        context.output.show({ kind: 'SetupPlan', item: { name, nodes }, text: () => 'dry run: nothing was changed' })
        return EXIT.ok
      }
      const isNew = prepared.inventory.cluster === null
      changeRecord(context.io.env, name, { id, ...(isNew && { owesKey: true }) })
      const keeper = new Keeper(context, target)
      const cluster = await performSetup(prepared, keeper, tools)
      const works = !prepared.request.needsContext || (await checkContext(context, name, prepared.gateway.destination))
      context.progress.clear()
      context.output.show({
        kind: 'ClusterSetUp',
        item: { name, cluster, nodes, recoveryKey: keeper.key },
        text: () => `set up ${nodes.map(node => node.name).join(', ')} in the cluster ${name} (${cluster})`
      })
      if (keeper.key !== null) changeRecord(context.io.env, name, { owesKey: false })
      return works ? EXIT.ok : EXIT.partial
    })
  }
})

function packagesOf(text: string): readonly string[] {
  const role = chosen(
    '--roles',
    text,
    SHIPPED_ROLES.map(({ name }) => name)
  )
  return SHIPPED_ROLES.find(({ name }) => name === role)?.systemPackages ?? []
}

class Keeper implements SetupKeeper {
  key: string | null = null
  readonly #context: Context
  readonly #target: Target

  constructor(context: Context, target: Target) {
    this.#context = context
    this.#target = target
  }

  /** Show the recovery key. With JSON output the key is only part of the final result, so it is still owed here. */
  recoveryKey(key: string, which: 'first' | 'new'): void {
    const { io, output, progress } = this.#context
    this.key = key
    progress.clear()
    showRecoveryKey(this.#context, key, which)
    if (output.form === 'table') changeRecord(io.env, this.#target.name, { owesKey: false })
  }

  nodes(cluster: string, destinations: Readonly<Record<string, string>>): void {
    const { name, record } = this.#target
    const before = record.cluster === cluster ? record.destinations : {}
    changeRecord(this.#context.io.env, name, { cluster, destinations: { ...before, ...destinations } })
  }

  context(saved: Parameters<SetupKeeper['context']>[0], gateway: string): void {
    const {
      io: { env },
      progress
    } = this.#context
    const { name } = this.#target
    changeRecord(env, name, { addr: saved.addr, gateway })
    // A context that is moved keeps the addresses at which this computer reaches the voters.
    const before = this.#target.known === null ? undefined : readContexts(env).contexts[name]
    const voters = before === undefined ? [] : knownVoters(env, { ...before, name }).voters
    const isUsed = saveContext(env, name, saved)
    keepVoters(env, { ...saved, name }, { voters })
    progress.done(`added the context ${name}, ${saved.addr}; ${contextUseText(name, isUsed)}`)
  }

  token(token: string): void {
    const {
      io: { env },
      progress
    } = this.#context
    const { name } = this.#target
    keepToken(locateContext(env, name), token, env)
    progress.done(`renewed the token of the context ${name}`)
  }

  voters(ports: Parameters<SetupKeeper['voters']>[0]): void {
    const { env } = this.#context.io
    const saved = contextNamed(env, this.#target.name)
    const others = knownVoters(env, saved).voters.filter(({ id }) => !ports.some(port => port.id === id))
    keepVoters(env, saved, { voters: [...others, ...ports] })
  }
}

/** Try the new context. If that fails, the cluster itself is still complete. */
async function checkContext(context: Context, name: string, destination: string): Promise<boolean> {
  try {
    await askCluster(context, locateContext(context.io.env, name), true)
    return true
  } catch (error) {
    context.progress.failed(
      `the context does not work from here: ${(error as Error).message}. Open its port in your provider's ` +
        `firewall, or run commands on ${destination}. docs/how-to/setup.md shows a tunnel through a jump host.`
    )
    return false
  }
}
