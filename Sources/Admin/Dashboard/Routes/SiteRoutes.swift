internal import ControlAPI
internal import Releases
internal import Wire

/// Publishing sites, their releases, and their visits.
enum SiteRoutes {
    struct StoredFiles: Codable, Sendable { let files: Int }
    struct ReleaseList: Codable, Sendable { let releases: [ReleaseStatus] }
    struct Preview: Codable, Sendable { let url: String }

    static let all: [Route] = uploads + additions + releases + contents

    private static let site = QueryParameter.site
    private static let publishOptions: [QueryParameter] = [
        site, .init("draft", .boolean, "Make a draft, which visitors don't see."),
        .init("force", .boolean, "Publish it even if it looks incomplete."),
        .init("start_page", .string, "The page of the upload to show at /. Only its folder is published."),
        .init("server_code", .string, "For new files such as config.php: ask, omit or publish. Default: publish."),
        .init("check_passwords", .boolean, "Refuse a netlify.toml with a password that can't be used."),
    ]
    private static let replaceOptions: [QueryParameter] =
        publishOptions + [
            .init("ask", .boolean, "Refuse with looks_partial what looks like a part of the live site. For admins."),
            .init("name", .string, "With ask: the name of the folder that the files came in. Default: loose files."),
        ]
    private static let addOptions: [QueryParameter] =
        publishOptions + [
            .init("folder", .string, "The folder of the site that gets the files. Default: the top level.")
        ]
    private static let maxPageSize = 1000
    private static let maxTextLength = 200

    private static let uploads: [Route] = [
        .upload(
            .post, "/api/site/archive", scope: .publish, summary: "Publishes a tar or a zip.", query: replaceOptions,
            returns: PublishReport.self
        ) { call in try await call.publish(.archive, to: call.site, mode: call.replacingMode) },
        Route(
            method: .post, path: "/api/site/missing", scope: .publish,
            summary: "Takes a list as sha256sum prints it, and returns the paths that the node lacks, one per line.",
            query: [site], request: .bytes(mediaType: "text/plain"), response: .bytes(mediaType: "text/plain")
        ) { call in
            guard case .missing(let lines) = try await call.upload(.missing, to: call.site) else {
                throw Upload.unexpectedResult
            }
            return Reply(mediaType: "text/plain; charset=utf-8", body: .bytes(lines))
        },
        .upload(
            .post, "/api/site/files", scope: .publish,
            summary: "Takes an archive of missing files, and keeps them for ten minutes.", query: [site],
            returns: StoredFiles.self
        ) { call in
            guard case .stored(let count) = try await call.upload(.files, to: call.site) else {
                throw Upload.unexpectedResult
            }
            return StoredFiles(files: count)
        },
        .upload(
            .post, "/api/site/list", scope: .publish, summary: "Publishes a list whose files the node has.",
            query: replaceOptions, accepts: "text/plain", returns: PublishReport.self
        ) { call in try await call.publish(.list, to: call.site, mode: call.replacingMode) },
    ]

    /// Separate routes, because an older node would ignore a parameter and replace the site. They are for admins,
    /// because a new `_headers` can open the pages that stay.
    private static let additions: [Route] = [
        .upload(
            .post, "/api/site/add/archive", scope: .admin,
            summary: "Adds the files of a tar or a zip to the live site. \"folder\" replaces its single top folder.",
            query: addOptions, returns: PublishReport.self
        ) { call in try await call.publish(.archive, to: call.site, mode: call.addingMode) },
        .upload(
            .post, "/api/site/add/list", scope: .admin,
            summary: "Adds a list whose files the node has to the live site.",
            query: addOptions, accepts: "text/plain", returns: PublishReport.self
        ) { call in try await call.publish(.list, to: call.site, mode: call.addingMode) },
    ]

    private static let releases: [Route] = [
        Route(
            .post, "/api/site/netlify-rules", scope: .admin,
            summary: "Publishes the live site again, and uses the rules of its netlify.toml from now on.",
            query: [site],
            returns: PublishReport.self
        ) { call in try await call.publish(.netlifyRules, to: call.site) },
        Route(
            .get, "/api/site/releases", scope: .publish, summary: "Lists the releases and drafts of a site.",
            query: [site], returns: ReleaseList.self
        ) { call in
            let (host, status) = (try call.site, try await call.send(GetStatus()).site)
            guard let host else { return ReleaseList(releases: status.releases ?? []) }
            return ReleaseList(releases: status.hosts?.first { $0.name == host.description }?.releases ?? [])
        },
        Route(
            .post, "/api/site/releases/{release}/publish", scope: .publish,
            summary: "Makes a draft or an earlier release live, by its number or ID.", query: [site],
            returns: ActionResult.self
        ) { call in
            ActionResult(try await call.send(ActivateRelease(release: call.required("release"), site: call.site)))
        },
        Route(
            .post, "/api/site/releases/{release}/open", scope: .admin,
            summary: "Opens the pages that stay closed in a release because they were private.",
            query: [site, .init("path", .string, "One of the release's closed paths. Default: all.")],
            returns: SettingsChangeReport.self
        ) { call in
            try await call.change(
                .openPages(path: call.string("path"), release: call.required("release"), site: call.site))
        },
        Route(
            .get, "/api/site/releases/{release}/preview", scope: .publish,
            summary: "Returns the secret address of a draft.", query: [site], returns: Preview.self
        ) { call in
            let request = GetDraftURL(release: try call.required("release"), site: try call.site)
            return Preview(url: try await call.send(request, for: \.message))
        },
        Route(
            .delete, "/api/site/releases/{release}", scope: .admin,
            summary: "Removes a release or a draft, with its files, from all nodes.", query: [site],
            returns: ActionResult.self
        ) { call in
            ActionResult(try await call.send(RemoveRelease(release: call.required("release"), site: call.site)))
        },
        Route(
            .delete, "/api/sites/{site}", scope: .admin,
            summary: "Removes a host's site, so that the host shows the main site again.", returns: ActionResult.self
        ) { call in
            guard let host = try call.site else { throw APIError.invalid("The main site can't be removed.") }
            return ActionResult(try await call.send(RemoveSite(site: host)))
        },
    ]

    /// These show private pages too, so a token that may only publish doesn't get them.
    private static let contents: [Route] = [
        Route(
            .get, "/api/site/releases/{release}/changes", scope: .admin,
            summary: "Lists the files in which a release differs from another one.",
            query: [
                site, .init("since", .string, "The other release. Default: the one before the current release."),
                .init("text", .string, "Only paths that contain this text, of up to \(maxTextLength) bytes."),
                .init("offset", .integer, "How many paths to skip."),
                .init("limit", .integer, "How many paths to return, up to \(maxPageSize). Default: 100."),
            ], returns: ReleaseChanges.self
        ) { call in
            var page = ReleaseChanges.Page(offset: try call.integer("offset") ?? 0, text: call.string("text") ?? "")
            page.limit = try call.integer("limit", in: 1...maxPageSize) ?? page.limit
            guard page.text.utf8.count <= maxTextLength else {
                throw APIError.invalid("\"text\" can have up to \(maxTextLength) bytes.")
            }
            let request = ComparisonRequest(
                before: call.string("since"), new: try call.required("release"), site: try call.site)
            return try await call.releaseStore.changes(request, page: page)
        },
        .download(
            "/api/site/releases/{release}/zip", scope: .admin, summary: "Returns the files of a release as a zip.",
            query: [site], produces: "application/zip"
        ) { call in
            let (store, host) = (try call.releaseStore, try call.site)
            let release = try await store.find(call.required("release"), of: host)
            let name = "\(host?.description ?? "site")-\(release.short).zip"
            return .stream("application/zip", fileName: name) { write in try await store.zip(release, to: write) }
        },
    ]
}
