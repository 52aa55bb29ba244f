/** State that several components share. */
import { useLayoutEffect, useReducer } from 'preact/hooks'

export class Cell<Value> {
  #value: Value
  readonly #listeners = new Set<() => void>()

  constructor(value: Value) {
    this.#value = value
  }

  get value(): Value {
    return this.#value
  }

  set(value: Value): void {
    this.#value = value
    for (const listener of [...this.#listeners]) listener()
  }

  /** @returns a function that ends the subscription */
  watch(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => {
      this.#listeners.delete(listener)
    }
  }
}

/** A function that renders the component again. */
export function useRender(): () => void {
  const [, render] = useReducer<number, void>(count => count + 1, 0)
  return render
}

export function useCell<Value>(cell: Cell<Value>): Value {
  const render = useRender()
  const { value } = cell
  useLayoutEffect(() => {
    if (cell.value !== value) render() // The effect of another component has set it since.
    return cell.watch(render)
  }, [cell])
  return value
}
