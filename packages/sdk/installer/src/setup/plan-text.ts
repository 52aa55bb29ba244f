/** The plan of a setup, as the user reads it before agreeing. Pure. */

import { formatSize, warningLine } from '@hivemind/base'
import { isPrivate } from '../machine/survey.ts'
import { warningOf } from '../warning-types.ts'
import { API_PORT, MEMBER_PORTS, WEB_PORTS } from './firewall.ts'
import type { NodePlan } from './plan.ts'
import type { Setup } from './prepare.ts'

export const TOKEN_DAYS = 90

const openingText = (machines: string): string =>
  `This opens port ${API_PORT} (HTTPS) of ${machines} to everybody, except where an HTTPS port is already open.`

export function setupPlanText(setup: Setup): string {
  const {
    request: { name, needsContext },
    inventory: { cluster },
    plan,
    gateway,
    needsNewKey
  } = setup
  const firewalls = plan.firewalls.map(({ machine }) => machine.destination).join(', ')
  const spares = setup.spareGateways.map(({ destination }) => destination).join(', ')
  return [
    cluster === null ? `Create the cluster ${name}:` : `Set up the cluster ${name} (${cluster.id}):`,
    ...plan.nodes.flatMap(node => ['', ...nodeLines(node)]),
    '',
    ...plan.promotions.map(node => `Make ${node} a voter, so that the number of voters is odd.`),
    firewalls !== '' &&
      `In ufw on ${firewalls}, open TCP ${MEMBER_PORTS.tcp} and UDP ${MEMBER_PORTS.udp} to members only.`,
    needsNewKey && 'Make a new recovery key, because an interrupted run may not have shown the first one.',
    needsContext &&
      `Add the context ${name} here. ${openingText(gateway.destination)} It stores an admin's token, ` +
        `valid for ${TOKEN_DAYS} days, in ~/.hivemind/contexts.json.`,
    setup.renewsToken &&
      `Replace the token of the context ${name} with an admin's token, valid for ${TOKEN_DAYS} days.`,
    spares !== '' &&
      `Let the context use more voters. ${openingText(spares)} A port that an admin has closed stays closed.`,
    ...plan.notes.map(note => warningLine(warningOf('machine-lacks', note))),
    ...(cluster?.failures ?? []).map(failure => `The firewall is left unchanged on ${failure}`),
    ...plan.warnings.map(warning => `\n${warningLine(warningOf('port-closed', warning))}`)
  ]
    .filter(line => line !== false)
    .join('\n')
}

function nodeLines(node: NodePlan): string[] {
  const {
    machine: { destination, survey },
    action,
    name,
    address,
    isVoter,
    source,
    needsHivemind,
    packages
  } = node
  const verb = { create: 'create the cluster as', join: 'join as', keep: 'stay' }[action]
  const steps = [
    packages.length > 0 && `install ${packages.join(' ')}`,
    needsHivemind && `install hivemind ${source?.version} (${source?.origin})`,
    survey.hasUfw && `in ufw, open ports ${WEB_PORTS.join(' and ')} to everybody, and allow guest traffic`,
    survey.hasDocker && "allow guest traffic through Docker's firewall rules, now and whenever Docker starts",
    `${verb} ${isVoter ? 'voter' : 'member'} ${name}, at ${address}${action === 'keep' || isPrivate(address) ? '' : ' (public)'}`
  ]
  return [
    `${destination}: ${survey.system}, ${survey.architecture}, ${survey.cores} ${survey.cores === 1 ? 'core' : 'cores'}, ` +
      `${formatSize(survey.memoryBytes)} of memory, ${formatSize(survey.freeDiskBytes)} of free disk`,
    ...steps.filter(step => step !== false).map(step => `  ${step}`)
  ]
}
