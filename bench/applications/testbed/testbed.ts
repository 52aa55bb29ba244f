/**
 * A node of hivemind and a Docker Engine, each on a host of its own, and this process as their client. Call
 * `enterOwnNetwork` first.
 */
import { spawn } from 'node:child_process'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Docker } from '../../../test/docker/engines/docker.ts'
import type { Engine, Project } from '../../../test/docker/engines/engine.ts'
import { Hivemind } from '../../../test/docker/engines/hivemind.ts'
import { buildImage, type ImageName } from '../../../test/rig/fixtures/images/debian-images.ts'
import { type Cleanup, expectOk, runSystem, type Site, until } from '../../../test/rig/index.ts'
import { appSite } from '../../../test/rig/steps/applications.ts'
import { quantilesOf } from '../../measure/quantiles.ts'

export const [NODE, SECOND_NODE, DOCKER_HOST] = ['a', 'b', 'c'] as const
/** A service that only waits for the commands of the bench. */
export const IDLE = { command: ['sleep', '1d'], stop_signal: 'SIGKILL' }

const SIDES = ['baseline', 'hivemind'] as const
export type Side = (typeof SIDES)[number]
type Figures = Readonly<Record<Side | 'ratio', number>>

export interface Row extends Readonly<Record<Side, number>> {
  readonly work: string
  /** What the baseline is, if not Docker. */
  readonly beside?: string
  readonly ratio?: number
  readonly ratioMin?: number
  readonly ratioMax?: number
  /** The limit for hivemind's own figure. */
  readonly max?: number
}

interface Options {
  readonly rounds: number
  readonly seconds: number
  readonly replicas: number
}

interface ComposeFile {
  readonly services: Readonly<Record<string, { readonly image: ImageName; readonly [key: string]: unknown }>>
  readonly volumes?: object
}

export interface Application extends AsyncDisposable {
  /** Run a line of the shell in a service. @returns its output */
  readonly exec: (side: Side, service: string, line: string) => Promise<string>
}

/** @throws when the output of a program lacks the figure */
export function figureIn(output: string, pattern: RegExp): number {
  const figure = Number(pattern.exec(output)?.[1])
  if (!(figure > 0)) throw new Error(`expected a positive number at ${pattern}, in:\n${output}`)
  return figure
}

export async function onBothSides(work: (side: Side) => Promise<unknown>): Promise<void> {
  await Promise.all(SIDES.map(work))
}

/** Measure each side once, one after the other. */
export async function compareOnce(
  measure: (side: Side) => number | Promise<number>,
  order: readonly Side[] = SIDES
): Promise<Figures> {
  const figures = { baseline: NaN, hivemind: NaN }
  for (const side of order) figures[side] = await measure(side)
  return { ...figures, ratio: figures.hivemind / figures.baseline }
}

export class Testbed {
  readonly site: Site
  readonly docker: Docker
  readonly options: Options
  readonly #engines: Readonly<Record<Side, Engine>>

  private constructor(site: Site, docker: Docker, options: Options) {
    this.site = site
    this.docker = docker
    this.options = options
    this.#engines = { baseline: docker, hivemind: new Hivemind(site) }
  }

  static async start(cleanup: Cleanup, options: Options): Promise<Testbed> {
    if (runSystem('stat', '--file-system', '--format=%T', tmpdir()) === 'tmpfs\n')
      throw new Error(`${tmpdir()} is in memory: set TMPDIR to a folder on a disk`)
    const site = appSite({ cleanup })
    const host = { network: site.network, name: DOCKER_HOST }
    const docker = await Docker.start(cleanup, { storage: 'overlay2', hasOwnDisk: false, host })
    await site.init(NODE)
    await site.run('role enable hypervisor')
    await until('the role placement', async () => await site.run('volume list'))
    return new Testbed(site, docker, options)
  }

  /** Where a side keeps its images, containers and volumes. */
  directoryOf(side: Side): string {
    return side === 'baseline' ? this.docker.directory : this.site.node(NODE).dataDir
  }

  /** A folder for files of the bench itself. */
  folder(name: string): string {
    const path = join(this.site.directory, 'bench', name)
    mkdirSync(path, { recursive: true })
    return path
  }

  /** Start a server outside of containers. It ends with the testbed. */
  startServer(host: string, ...command: readonly string[]): void {
    const [program = '', ...words] = [...this.site.network.prefix(host), ...command]
    spawn(program, words, { stdio: ['ignore', 'ignore', 'inherit'] }).unref()
  }

  async importImage(name: ImageName): Promise<void> {
    const archive = join(this.folder('images'), `${name}.tar`)
    if (existsSync(archive)) return
    buildImage(name, archive)
    await onBothSides(async side => await this.#engines[side].importImage(name, archive))
  }

  async deploy(name: string, content: ComposeFile, sides: readonly Side[] = SIDES): Promise<Application> {
    for (const { image } of Object.values(content.services)) await this.importImage(image)
    const project: Project = { name, file: join(this.folder(name), 'compose.yaml') }
    writeFileSync(project.file, JSON.stringify(content))
    await Promise.all(sides.map(async side => expectOk(await this.#engines[side].up(project))))
    return {
      exec: async (side, service, line) =>
        expectOk(await this.#engines[side].exec(project, service, ['sh', '-c', line])).stdout,
      [Symbol.asyncDispose]: async () => {
        await Promise.all(sides.map(async side => await this.#engines[side].down(project)))
      }
    }
  }

  /** Measure in rounds, after one that warms up. The ratio is the median of those of the rounds. */
  async compare(measure: (side: Side, seconds: number) => Promise<number>): Promise<Figures> {
    await compareOnce(async side => await measure(side, 1))
    const rounds: Figures[] = []
    for (let round = 0; round < this.options.rounds; round++) {
      const order = round % 2 === 0 ? SIDES : SIDES.toReversed()
      rounds.push(await compareOnce(async side => await measure(side, this.options.seconds), order))
    }
    const median = (key: keyof Figures): number => quantilesOf(rounds.map(round => round[key])).p50Ms
    return { baseline: median('baseline'), hivemind: median('hivemind'), ratio: median('ratio') }
  }
}
