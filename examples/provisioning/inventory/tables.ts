/** The SQL of the inventory: the present state of each node, and its history. */

export const CREATE_TABLES = `
  CREATE TABLE IF NOT EXISTS nodes (id text PRIMARY KEY, name text NOT NULL, state text NOT NULL);
  CREATE TABLE IF NOT EXISTS node_history (
    id bigserial PRIMARY KEY, node text NOT NULL REFERENCES nodes, event text NOT NULL, at timestamptz NOT NULL)`

export const ADD_IF_UNKNOWN = 'INSERT INTO nodes VALUES ($1, $2, $3) ON CONFLICT (id) DO NOTHING'
export const SET_STATE = 'INSERT INTO nodes VALUES ($1, $2, $3) ON CONFLICT (id) DO UPDATE SET name = $2, state = $3'
export const ADD_HISTORY = 'INSERT INTO node_history (node, event, at) VALUES ($1, $2, $3)'
