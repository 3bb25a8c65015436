// Turns what the user has dropped or chosen into an archive or a list of files.

/**
 * A file. For one in a zip, `blob` is the whole zip.
 * @typedef {{path: string, blob: Blob, size: number, zip?: import("./zip.js").ZipEntry}} Entry
 */
/**
 * `folder` is missing for loose files. `withHidden` reads the files again, as a build needs them.
 * @typedef {{name: string, folder?: string, archive?: File, entries?: Entry[], withHidden?: () => Source | Promise<Source>}} Source
 */
/** @typedef {(name: string) => boolean} Filter whether a file or folder is left out */

export const archiveExtensions = [".zip", ".tar", ".tgz", ".gz", ".bz2", ".xz", ".zst"];
/** The limit of a release. */
const maxFiles = 100_000;

/**
 * The node leaves these out of a site, so they aren't even read. It must see .htaccess to warn about it.
 * @type {Filter}
 */
export const isHidden = (name) => name.startsWith(".") && ![".well-known", ".htaccess"].includes(name);
/**
 * The node leaves these out of a program.
 * @type {Filter}
 */
export const isVersionControl = (name) => [".git", ".hg", ".svn"].includes(name);
/** @type {Filter} */
const isNotSource = (name) => isVersionControl(name) || ["node_modules", ".cache", ".venv"].includes(name);

/**
 * These don't count towards the limit here, because they may never be sent.
 * @param {string} path
 */
const isPackage = (path) => /^(\.\/)?node_modules\//.test(path);

/**
 * The folder that contains all entries, with its slash; empty if there is none.
 * @param {Entry[]} entries
 */
export function rootOf(entries) {
  const top = entries.find(({ path }) => !/^(__MACOSX|\.[^/])/.test(path))?.path.match(/^[^/]*\//)?.[0] ?? "";
  return entries.every(({ path }) => path.startsWith(top) || path.startsWith("__MACOSX/")) ? top : "";
}

/**
 * Drops the packages of a project that contains its built site. The node asks before it publishes such a project.
 * @param {Entry[]} entries
 */
export function withoutPackages(entries) {
  const paths = new Set(entries.map(({ path }) => path));
  const root = rootOf(entries);
  const isBuilt = paths.has(`${root}package.json`) && ["dist", "build", "out", "_site"].some((name) => paths.has(`${root}${name}/index.html`));
  // It may not ask if a password protects the built site.
  return isBuilt && !paths.has(`${root}_headers`) ? entries.filter(({ path }) => !path.startsWith(`${root}node_modules/`)) : entries;
}

/** @param {number} count */
function checkCount(count) {
  if (count > maxFiles) throw new Error("There are more than 100,000 files. Nothing was published. Is this the right folder?");
}

/** @param {string} path @param {Blob} blob @returns {Entry} */
const entry = (path, blob) => ({ path: `./${path}`, blob, size: blob.size });

/**
 * The source for files that aren't in a folder.
 * @param {File[]} files @returns {Source | undefined}
 */
function asArchive([file, ...others]) {
  const isArchive = file && others.length === 0 && archiveExtensions.some((end) => file.name.toLowerCase().endsWith(end));
  return isArchive ? { name: file.name, folder: file.name.replace(/(\.tar)?\.\w+$/i, ""), archive: file } : undefined;
}

/**
 * The source for the files of an input element.
 * @param {File[]} files @param {Filter} isLeftOut @returns {Source}
 */
export function fromFiles(files, isLeftOut) {
  const folder = files[0].webkitRelativePath.split("/")[0];
  const archive = !folder && asArchive(files);
  if (archive) return archive;
  const entries = files.flatMap((file) => {
    const path = folder ? file.webkitRelativePath.slice(folder.length + 1) : file.name;
    return path.split("/").some(isLeftOut) ? [] : entry(path, file);
  });
  checkCount(entries.filter(({ path }) => !isPackage(path)).length);
  return { name: folder || `${files[0].name}${files.length > 1 ? " and more" : ""}`, folder, entries, withHidden: () => fromFiles(files, isNotSource) };
}

/**
 * The source for a drop: the content of one folder, one archive, or else the dropped things side by side.
 * Call it in the event's handler, because the browser empties `transfer` afterwards.
 * @param {DataTransfer} transfer @param {Filter} isLeftOut @param {AbortSignal} signal @returns {Promise<Source>}
 */
export async function fromDrop(transfer, isLeftOut, signal) {
  const roots = [...transfer.items].flatMap((item) => item.webkitGetAsEntry() ?? []);
  return roots.some((root) => root.isDirectory) ? fromFolders(roots, isLeftOut, signal) : fromFiles([...transfer.files], isLeftOut);
}

/** @param {FileSystemEntry[]} roots @param {Filter} isLeftOut @param {AbortSignal} signal @returns {Promise<Source>} */
async function fromFolders(roots, isLeftOut, signal) {
  /** @type {Entry[]} */
  const entries = [];
  let count = 0;
  /** @param {any} item a FileSystemEntry @param {string} path @returns {Promise<void>} */
  async function visit(item, path) {
    if (signal.aborted || (path && isLeftOut(item.name))) return;
    const message = `Your browser can't read ${path || item.name}. Nothing was published.`;
    /** @param {(resolve: (value: any) => void, reject: () => void) => void} start @returns {Promise<any>} */
    const read = (start) => new Promise((resolve, reject) => start(resolve, () => reject(new Error(message))));
    if (item.isFile && !isPackage(path)) checkCount(++count);
    if (item.isFile) return void entries.push(entry(path, await read((...callbacks) => item.file(...callbacks))));
    const reader = item.createReader();
    for (;;) {
      /** @type {FileSystemEntry[]} */
      const children = await read((...callbacks) => reader.readEntries(...callbacks));
      if (children.length === 0) return;
      await Promise.all(children.map((child) => visit(child, path ? `${path}/${child.name}` : child.name)));
    }
  }
  for (const root of roots) await visit(root, roots.length === 1 ? "" : root.name);
  signal.throwIfAborted();
  const names = roots.length === 1 ? { name: roots[0].name, folder: roots[0].name } : { name: `${roots[0].name} and more` };
  return { ...names, entries, withHidden: () => fromFolders(roots, isNotSource, signal) };
}
