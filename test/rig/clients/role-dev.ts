/** `hivemind role dev` as an author runs it: a home, the directory of a role, and a second terminal. */
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { type CommandResult, expectOk, type RunningCommand, run, startCommand } from '../commands.ts'
import { until } from '../until.ts'

export class Desk {
  readonly home = mkdtempSync(join(tmpdir(), 'hm-'))
  readonly #sessions: DevSession[] = []

  /** Save a file as Vim and JetBrains do, by renaming another one over it. */
  save(file: string, text: string): void {
    const path = join(this.home, file)
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(`${path}~`, text)
    renameSync(`${path}~`, path)
  }

  /** Type `hivemind role dev` for a directory in the home. */
  develop(role: string, words: readonly string[] = [], on: 'pipe' | 'terminal' = 'pipe', env = {}): DevSession {
    const all = { HOME: this.home, ...env }
    const session = new DevSession(startCommand(['role', 'dev', join(this.home, role), ...words], on, all), all)
    this.#sessions.push(session)
    return session
  }

  async clear(): Promise<void> {
    await Promise.all(this.#sessions.map(async session => await session.end('SIGTERM')))
    rmSync(this.home, { recursive: true, force: true })
  }
}

export class DevSession {
  readonly command: RunningCommand
  readonly #env: NodeJS.ProcessEnv
  #read = 0

  constructor(command: RunningCommand, env: NodeJS.ProcessEnv) {
    this.command = command
    this.#env = env
  }

  /** As the command has printed it. */
  get dataDir(): string {
    return /hivemind --data-dir (\S+) role list/.exec(this.command.written())?.[1] ?? ''
  }

  get agentPid(): number {
    return Number.parseInt(readFileSync(join(this.dataDir, 'agent.pid'), 'utf8'), 10)
  }

  /** Wait for output after that which was awaited last. */
  async prints(pattern: RegExp): Promise<RegExpExecArray> {
    const unread = (): string => this.command.written().slice(this.#read)
    const found = await until(String(pattern), () => pattern.exec(unread()), 90_000).catch((cause: Error) => {
      throw new Error(`${cause.message}\n${unread()}`)
    })
    this.#read += found.index + found[0].length
    return found
  }

  /** Send a command to its cluster. @throws if that fails */
  async type(line: string): Promise<CommandResult> {
    return expectOk(await run(['--data-dir', this.dataDir, ...line.split(' ')], undefined, { env: this.#env }))
  }

  /** @returns the exit code */
  async end(signal: NodeJS.Signals): Promise<number | null> {
    this.command.child.kill(signal)
    await this.command.ended
    return this.command.child.exitCode
  }
}
