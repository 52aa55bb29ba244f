/** Asks the machine's balancer from outside. */
import { expectOk } from '../../rig/index.ts'
import { ADDRESS } from '../harness/images.ts'
import type { Machine } from '../harness/machine.ts'

const CURL = ['curl', '--silent', '--show-error', '--fail', '--max-time', '60']

export const pageOf = async (machine: Machine, host: string, path: string): Promise<string> =>
  expectOk(await machine.outside([...CURL, `-HHost:${host}`, `http://${ADDRESS}${path}`])).stdout.trim()
