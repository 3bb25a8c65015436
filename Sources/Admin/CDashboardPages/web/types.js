// The parts of the API's replies that several pages use. /api/openapi.json has all fields.

/**
 * @typedef {object} Member
 * @property {string} id
 * @property {string} name
 * @property {string} address with the gossip port
 * @property {"alive" | "suspect" | "dead" | "left"} state
 * @property {number} since_seconds
 * @property {boolean} serving
 * @property {boolean} draining
 * @property {boolean} self
 * @property {boolean} [finishing]
 * @property {string} [release]
 * @property {number} [release_number]
 */

/**
 * @typedef {object} Condition
 * @property {string} code
 * @property {string} subject
 * @property {string} name
 * @property {"outage" | "risk" | "advice"} severity
 * @property {number} since_seconds
 * @property {string} title without a period
 * @property {string} details
 * @property {string} page a key of `allPlaces` in advice-rules.js
 * @property {{action: string, targets: string[], label: string}} fix
 * @property {boolean} dismissed
 */

/**
 * @typedef {{
 *   node: {id: string, name: string, version: string, uptime_seconds: number, signal: string, draining: boolean},
 *   cluster: {members: Member[]} & Record<string, any>,
 *   floating: {address: string, holder_id?: string, holder_name?: string, holder_address?: string}[],
 *   conditions?: Condition[],
 * } & Record<string, any>} Status
 */

/** @typedef {{mark: "good" | "warning" | "problem", subject: string, found: string, unaffected?: string, advice?: string}} Finding */
/** @typedef {{verdict: "reachable" | "unreachable" | "unknown", summary: string, findings: Finding[]}} OutsideReport */

/** @typedef {{node: string, name: string, state: string, update?: string, needs_attention: boolean}} Connector */
/** @typedef {{name: string, kind: string, port: number, connectors: Connector[]}} Tunnel */

export {};
