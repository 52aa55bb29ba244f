/** What the Compose files of the suite refer to: their folder, images in a registry, host paths and a name server. */
import { spawn } from 'node:child_process'
import { chmodSync, chownSync, cpSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { push, type Registry, startRegistry } from '../../packages/roles/hypervisor/test/support/registry.ts'
import { type Cleanup, runSystem } from '../rig/cleanup.ts'
import { copyPackages } from '../rig/fixtures/images/debian-root.ts'
import { writeImage } from '../rig/fixtures/images/image-archive.ts'
import { HOST, type Project, REGISTRY_PORT } from './engines/engine.ts'

export class Surroundings {
  readonly #directory: string
  readonly #registry: Registry

  private constructor(directory: string, registry: Registry) {
    this.#directory = directory
    this.#registry = registry
  }

  static async create(cleanup: Cleanup, directory: string): Promise<Surroundings> {
    process.umask(0o022) // Probes observe modes.
    const registry = await startRegistry(directory, { http: { addr: `127.0.0.1:${REGISTRY_PORT}` } })
    cleanup.add(registry.stop)
    const nameServer = spawn(
      'dnsmasq',
      [
        '--no-daemon',
        '--conf-file=',
        '--no-resolv',
        '--no-hosts',
        '--bind-interfaces',
        `--listen-address=${HOST.address}`,
        '--local=/test/',
        '--host-record=outside.test,192.0.2.53'
      ],
      { stdio: 'ignore' }
    )
    cleanup.add(() => nameServer.kill())
    const surroundings = new Surroundings(directory, registry)
    surroundings.#writeProject()
    surroundings.#writeRoot()
    await surroundings.publish('box', { Env: ['OF_IMAGE=image', 'REPLACED=image'], Cmd: ['sh', '/probes/plain.sh'] })
    await surroundings.publish('moving', { Env: ['EDITION=first'] })
    await surroundings.publish('redis', {
      Volumes: { '/data': {} },
      Healthcheck: { Test: ['CMD', 'touch', '/checked'], Interval: 1e9 }
    })
    return surroundings
  }

  path(...parts: readonly string[]): string {
    return join(this.#directory, ...parts)
  }

  project(name: string, version = '1'): Project {
    const variables = { VERSION: version, OF_SHELL: 'shell', HOST_PATH: this.path('host'), COMPOSE_PROFILES: 'chosen' }
    return { name, file: this.path('project', `${name}.yaml`), variables }
  }

  /** All images have the same files. */
  async publish(name: string, config: object): Promise<void> {
    writeImage(this.path('image.tar'), this.path('root'), config)
    await push(`docker-archive:${this.path('image.tar')}`, this.#registry, name)
  }

  /** Git keeps neither owners nor most of a mode. */
  #writeProject(): void {
    const at = (path: string): string => this.path('project', path)
    cpSync(join(import.meta.dirname, 'project'), at(''), { recursive: true })
    cpSync('/bin/busybox', at('busybox'))
    writeFileSync(at('.env'), `REGISTRY=127.0.0.1:${REGISTRY_PORT}\nOF_DOTENV=dotenv\nOF_SHELL=dotenv\n`)
    for (const name of ['secret.txt', 'config.txt', 'site/private.txt']) writeFileSync(at(name), `text of ${name}\n`)
    runSystem('chmod', '-R', 'u=rwX,go=rX', at(''))
    chownSync(at('site/private.txt'), 1000, 1000)
    chmodSync(at('site/private.txt'), 0o600)
    symlinkSync('private.txt', at('site/link'))
    runSystem('tar', '-czf', at('added.tar.gz'), '-C', at(''), 'config.txt')
    mkdirSync(this.path('host/bound'), { recursive: true })
    writeFileSync(this.path('host/bound/file'), 'of the host\n')
  }

  /** Busybox drops its privileges, and makes no arbitrary system calls: hence Debian's cat and perl. */
  #writeRoot(): void {
    const at = (path: string): string => this.path('root', path)
    copyPackages(at(''), ['perl-base'])
    runSystem('find', at('usr/lib'), '-name', 'perl-base', '-prune', '-exec', 'rm', '-r', '{}', '+')
    cpSync(this.path('project/probes'), at('probes'), { recursive: true })
    for (const name of ['passwd', 'group']) {
      rmSync(at(`etc/${name}`))
      cpSync(this.path('project', name), at(`accounts/${name}`))
      symlinkSync(`/accounts/${name}`, at(`etc/${name}`))
    }
    for (const name of ['setuid-cat', 'capable-cat']) cpSync('/bin/cat', at(`bin/${name}`))
    chmodSync(at('bin/setuid-cat'), 0o4755)
    runSystem('setcap', 'cap_net_raw=ep', at('bin/capable-cat'))
    mkdirSync(at('seeded'), { mode: 0o750 })
    writeFileSync(at('seeded/file'), 'of the image\n', { mode: 0o640 })
    runSystem('chown', '-R', '1000:1000', at('seeded'))
  }
}
