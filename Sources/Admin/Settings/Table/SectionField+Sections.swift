internal import Balancing
internal import Wire

extension SectionField<Configuration.VirtualHost> {
    /// `[sites."…"]`
    static let virtualHost: [Self] = [
        Self(
            "names", \.aliases, .list(Element.parseAlias), example: "[\"www.blog.example.org\"]",
            help: "other names for the site"),
        Self(
            "fallback", \.site.fallback, .string(SettingParser.sitePath),
            help: "the [page for addresses without a file](web-server.md#addresses), for apps: `\"index.html\"`"),
        Self(
            "listings", \.site.hasListings, .boolean,
            help: "whether folders without an `index.html` show what's in them"),
    ]
}

extension SectionField<Configuration.ProtectedArea> {
    /// `[[protect]]`
    static let protectedArea: [Self] = [
        Self(
            "path", \.path, .string(Element.parsePath), isRequired: true, example: "\"/private\"",
            help: "this path and everything below it are private. `\"/\"` protects the whole site"),
        Self(
            "users", \.users, .value(.table, Element.parseUsers) { _ in nil }, isRequired: true, isSecret: true,
            example: "{ ann = \"$2b$10$…\" }", help: "who may see these pages: each name with the hash of its password"),
    ]
}

extension SectionField<Configuration.App> {
    /// `[[app]]`. A `backup` can't be one of the `floating` addresses.
    static func app(floating: [IPAddress] = []) -> [Self] {
        let timeout = SettingCodec.duration(from: .milliseconds(100), to: .seconds(86400))
        return [
            Self(
                "name", \.name, .string(Element.parseName), isRequired: true, example: "\"guestbook\"",
                help: "what you call the app: lowercase letters, digits and hyphens"),
            Self(
                "path", \.path, .string(Element.parsePath), example: "\"/guestbook\"",
                help: "the app gets this path and everything below it"),
            Self(
                "names", \.hosts, .list(SettingParser.hostName),
                help: "the app gets all requests for these hosts: `[\"book.example.org\"]`"),
            Self(
                "routes", \.routes, .list(Element.parseRoute),
                help: "the app gets these paths of single hosts: `[\"shop.example.org/api\"]`"),
            Self(
                "port", \.statedPort, .optional(.port), defaultDescription: "the image's. Required without one",
                example: "8000",
                help: "the port that it listens on, the same on every node. Listening on `127.0.0.1` is enough"),
            Self(
                "image", \.container.image, .string(Configuration.Container.parseImage),
                help: "the [container image](images.md) that it runs in: `\"node:22\"`, or `\"file\"` if you publish "
                    + "the image as a file"),
            Self(
                "command", \.container.command, .string(Configuration.Container.parseCommand),
                help: "what to run in the image, instead of its own command: `\"node server.js\"`"),
            Self(
                "build", \.container.buildCommand, .string(Configuration.Container.parseCommand),
                help: "what to run once in the image when you publish a folder: `\"npm ci\"`"),
            Self(
                "volumes", \.container.volumes, .list(Configuration.Container.parseVolume),
                help: "folders of the container that are kept, besides the image's own volumes: `[\"/data\"]`"),
            Self(
                "check", \.healthCheckPath, .string(Element.parseHealthCheckPath),
                help: "a path that each node requests from its copy once a second. Any status below 400 within two "
                    + "seconds means healthy. Without it, its port must accept connections"),
            Self(
                "check_host", \.healthCheckHost, .optional(.string(SettingParser.hostName) { $0.description }),
                defaultDescription: "chosen by Bramble",
                help: "the host that the `check` asks for: `\"shop.example.org\"`"),
            Self("strip", \.stripsPrefix, .boolean, help: "whether the app gets `/new` instead of `/guestbook/new`"),
            Self(
                "balance", \.balancingPolicy, .choice,
                help: "who answers. `\"nearest\"`: the copy on the node that got the request. `\"round-robin\"`: each "
                    + "copy in turn. `\"sticky\"`: a visitor's IP address always gets the same copy"),
            Self(
                "limit", \.maxConcurrentRequests, .optional(.integer(1...10_000)),
                help: "how many requests a copy gets at once from each node. More wait in line"),
            Self(
                "backup", \.backups, .list { node throws(SettingProblem) in try Element.parseBackup(node, floating) },
                help: "web servers or [other homes](apps.md#another-home-as-backup) that answer if no node can: "
                    + "`[\"parents\", \"https://guestbook.example.org\"]`"),
            Self(
                "memory", \.memoryLimit, .optional(.size(8 << 20...64 << 30)), defaultDescription: "40 % of the Pi's",
                help: "the most memory for a program that Bramble runs, as a size: `\"200MB\"`"),
            Self(
                "env", \.environment,
                .value(.table, Element.parseEnvironment) { TOMLNode.table($0.mapValues(TOMLNode.string)).line },
                isSecret: true,
                help: "environment variables for a program that Bramble runs: `{ DATABASE_URL = \"…\" }`. The values "
                    + "are secret. At most 100 variables, 16 KB for each value and 32 KB for the whole app"),
            Self(
                "database", \.database, .choice,
                help:
                    "`\"postgres\"` gives a program that Bramble runs [a database](postgres.md) that survives the loss of a Pi"
            ),
            Self(
                "data", \.storage, .choice,
                help:
                    "with `\"follow\"`, one Pi runs the app, and [its state folder moves with it](folders.md). A power cut can lose the changes since the last snapshot"
            ),
            Self(
                "data_size", \.folderLimits.maxBytes, .size(64 << 20...1024 << 30),
                help: "the most that a folder that follows may hold. It takes twice that on each card with a copy"),
            Self(
                "data_interval", \.folderLimits.interval, .duration(from: .seconds(5), to: .seconds(3600)),
                help: "how often the other Pis get the changes of a folder that follows"),
            Self(
                "home", \.home, .string(Element.parseHome), defaultDescription: "chosen by Bramble",
                help: "the [home that has its data](data.md#linked-homes), if you have several"),
            Self(
                "save_state", \.savesState, .boolean,
                help: "whether [backups](backup.md#apps-state) include the state folders of a program that Bramble runs"
            ),
            Self("start_timeout", \.startTimeout, timeout, help: "how long a new version may take until it answers"),
            Self(
                "connect_timeout", \.connectTimeout, .duration(from: .milliseconds(10), to: .seconds(60)),
                help: "how long a copy may take to accept a connection"),
            Self(
                "queue_timeout", \.queueTimeout, timeout,
                help: "how long a request may wait in line. Then the visitor gets the status 503"),
            Self(
                "answer_timeout", \.responseTimeout, timeout, help: "how long the app may take until its answer begins"),
            Self(
                "idle_timeout", \.idleTimeout, timeout,
                help: "how long the connection may stay idle after that: for WebSockets and server-sent events"),
        ]
    }
}

extension SectionField<Configuration.Service> {
    /// `[[service]]`
    static let service: [Self] = [
        Self("port", \.port, .port, isRequired: true, example: "5432", help: "the port at the floating address"),
        Self("to", \.targetPort, .port, defaultDescription: "the same", help: "the port that your program listens on"),
        Self(
            "check", \.healthCheck, .string(Element.parseHealthCheck, text: Element.url),
            defaultDescription: "the port accepts connections", example: "\"http://:8008/primary\"",
            help: "a URL without a host. Each Pi asks itself, about three times a second. A Pi gets connections only "
                + "while its check returns 200"),
        Self(
            "image", \.container.image, .string(Configuration.Container.parseImage),
            help: "the [container image](images.md#services) in which Bramble runs it on each Pi: `\"mongo:8\"`"),
        Self(
            "command", \.container.command, .string(Configuration.Container.parseCommand),
            help: "what to run in the image, instead of its own command"),
        Self(
            "volumes", \.container.volumes, .list(Configuration.Container.parseVolume),
            help: "folders of the container that are kept, besides the image's own volumes"),
        Self(
            "env", \.environment,
            .value(.table, Configuration.App.parseEnvironment) { TOMLNode.table($0.mapValues(TOMLNode.string)).line },
            isSecret: true, help: "the container's environment variables, as for an app. The values are secret"),
        Self(
            "memory", \.memoryLimit, .optional(.size(8 << 20...64 << 30)), defaultDescription: "40 % of the Pi's",
            help: "the most memory for the container"),
    ]
}
