#include "pages.h"

// #embed is C23. Clang accepts it in earlier modes, and rebuilds this file when an embedded one changes.
#pragma clang diagnostic ignored "-Wc23-extensions"

// A macro can't expand to #embed, so these only have what surrounds it.
#define BEGIN(path) {path, (const unsigned char[]){
#define END , 0}},
#define NEXT(path) END BEGIN(path)

// Every file of the folder `web`, sorted by path. A test checks that none is missing.
static const dashboard_file files[] = {
    BEGIN("advice-rules.js")
#embed "web/advice-rules.js"
    NEXT("advice.js")
#embed "web/advice.js"
    NEXT("api.js")
#embed "web/api.js"
    NEXT("app-state.js")
#embed "web/app-state.js"
    NEXT("bookmark.js")
#embed "web/bookmark.js"
    NEXT("bramble.svg")
#embed "web/bramble.svg"
    NEXT("conditions/fix.js")
#embed "web/conditions/fix.js"
    NEXT("conditions/list.js")
#embed "web/conditions/list.js"
    NEXT("conditions/state.js")
#embed "web/conditions/state.js"
    NEXT("extensions.js")
#embed "web/extensions.js"
    NEXT("index.html")
#embed "web/index.html"
    NEXT("main.js")
#embed "web/main.js"
    NEXT("pages/deploy/parts.js")
#embed "web/pages/deploy/parts.js"
    NEXT("pages/guides.css")
#embed "web/pages/guides.css"
    NEXT("pages/guides.js")
#embed "web/pages/guides.js"
    NEXT("pages/guides/list.js")
#embed "web/pages/guides/list.js"
    NEXT("pages/guides/steps.js")
#embed "web/pages/guides/steps.js"
    NEXT("pages/nodes.css")
#embed "web/pages/nodes.css"
    NEXT("pages/nodes.js")
#embed "web/pages/nodes.js"
    NEXT("pages/nodes/actions.js")
#embed "web/pages/nodes/actions.js"
    NEXT("pages/nodes/joining.js")
#embed "web/pages/nodes/joining.js"
    NEXT("pages/nodes/members.js")
#embed "web/pages/nodes/members.js"
    NEXT("pages/nodes/merge.js")
#embed "web/pages/nodes/merge.js"
    NEXT("pages/overview.css")
#embed "web/pages/overview.css"
    NEXT("pages/overview.js")
#embed "web/pages/overview.js"
    NEXT("pages/overview/addresses.js")
#embed "web/pages/overview/addresses.js"
    NEXT("pages/overview/lights.js")
#embed "web/pages/overview/lights.js"
    NEXT("pages/overview/pis.js")
#embed "web/pages/overview/pis.js"
    NEXT("pages/overview/summary.js")
#embed "web/pages/overview/summary.js"
    NEXT("pages/settings.css")
#embed "web/pages/settings.css"
    NEXT("pages/settings.js")
#embed "web/pages/settings.js"
    NEXT("pages/settings/control.js")
#embed "web/pages/settings/control.js"
    NEXT("pages/settings/differences.js")
#embed "web/pages/settings/differences.js"
    NEXT("pages/settings/entries.js")
#embed "web/pages/settings/entries.js"
    NEXT("pages/settings/entry-forms.js")
#embed "web/pages/settings/entry-forms.js"
    NEXT("pages/settings/form.js")
#embed "web/pages/settings/form.js"
    NEXT("pages/settings/general.js")
#embed "web/pages/settings/general.js"
    NEXT("pages/settings/history.js")
#embed "web/pages/settings/history.js"
    NEXT("pages/settings/keep.js")
#embed "web/pages/settings/keep.js"
    NEXT("pages/settings/passwords.js")
#embed "web/pages/settings/passwords.js"
    NEXT("pages/settings/private.js")
#embed "web/pages/settings/private.js"
    NEXT("pages/settings/problems.js")
#embed "web/pages/settings/problems.js"
    NEXT("pages/settings/questions.js")
#embed "web/pages/settings/questions.js"
    NEXT("pages/settings/save.js")
#embed "web/pages/settings/save.js"
    NEXT("pages/settings/ssh.js")
#embed "web/pages/settings/ssh.js"
    NEXT("pages/settings/store.js")
#embed "web/pages/settings/store.js"
    NEXT("pages/settings/tokens.js")
#embed "web/pages/settings/tokens.js"
    NEXT("pages/settings/toml.js")
#embed "web/pages/settings/toml.js"
    NEXT("pages/sites.css")
#embed "web/pages/sites.css"
    NEXT("pages/sites.js")
#embed "web/pages/sites.js"
    NEXT("pages/sites/changes.js")
#embed "web/pages/sites/changes.js"
    NEXT("pages/sites/releases.js")
#embed "web/pages/sites/releases.js"
    NEXT("pages/sites/site.js")
#embed "web/pages/sites/site.js"
    NEXT("pages/sites/visits.js")
#embed "web/pages/sites/visits.js"
    NEXT("pages/start.css")
#embed "web/pages/start.css"
    NEXT("pages/start.js")
#embed "web/pages/start.js"
    NEXT("pasted.js")
#embed "web/pasted.js"
    NEXT("router.js")
#embed "web/router.js"
    NEXT("session.js")
#embed "web/session.js"
    NEXT("shell.css")
#embed "web/shell.css"
    NEXT("shell.js")
#embed "web/shell.js"
    NEXT("signin.js")
#embed "web/signin.js"
    NEXT("site-url.js")
#embed "web/site-url.js"
    NEXT("stream.js")
#embed "web/stream.js"
    NEXT("theme.js")
#embed "web/theme.js"
    NEXT("types.js")
#embed "web/types.js"
    NEXT("ui/button.js")
#embed "web/ui/button.js"
    NEXT("ui/controls.css")
#embed "web/ui/controls.css"
    NEXT("ui/dialog.js")
#embed "web/ui/dialog.js"
    NEXT("ui/dom.js")
#embed "web/ui/dom.js"
    NEXT("ui/form.js")
#embed "web/ui/form.js"
    NEXT("ui/format.js")
#embed "web/ui/format.js"
    NEXT("ui/icons.js")
#embed "web/ui/icons.js"
    NEXT("ui/index.js")
#embed "web/ui/index.js"
    NEXT("ui/layout.css")
#embed "web/ui/layout.css"
    NEXT("ui/layout.js")
#embed "web/ui/layout.js"
    NEXT("ui/states.js")
#embed "web/ui/states.js"
    NEXT("ui/toast.js")
#embed "web/ui/toast.js"
    NEXT("ui/tokens.css")
#embed "web/ui/tokens.css"
    NEXT("upload.js")
#embed "web/upload.js"
    NEXT("upload/box.js")
#embed "web/upload/box.js"
    NEXT("upload/hashes.js")
#embed "web/upload/hashes.js"
    NEXT("upload/progress.js")
#embed "web/upload/progress.js"
    NEXT("upload/questions.js")
#embed "web/upload/questions.js"
    NEXT("upload/results.js")
#embed "web/upload/results.js"
    NEXT("upload/send.js")
#embed "web/upload/send.js"
    NEXT("upload/sha256.js")
#embed "web/upload/sha256.js"
    NEXT("upload/sources.js")
#embed "web/upload/sources.js"
    NEXT("upload/tar.js")
#embed "web/upload/tar.js"
    NEXT("upload/transfer.js")
#embed "web/upload/transfer.js"
    NEXT("upload/upload.css")
#embed "web/upload/upload.css"
    NEXT("upload/worker.js")
#embed "web/upload/worker.js"
    NEXT("upload/zip.js")
#embed "web/upload/zip.js"
    END
};

const dashboard_file *dashboard_file_at(size_t index) {
    return index < sizeof files / sizeof *files ? &files[index] : NULL;
}
