/** A machine that has been surveyed: runs steps of the installer and commands of hivemind on it. */
import * as z from 'zod'
import { failure } from '../errors.ts'
import { INSTALL_STEPS } from '../steps.ts'
import { quoted, type Reporter, type ScriptOptions, type Ssh } from './ssh.ts'
import { DATA_DIR, LOCK, parseSurvey, SURVEY_SCRIPT, type Survey } from './survey.ts'

/** What plans know of a machine. */
export interface Surveyed {
  readonly destination: string
  readonly survey: Survey
}

export interface Tools {
  readonly ssh: Ssh
  readonly reporter: Reporter
}

/**
 * Runs commands against the machine's own agent. `--data-dir` overrides a context that root may have for another
 * cluster.
 */
const OWN_AGENT = `hivemind() { command hivemind --data-dir ${DATA_DIR} --timeout 60s -o json "$@"; }`
const REPORT = 'hivemind: '

/**
 * Wrap steps into a script that holds the lock and has the installer's functions. It runs to its end even if the
 * connection is lost, so that no package stays half installed; its output therefore goes to a log on the machine.
 * Descriptor 3 is for a result that must not be in that log.
 */
const withInstaller = (steps: string): string => `${INSTALL_STEPS}
${OWN_AGENT}
retries=4
report() { (echo "${REPORT}$1" >&2) || :; }
exec 9> ${LOCK}
flock 9
rm -rf /var/tmp/hivemind-setup.* # A power cut leaves its copy of the package.
work=$(mktemp -d /var/tmp/hivemind-setup.XXXXXXXX)
trap 'rm -rf "$work"' EXIT
cd "$work"
(
${steps}
) 9>&- 3>&1 >> /var/log/hivemind-setup.log
sync_system`

const commandError = z.object({ error: z.object({ message: z.string() }) })

function parsed<Answer>(text: string, schema: z.ZodType<Answer>): Answer | undefined {
  try {
    return schema.parse(JSON.parse(text))
  } catch {
    return undefined
  }
}

/** Commands print their errors as JSON, of which a person needs only the message. */
const readable = (line: string): string =>
  line.replace(/\{"apiVersion".*/, json => parsed(json, commandError)?.error.message ?? json).replace(REPORT, '')

export class Machine implements Surveyed {
  readonly destination: string
  readonly survey: Survey
  readonly #tools: Tools

  constructor(destination: string, survey: Survey, tools: Tools) {
    this.destination = destination
    this.survey = survey
    this.#tools = tools
  }

  async run(script: string, options?: ScriptOptions): Promise<Buffer> {
    return await this.#tools.ssh.run(this.destination, script, options).catch(({ message }: Error) => {
      throw failure(readable(message))
    })
  }

  /** Run lines that may use the functions of `steps.ts`. @returns what they write to descriptor 3 */
  async change(lines: readonly string[], input: string | Buffer = ''): Promise<Buffer> {
    const onLine = showReports(this.destination, this.#tools)
    return await this.run(withInstaller(lines.join('\n')), { input, onLine })
  }

  /** Run a command of hivemind on the machine. If it prints a result, its exit code is ignored. */
  async ask<Answer>(words: readonly string[], schema: z.ZodType<Answer>): Promise<Answer> {
    const script = `${OWN_AGENT}\nanswer=$(hivemind ${quoted(...words)}) || [ -n "$answer" ]; printf %s "$answer"`
    return this.read(await this.run(script), schema)
  }

  /** Parse the JSON of a command. The error does not quote the output, which may contain a key. */
  read<Answer>(output: Buffer, schema: z.ZodType<Answer>): Answer {
    const answer = parsed(output.toString(), schema)
    if (answer === undefined)
      throw failure(`${this.destination}: hivemind returned output that this release cannot parse`)
    return answer
  }
}

const showReports =
  (destination: string, { reporter }: Tools) =>
  (line: string): void => {
    // The first attempt of apt fails on every machine that has no package lists yet.
    if (line.startsWith(REPORT) && !line.includes('attempt 1 of')) reporter.hint(`${destination}: ${readable(line)}`)
  }

/** Survey the machines one after the other, because ssh may ask for a password or about the host key of each. */
export async function surveyMachines(
  destinations: readonly string[],
  tools: Tools
): Promise<{ readonly machines: Machine[]; readonly failures: string[] }> {
  const [machines, failures]: [Machine[], string[]] = [[], []]
  for (const destination of destinations) {
    tools.ssh.signal.throwIfAborted()
    tools.reporter.hint(`looking at ${destination}`)
    try {
      const askedAt = Date.now()
      const output = await tools.ssh.run(destination, SURVEY_SCRIPT, { onLine: showReports(destination, tools) })
      machines.push(new Machine(destination, parseSurvey(output.toString(), askedAt, Date.now()), tools))
    } catch (error) {
      failures.push((error as Error).message)
    }
  }
  return { machines, failures }
}

/** Work on several machines at once, and let all of them finish before the first failure is thrown. */
export async function onEach<Item, Result>(
  items: readonly Item[],
  work: (item: Item) => Promise<Result>
): Promise<Result[]> {
  const running = items.map(work)
  await Promise.allSettled(running)
  return await Promise.all(running)
}
