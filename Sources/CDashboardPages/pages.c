#include "pages.h"

// #embed is C23. Clang accepts it in earlier modes, and rebuilds this file when an embedded one changes.
#pragma clang diagnostic ignored "-Wc23-extensions"

#define BEGIN(path) {path, (const unsigned char[]){
#define END , 0}},

// Every file of the folder `web`, sorted by path. A test checks that none is missing.
static const dashboard_file files[] = {
    BEGIN("advice-rules.js")
#embed "web/advice-rules.js"
    END
    BEGIN("advice.js")
#embed "web/advice.js"
    END
    BEGIN("api.js")
#embed "web/api.js"
    END
    BEGIN("bramble.svg")
#embed "web/bramble.svg"
    END
    BEGIN("index.html")
#embed "web/index.html"
    END
    BEGIN("main.js")
#embed "web/main.js"
    END
    BEGIN("pages/apps.js")
#embed "web/pages/apps.js"
    END
    BEGIN("pages/apps/app.js")
#embed "web/pages/apps/app.js"
    END
    BEGIN("pages/apps/state.js")
#embed "web/pages/apps/state.js"
    END
    BEGIN("pages/apps/statistics.js")
#embed "web/pages/apps/statistics.js"
    END
    BEGIN("pages/backups.js")
#embed "web/pages/backups.js"
    END
    BEGIN("pages/backups/download.js")
#embed "web/pages/backups/download.js"
    END
    BEGIN("pages/backups/key.js")
#embed "web/pages/backups/key.js"
    END
    BEGIN("pages/backups/places.js")
#embed "web/pages/backups/places.js"
    END
    BEGIN("pages/backups/preview.js")
#embed "web/pages/backups/preview.js"
    END
    BEGIN("pages/backups/restore.js")
#embed "web/pages/backups/restore.js"
    END
    BEGIN("pages/backups/staging.js")
#embed "web/pages/backups/staging.js"
    END
    BEGIN("pages/backups/waiting.js")
#embed "web/pages/backups/waiting.js"
    END
    BEGIN("pages/deploy/mirror.js")
#embed "web/pages/deploy/mirror.js"
    END
    BEGIN("pages/deploy/parts.js")
#embed "web/pages/deploy/parts.js"
    END
    BEGIN("pages/deploy/source-dialogs.js")
#embed "web/pages/deploy/source-dialogs.js"
    END
    BEGIN("pages/deploy/source.js")
#embed "web/pages/deploy/source.js"
    END
    BEGIN("pages/events.js")
#embed "web/pages/events.js"
    END
    BEGIN("pages/events/list.js")
#embed "web/pages/events/list.js"
    END
    BEGIN("pages/guides.css")
#embed "web/pages/guides.css"
    END
    BEGIN("pages/guides.js")
#embed "web/pages/guides.js"
    END
    BEGIN("pages/guides/home.js")
#embed "web/pages/guides/home.js"
    END
    BEGIN("pages/guides/list.js")
#embed "web/pages/guides/list.js"
    END
    BEGIN("pages/guides/name.js")
#embed "web/pages/guides/name.js"
    END
    BEGIN("pages/guides/router.js")
#embed "web/pages/guides/router.js"
    END
    BEGIN("pages/guides/steps.js")
#embed "web/pages/guides/steps.js"
    END
    BEGIN("pages/guides/tunnel.js")
#embed "web/pages/guides/tunnel.js"
    END
    BEGIN("pages/logs/viewer.js")
#embed "web/pages/logs/viewer.js"
    END
    BEGIN("pages/nodes.css")
#embed "web/pages/nodes.css"
    END
    BEGIN("pages/nodes.js")
#embed "web/pages/nodes.js"
    END
    BEGIN("pages/nodes/actions.js")
#embed "web/pages/nodes/actions.js"
    END
    BEGIN("pages/nodes/joining.js")
#embed "web/pages/nodes/joining.js"
    END
    BEGIN("pages/nodes/members.js")
#embed "web/pages/nodes/members.js"
    END
    BEGIN("pages/nodes/merge.js")
#embed "web/pages/nodes/merge.js"
    END
    BEGIN("pages/overview.css")
#embed "web/pages/overview.css"
    END
    BEGIN("pages/overview.js")
#embed "web/pages/overview.js"
    END
    BEGIN("pages/overview/chart.js")
#embed "web/pages/overview/chart.js"
    END
    BEGIN("pages/overview/lights.js")
#embed "web/pages/overview/lights.js"
    END
    BEGIN("pages/overview/pis.js")
#embed "web/pages/overview/pis.js"
    END
    BEGIN("pages/overview/problems.js")
#embed "web/pages/overview/problems.js"
    END
    BEGIN("pages/overview/summary.js")
#embed "web/pages/overview/summary.js"
    END
    BEGIN("pages/overview/traffic.js")
#embed "web/pages/overview/traffic.js"
    END
    BEGIN("pages/settings.css")
#embed "web/pages/settings.css"
    END
    BEGIN("pages/settings.js")
#embed "web/pages/settings.js"
    END
    BEGIN("pages/settings/alerts.js")
#embed "web/pages/settings/alerts.js"
    END
    BEGIN("pages/settings/certificates.js")
#embed "web/pages/settings/certificates.js"
    END
    BEGIN("pages/settings/confirm.js")
#embed "web/pages/settings/confirm.js"
    END
    BEGIN("pages/settings/control.js")
#embed "web/pages/settings/control.js"
    END
    BEGIN("pages/settings/differences.js")
#embed "web/pages/settings/differences.js"
    END
    BEGIN("pages/settings/dns.js")
#embed "web/pages/settings/dns.js"
    END
    BEGIN("pages/settings/entries.js")
#embed "web/pages/settings/entries.js"
    END
    BEGIN("pages/settings/form.js")
#embed "web/pages/settings/form.js"
    END
    BEGIN("pages/settings/general.js")
#embed "web/pages/settings/general.js"
    END
    BEGIN("pages/settings/history.js")
#embed "web/pages/settings/history.js"
    END
    BEGIN("pages/settings/homes.js")
#embed "web/pages/settings/homes.js"
    END
    BEGIN("pages/settings/keep.js")
#embed "web/pages/settings/keep.js"
    END
    BEGIN("pages/settings/outside.js")
#embed "web/pages/settings/outside.js"
    END
    BEGIN("pages/settings/passwords.js")
#embed "web/pages/settings/passwords.js"
    END
    BEGIN("pages/settings/private.js")
#embed "web/pages/settings/private.js"
    END
    BEGIN("pages/settings/save.js")
#embed "web/pages/settings/save.js"
    END
    BEGIN("pages/settings/ssh.js")
#embed "web/pages/settings/ssh.js"
    END
    BEGIN("pages/settings/store.js")
#embed "web/pages/settings/store.js"
    END
    BEGIN("pages/settings/tokens.js")
#embed "web/pages/settings/tokens.js"
    END
    BEGIN("pages/settings/toml.js")
#embed "web/pages/settings/toml.js"
    END
    BEGIN("pages/settings/tunnels.js")
#embed "web/pages/settings/tunnels.js"
    END
    BEGIN("pages/sites.css")
#embed "web/pages/sites.css"
    END
    BEGIN("pages/sites.js")
#embed "web/pages/sites.js"
    END
    BEGIN("pages/sites/changes.js")
#embed "web/pages/sites/changes.js"
    END
    BEGIN("pages/sites/releases.js")
#embed "web/pages/sites/releases.js"
    END
    BEGIN("pages/sites/site.js")
#embed "web/pages/sites/site.js"
    END
    BEGIN("pages/sites/visits.js")
#embed "web/pages/sites/visits.js"
    END
    BEGIN("pages/start.css")
#embed "web/pages/start.css"
    END
    BEGIN("pages/start.js")
#embed "web/pages/start.js"
    END
    BEGIN("router.js")
#embed "web/router.js"
    END
    BEGIN("session.js")
#embed "web/session.js"
    END
    BEGIN("shell.css")
#embed "web/shell.css"
    END
    BEGIN("shell.js")
#embed "web/shell.js"
    END
    BEGIN("signin.js")
#embed "web/signin.js"
    END
    BEGIN("site-url.js")
#embed "web/site-url.js"
    END
    BEGIN("stream.js")
#embed "web/stream.js"
    END
    BEGIN("theme.js")
#embed "web/theme.js"
    END
    BEGIN("types.js")
#embed "web/types.js"
    END
    BEGIN("ui/button.js")
#embed "web/ui/button.js"
    END
    BEGIN("ui/controls.css")
#embed "web/ui/controls.css"
    END
    BEGIN("ui/dialog.js")
#embed "web/ui/dialog.js"
    END
    BEGIN("ui/dom.js")
#embed "web/ui/dom.js"
    END
    BEGIN("ui/form.js")
#embed "web/ui/form.js"
    END
    BEGIN("ui/format.js")
#embed "web/ui/format.js"
    END
    BEGIN("ui/icons.js")
#embed "web/ui/icons.js"
    END
    BEGIN("ui/index.js")
#embed "web/ui/index.js"
    END
    BEGIN("ui/layout.css")
#embed "web/ui/layout.css"
    END
    BEGIN("ui/layout.js")
#embed "web/ui/layout.js"
    END
    BEGIN("ui/states.js")
#embed "web/ui/states.js"
    END
    BEGIN("ui/toast.js")
#embed "web/ui/toast.js"
    END
    BEGIN("ui/tokens.css")
#embed "web/ui/tokens.css"
    END
    BEGIN("upload.js")
#embed "web/upload.js"
    END
    BEGIN("upload/hashes.js")
#embed "web/upload/hashes.js"
    END
    BEGIN("upload/progress.js")
#embed "web/upload/progress.js"
    END
    BEGIN("upload/send.js")
#embed "web/upload/send.js"
    END
    BEGIN("upload/sha256.js")
#embed "web/upload/sha256.js"
    END
    BEGIN("upload/sources.js")
#embed "web/upload/sources.js"
    END
    BEGIN("upload/tar.js")
#embed "web/upload/tar.js"
    END
    BEGIN("upload/transfer.js")
#embed "web/upload/transfer.js"
    END
    BEGIN("upload/upload.css")
#embed "web/upload/upload.css"
    END
    BEGIN("upload/worker.js")
#embed "web/upload/worker.js"
    END
    BEGIN("upload/zip.js")
#embed "web/upload/zip.js"
    END
};

const dashboard_file *dashboard_file_at(size_t index) {
    return index < sizeof files / sizeof *files ? &files[index] : NULL;
}
