// Asks the floating address a few times a second who answers, and draws what came back.
"use strict";

const interval = 250, window_ = 60_000, patience = 1500;
const colours = ["#7048e8", "#1c7ed6", "#0ca678", "#f08c00", "#ae3ec9", "#1098ad", "#74b816", "#e8590c"];
const bad = "#d6336c";
const byID = id => document.getElementById(id);
const nameOrder = new Intl.Collator("en", { numeric: true });
const samples = [];
const names = [];
// The cluster is shown in its own network only; elsewhere a node says no more than that it is there.
let isInside = true;
let requests = 0, failed = 0, moves = 0, longest = 0, lastAnswer = performance.now(), lastNode = null;

// Not in index.html: nodes of all versions recognize the welcome page by that file's hash.
document.querySelector("header div").appendChild(document.createElement("p")).append(
  "Your own site will replace this page, so bookmark ",
  Object.assign(document.createElement("a"), { href: "/.bramble/dashboard", textContent: "the dashboard" }), ".");
// The fragment is kept across the redirect and the sign-in.
document.querySelector("header .button").hash = "#/start";

function colour(name) {
  if (!names.includes(name)) { names.push(name); names.sort(); }
  return colours[names.indexOf(name) % colours.length];
}

async function ask() {
  const sent = performance.now();
  const sample = { sent, took: 0, node: null, pending: true };
  samples.push(sample);
  requests += 1;
  try {
    const answer = await fetch(isInside ? "/.bramble/api/status" : "/.bramble/health",
                               { cache: "no-store", signal: AbortSignal.timeout(patience) });
    const node = answer.headers.get("X-Served-By");
    if (!node) throw new Error("This is no node's answer.");
    if (answer.status === 403) isInside = false;
    const status = isInside ? await answer.json() : null;
    const now = performance.now();
    sample.node = node;
    longest = Math.max(longest, now - lastAnswer - interval);
    lastAnswer = now;
    if (lastNode !== null && node !== lastNode) moves += 1;
    lastNode = node;
    if (status) showStatus(status); else showOutside();
    byID("served-by").textContent = node;
    byID("served-by").style.color = colour(node);
  } catch {
    failed += 1;
    byID("summary").textContent = "No answer. Trying again …";
  }
  sample.took = performance.now() - sent;
  sample.pending = false;
}

function showOutside() {
  byID("nodes").hidden = true;
  byID("summary").textContent = "If this node fails, another one takes over.";
}

function showStatus(status) {
  const members = [...(status.cluster?.members ?? [])].sort((one, other) => nameOrder.compare(one.name, other.name));
  for (const member of members) colour(member.name);
  const alive = members.filter(member => member.state === "alive").length;
  const addresses = (status.floating ?? []).map(floating => floating.address).join(", ");
  byID("summary").textContent =
    `${alive} of ${members.length} nodes alive` + (addresses ? `. Floating address: ${addresses}` : "");
  showWarnings(status.conditions ?? [], status.pairing ?? {});
  const holders = new Set((status.floating ?? []).map(floating => floating.holder_id));
  byID("members").replaceChildren(...members.map(member => row(member, holders.has(member.id))));
}

function showWarnings(conditions, { fingerprint, cluster_dashboard: dashboard }) {
  const list = byID("warnings"), problems = conditions.filter(({ severity }) => severity !== "advice");
  const isWaiting = dashboard || conditions.some(({ code }) => code === "awaiting_admission");
  const notice = isWaiting ? admissionNotice(fingerprint, dashboard) : null;
  // An unchanged notice stays, or its link would lose clicks and the focus.
  for (const item of [...list.children]) if (!item.isEqualNode(notice)) item.remove();
  if (notice && !list.firstElementChild) list.append(notice);
  list.append(...problems.map(({ title, details }) =>
    Object.assign(document.createElement("li"), { textContent: `${title}. ${details}` })));
}

// The notice of a node that waits to be admitted.
function admissionNotice(fingerprint, dashboard) {
  const link = Object.assign(document.createElement("a"), { textContent: "open Nodes in its dashboard" });
  if (dashboard) link.href = `${dashboard}#/nodes`;
  const [item, code] = [document.createElement("li"), document.createElement("code")];
  item.className = "asking";
  code.className = "fingerprint";
  code.textContent = fingerprint;
  item.append("This Pi asks to join a cluster on your network. Its fingerprint is", code,
              "If that cluster is yours, ", link, ", and choose Admit.");
  return item;
}

function row(member, holds) {
  const item = document.createElement("li");
  item.style.setProperty("--colour", colour(member.name));
  item.classList.toggle("gone", member.state !== "alive");
  const name = document.createElement("strong");
  name.textContent = member.name;
  const detail = document.createElement("span");
  detail.textContent = `${member.state}, ${member.address.replace(/:\d+$/, "")}`;
  item.append(name, detail);
  if (holds) {
    const holder = document.createElement("span");
    holder.className = "holder";
    holder.textContent = " has the address";
    item.append(holder);
  }
  return item;
}

function draw() {
  const now = performance.now(), canvas = byID("strip"), pen = canvas.getContext("2d");
  while (samples.length && samples[0].sent < now - window_) samples.shift();
  pen.clearRect(0, 0, canvas.width, canvas.height);
  const width = canvas.width / (window_ / interval);
  for (const sample of samples) {
    if (sample.pending) continue;
    const x = canvas.width * (1 - (now - sample.sent) / window_);
    const height = sample.node ? Math.max(8, Math.min(1, Math.log10(1 + sample.took) / 3) * canvas.height) : canvas.height;
    pen.fillStyle = sample.node ? colour(sample.node) : bad;
    pen.fillRect(x, canvas.height - height, Math.max(1, width - 1), height);
  }
  byID("requests").textContent = requests;
  byID("failed").textContent = failed;
  byID("gap").textContent = `${Math.max(0, Math.round(longest))} ms`;
  byID("moves").textContent = moves;
}

setInterval(ask, interval);
setInterval(draw, 100);
ask();
