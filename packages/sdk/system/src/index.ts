/**
 * The one way to replace a file, run a program, identify a process and probe a port or URL.
 *
 * The modules of Node for programs and connections are loaded when they are first used: each costs the command line
 * milliseconds at its start, and the agent memory.
 */
export { backoffMs, formatDecimalSize, formatExactSize, formatSize } from '@hivemind/base'
export { ANSWER_MS, ConnectProbes, type Endpoint, firstAnswer, localAddressFor, SelfCheck } from './connect-probes.ts'
export { onDisk } from './copy/names.ts'
export { type ReadRange, tarHeaders } from './copy/tar-headers.ts'
export { lastLines, quoteError, quoteOutput } from './evidence.ts'
export {
  expectWritable,
  isOutOfSpace,
  type ReplaceOptions,
  readAtMost,
  readIfAny,
  removeDurably,
  removeFile,
  renameDurably,
  replaceFile,
  replaceFileSync,
  replaceIfSpace,
  syncDirectory,
  syncFile
} from './files.ts'
export { AnonymousConnections } from './listeners/anonymous-connections.ts'
export { LagGuard } from './listeners/lag-guard.ts'
export {
  likelyCause,
  PROBE_OUTCOME,
  type Probe,
  type ProbeOptions,
  type ProbeResult,
  parseProbe,
  parseProbeHeaders,
  runProbe
} from './probe.ts'
export {
  bootId,
  childrenOf,
  commandLineOf,
  environmentOf,
  hasOthersInGroup,
  identityOf,
  isAlive,
  isBeforeExec,
  isStopped,
  type ProcessIdentity,
  type ProcessStat,
  processIds,
  readProcessFile,
  sendSignal,
  statOf,
  usageOf
} from './processes.ts'
export {
  findProgram,
  MonitorProgram,
  ProgramError,
  type ProgramOutput,
  type RunOptions,
  run,
  runSync
} from './programs.ts'
export { mappingsOf, replacedFilesIn, replacedFilesOf } from './replaced-files.ts'
export { KeyedQueue, SerialQueue } from './serial-queue.ts'
export { logTime, mergeByTime } from './time/log-order.ts'
export { formatMoment, parseMoment } from './time/moment.ts'
export {
  addMonths,
  MONTH_PATTERN,
  MONTHS_KEPT,
  monthOf,
  oldestKeptMonth,
  pastMonths,
  previousMonth
} from './time/months.ts'
