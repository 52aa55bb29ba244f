/**
 * Ends the output of `runc exec` with its program. runc copies from two pipes until nobody has them open, which a
 * process in the background may have for ever, and only then tells the exit code. So we write a mark into the pipes,
 * behind all that the program has printed, and stop reading there. The next write of runc fails, and it goes on.
 */
import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { closeSync, constants, fstatSync, lstatSync, openSync, readdirSync, readlinkSync } from 'node:fs'
import { type Readable, Transform } from 'node:stream'
import { processIds, statOf } from '@hivemind/system'

const LOOK_MS = 250
/** A pipe may be full, so a process waits for room. It ends when runc closes the pipe. */
const MARKER = 'while printf %s "$0"; do sleep 0.05; done'
/** runc has got the first ones from us. */
const GIVEN_FILES = 4

export const childrenOf = (parents: readonly number[]): readonly number[] =>
  parents.length === 0 ? [] : processIds().filter(pid => parents.includes(statOf(pid)?.parent ?? -1))

export class OutputEnd {
  readonly #mark = randomUUID()
  #isMarked = false

  /** @returns what comes before the mark */
  cut (source: Readable): Readable {
    let held: Buffer | null = Buffer.alloc(0)
    const output = new Transform({
      transform: (chunk: Buffer, _, done) => {
        if (!this.#isMarked || held === null) return done(null, held === null ? undefined : chunk)
        const bytes = Buffer.concat([held, chunk])
        const at = bytes.indexOf(this.#mark)
        const end = at < 0 ? Math.max(0, bytes.length - this.#mark.length) : at // It may come in two pieces.
        held = at < 0 ? bytes.subarray(end) : null
        if (at >= 0) source.destroy()
        done(null, bytes.subarray(0, end))
      },
      flush: done => done(null, held ?? undefined)
    })
    source.on('error', () => {}).on('close', () => output.end())
    return source.pipe(output, { end: false }).on('close', () => source.destroy())
  }

  /** @returns what stops it, which must be called when runc has ended */
  watch (runc: number): () => void {
    let [children, before]: [readonly number[], string] = [[], '']
    const timer = setInterval(() => {
      if (children.some(pid => statOf(pid)?.parent === runc)) return
      const pipes = outputPipes(runc) // First: once it has only their reading ends, it has started the program.
      children = childrenOf([runc])
      const found = children.length > 0 ? '' : [...pipes.keys()].join()
      // Twice, since its files may change while they are listed.
      if (found !== '' && found === before) {
        clearInterval(timer)
        this.#isMarked = true
        for (const [inode, path] of pipes) this.#write(path, inode)
      }
      before = found
    }, LOOK_MS).unref()
    return () => clearInterval(timer)
  }

  #write (path: string, inode: number): void {
    try {
      const pipe = openSync(path, constants.O_WRONLY)
      if (fstatSync(pipe).ino === inode)
        spawn('sh', ['-c', MARKER, this.#mark], { stdio: ['ignore', pipe, 'ignore'] }).on('error', () => {})
      closeSync(pipe)
    } catch { /* runc has closed it meanwhile. */ }
  }
}

/** Paths of the pipes that a process has made and only reads, by inode. */
function outputPipes (pid: number): ReadonlyMap<number, string> {
  try {
    const pipes = readdirSync(`/proc/${pid}/fd`).flatMap(number => {
      const path = `/proc/${pid}/fd/${number}`
      const [, inode] = /^pipe:\[(\d+)\]$/.exec(readlinkSync(path)) ?? []
      const isOutput = Number(number) >= GIVEN_FILES && (lstatSync(path).mode & constants.S_IWUSR) === 0
      return inode === undefined ? [] : [{ inode: Number(inode), path, isOutput }]
    })
    const others = new Set(pipes.filter(({ isOutput }) => !isOutput).map(({ inode }) => inode))
    return new Map(pipes.filter(({ inode }) => !others.has(inode)).map(({ inode, path }) => [inode, path]))
  } catch { return new Map() } // It has closed a file, or has ended.
}
