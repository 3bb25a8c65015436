// "Test my cluster": follows the daemon's drill, and adds what this browser gets from the site.
import { advice } from "../../advice.js";
import { api, sleep } from "../../api.js";
import { button, copyable, dialog, errorMessage, h, notice, row, update } from "../../ui/index.js";

/** @typedef {{id: string, name: string, state: string}} Step */
/** @typedef {{phase: string, steps: Step[], outage?: {milliseconds?: number}}} Drill */
/** @typedef {{drill?: Drill, text?: {lines: string[], summary: string}, probe?: string}} Status */

/** @param {Status} status */
const isRunning = ({ drill }) => drill?.phase === "moving" || drill?.phase === "plug";

/** Requests the site again and again. The response is opaque, so only its arrival counts. */
class Visitor {
  /** When the last answered request was sent. */
  answeredAt = 0;
  longestWait = 0;
  /** A page from HTTPS can't request HTTP, and the page's policy names the address that the cluster had when it loaded. */
  isBlocked = location.protocol === "https:";
  /** @type {Set<string>} */
  reached = new Set();
  /** @type {number[]} When each failed request was sent. */
  failures = [];
  /** @type {Map<string, {since: number, until: number}>} When each node is known to have had the address. */
  turns = new Map();

  /** @param {string | undefined} url @param {AbortSignal} signal */
  async run(url, signal) {
    this.isBlocked ||= !url;
    document.addEventListener("securitypolicyviolation", () => { this.isBlocked = true; }, { signal });
    let waitingSince = 0;
    while (url && !this.isBlocked && !signal.aborted) {
      const sentAt = performance.now();
      waitingSince ||= sentAt;
      if (await fetch(url, { mode: "no-cors", cache: "no-store", signal: /** @type {any} */ (AbortSignal).timeout(2000) }).catch(() => null)) {
        this.longestWait = Math.max(this.longestWait, performance.now() - waitingSince);
        this.answeredAt = sentAt;
        waitingSince = 0;
      } else {
        this.failures.push(sentAt);
      }
      await sleep(100);
    }
  }

  /** @param {Drill} drill */
  missed(drill) {
    if (this.isBlocked) return [];
    return drill.steps.filter(({ id, state }) => {
      const turn = this.turns.get(id);
      return state === "passed" && turn && !this.reached.has(id) && this.failures.some((at) => turn.since < at && at < turn.until);
    });
  }

  /** @param {Drill} drill */
  lines(drill) {
    if (this.isBlocked) return ["This browser couldn't take part. That needs IPv4, and a freshly loaded dashboard over HTTP."];
    const names = (/** @type {Step[]} */ steps) => steps.map((step) => step.name).sort(new Intl.Collator("en", { numeric: true }).compare).join(", ");
    const [reached, missed] = [names(drill.steps.filter((step) => this.reached.has(step.id))), names(this.missed(drill))];
    return [
      reached && `This browser reached the site through ${reached}.`,
      missed && `This browser got no answer through ${missed}. Your router or switch may not follow the address.`,
      drill.outage && this.longestWait > 0 && `This browser waited up to ${Math.ceil(this.longestWait)} ms.`,
    ].filter(Boolean);
  }
}

/** @param {Status} status @param {Visitor} [visitor] */
function result(status, visitor) {
  const { drill, text } = status;
  if (!drill || !text) return null;
  const isMissed = drill.phase === "done" && visitor?.missed(drill).length;
  const summary = isMissed ? "The drill has found a problem." : text.summary;
  const lines = [...text.lines, ...(visitor?.lines(drill) ?? []), ...(isRunning(status) ? [] : [summary])];
  const headline = visitor ? summary + (drill.outage ? " You can put the plug back." : "") : `The last test: ${summary}`;
  return [h("p", { role: "status" }, h("strong", null, advice(headline))), h("div", { class: "drill-result" }, copyable(lines.join("\n"), "the result"))];
}

/** @param {HTMLElement} root @param {AbortSignal} signal */
function show(root, signal) {
  /** @type {Status} */
  let status = {};
  /** @type {Visitor | undefined} */
  let visitor;
  let problem = "";
  const options = { signal, retry: true, timeout: 6000 };

  function render() {
    const action = isRunning(status)
      ? button(status.drill?.phase === "plug" ? "Skip this" : "Stop", { onclick: () => api.delete("/api/drill", options) })
      : button("Start the test", { kind: "primary", onclick: async () => void follow(await api.post("/api/drill?plug=true", undefined, options)) });
    const intro = "Each Pi gets the address in turn and blinks, while the others and this browser open your site. If a Pi is broken, visitors notice that for some seconds. At the end, you're asked to pull one Pi's power plug. You can skip that.";
    update(root, h("p", { class: "quiet" }, intro), row(action), h("div", { class: "stack" }, result(status, visitor), problem && notice("warn", problem)));
  }

  /** @param {Status} first */
  async function follow(first) {
    status = first;
    if (!isRunning(status)) return render();
    const visits = new AbortController();
    visitor = new Visitor();
    void visitor.run(status.probe, visits.signal);
    while (isRunning(status) && !signal.aborted) {
      render();
      await sleep(250);
      // A response counts for a node if that had the address both before and after it.
      const { answeredAt } = visitor;
      const polledAt = performance.now();
      if (status.drill?.phase === "moving") visitor.longestWait = 0;
      try {
        status = await api.get("/api/drill", { signal, timeout: 3000 });
        problem = "";
      } catch (error) {
        problem = `${errorMessage(error)} The other Pis keep the result: open this test on one of them.`;
        continue;
      }
      const id = status.drill?.steps.find((step) => step.state === "checking")?.id ?? "";
      const since = visitor.turns.get(id)?.since ?? performance.now();
      visitor.turns.set(id, { since, until: polledAt });
      if (answeredAt > since) visitor.reached.add(id);
    }
    visits.abort();
    render();
  }

  api.get("/api/drill", options).then(follow, render);
  return root;
}

export const testCluster = () => dialog({ title: "Test my cluster", wide: true }, (_, signal) => show(h("div", { class: "stack drill" }), signal));
