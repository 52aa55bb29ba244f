/**
 * Takes the Compose files in `project` through their life under one engine, and collects what is observed. Most
 * observations come from the probes, which print them as `@ SUBJECT: QUESTION = ANSWER`.
 *
 * No answer may depend on the host or its load. So a time is only compared with a lower bound, or with minutes.
 */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { type CommandResult, expectOk, until } from '../rig/index.ts'
import { type Container, type Engine, HOST, type Project } from './engines/engine.ts'
import type { Surroundings } from './surroundings.ts'
import { Witness } from './witness.ts'

export type Observations = Readonly<Record<string, string>>

export class Observer {
  readonly #engine: Engine
  readonly #surroundings: Surroundings
  readonly #witness = new Witness()
  readonly #answers = new Map<string, string>()

  constructor(engine: Engine, surroundings: Surroundings) {
    this.#engine = engine
    this.#surroundings = surroundings
  }

  async observe(): Promise<Observations> {
    const first = this.#surroundings.project('suite')
    const second = this.#surroundings.project('suite', '2')
    await this.#witness.listen()
    await this.#deploy(first)
    await this.#usePorts()
    await this.#exec(first)
    await this.#update(second)
    await this.#repeat(second)
    await this.#end(second)
    await this.#engine.down(second)
    await this.#deployAsAdmin(this.#surroundings.project('admin'))
    await this.#fail(this.#surroundings.project('failing'))
    return Object.fromEntries([...this.#answers].sort(([one], [other]) => (one < other ? -1 : 1)))
  }

  #see(question: string, answer: string | number | boolean | null | undefined): void {
    this.#answers.set(question, typeof answer === 'boolean' ? (answer ? 'yes' : 'no') : String(answer))
  }

  /** Waits until these probes have printed their last line. @returns all lines */
  async #collect(project: Project, ...probes: readonly string[]): Promise<readonly string[]> {
    const lines = await until(`the answers of ${probes.join(', ')}`, async () => {
      const found = (await this.#engine.logs(project)).map(line => line.trimEnd())
      const late = probes.filter(probe => !found.includes(`${probe} has answered`))
      if (late.length > 0) throw new Error(`${late.join(', ')} did not finish:\n${found.join('\n').slice(-4_000)}`)
      return found
    })
    for (const line of lines) {
      const [, question, answer] = /^@ (.+?) = ?(.*)$/.exec(line) ?? []
      if (question !== undefined) this.#see(question, answer)
    }
    return lines
  }

  async #containersOf(project: Project, service: string): Promise<readonly Container[]> {
    return (await this.#engine.containers(project)).filter(one => one.service === service)
  }

  async #deploy(project: Project): Promise<void> {
    const witness = this.#witness
    expectOk(await this.#engine.up(project))
    witness.tell('all are up')
    for (const probe of ['plain', 'keyed', 'built']) await witness.heard(`${probe} has answered`)
    const probes = ['plain', 'peer', 'keyed', 'limited', 'built', 'job', 'stored', 'inner', 'sidecar', 'scaled']
    const lines = await this.#collect(project, ...probes)
    this.#see('streams: the log has stderr', lines.includes('to stderr'))
    this.#see(
      'streams: the log has a last line without a newline',
      lines.some(line => line.includes('unfinished'))
    )
    this.#see('streams: rows of a job in the log', lines.filter(line => /^row \d+$/.test(line)).length)
    this.#see(
      'streams: lengths of a long line in the log',
      lines
        .filter(line => /^x+$/.test(line))
        .map(line => line.length)
        .join()
    )
    this.#see('order: service_healthy', witness.story(/^(peer passes its check|job starts)$/))
    this.#see('order: service_completed_successfully', witness.story(/^(job ends|stored starts)$/))
    this.#see('order: containers of scale', (await this.#containersOf(project, 'scaled')).length)
    this.#see('order: containers in a chosen profile', (await this.#containersOf(project, 'sidecar')).length)
    this.#see('order: containers in another profile', (await this.#containersOf(project, 'unchosen')).length)
    this.#see('order: starts with a placement constraint that holds', witness.count('keyed starts'))
    this.#see('exit codes: a replicated-job', (await this.#containersOf(project, 'job'))[0]?.exitCode)
    this.#see('mounts: a write reaches the project', existsSync(this.#surroundings.path('project/site/written')))
  }

  async #usePorts(): Promise<void> {
    const page = async (address: string): Promise<string> => (await (await fetch(`http://${address}/`)).text()).trim()
    this.#see('ports: TCP', await until('the TCP port', async () => await page(`${HOST.address}:8080`)))
    this.#see('ports: on 127.0.0.1', await page('127.0.0.1:8081').catch(() => 'closed'))
    this.#see('ports: on 127.0.0.1, from outside', await page(`${HOST.address}:8081`).catch(() => 'closed'))
    const socket = createSocket('udp4').unref()
    this.#see(
      'ports: UDP',
      await until('the UDP port', async () => {
        socket.send('echo', 8053, HOST.address)
        return String((await once(socket, 'message', { signal: AbortSignal.timeout(2_000) }))[0])
      })
    )
    socket.close()
  }

  async #exec(project: Project): Promise<void> {
    const exec = async (...command: readonly string[]): Promise<CommandResult> =>
      await this.#engine.exec(project, 'keyed', command, 'typed')
    const { code, stdout, stderr } = await exec('sh', '-c', 'echo $(id) $PWD $REPLACED; cat >&2; exit 7')
    this.#see('users: user, folder and variable of exec', stdout.trim())
    this.#see('streams: stdin and stderr of exec', stderr.trim())
    this.#see('exit codes: exec', code)
    this.#see('exit codes: exec that is killed', (await exec('sh', '-c', 'kill -KILL $$')).code)
    this.#see('exit codes: exec of a file that is no program', (await exec('/accounts/passwd')).code)
  }

  async #update(project: Project): Promise<void> {
    const witness = this.#witness
    const count = async (): Promise<number> =>
      (await this.#engine.containers(project)).filter(({ exitCode }) => exitCode === undefined).length
    const before = await count()
    await this.#surroundings.publish('moving', { Env: ['EDITION=second'] })
    expectOk(await this.#engine.up(project))
    await until('the end of the old containers', async () => (await count()) === before)
    await this.#collect(project, 'updated built', 'updated stored', 'updated scaled')
    this.#see('update: starts of an unchanged service', witness.count('plain starts'))
    this.#see('update: depends_on with restart', witness.story(/^follower (gets|stops)/))
    this.#see('update: runs of the job of a changed service', witness.count('job starts'))
    this.#see('update: order with the VOLUME of an image', witness.story(/^built (starts|stops)$/))
    this.#see('update: order with a volume', witness.story(/^stored (starts|stops)$/))
    this.#see('signals: by default, to two replicas that ignore it', witness.story(/^scaled gets/))
    this.#see('signals: stop_signal', witness.story(/^stored gets/))
    this.#see('signals: stop_grace_period allows more than 10 s', witness.count('stored stops') > 0)
    this.#see('image: STOPSIGNAL', witness.story(/^built gets/))
  }

  async #repeat(project: Project): Promise<void> {
    const witness = this.#witness
    const runs = witness.count('job starts')
    expectOk(await this.#engine.up(project))
    this.#see('update: an unchanged file restarts a built service', witness.count('built starts') > 2)
    this.#see('update: an unchanged file runs a job again', witness.count('job starts') > runs)
    await this.#engine.restart(project, 'stored')
    await this.#collect(project, 'restarted stored')
  }

  async #end(project: Project): Promise<void> {
    const witness = this.#witness
    witness.tell('checks fail')
    await until('an unhealthy service', async () => await this.#engine.isUnhealthy(project, 'keyed'))
    this.#see('health: failures until unhealthy, with two retries', witness.count('keyed fails its check'))
    this.#see('health: starts of an unhealthy service', witness.count('keyed starts'))
    const cases = {
      plain: 'a failure without restart',
      keyed: 'a failure with restart no',
      sidecar: 'success with restart always',
      stored: 'a failure with the condition on-failure',
      built: 'success with restart on-failure'
    }
    await Promise.all(
      Object.entries(cases).map(async ([service, question]) => {
        const starts = witness.count(`${service} starts`)
        witness.tell(`run ${starts} of ${service} exits`)
        this.#see(
          `exit codes: ${question}`,
          await until(`the end or restart of ${service}`, async () => {
            if (witness.count(`${service} starts`) > starts) return 'restarted'
            const code = (await this.#containersOf(project, service))[0]?.exitCode
            return code !== undefined && `ended with ${code}`
          })
        )
      })
    )
    await this.#collect(project, 'crashed stored')
  }

  async #deployAsAdmin(project: Project): Promise<void> {
    expectOk(await this.#engine.up(project))
    await this.#collect(project, 'trusted', 'privileged')
    this.#see('mounts: a write reaches a host path', existsSync(this.#surroundings.path('host/written')))
    this.#see(
      'mounts: a write reaches a bind of driver_opts',
      existsSync(this.#surroundings.path('host/bound/written'))
    )
  }

  async #fail(project: Project): Promise<void> {
    this.#see('exit codes: a deployment whose job fails', (await this.#engine.up(project)).code)
    this.#see('exit codes: a job that fails', (await this.#containersOf(project, 'job'))[0]?.exitCode)
    this.#see('order: after a job that fails', this.#witness.story(/^(failing job|dependent) starts$/))
  }
}
