/**
 * What `/proc` says about processes (proc(5)), and signals to them.
 *
 * Pids are reused, so a process is identified by its pid, its start time and the boot of the node.
 */
import { createReadStream, existsSync, readdirSync, readFileSync } from 'node:fs'
import { text as readText } from 'node:stream/consumers'

/** `start` is the start time in clock ticks since boot. */
export interface ProcessStat {
  readonly parent: number
  readonly group: number
  readonly start: string
}
export interface ProcessIdentity {
  readonly pid: number
  readonly start: string
  readonly boot: string
}

/** Empty when the file cannot be read: a process may end at any time, or belong to another account. */
function read(path: string): string {
  try {
    return readFileSync(`/proc/${path}`, 'utf8')
  } catch {
    return ''
  }
}

/** The fields after the name of the program, which is in parentheses and may contain anything. */
function statFields(pid: number): readonly string[] {
  const text = read(`${pid}/stat`)
  return text.slice(text.lastIndexOf(')') + 2).split(' ')
}

/** @returns null when no such process runs; one that has exited and was not reaped does not */
export function statOf(pid: number): ProcessStat | null {
  const fields = statFields(pid)
  const [state, parent, group] = fields
  const start = fields[19]
  if (start === undefined || state === 'Z' || state === 'X') return null
  return { parent: Number(parent), group: Number(group), start }
}

/** Whether a signal such as SIGSTOP has stopped a process. One that a debugger holds has another state. */
export const isStopped = (pid: number): boolean => statFields(pid)[0] === 'T'

/** The processes that the main thread of a process has started. */
export const childrenOf = (pid: number): number[] =>
  read(`${pid}/task/${pid}/children`).match(/\d+/g)?.map(Number) ?? []

const PF_FORKNOEXEC = 0x40

/** Whether a process runs, and has not called execve(2) since it was forked. No program can set that flag again. */
export const isBeforeExec = (pid: number): boolean =>
  (Number(statFields(pid)[6]) & PF_FORKNOEXEC) !== 0 && statOf(pid) !== null

/** USER_HZ, which is the same on all architectures that Node runs on. */
const TICKS_A_SECOND = 100

/** CPU time since its start, and resident memory. @returns null when no such process runs */
export function usageOf(pid: number): { readonly cpuSeconds: number; readonly memoryBytes: number } | null {
  const [user, system] = statFields(pid).slice(11)
  const [, kiB] = /^VmRSS:\s+(\d+)/m.exec(read(`${pid}/status`)) ?? []
  if (system === undefined || kiB === undefined) return null
  return { cpuSeconds: (Number(user) + Number(system)) / TICKS_A_SECOND, memoryBytes: Number(kiB) * 1_024 }
}

/** Identity of a running process; null when there is none. Without `/proc` it is the pid alone. */
export function identityOf(pid: number): ProcessIdentity | null {
  const stat = statOf(pid)
  if (stat !== null) return { pid, start: stat.start, boot: bootId() }
  return !existsSync('/proc/self/stat') && exists(pid) ? { pid, start: '', boot: '' } : null
}

function exists(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM'
  }
}

function lacksDescriptors(): boolean {
  try {
    readFileSync('/proc/self/stat')
    return false
  } catch (error) {
    return ['EMFILE', 'ENFILE'].includes((error as NodeJS.ErrnoException).code ?? '')
  }
}

/** Whether that very process still runs. While the caller can open no file, the pid alone decides. */
export function isAlive({ pid, start, boot }: ProcessIdentity): boolean {
  const now = identityOf(pid)
  return (now !== null && now.start === start && now.boot === boot) || (lacksDescriptors() && exists(pid))
}

/** All processes; none without `/proc`. */
export const processIds = (): number[] =>
  existsSync('/proc/self/stat')
    ? readdirSync('/proc')
        .filter(name => /^\d+$/.test(name))
        .map(Number)
    : []

/** Whether processes besides its leader run in a process group. */
export const hasOthersInGroup = (leader: number): boolean =>
  processIds().some(pid => pid !== leader && statOf(pid)?.group === leader)

const wordsOf = (text: string): string[] => (text === '' ? [] : text.replace(/\0$/, '').split('\0'))

/** The program and its arguments; none when no such process runs. */
export const commandLineOf = (pid: number): string[] => wordsOf(read(`${pid}/cmdline`))

/** `NAME=value` for each variable that the process was started with; none when they cannot be read. */
export const environmentOf = (pid: number): string[] => wordsOf(read(`${pid}/environ`))

const PROCESS_FILE_BYTES_MAX = 1_024 * 1_024

/**
 * The beginning of a file whose size the process decides; empty when it cannot be read. The event loop does not wait
 * for a process that holds the lock on its memory.
 */
export const readProcessFile = (pid: number, name: 'cmdline' | 'environ' | 'maps' | 'status'): Promise<string> =>
  readText(createReadStream(`/proc/${pid}/${name}`, { end: PROCESS_FILE_BYTES_MAX - 1 })).catch(() => '')

/**
 * Signal a process, or with a negative number its group. That it has ended already is no failure.
 *
 * @returns why that failed, or an empty string
 */
export function sendSignal(pid: number, name: NodeJS.Signals): string {
  // For kill(2), 0 is the group of the caller and -1 every process.
  if (pid === 0 || pid === -1) return `cannot send ${name}: ${pid} is not a process`
  try {
    process.kill(pid, name)
    return ''
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    return code === 'ESRCH' ? '' : `cannot send ${name}: ${code}`
  }
}

/** Differs after each boot of the machine; empty on systems without `/proc`. */
export const bootId = (): string => read('sys/kernel/random/boot_id').trim()
