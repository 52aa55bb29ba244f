/** The application of shop.yaml, and a container beside it whose port nftables publishes. */
import assert from 'node:assert/strict'
import { cpSync, mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { copyPackages } from '../../rig/fixtures/images/debian-root.ts'
import { expectOk, runSystem, until } from '../../rig/index.ts'
import { ADDRESS } from '../harness/images.ts'
import { type Machine, PATIENCE_MS } from '../harness/machine.ts'
import type { Part } from '../harness/scenario.ts'

/** A program of the image, for whose path the node gets an AppArmor profile. */
export const CAT = '/opt/cat'
export const CURL = ['curl', '--silent', '--show-error', '--fail', '--max-time', '60', '-HHost:shop.example.com']

export const type = async (machine: Machine, line: string): Promise<string> =>
  await machine.hivemind(...line.split(' '))

export const apply = async (machine: Machine, file: string, ...words: readonly string[]): Promise<string> =>
  await machine.hivemind('apply', '-f', join(import.meta.dirname, file), '--yes', '--wait', '15m', ...words)

/** Run a script in a replica. */
export const exec = async (machine: Machine, script: string, app = 'shop', service = 'web'): Promise<string> =>
  await machine.hivemind('app', 'exec', app, service, '--', 'sh', '-ec', script)

export async function removeWithData(machine: Machine, app: string, volumes: readonly string[]): Promise<void> {
  await type(machine, `app remove ${app} --yes --wait 15m`)
  for (const name of volumes.map(volume => `${app}_${volume}`)) {
    await type(machine, `volume remove ${name} --yes`)
    await until('the kept disk', async () => (await type(machine, 'vm disks')).includes(name), PATIENCE_MS)
    await type(machine, `vm discard volume.${name} --name volume.${name}`)
  }
}

export async function writePage(machine: Machine, text: string): Promise<void> {
  await exec(machine, `for volume in /data /files; do echo ${text} > $volume/page; sync $volume/page $volume; done`)
}

/** Asks through the route, the port of the service, and the port of the container. */
export async function checkServes(machine: Machine, text: string): Promise<void> {
  const urls = ['80/page', '8080/page', '8081/hostname'].map(end => `http://${ADDRESS}:${end}`)
  assert.equal(expectOk(await machine.outside([...CURL, ...urls])).stdout, `${text}\n${text}\nbox\n`)
}

export const importImage: Part = async machine => {
  const root = mkdtempSync(join(machine.folder, 'image-'))
  copyPackages(root, [])
  cpSync(join(root, 'bin/busybox'), join(root, CAT))
  runSystem('tar', '-cf', join(machine.folder, 'tiny.tar'), '--mode=a+rX', '-C', root, '.')
  await type(machine, 'role enable hypervisor --wait 15m')
  await type(machine, 'image import tiny tiny.tar')
}

export const deploy: Part = async machine => {
  await apply(machine, 'shop.yaml')
  await type(machine, 'network add front 10.30.0.0/24')
  await type(
    machine,
    'vm define box --driver container --image tiny --memory 32M --stop-timeout 1s --network front ' +
      '--publish 8081:80 --command ["httpd","-f","-h","/etc"]'
  )
  await type(machine, 'vm start box')
  await writePage(machine, 'first')
  await checkServes(machine, 'first')
}
