/**
 * Hears from the agent what has changed, over one stream for all tabs: a browser opens only six connections to a host.
 *
 * The tab that holds a lock reads the stream, and passes each event on to the others. When it is closed, the browser
 * gives the lock to the next one; when it is suspended, a visible tab takes the lock away.
 *
 * Behind a proxy that buffers the stream, no event arrives, and the page says that the agent does not answer.
 */
import type { Changes, Meta } from '@hivemind/api'
import { agentFetch, BASE } from './session.ts'

const NAME = `hivemind-changes${BASE}`
/** The agent sends an event every five seconds. */
const SILENCE_MS = 12_000
const RETRY_MS = 1_000

export interface ChangeListener {
  /** @param topics - `all` after a time in which changes were not heard of */
  readonly onChange: (topics: readonly string[] | 'all') => void
  /** Called with each event, and when the agent is lost. */
  readonly onLive: (isLive: boolean, meta: Meta | null) => void
}

/** What the reading tab tells all tabs. */
type News = { readonly topics: readonly string[] | 'all'; readonly meta: Meta } | 'lost'
/** A new tab asks for the latest news. */
type Message = News | 'hello'

/** @returns a function that stops listening */
export function watchChanges(listener: ChangeListener): () => void {
  const tab = new Tab(listener)
  return () => tab.close()
}

class Tab {
  readonly #listener: ChangeListener
  readonly #channel = new BroadcastChannel(NAME)
  /** Ends the present request for the lock, and the reading that follows it. */
  #turn = new AbortController()
  #silence: ReturnType<typeof setTimeout> | undefined
  /** Null unless this tab reads the stream. */
  #latest: News | null = null
  #wasLost = false

  constructor(listener: ChangeListener) {
    this.#listener = listener
    this.#channel.onmessage = ({ data }: MessageEvent<Message>) => {
      if (data !== 'hello') this.#hear(data)
      else if (this.#latest !== null) this.#channel.postMessage(this.#latest)
    }
    this.#channel.postMessage('hello' satisfies Message)
    this.#expectNews()
    this.#requestLock(false)
  }

  close(): void {
    clearTimeout(this.#silence)
    this.#turn.abort()
    this.#channel.close()
  }

  #requestLock(steal: boolean): void {
    this.#turn.abort()
    this.#turn = new AbortController()
    this.#latest = null
    const { signal } = this.#turn
    navigator.locks
      .request(NAME, steal ? { steal } : { signal }, () => this.#read(signal))
      .catch(() => {
        if (!signal.aborted) this.#requestLock(false)
      }) // Another tab has taken it.
  }

  async #read(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      let isFirst = true
      await readEvents(signal, ({ topics, meta }) => {
        this.#tell({ topics: isFirst ? 'all' : topics, meta })
        isFirst = false
      }).catch(() => {}) // Whatever failed, the data is old until the stream is back.
      if (signal.aborted) return
      this.#tell('lost')
      await new Promise(resolve => {
        setTimeout(resolve, RETRY_MS)
      })
    }
  }

  #tell(news: News): void {
    this.#latest = news === 'lost' ? news : { topics: [], meta: news.meta }
    this.#channel.postMessage(news)
    this.#hear(news)
  }

  #hear(news: News): void {
    this.#expectNews()
    const missed = this.#wasLost
    this.#wasLost = news === 'lost'
    if (news === 'lost') return this.#listener.onLive(false, null)
    this.#listener.onLive(true, news.meta)
    if (missed || news.topics === 'all') this.#listener.onChange('all')
    else if (news.topics.length > 0) this.#listener.onChange(news.topics)
  }

  /** Silence means that the connection is dead, or that the reading tab is suspended. */
  #expectNews(): void {
    clearTimeout(this.#silence)
    this.#silence = setTimeout(() => {
      this.#hear('lost')
      if (this.#latest !== null || document.visibilityState === 'visible') this.#requestLock(true)
    }, SILENCE_MS)
  }
}

/** `EventSource` cannot send a token. The agent puts the data of an event on one line. */
async function readEvents(signal: AbortSignal, onEvent: (changes: Changes) => void): Promise<void> {
  const { body } = await agentFetch('/v1/changes', { signal })
  const reader = body?.pipeThrough(new TextDecoderStream()).getReader()
  let rest = ''
  for (let read = await reader?.read(); read?.done === false && !signal.aborted; read = await reader?.read()) {
    const lines = (rest + read.value).split('\n')
    rest = lines.pop() ?? ''
    for (const line of lines) if (line.startsWith('data: ')) onEvent(JSON.parse(line.slice('data: '.length)) as Changes)
  }
}
