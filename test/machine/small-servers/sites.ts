/** Fifteen sites, each with a route to a web service that reaches a store with a volume. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { until } from '../../rig/until.ts'
import { exec, type } from '../application/shop.ts'
import { type Machine, PATIENCE_MS } from '../harness/machine.ts'
import type { Part } from '../harness/scenario.ts'
import { pageOf } from './pages.ts'

const SITES = Array.from({ length: 15 }, (_, index) => `site-${index + 1}`)
const AT_ONCE = 4

const server = (script: string) => ({ image: 'tiny', command: ['sh', '-c', `trap exit TERM; ${script} & wait`] })

async function deploy(machine: Machine, name: string): Promise<void> {
  const services = {
    web: {
      ...server('httpd -f -h /etc'),
      'x-hivemind': { route: `${name}.test`, port: 80 }
    },
    store: { ...server(`echo ${name} > /data/page; httpd -f -h /data`), volumes: ['data:/data'] }
  }
  writeFileSync(join(machine.folder, `${name}.yaml`), JSON.stringify({ name, services, volumes: { data: {} } }))
  await type(machine, `apply -f ${name}.yaml --yes --wait 15m`)
}

async function checkSite(machine: Machine, name: string): Promise<boolean> {
  assert.match(await pageOf(machine, `${name}.test`, '/hosts'), /localhost/)
  assert.equal(await exec(machine, 'wget -qO- http://store/page', name), name)
  return true
}

export async function checkSites(machine: Machine): Promise<void> {
  for (const name of SITES) await checkSite(machine, name)
}

export const fillWithSites: Part = async machine => {
  const waiting = SITES.values()
  await deploy(machine, waiting.next().value ?? '') // It enables the roles.
  await Promise.all(
    Array.from({ length: AT_ONCE }, async () => {
      for (const name of waiting) await deploy(machine, name)
    })
  )
  await checkSites(machine)
}

export const reboot: Part = async machine => {
  await machine.reboot()
  for (const name of SITES) await until(name, async () => await checkSite(machine, name), PATIENCE_MS)
}
