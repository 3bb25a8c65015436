internal import Wire

/// The rows of the settings table for what is served: sites, private pages, apps and services.
extension SettingDefinition {
    /// `[site]` and `[sites."…"]`
    static let site: [Self] = [
        Self(
            "site.directory", \.site.directory, .string(SettingParser.absolutePath), [.node, .reloadable],
            help: "the folder with [your site](publish.md)",
            comment: "The folder with your website."),
        Self(
            "site.fallback", \.site.fallback, .string(SettingParser.sitePath), [.reloadable, .crosses],
            help: "the [page for addresses without a file](web-server.md#addresses), for apps: `\"index.html\"`",
            comment: "For apps that read the address themselves: the page for addresses without a file, such as "
                + "\"index.html\"."),
        Self(
            "site.listings", \.site.hasListings, .boolean, [.reloadable, .crosses],
            help: "whether folders without an `index.html` show what's in them",
            comment: "Whether folders without an index.html show what's in them."),
        Self(
            "sites",
            .sections(
                "[sites.\"blog.example.org\"]", SectionField.virtualHost,
                defaults: HostName("blog.example.org").map(Configuration.VirtualHost.init)),
            [.reloadable, .crosses], read: { $0.readHosts(&$1) }, format: { TOMLNode.list($0.hosts.map(\.summary)) },
            copy: { $0.hosts = $1.hosts },
            help: "[the site of one host](web-server.md#more-than-one-site)",
            comment: "For a host that has a site of its own: other names for it, and the same settings as above."),
    ]

    /// `[git]`
    static let git: [Self] = [
        Self(
            "git.branch", \.git.branch, .string(Configuration.Git.parseBranch), [.reloadable],
            defaultDescription: "`main`, or `master` if there's no `main`",
            help: "the branch that's published when you [push it](publish.md#with-git-push). Changes to these six "
                + "settings apply to the next push",
            comment: "For a site that you push with git. The branch to publish, such as \"live\". Default: main, or "
                + "master if there's no main."),
        Self(
            "git.folder", \.git.folder, .string(Configuration.Git.parseFolder), [.reloadable],
            defaultDescription: "the whole repository",
            help: "the folder of your repository to publish, or the one that `build` makes: `\"public\"`",
            comment: "The folder of your repository that has the website, such as \"public\". Default: the whole "
                + "repository."),
        Self(
            "git.build", \.git.buildCommand, .string(Configuration.Git.parseCommand), [.reloadable],
            help: "the command that [builds your site](publish.md#build-it-on-the-pi) when you push: `\"hugo\"`",
            comment: "The command that builds the website first, such as \"hugo\". It must be on the Pi that you "
                + "push to, or in the image,\nand folder must be the one that it makes. After time_limit it's stopped."),
        Self(
            "git.image", \.git.image, .string(Configuration.Container.parseImage), [.reloadable],
            defaultDescription: "the Pi's own programs",
            help: "the [container image](images.md#builds) in which that command runs: `\"ruby:3.4\"`",
            comment: "The container image in which that command runs, such as \"ruby:3.4\". Default: none."),
        Self(
            "git.time_limit", \.git.buildTimeout, .duration(from: .seconds(1), to: .seconds(3600)), [.reloadable],
            example: "\"10min\"",
            help: "how long that command may take, up to an hour"),
        Self(
            "git.hugo_version", \.git.hugoVersion, .string(Configuration.Git.parseHugoVersion), [.reloadable],
            defaultDescription: "the installed one",
            help: "the [version of Hugo](sources-git.md#hugo) for that command: `\"0.150.0\"`",
            comment:
                "The version of Hugo to download for that command, such as \"0.150.0\". Default: the installed one."),
    ]

    /// `[[protect]]`, `[[app]]` and `[[service]]`
    static let routing: [Self] = [
        Self(
            "protect", .sections("[[protect]]", SectionField.protectedArea, defaults: Configuration.ProtectedArea()),
            [.secret, .reloadable, .crosses], read: { $0.readProtectedAreas(&$1) },
            format: { TOMLNode.list($0.protect.map(\.summary)) },
            copy: { ($0.protect, $0.closedPaths) = ($1.protect, $1.closedPaths) },
            help: "[pages that need a name and a password](web-server.md#private-pages)",
            comment: "Pages that need a name and a password: everything below the path, or the whole site with \"/\". "
                + "Easier than these\nlines: `sudo bramble password ann --protect /private`. Without --protect, it prints them.\n"
        ),
        Self(
            "app", .sections("[[app]]", SectionField.app(), defaults: Configuration.App()),
            [.secret, .reloadable, .crosses],
            read: { $0.readApps(&$1) }, format: { TOMLNode.list($0.apps) }, copy: { $0.apps = $1.apps },
            help: "[a program of yours](apps.md) behind the floating address",
            comment: "A program of yours that runs on every node and listens on this port. Visitors open it at the "
                + "path. For more apps, write these\nlines again.\n"),
        Self(
            "service", .sections("[[service]]", SectionField.service, defaults: Configuration.Service()),
            [.secret, .reloadable],
            read: { $0.readServices(&$1) }, format: { TOMLNode.list($0.services) }, copy: { $0.services = $1.services },
            help: "[a database or another TCP service](databases.md) at the floating address",
            comment: "A database, or another TCP service that only some nodes have: the floating address leads to the "
                + "nodes whose check passes."),
    ]
}
