// The status of an update in words.

/** @typedef {{id: string, name: string, phase: string, version?: string, other?: string, percent?: number, detail?: string}} Node */
/**
 * @typedef {object} Update
 * @property {string} state
 * @property {string} [version]
 * @property {boolean} rollback
 * @property {string} [message]
 * @property {{bytes: number, total?: number}} [download]
 * @property {Node[]} nodes
 * @property {{version: string, reason: string}[]} blocked
 * @property {string} [available]
 * @property {string} [feed_problem]
 */

/**
 * Work that is going on has the accent's tone.
 * @type {Record<string, [string, import("../../ui/layout.js").Tone]>}
 */
export const phases = {
  idle: ["Idle", "good"],
  unsupported: ["Has no slots", "neutral"],
  off: ["Doesn't answer", "warn"],
  waiting: ["Waiting for its turn", "neutral"],
  fetching: ["Getting the bundle", "accent"],
  draining: ["Finishing its requests", "accent"],
  installing: ["Installing", "accent"],
  restarting: ["Restarting", "accent"],
  checking: ["Being checked", "accent"],
  trial: ["Serving on trial", "accent"],
  done: ["Done", "good"],
  reverting: ["Going back", "accent"],
  failed: ["Failed", "bad"],
  unknown: ["Updating", "accent"],
};

/**
 * A node with a later version may send states that this page doesn't know.
 * @param {Update} status
 */
export const isActive = ({ state }) => !["idle", "done", "failed", "cancelled"].includes(state);

/** @param {Update} status */
export function titleOf({ state, version, rollback }) {
  if (state === "idle") return "No update is running.";
  if (state === "downloading") return "The update is being downloaded.";
  if (state === "failed" && !version && !rollback) return "The update didn't start.";
  const verb = { asking: "waits for you", done: "is done", failed: "has failed", cancelled: "was cancelled" }[state] ?? "is running";
  return `The ${rollback ? "rollback" : "update"}${version ? ` to ${version}` : ""} ${verb}.`;
}
