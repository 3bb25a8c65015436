// A source's build log, deploy key, host key and webhook.
import { advice } from "../../advice.js";
import { APIError, api, every } from "../../api.js";
import { latest } from "../../stream.js";
import { button, codeBlock, confirmDialog, copyable, dialog, emptyState, format, h, keep, load, row, toast } from "../../ui/index.js";

/** @typedef {import("./cards.js").Source} Source */

/** @param {string} name a source, or the address of a repository */
export const pathOf = (name) => `/api/sources/${encodeURIComponent(name)}`;

/** @param {string} name @returns {Source | undefined} */
const current = (name) => latest("status").sources?.find((/** @type {Source} */ source) => source.name === name);

/**
 * Deploys a source that has never been published, or whose build has failed. Deploying any other might undo a
 * rollback, so it waits for the next poll.
 * @param {string} name
 */
const retry = (name) => (current(name)?.state === "failed" || !current(name)?.published) && api.post(`${pathOf(name)}/deploy`);

/** @param {string} name @param {boolean} [preview] */
export const showLog = (name, preview) =>
  dialog({ title: preview ? "Log of the last preview that failed" : "Build log", wide: true }, (_, signal) => {
    const content = keep(h("div"));
    const fetchLog = () =>
      api.get(`${pathOf(name)}/log`, { query: { preview }, signal, timeout: 30_000 }).catch((error) => {
        // The node refuses until a build has ended.
        if (error instanceof APIError && error.status === 409) return { absence: error.message };
        throw error;
      });
    // The reason for a failure is at the end.
    const view = (/** @type {{log?: string, absence?: string}} */ { log, absence }) =>
      log ? h("div", { class: "from-end" }, codeBlock("Log", h("span", null, log))) : emptyState({ icon: "terminal", title: "The log is empty", text: absence && advice(format.sentence(absence)) });
    every(2000, signal, load(content, fetchLog, view));
    return content;
  });

/** @param {string} name @param {string} [repository] the address of a submodule */
export const showKey = (name, repository = name) =>
  dialog({ title: "Deploy key" }, (close) => {
    const content = keep(h("div", { class: "stack" }));
    async function onclick() {
      await retry(name);
      close();
    }
    const path = `${pathOf(repository)}/key`;
    /** @param {() => Promise<void>} reload */
    function replace(reload) {
      const text = "The old key is deleted. Nothing is fetched until you have added the new one to the repository. The published releases stay.";
      return confirmDialog({ title: "Replace the deploy key?", text, confirm: "Replace", danger: true, action: () => api.post(`${path}/new`).finally(reload) });
    }
    load(content, () => api.post(path, undefined, { retry: true }), ({ key }, reload) => [
      h("p", { class: "quiet" }, "Add this key to ", repository === name ? "your repository" : h("code", null, repository), ", without write access. At GitHub, Gitea and Forgejo, that's under Settings, Deploy keys. At GitLab, it's under Settings, Repository."),
      copyable(key, "the key"),
      row(button("I've added it", { kind: "primary", onclick }), button("Replace the deploy key", { kind: "quiet", onclick: () => replace(reload) })),
    ]);
    return content;
  });

/** @param {string} name @param {string} repository */
export function trustHost(name, repository) {
  async function action() {
    await api.post(`${pathOf(repository)}/trust`);
    await retry(name);
    toast("The server's next key is accepted.");
  }
  const text = ["Do this only if you know why the server of ", h("code", null, repository), " has a new key. Otherwise somebody may be posing as it, and could publish anything here."];
  return confirmDialog({ title: "Trust the new host key?", text, confirm: "Trust it", danger: true, action });
}

/** @param {string} label @param {string} value @param {string} what */
const labelled = (label, value, what) => h("div", { class: "field" }, h("strong", null, label), copyable(value, what));

/** @param {string} name @param {boolean} isBucket */
export const showWebhook = (name, isBucket) =>
  dialog({ title: "Webhook" }, (_, signal) => {
    const [content, path] = [keep(h("div", { class: "stack" })), `${pathOf(name)}/webhook`];
    load(content, () => api.get(path, { signal }), ({ url, secret }, reload) => {
      const create = () => api.post(path).then(reload);
      if (!secret) {
        const text = `With a webhook, ${isBucket ? "the program that fills the bucket" : "GitHub, Gitea, Forgejo or GitLab"} reports each change at once. It must be able to reach your site. Without one, polling finds the change a little later.`;
        return [h("p", { class: "quiet" }, text), row(button("Set up a webhook", { kind: "primary", onclick: create }))];
      }
      const text = "The present secret stops working. Polling still finds each change, a little later.";
      const howTo = isBucket
        ? ["After filling the bucket, send a POST request with the header ", h("code", null, "Authorization: Bearer SECRET"), "."]
        : "In the settings of your repository, add a webhook for pushes.";
      const renew = () => confirmDialog({ title: "Make a new secret?", text, confirm: "Replace", danger: true, action: create });
      const remove = () => confirmDialog({ title: "Remove the webhook?", text, confirm: "Remove", danger: true, action: () => api.delete(path).then(reload) });
      return [
        h("p", { class: "quiet" }, howTo, " If the sender reaches your site under another name, put that into the URL."),
        labelled("URL", url, "the URL"),
        labelled("Secret", secret, "the secret"),
        row(button("Make a new secret", { onclick: renew }), button("Remove the webhook", { kind: "quiet", icon: "trash", onclick: remove })),
      ];
    });
    return content;
  });
