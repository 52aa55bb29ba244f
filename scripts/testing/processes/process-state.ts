/** Does for a file in a shared process what the end of its own process would do, and finds changes that remain. */
import childProcess from 'node:child_process'
import fs from 'node:fs'
import net from 'node:net'
import os from 'node:os'

/** Tests are likely to replace functions of these. */
const WATCHED: readonly object[] = [globalThis, Date, Math, JSON, console, childProcess, fs, fs.promises, net, os]
/** A listener for one of these would hide the errors of later files. */
const ERROR_EVENTS: readonly string[] = ['uncaughtException', 'unhandledRejection']

const timers = new Set<NodeJS.Timeout>()

/** Node has no list of the timers that do not keep a process alive, and they must not fire during a later file. */
function recording<Start extends typeof setInterval>(start: Start): Start {
  return new Proxy(start, {
    apply(target, self, parameters): NodeJS.Timeout {
      const timer: NodeJS.Timeout = Reflect.apply(target, self, parameters)
      timers.add(timer)
      return timer
    }
  })
}

globalThis.setTimeout = recording(setTimeout)
globalThis.setInterval = recording(setInterval)

/** Getters are left alone, because Node loads modules in them. */
const functions = WATCHED.flatMap(owner =>
  Object.entries(Object.getOwnPropertyDescriptors(owner))
    .filter(([, { value }]) => typeof value === 'function')
    .map(([name, { value }]) => ({ owner, name, value }))
)
const directory = process.cwd()
const variables = { ...process.env }
const exitListeners = process.listeners('exit')

export function cleanUpAfterFile(): void {
  for (const listener of process.listeners('exit').filter(listener => !exitListeners.includes(listener))) {
    process.off('exit', listener)
    listener(0)
  }
  for (const timer of timers) clearTimeout(timer)
  timers.clear()
  process.chdir(directory)
  for (const name of Object.keys(process.env)) if (!(name in variables)) delete process.env[name]
  Object.assign(process.env, variables)
}

export const isUnchanged = (): boolean =>
  functions.every(({ owner, name, value }) => Reflect.get(owner, name) === value) &&
  ERROR_EVENTS.every(event => process.listenerCount(event) === 0)
