// The labels of settings in forms. A setting that isn't listed gets its key as label, and the table's help.
import { featureSections } from "../../extensions.js";

/** @typedef {[label: string, hint?: string, placeholder?: string]} Question an empty hint stands for the table's help */
/** @typedef {Record<string, Question>} Questions by key; "key kind" applies to one kind or provider, and "key image" to an entry with an image */

/** @type {Questions} */
export const bucketQuestions = {
  bucket: ["Which bucket?", "Its name, or its address from your provider's website", "my-bucket"],
  endpoint: ["At which provider?", "The address that it calls the S3 endpoint. Leave it empty for AWS, or if you pasted the bucket's address"],
  key_id: ["What is the access key's ID?", "Create a key for this bucket on your provider's website"],
  secret: ["What is the key's secret?", "Some providers call it the application key"],
  prefix: ["Folder in the bucket"],
  addressing: ["Style of the bucket's URL"],
};

/** @type {Questions} */
const site = { fallback: ["Page for unknown addresses"], listings: ["List the files of folders"] };

/** @type {Questions} */
const container = {
  command: ["Command in the image", "Leave it empty to use the image's own"],
  volumes: ["Folders to keep", "Paths in the container, such as `/data`. The image's own volumes are always kept. Each Pi has its own copy"],
  env: ["Environment variables"],
  memory: ["Most memory"],
};

/** @type {Record<string, Questions>} */
const sections = {
  app: {
    path: ["Where should visitors find it?", "A path such as `/guestbook`, a name such as `book.example.org`, or both: `example.org/book`", "/guestbook"],
    port: ["Which port does it listen on?", "Keep this number if your program takes its port from the variable `PORT`"],
    "port image": ["Which port does it listen on?", "The port inside the container. Leave it empty to use the image's", "Automatic"],
    image: ["Does it run in an image?", "Optional. A ready-made app such as `traefik/whoami`, or a runtime for your folder such as `node:22`", "No image"],
    build: ["Build command", "It runs once in the image when you publish a folder, such as `npm ci`"],
    ...container,
    check: ["Page that shows it works", "", "/up"],
    check_host: ["Host name for that page", "For an app that answers only to its own name"],
    strip: ["Hide the path from the app"],
    balance: ["Which Pi answers", "An app that keeps sessions in memory needs the same Pi for each visitor"],
    limit: ["Most requests at once"],
    backup: ["Who answers if no Pi can"],
    database: ["Its database", "Bramble runs it on up to three Pis, and gives the app its address in `DATABASE_URL`"],
    data: ["Its folder", "If it follows, one Pi runs the app, and another takes over if that fails. That can lose the changes since the last snapshot"],
    data_size: ["Size limit of a folder that follows", "Each card with a copy needs twice that"],
    data_interval: ["Time between its snapshots"],
    home: ["The home that has its data"],
    save_state: ["Back up its data"],
    start_timeout: ["Time to start"],
    connect_timeout: ["Time to connect"],
    queue_timeout: ["Time to wait in line"],
    answer_timeout: ["Time to answer"],
    idle_timeout: ["Time to stay idle"],
  },
  service: {
    port: ["Which port do people connect to?", "The cluster passes each connection to a Pi on which your program answers", "5432"],
    image: ["Does it run in an image?", "Optional. With an image such as `redis:7`, Bramble runs it on each Pi", "No image"],
    ...container,
    to: ["Your program's own port"],
    check: ["Page that shows it works", "Such as `http://:8008/primary`, without a host. A Pi gets connections only while this page has the status 200"],
  },
  site,
  sites: {
    host: ["Where should visitors find it?", "The site's own name", "blog.example.org"],
    names: ["Other names"],
    ...site,
  },
  https: {
    names: ["Which names do your visitors type?", "They get a certificate. With a DNS provider, `*.example.org` works too", "www.example.org"],
    enabled: ["Offer HTTPS"],
    redirect: ["Send all visitors to HTTPS", "Switch this on once your names have their certificate"],
    strict: ["Make browsers insist on HTTPS"],
    issuer: ["Another issuer"],
    email: ["Your e-mail address"],
    eab_key_id: ["Key ID of your account (EAB)"],
    eab_hmac_key: ["HMAC key of your account (EAB)", "The issuer's website shows it with the key ID"],
  },
  lights: { quiet: ["When should the lights stay off?"], quiet_shows_trouble: ["Show trouble in those hours, too"] },
};

/**
 * Adds the label, hint and placeholder to a field of the table.
 * @template {import("./store.js").Field} T
 * @param {T} field @param {string} section @param {string} [kind] @param {Questions} [overrides] @returns {T}
 */
export function withQuestion(field, section, kind, overrides) {
  const feature = featureSections()[section];
  const questions = { ...sections[section], ...feature?.questions, ...overrides };
  const [label, hint, placeholder] = questions[`${field.key} ${kind}`] ?? questions[field.key] ?? [];
  return { ...field, ...feature?.fields?.[field.key], label, placeholder, help: hint || field.help };
}
