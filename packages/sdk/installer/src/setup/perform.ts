/** Performs the plan of a setup: firewalls, packages, the first node, the others, and last the context. */

import { relayedWarnings, warningLine, withPort } from '@hivemind/base'
import * as z from 'zod'
import { isDialable, listMembers } from '../cluster.ts'
import { INSTALL_PACKAGE, loadPackages, receivePackage } from '../debian-package.ts'
import { failure } from '../errors.ts'
import { type Machine, onEach, type Tools } from '../machine/machine.ts'
import { AGENT_PORT, type Link } from '../machine/reachability.ts'
import { quoted } from '../machine/ssh.ts'
import { DATA_DIR, STATE_DIR } from '../machine/survey.ts'
import { warningOf } from '../warning-types.ts'
import { itemOf, type OpenPort, openHttpsPort, replaceToken, withToken } from './access.ts'
import { ADMIT_APPLICATIONS, admitMembers } from './firewall.ts'
import { linkRefusals, type NodePlan, portWarnings } from './plan.ts'
import { probeCluster, type Setup } from './prepare.ts'

/** Stores results on the user's computer as soon as they exist, so that an interrupted run does not lose them. */
export interface SetupKeeper {
  readonly recoveryKey: (key: string, which: 'first' | 'new') => void
  readonly nodes: (cluster: string, destinations: Readonly<Record<string, string>>) => void
  readonly context: (
    context: { readonly addr: string; readonly certificate?: string; readonly token: string },
    node: string
  ) => void
  readonly token: (token: string) => void
  /** Adds voters to the context. */
  readonly voters: (ports: readonly OpenPort[]) => void
}

const withKey = itemOf({ recoveryKey: z.string() })
const withCluster = itemOf({ cluster: z.object({ id: z.string() }) })
const withWarnings = itemOf({ warnings: z.array(z.string()).default([]) })
const PEERS_MAX = 3

/** @returns the ID of the cluster @throws {HivemindError} HIVE_INSTALL_FAILED */
export async function performSetup(setup: Setup, keeper: SetupKeeper, tools: Tools): Promise<string> {
  const {
    request,
    inventory,
    plan: { nodes, promotions },
    gateway
  } = setup
  const { reporter } = tools
  reporter.step('preparing the package')
  const receivers = nodes.filter(({ needsHivemind }) => needsHivemind).map(({ machine }) => machine)
  const packageOf = await loadPackages(receivers, inventory.sources)
  const links = await openFirewalls(setup, tools)
  await installAll(nodes, packageOf, tools)
  for (const node of nodes.filter(({ action }) => action === 'create')) {
    reporter.step(`${node.name}: creating the cluster`)
    const key = await createCluster(node, setup)
    reporter.done(`${node.name}: created the cluster ${request.name}`)
    keeper.recoveryKey(key, 'first')
  }
  if (setup.needsNewKey) {
    const output = await gateway.change(['hivemind secret rotate >&3'])
    keeper.recoveryKey(gateway.read(output, withKey).item.recoveryKey, 'new')
  }
  const cluster = inventory.cluster?.id ?? (await gateway.ask(['status'], withCluster)).item.cluster.id
  for (const name of promotions) {
    const output = await gateway.change([`hivemind cp add ${quoted(name)} >&3`])
    reporter.done(`${name}: became a voter`)
    for (const warning of relayedWarnings(gateway.read(output, withWarnings).item.warnings))
      reporter.hint(warningLine(warning))
  }
  const peers = (await listMembers(gateway))
    .filter(isDialable)
    .flatMap(({ addresses }) => addresses)
    .slice(0, PEERS_MAX)
  for (const node of nodes.filter(({ action }) => action === 'join')) {
    reporter.step(`${node.name}: joining`)
    await joinCluster(node, gateway, [...peers, '--cluster', cluster])
    reporter.done(`${node.name}: joined as a ${node.isVoter ? 'voter' : 'member'}`)
  }
  keeper.nodes(
    cluster,
    Object.fromEntries(
      (await listMembers(gateway)).flatMap(({ id, name }) =>
        nodes.filter(node => node.name === name).map(({ machine }) => [id, machine.destination])
      )
    )
  )
  if (request.needsContext) await addContext(setup, keeper, tools)
  if (setup.renewsToken) keeper.token(await replaceToken(setup))
  await addVoters(setup, keeper, tools)
  for (const warning of portWarnings(nodes, links, false)) reporter.hint(warningLine(warningOf('port-closed', warning)))
  return cluster
}

/** @returns the links between the machines afterwards */
async function openFirewalls(
  { inventory, plan: { firewalls, nodes } }: Setup,
  { reporter }: Tools
): Promise<readonly Link[]> {
  if (firewalls.length === 0) return inventory.links
  reporter.step('opening ports in ufw')
  await onEach(firewalls, async ({ machine, peers }) => {
    const steps = [...admitMembers(peers), ...(inventory.named.includes(machine) ? ADMIT_APPLICATIONS : [])]
    if (steps.length > 0) await machine.change(steps)
  })
  // Probe again, because ufw may have hidden another firewall.
  const links = await probeCluster(inventory.named, inventory.cluster)
  const closed = linkRefusals(nodes, { ...inventory, links }, false)
  if (closed.length > 0) throw failure(`rules were added to ufw, but nothing was installed: ${closed.join('; ')}`)
  reporter.done('opened the ports in ufw')
  return links
}

async function installAll(
  nodes: ReadonlyArray<NodePlan<Machine>>,
  packageOf: (machine: Machine) => Buffer,
  { reporter }: Tools
): Promise<void> {
  const busy = new Set<string>()
  const showBusy = (): void => {
    if (busy.size > 0) reporter.step(`installing on ${[...busy].join(', ')}`)
  }
  await onEach(nodes, async ({ machine, name, packages, needsHivemind }) => {
    const input = needsHivemind ? packageOf(machine) : undefined
    const steps = [
      ...(input === undefined ? [] : [receivePackage(input)]),
      ...(packages.length === 0 ? [] : [`install_role_packages "$retries" ${quoted(...packages)}`]),
      ...(input === undefined ? [] : [INSTALL_PACKAGE]),
      ...(machine.survey.hasDocker ? ['admit_guests_beside_docker'] : [])
    ]
    if (steps.length === 0) return
    busy.add(name)
    showBusy()
    await machine.change(steps, input).finally(() => busy.delete(name))
    reporter.done(`${name}: installed`)
    showBusy()
  })
}

const nodeOptions = ({ name, address }: NodePlan): string =>
  quoted('--name', name, '--listen', withPort(address, AGENT_PORT), '--wait', '5m')

/** @returns the recovery key, which is never on the machine's disk */
async function createCluster(node: NodePlan<Machine>, { request: { id, name } }: Setup): Promise<string> {
  const output = await node.machine.change([
    `[ ! -e ${DATA_DIR}/agent.json ] || { report 'it has got a cluster meanwhile'; exit 1; }`,
    `mkdir -p ${STATE_DIR}; echo ${quoted(id)} > ${STATE_DIR}/founded-by`,
    `sync_files ${STATE_DIR}/founded-by ${STATE_DIR}`,
    `created=$(hivemind init --cluster ${quoted(name)} ${nodeOptions(node)} 2> output) || { last_line >&2; exit 1; }`,
    'printf %s "$created" >&3'
  ])
  return node.machine.read(output, withKey).item.recoveryKey
}

async function joinCluster(node: NodePlan<Machine>, gateway: Machine, where: readonly string[]): Promise<void> {
  const voter = node.isVoter ? ['--voter'] : []
  const create = ['join-token', 'create', '--ttl', '10m', '--reason', `setup of ${node.name}`, ...voter]
  const {
    item: { token }
  } = await gateway.ask(create, withToken)
  // An agent that an earlier run has left joining may have a token that has expired.
  const giveUpEarlierJoin = [
    `[ ! -e ${DATA_DIR}/member.json ] || exit 0`,
    'hivemind agent stop 2>&1 || :',
    `[ ! -e ${DATA_DIR}/member.json ] || { hivemind agent start; exit; }`,
    `rm -f ${DATA_DIR}/agent.json`
  ]
  await node.machine.change(
    [
      'cat > token',
      ...(node.machine.survey.agent === null ? [] : giveUpEarlierJoin),
      `join_cluster ${quoted(...where, ...voter)} ${nodeOptions(node)} --token-file token`
    ],
    token
  )
}

async function addContext(setup: Setup, keeper: SetupKeeper, tools: Tools): Promise<void> {
  tools.reporter.step('adding the context')
  const { port, isSigned } = await openHttpsPort(setup.gateway, tools)
  const { id, url, addr, certificate } = port
  // The certificate of an authority is renewed often, and is valid only for the agent's own URL.
  keeper.context({ ...(isSigned ? { addr: url } : { addr, certificate }), token: await replaceToken(setup) }, id)
  keeper.voters([port])
}

/** The cluster and its context work without these ports, so a failure is only a warning. */
async function addVoters({ spareGateways }: Setup, keeper: SetupKeeper, tools: Tools): Promise<void> {
  await onEach(spareGateways, async machine => {
    try {
      keeper.voters([(await openHttpsPort(machine, tools, { isSpare: true })).port])
    } catch (error) {
      if (tools.ssh.signal.aborted) throw error
      const text = `the context cannot use ${machine.destination}: ${(error as Error).message}`
      tools.reporter.hint(warningLine(warningOf('port-closed', text)))
    }
  })
}
