// The links that replace this feature's commands in messages.

/** @type {import("../../advice-rules.js").Advice} */
export const advice = {
  places: {
    backups: ["#/backups", "the Backups page"],
    restore: ["#/backups/restore", "the Restore page"],
  },
  rules: [
    ["dismiss app_state_lost", "overview", "Give it up"],
    ["backup key --saved", "backups", "I've saved it"],
    ["backup key", "backups", "Show the key"],
    ["backup create", "backups", "Download a backup"],
    ["backup now", "backups", "Back up now"],
    ["backup", "backups"],
    ["restore confirm", "restore", "Confirm the restore"],
    ["restore cancel", "restore", "Skip these settings"],
    ["restore assign", "restore", "Assign"],
    ["restore", "restore"],
  ],
};
