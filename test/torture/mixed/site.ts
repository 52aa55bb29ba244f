/** The site of a mixed run, whose nodes are whole machines, and how it is set up. Call `enterOwnNetwork` first. */
import { mkdirSync, readFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { Machine } from '../../rig/hosts/machine/machine.ts'
import { runSystem, Site } from '../../rig/index.ts'
import type { SiteOptions } from '../../rig/site.ts'
import { NODES } from './steps.ts'
import { APP, composeFile, DNS_NODE, imageArchive, roleSource, SSH_NODE, USER } from './workload.ts'

/** The host of this process. */
export const OWN = 'client'
/** This process has a network of its own, so the ports are free. */
export const OUTSIDE_PORT = 9_000
export const SECONDARY_PORT = 9_053
/** The mode of files with keys and tokens. */
export const PRIVATE = 0o600

export type MachineSite = Site<Machine>

/** It has no nodes yet. @param moreHosts - for machines beside the voters */
export function machineSite(options: SiteOptions, moreHosts: readonly string[] = []): MachineSite {
  const network = { hosts: [...NODES, OWN, ...moreHosts], own: OWN }
  return new Site({ ...options, kind: Machine, network, timeout: '60s' })
}

/** The address of the server that this process runs for the worker, the ssh user and notices. */
export const outsideOf = (site: Site): string => `${site.network.ip(OWN)}:${OUTSIDE_PORT}`

export const writeRelease = (site: Site, variant: string, version: string): string =>
  site.write('shop/compose.yaml', composeFile(variant, version, outsideOf(site)))

export const writeRole = (site: Site, version: string): string =>
  dirname(site.write('role/index.ts', roleSource(version, site.path('acts'))))

/** It takes the place of an earlier machine of that name, which must be off. */
export async function addMachine(site: MachineSite, name: string): Promise<void> {
  await (await site.add(name)).bootFirst()
}

/** Create a token on a member. @returns the words after `join` for the new voter */
export async function invite(
  site: Site,
  name: string,
  via: string,
  ...more: readonly string[]
): Promise<readonly string[]> {
  const { token } = (await site.node(via).json('join-token create --voter', ...more)).item
  const own = ['--listen', site.node(name).address, '--token-file', site.write('join.token', token, PRIVATE)]
  return [site.node(via).address, '--voter', ...own, ...more]
}

/** The key of the ssh user is in the file of that name. */
export async function addUser(site: Site, name: string, ...options: readonly string[]): Promise<void> {
  runSystem('ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', site.path(name))
  await site.a.run(`user add ${name}`, readFileSync(site.path(`${name}.pub`), 'utf8').trim(), ...options)
}

/** Boot the voters, and let them form a cluster without roles. */
export async function formCluster(site: MachineSite): Promise<void> {
  await Promise.all(NODES.map(name => addMachine(site, name)))
  await site.a.run(`init --cluster mixed --name a --listen ${site.a.address}`)
  for (const name of NODES.slice(1))
    await site.node(name).run(`join --name ${name}`, ...(await invite(site, name, 'a')))
  site.write('recovery.key', (await site.a.json('secret rotate')).item.recoveryKey, PRIVATE)
}

/** @param options - of `role enable hypervisor` */
export async function enableContainers(site: Site, ...options: readonly string[]): Promise<void> {
  await site.a.run('role enable hypervisor', ...options)
  await site.a.run(`image import ${APP}`, site.write('image.tar', imageArchive()))
}

export async function enableBackups(site: Site): Promise<void> {
  mkdirSync(site.path('repository'))
  await site.a.run('backup enable', site.path('repository'), '--recovery-key-file', site.path('recovery.key'))
}

/** @param version - of the shop and of the role */
export async function startWorkload(site: Site, version: string): Promise<void> {
  const deploy = async (): Promise<void> => {
    await enableContainers(site)
    await site.a.run('apply --yes -f', writeRelease(site, 'good', version))
  }
  const enableOthers = async (): Promise<void> => {
    await enableBackups(site)
    const secondary = site.network.ip(OWN)
    const transfers = `--set transfer.allow=${secondary} --set transfer.notify=${secondary}:${SECONDARY_PORT}`
    await site.a.run(`role enable dns --on ${DNS_NODE} --set clients=0.0.0.0/0 ${transfers}`)
    await site.a.run(`role enable ssh-proxy --on ${SSH_NODE} --set targets=${outsideOf(site)}`)
    await addUser(site, USER)
    await site.a.run('role enable', writeRole(site, version))
  }
  await Promise.all([deploy(), enableOthers()])
}
