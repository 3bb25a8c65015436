// swift-tools-version:6.2
import PackageDescription

/// Every target of ours is built the same way: language mode 6. `.ci/build` adds the flags that dependencies get too.
let language: [SwiftSetting] = [
    .swiftLanguageMode(.v6),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
    .enableUpcomingFeature("InferIsolatedConformances"),
]

/// `.ci/build` turns off a release's run-time checks of exclusive access, which is the only way to reach NIO's. Frontend
/// flags come last, so this turns them on again.
let standard =
    language + [.unsafeFlags(["-Xfrontend", "-enforce-exclusivity=checked"], .when(configuration: .release))]

/// Away from the serving hot path and the node thread's logic, a release is optimized for size.
let small = standard + [.unsafeFlags(["-Osize"], .when(configuration: .release))]

/// On the serving hot path, only debug builds check exclusive access at run time.
let serving = language

/// Optimized in debug builds too, with all checks: the simulator runs this code for hours of virtual time.
let simulated = standard + [.unsafeFlags(["-O", "-assert-config", "Debug"], .when(configuration: .debug))]

let arguments: Target.Dependency = .product(name: "ArgumentParser", package: "swift-argument-parser")
let crypto: Target.Dependency = .product(name: "Crypto", package: "swift-crypto")
let logging: Target.Dependency = .product(name: "Logging", package: "swift-log")
let lifecycle: Target.Dependency = .product(name: "ServiceLifecycle", package: "swift-service-lifecycle")
let signals: Target.Dependency = .product(name: "UnixSignals", package: "swift-service-lifecycle")
let system: Target.Dependency = .product(name: "SystemPackage", package: "swift-system")
let subprocess: Target.Dependency = .product(name: "Subprocess", package: "swift-subprocess")
let nioCore: Target.Dependency = .product(name: "NIOCore", package: "swift-nio")
let nioPosix: Target.Dependency = .product(name: "NIOPosix", package: "swift-nio")
let hpack: Target.Dependency = .product(name: "NIOHPACK", package: "swift-nio-http2")
let x509: Target.Dependency = .product(name: "X509", package: "swift-certificates")
let httpClient: Target.Dependency = .product(name: "AsyncHTTPClient", package: "async-http-client")
let nioHTTP1: Target.Dependency = .product(name: "NIOHTTP1", package: "swift-nio")
let nioTLS: Target.Dependency = .product(name: "NIOTLS", package: "swift-nio")
let nioSSL: Target.Dependency = .product(name: "NIOSSL", package: "swift-nio-ssl")

/// What every feature may import.
let featureBase: [Target.Dependency] = [
    "FeatureKit", "JobCoordination", "OperatorTools", "Dashboard", "ControlAPI", "Settings", "Alerting", "Outside",
    "WebServer", "HomeRecords", "SharedLoop",
    "LinuxPlatform", "NodeCore", "Publishing", "Membership", "Releases", "ClusterState", "Wire", arguments, crypto,
    logging,
]

/// The target of a folder in `Sources/Features`, by default of its own name. `pages` are the files in its folder `web`.
func feature(
    _ name: String, folder: String? = nil, dependencies: [Target.Dependency] = [], exclude: [String] = [],
    pages: [String] = []
) -> Target {
    .target(
        name: name, dependencies: featureBase + dependencies, path: "Sources/Features/\(folder ?? name)",
        exclude: exclude,
        resources: pages.map { .embedInCode("web/\($0)") }, swiftSettings: small)
}

let features: [Target] = [
    feature("Hooks", dependencies: ["VRRP", system]),
    feature("MDNS"),
    feature(
        "Telemetry", dependencies: ["Balancing", "VRRP"],
        pages: ["index.js", "chart.js", "list.js", "page.js", "traffic.js", "style.css"]),
    feature(
        "Containers", dependencies: ["Backups"],
        pages: ["index.js", "advice-rules.js", "build.js", "card.js", "project.js", "proposal.js"]),
    feature(
        "AppData", folder: "Data", dependencies: ["Exchange", "ReverseProxy", x509, nioCore, nioPosix],
        pages: ["index.js", "advice-rules.js", "engines.js", "folder.js", "page.js"]),
    feature(
        "Apps", dependencies: ["AppData", "Containers", "Backups", "ReverseProxy", "Balancing"],
        pages: ["index.js", "advice-rules.js", "app.js", "page.js", "statistics.js"]),
    feature(
        "Internet", dependencies: ["VRRP"],
        pages: ["index.js", "advice-rules.js", "check.js", "router.js", "settings.js"]),
    feature(
        "SiteCertificates", folder: "Certificates", dependencies: ["Certificates", x509],
        pages: ["index.js", "advice-rules.js", "guide.js", "settings.js"]),
    feature(
        "DNS", dependencies: ["Internet", "DNSFailover"], exclude: ["Logic"],
        pages: ["index.js", "advice-rules.js", "settings.js"]),
    feature(
        "Tunnels", dependencies: ["ReverseProxy", "Balancing", system],
        pages: ["index.js", "advice-rules.js", "guide.js", "settings.js"]),
    feature("Alerts", pages: ["index.js", "advice-rules.js", "settings.js"]),
    feature("Visitors", dependencies: ["Internet", "Tunnels", "Balancing", nioCore, nioPosix, nioHTTP1, nioSSL]),
    feature("Drill", dependencies: ["Visitors"], pages: ["index.js", "advice-rules.js", "drill.js", "style.css"]),
    feature(
        "HomeLinking", folder: "Homes", dependencies: ["Internet", "Homes", "HomeLink", "Exchange", "ReverseProxy"],
        exclude: ["Link", "Logic"], pages: ["index.js", "advice-rules.js", "guide.js", "settings.js"]),
    feature(
        "BackupRestore", folder: "Backups", dependencies: ["Backups", "Homes", "Exchange", "Archives", system],
        exclude: ["Logic"],
        pages: [
            "index.js", "advice-rules.js", "download.js", "key.js", "page.js", "places.js", "preview.js", "restore.js",
            "staging.js", "waiting.js", "style.css",
        ]),
    feature(
        "SystemUpdates", folder: "Updates", dependencies: ["Updates", "Exchange", "VRRP"],
        exclude: ["Logic"], pages: ["index.js", "advice-rules.js", "bundle.js", "page.js", "state.js"]),
    feature(
        "DeploySources", folder: "Sources",
        dependencies: ["Containers", "Deploying", "Backups", "HTTPCore", "Archives", "SiteRules", system],
        exclude: ["Logic"], pages: ["index.js", "advice-rules.js", "cards.js", "dialogs.js", "style.css"]),
    feature(
        "Mirrors", dependencies: ["DeploySources", "BackupRestore"],
        pages: ["index.js", "advice-rules.js", "cards.js", "settings.js", "style.css"]),
    feature("Cards", dependencies: ["CYAML", system, subprocess]),
    feature(
        "Maintenance", dependencies: ["Archives", "Registry", system], pages: ["index.js", "viewer.js", "style.css"]),
]

/// A target imports only what stands below it here: arrows point down.
let layers: [Target] = [
    .executableTarget(
        name: "bramble",
        dependencies: [
            "BrambleDaemon", "OperatorTools", "ControlAPI", "Settings", "Alerting", "ClusterState", "Wire", system,
            "FeatureList", "FeatureKit", "Registry", arguments,
        ],
        swiftSettings: small,
        // Swift exports every function, so none can be left out. Nobody links to this program.
        // Lazy binding would read the symbol tables of evicted libraries during a takeover.
        linkerSettings: [
            .unsafeFlags(["-Xlinker", "--no-export-dynamic", "-Xlinker", "-znow"], .when(configuration: .release))
        ]),
    .target(
        name: "BrambleDaemon",
        dependencies: [
            "Dashboard", "ControlAPI", "Settings", "WebServer", "ReverseProxy", "HTTPCore", "Certificates", "Exchange",
            "Outside", "LinuxPlatform", "HomeRecords", "NodeCore", "Publishing", "Membership",
            "VRRP", "DHCP", "Archives", "Releases", "Balancing", "ClusterState", "Alerting", "Wire", logging, lifecycle,
            signals, "SiteRules", "FeatureKit",
        ], path: "Sources/Daemon",
        swiftSettings: small),
    .target(
        name: "FeatureList", dependencies: ["FeatureKit"] + features.map { .target(name: $0.name) },
        path: "Sources/Features/List", swiftSettings: small),
    .target(
        name: "FeatureKit",
        dependencies: [
            "OperatorTools", "Dashboard", "ControlAPI", "Settings", "Alerting", "Registry", "JobCoordination",
            "Outside", "WebServer", "Certificates", "Exchange", "Membership", "Publishing", "HomeRecords", "DHCP",
            "ReverseProxy", "HTTPCore", "Balancing",
            "LinuxPlatform", "NodeCore", "Releases", "SiteRules", "ClusterState", "Wire", arguments, logging,
        ], path: "Sources/Admin/FeatureKit", swiftSettings: small),
    .target(
        name: "OperatorTools",
        dependencies: [
            "ControlAPI", "Settings", "Outside", "WebServer", "ReverseProxy", "Exchange", "LinuxPlatform", "NodeCore",
            "Publishing", "Membership", "DHCP", "Archives", "Releases", "Balancing", "ClusterState", "HomeRecords",
            "Alerting", "Wire", "Registry",
            crypto, arguments,
            system, subprocess,
        ], path: "Sources/Admin/OperatorTools",
        swiftSettings: small),
    .target(
        name: "Dashboard",
        dependencies: [
            "ControlAPI", "Settings", "WebServer", "HTTPCore", "Archives", "Releases", "ClusterState", "Wire",
            "Publishing", "LinuxPlatform", "SharedLoop", "CDashboardPages", crypto,
            logging, lifecycle, nioCore, nioPosix, nioSSL, .product(name: "HummingbirdCore", package: "hummingbird"),
        ], path: "Sources/Admin/Dashboard",
        swiftSettings: small),
    .target(
        name: "JobCoordination", dependencies: ["HomeRecords", "ClusterState", "Wire"],
        path: "Sources/Admin/JobCoordination",
        swiftSettings: small),
    .target(name: "Registry", path: "Sources/Admin/Registry", swiftSettings: small),
    .target(name: "CDashboardPages", path: "Sources/Admin/CDashboardPages", exclude: ["web", "jsconfig.json"]),
    .target(
        name: "ControlAPI",
        dependencies: [
            "Settings", "LinuxPlatform", "NodeCore", "Publishing", "Archives", "Releases", "ClusterState",
            "HomeRecords",
            "Alerting", "Wire", "Registry",
            crypto, system,
        ], path: "Sources/Admin/ControlAPI",
        swiftSettings: small),
    .target(
        name: "Settings",
        dependencies: [
            "LinuxPlatform", "HomeRecords", "NodeCore", "Membership", "DHCP", "Balancing", "ClusterState", "Alerting",
            "Wire",
            "Publishing", "SiteRules", crypto,
            system, "CTOML", "Registry",
        ], path: "Sources/Admin/Settings",
        swiftSettings: small),
    .target(
        name: "Outside",
        dependencies: [
            "LinuxPlatform", "SharedLoop", "HomeRecords", "Wire", "CExpat", crypto, httpClient, nioCore, nioPosix,
            nioHTTP1, nioSSL,
        ], path: "Sources/Platform/Outside",
        swiftSettings: small),
    .target(
        name: "HomeLink",
        dependencies: [
            "Exchange", "Homes", "HomeRecords", "Releases", "Wire", crypto, logging, nioCore, nioPosix, nioHTTP1,
            nioSSL, nioTLS,
            .product(name: "NIOWebSocket", package: "swift-nio"),
        ], path: "Sources/Features/Homes/Link",
        swiftSettings: small),
    .target(
        name: "WebServer",
        dependencies: [
            "ReverseProxy", "HTTPCore", "Releases", "SiteRules", "Wire", "CCrypt", nioCore, nioPosix, nioTLS, nioSSL,
            crypto, lifecycle, logging,
        ], path: "Sources/Web/WebServer",
        swiftSettings: serving),
    .target(
        name: "ReverseProxy",
        dependencies: ["HTTPCore", "Exchange", "SiteRules", "Balancing", "Wire", nioCore, nioPosix, nioTLS, nioSSL],
        path: "Sources/Web/ReverseProxy",
        swiftSettings: serving),
    .target(name: "HTTPCore", dependencies: ["Wire", nioCore], path: "Sources/Web/HTTPCore", swiftSettings: serving),
    .target(
        name: "Certificates", dependencies: ["Wire", crypto, x509],
        path: "Sources/Platform/Certificates", swiftSettings: small),
    .target(
        name: "Exchange",
        dependencies: [
            "SharedLoop", "Publishing", "Releases", "Wire", nioCore, nioPosix, nioSSL, nioTLS, crypto, logging,
        ], path: "Sources/Platform/Exchange",
        swiftSettings: standard),
    .target(name: "SharedLoop", dependencies: [nioPosix], path: "Sources/Platform/SharedLoop", swiftSettings: small),
    .target(
        name: "LinuxPlatform",
        dependencies: ["Wire", "CGpiod", "CHotText", "CSystemd", "CLinux", system],
        path: "Sources/Platform/LinuxPlatform",
        swiftSettings: standard),
    .target(
        name: "Updates", dependencies: ["ClusterState", "Wire"], path: "Sources/Features/Updates/Logic",
        swiftSettings: simulated),
    .target(
        name: "Backups", dependencies: ["HomeRecords", "Publishing", "Releases", "ClusterState", "Wire", crypto],
        path: "Sources/Features/Backups/Logic",
        swiftSettings: small),
    .target(
        name: "Deploying",
        dependencies: [
            "JobCoordination", "HomeRecords", "Publishing", "Releases", "SiteRules", "ClusterState", "Wire", crypto,
        ],
        path: "Sources/Features/Sources/Logic",
        swiftSettings: small),
    .target(
        name: "Homes",
        dependencies: ["JobCoordination", "HomeRecords", "Publishing", "Releases", "ClusterState", "Wire", crypto],
        path: "Sources/Features/Homes/Logic",
        swiftSettings: simulated),
    .target(
        name: "DNSFailover", dependencies: ["Alerting", "HomeRecords", "Wire"], path: "Sources/Features/DNS/Logic",
        swiftSettings: simulated),
    .target(
        name: "Alerting", dependencies: ["Registry", "Membership", "ClusterState", "Wire"],
        path: "Sources/Admin/Alerting",
        swiftSettings: small),
    .target(
        name: "HomeRecords", dependencies: ["Publishing", "Releases", "ClusterState", "Wire", crypto],
        path: "Sources/Core/HomeRecords", swiftSettings: simulated),
    .target(
        name: "NodeCore",
        dependencies: ["Publishing", "Membership", "VRRP", "DHCP", "Releases", "Balancing", "ClusterState", "Wire"],
        path: "Sources/Core/NodeCore",
        swiftSettings: simulated),
    .target(
        name: "Publishing", dependencies: ["Releases", "ClusterState", "Wire"], path: "Sources/Core/Publishing",
        swiftSettings: simulated),
    .target(name: "Membership", dependencies: ["Wire"], path: "Sources/Core/Membership", swiftSettings: simulated),
    .target(name: "VRRP", dependencies: ["Wire"], path: "Sources/Core/VRRP", swiftSettings: simulated),
    .target(name: "DHCP", dependencies: ["Wire"], path: "Sources/Core/DHCP", swiftSettings: simulated),
    .target(
        name: "Archives", dependencies: ["Releases", "Wire", "CArchive"], path: "Sources/Platform/Archives",
        swiftSettings: small),
    .target(
        name: "Releases", dependencies: ["SiteRules", "Wire", "CLinux", "CCompression", crypto, system],
        path: "Sources/Core/Releases",
        swiftSettings: simulated),
    .target(name: "SiteRules", dependencies: ["Wire"], path: "Sources/Core/SiteRules", swiftSettings: standard),
    .target(
        name: "Balancing", dependencies: ["ClusterState", "Wire"], path: "Sources/Core/Balancing",
        swiftSettings: simulated),
    .target(name: "ClusterState", dependencies: ["Wire"], path: "Sources/Core/ClusterState", swiftSettings: simulated),
    .target(name: "Wire", dependencies: [crypto], path: "Sources/Core/Wire", swiftSettings: simulated),
    .systemLibrary(
        name: "CGpiod", path: "Sources/Platform/CGpiod", pkgConfig: "libgpiod", providers: [.apt(["libgpiod-dev"])]),
    .systemLibrary(
        name: "CSystemd", path: "Sources/Platform/CSystemd", pkgConfig: "libsystemd",
        providers: [.apt(["libsystemd-dev"])]),
    .systemLibrary(
        name: "CArchive", path: "Sources/Platform/CArchive", pkgConfig: "libarchive",
        providers: [.apt(["libarchive-dev", "liblzma-dev"])]),
    .systemLibrary(
        name: "CCompression", path: "Sources/Platform/CCompression",
        providers: [.apt(["libbrotli-dev", "libzstd-dev", "zlib1g-dev"])]),
    .systemLibrary(name: "CCrypt", path: "Sources/Platform/CCrypt", providers: [.apt(["libcrypt-dev"])]),
    .systemLibrary(name: "CExpat", path: "Sources/Platform/CExpat", providers: [.apt(["libexpat1-dev"])]),
    .systemLibrary(name: "CYAML", path: "Sources/Platform/CYAML", providers: [.apt(["libyaml-dev"])]),
    .systemLibrary(name: "CLinux", path: "Sources/Platform/CLinux"),
    .target(name: "CHotText", path: "Sources/Platform/CHotText"),
    .target(name: "CTOML", path: "Sources/Platform/CTOML"),
]

let tests: [Target] = [
    .testTarget(name: "WireTests", dependencies: ["Wire"], path: "Tests/Core/WireTests", swiftSettings: standard),
    .testTarget(
        name: "OutsideTests",
        dependencies: ["Outside", "LinuxPlatform", "Wire", nioCore, nioPosix],
        path: "Tests/Platform/OutsideTests",
        swiftSettings: standard),
    .testTarget(
        name: "HomesTests",
        dependencies: ["Homes", "JobCoordination", "HomeRecords", "Publishing", "Releases", "ClusterState", "Wire"],
        path: "Tests/Features/HomesTests",
        swiftSettings: standard),
    .testTarget(
        name: "JobCoordinationTests", dependencies: ["JobCoordination", "HomeRecords", "ClusterState", "Wire"],
        path: "Tests/Admin/JobCoordinationTests", swiftSettings: standard),
    .testTarget(
        name: "AlertsTests",
        dependencies: [
            "Alerts", "CTestStartup", "Apps", "Visitors", "DeploySources", "FeatureKit", "Settings", "Outside",
            "Alerting", "NodeCore",
            "Membership", "ClusterState", "Wire",
        ], path: "Tests/Features/AlertsTests", swiftSettings: standard),
    .testTarget(
        name: "InternetTests",
        dependencies: [
            "Internet", "CTestStartup", "OperatorTools", "ControlAPI", "Outside", "LinuxPlatform", "HomeRecords",
            "Wire",
        ], path: "Tests/Features/InternetTests", swiftSettings: standard),
    .testTarget(
        name: "DNSTests", dependencies: ["DNS", "CTestStartup", "OperatorTools", "ControlAPI"],
        path: "Tests/Features/DNSTests", swiftSettings: standard),
    .testTarget(
        name: "TunnelsTests", dependencies: ["Tunnels", "Wire"],
        path: "Tests/Features/TunnelsTests", swiftSettings: standard),
    .testTarget(
        name: "AppsTests",
        dependencies: ["Apps", "CTestStartup", "FeatureKit", "Settings", "Releases", "Balancing", "Wire"],
        path: "Tests/Features/AppsTests", swiftSettings: standard),
    .testTarget(
        name: "AppDataTests", dependencies: ["AppData", "Alerting", "CTestStartup", "ControlAPI", "Wire"],
        path: "Tests/Features/AppDataTests", swiftSettings: standard),
    .testTarget(
        name: "ContainersTests",
        dependencies: ["Containers", "CTestStartup", "ControlAPI", "Settings", "LinuxPlatform", "Releases"],
        path: "Tests/Features/ContainersTests", swiftSettings: standard),
    .testTarget(
        name: "HooksTests",
        dependencies: [
            "Hooks", "TestSupport", "OperatorTools", "ControlAPI", "Settings", "LinuxPlatform", "NodeCore", "VRRP",
            "Wire", logging,
        ], path: "Tests/Features/HooksTests", swiftSettings: standard),
    .testTarget(
        name: "MDNSTests", dependencies: ["MDNS", "OperatorTools", "ControlAPI", "Alerting", "LinuxPlatform", "Wire"],
        path: "Tests/Features/MDNSTests", swiftSettings: standard),
    .testTarget(
        name: "MirrorsTests", dependencies: ["Mirrors", "CTestStartup", "Settings", "Wire"],
        path: "Tests/Features/MirrorsTests", swiftSettings: standard),
    .testTarget(
        name: "VisitorsTests", dependencies: ["Visitors", "CTestStartup", "FeatureKit", "Outside", "Settings", "Wire"],
        path: "Tests/Features/VisitorsTests", swiftSettings: standard),
    .testTarget(
        name: "DrillTests", dependencies: ["Drill", "ControlAPI", "Membership", "Wire"],
        path: "Tests/Features/DrillTests", swiftSettings: standard),
    .testTarget(
        name: "DeploySourcesTests",
        dependencies: ["DeploySources", "CTestStartup", "Deploying", "ControlAPI", "Settings", "ClusterState", "Wire"],
        path: "Tests/Features/DeploySourcesTests", swiftSettings: standard),
    .testTarget(
        name: "DeployingTests",
        dependencies: ["Deploying", "Publishing", "HomeRecords", "Releases", "ClusterState", "Wire"],
        path: "Tests/Features/DeployingTests",
        swiftSettings: standard),
    .testTarget(
        name: "BackupsTests",
        dependencies: ["Backups", "LinuxPlatform", "Publishing", "Releases", "ClusterState", "Wire"],
        path: "Tests/Features/BackupsTests",
        exclude: ["Fixtures"], swiftSettings: standard),
    .testTarget(
        name: "BackupRestoreTests",
        dependencies: [
            "BackupRestore", "CTestStartup", "OperatorTools", "ControlAPI", "Settings", "Alerting",
            "ClusterState", "Wire",
        ], path: "Tests/Features/BackupRestoreTests", swiftSettings: standard),
    .testTarget(
        name: "UpdatesTests", dependencies: ["Updates", "ClusterState", "Wire"], path: "Tests/Features/UpdatesTests",
        swiftSettings: standard),
    .testTarget(
        name: "SystemUpdatesTests",
        dependencies: [
            "SystemUpdates", "CTestStartup", "TestSupport", "Updates", "OperatorTools", "ControlAPI", "Settings",
            "Outside", "LinuxPlatform", "Alerting", "NodeCore", "Releases", "ClusterState", "Wire",
        ], path: "Tests/Features/SystemUpdatesTests", swiftSettings: standard),
    .testTarget(
        name: "UpdateSimulationTests", dependencies: ["Updates", "ClusterState", "Wire"],
        path: "Tests/Features/UpdateSimulationTests", swiftSettings: simulated),
    .testTarget(
        name: "DNSSimulationTests", dependencies: ["Alerting", "DNSFailover", "HomeRecords", "Wire"],
        path: "Tests/Features/DNSSimulationTests", swiftSettings: simulated),
    .testTarget(
        name: "HomeLinkingTests",
        dependencies: [
            "HomeLinking", "CTestStartup", "FeatureKit", "Homes", "HomeRecords", "JobCoordination", "Alerting",
            "Settings", "NodeCore",
            "Publishing", "ClusterState", "Wire",
        ], path: "Tests/Features/HomeLinkingTests", swiftSettings: standard),
    .testTarget(
        name: "HomeLinkTests",
        dependencies: [
            "TestSupport", "HomeLink", "Exchange", "LinuxPlatform", "Homes", "HomeRecords", "Releases", "Wire",
        ],
        path: "Tests/Features/HomeLinkTests",
        swiftSettings: standard),
    .testTarget(
        name: "MaintenanceTests", dependencies: ["Maintenance", "TestSupport", "ControlAPI"],
        path: "Tests/Features/MaintenanceTests", swiftSettings: standard),
    .testTarget(
        name: "TelemetryTests",
        dependencies: [
            "Telemetry", "ControlAPI", "LinuxPlatform", "NodeCore", "Publishing", "Membership", "VRRP", "Releases",
            "ClusterState", "Wire",
        ], path: "Tests/Features/TelemetryTests",
        exclude: ["Fixtures"], swiftSettings: standard),
    .testTarget(
        name: "AlertingTests",
        dependencies: [
            "Apps", "CTestStartup", "DeploySources", "Visitors", "Alerting", "Membership", "ClusterState", "Wire",
        ],
        path: "Tests/Admin/AlertingTests", swiftSettings: standard
    ),
    .testTarget(
        name: "CardsTests",
        dependencies: [
            "Cards", "CTestStartup", "TestSupport", "bramble", "OperatorTools", "ControlAPI", "Settings",
            "LinuxPlatform", "Wire",
        ], path: "Tests/Features/CardsTests", exclude: ["Fixtures"],
        swiftSettings: standard),
    .testTarget(
        name: "VRRPTests", dependencies: ["VRRP", "Wire"], path: "Tests/Core/VRRPTests", swiftSettings: standard),
    .testTarget(
        name: "DHCPTests", dependencies: ["DHCP", "Wire"], path: "Tests/Core/DHCPTests", swiftSettings: standard),
    .testTarget(
        name: "ExchangeTests",
        dependencies: ["Exchange", "SharedLoop", "Publishing", "Releases", "Wire", nioCore, nioPosix, logging],
        path: "Tests/Platform/ExchangeTests",
        swiftSettings: standard),
    .testTarget(
        name: "ArchivesTests", dependencies: ["Archives", "Releases", "Wire"], path: "Tests/Platform/ArchivesTests",
        swiftSettings: standard),
    .testTarget(
        name: "BalancingTests", dependencies: ["Balancing", "Wire"], path: "Tests/Core/BalancingTests",
        swiftSettings: standard),
    .testTarget(
        name: "PublishingTests", dependencies: ["Publishing", "Releases", "ClusterState", "Wire"],
        path: "Tests/Core/PublishingTests",
        swiftSettings: standard
    ),
    .testTarget(
        name: "ClusterStateTests", dependencies: ["ClusterState", "Wire"], path: "Tests/Core/ClusterStateTests",
        swiftSettings: standard),
    .testTarget(
        name: "MembershipTests", dependencies: ["Membership", "Wire"], path: "Tests/Core/MembershipTests",
        swiftSettings: standard),
    .testTarget(
        name: "CertificatesTests", dependencies: ["Certificates", "Wire", x509],
        path: "Tests/Platform/CertificatesTests", swiftSettings: standard),
    .testTarget(
        name: "SiteCertificatesTests",
        dependencies: [
            "SiteCertificates", "CTestStartup", "OperatorTools", "Alerting", "Homes", "HomeRecords", "Outside",
            "ClusterState", "Wire",
            crypto, x509,
        ],
        path: "Tests/Features/SiteCertificatesTests", swiftSettings: standard),
    .testTarget(
        name: "SiteRulesTests", dependencies: ["SiteRules"], path: "Tests/Core/SiteRulesTests", swiftSettings: standard),
    .testTarget(
        name: "ReleasesTests", dependencies: ["LinuxPlatform", "Releases", "Wire", system],
        path: "Tests/Core/ReleasesTests", swiftSettings: standard),
    .testTarget(
        name: "NodeCoreTests",
        dependencies: [
            "NodeCore", "Publishing", "Membership", "VRRP", "DHCP", "Releases", "Balancing", "ClusterState", "Wire",
        ], path: "Tests/Core/NodeCoreTests",
        swiftSettings: standard),
    .testTarget(
        name: "LinuxPlatformTests", dependencies: ["LinuxPlatform", "Wire"], path: "Tests/Platform/LinuxPlatformTests",
        swiftSettings: standard),
    .testTarget(
        name: "WebServerTests",
        dependencies: [
            "WebServer", "ReverseProxy", "HTTPCore", "Certificates", "Releases", "SiteRules", "Balancing", "Wire",
            nioCore, nioPosix, nioSSL, lifecycle, logging,
        ], path: "Tests/Web/WebServerTests",
        exclude: ["Rules/Sites", "Rules/expected.jsonl", "Rules/refused.jsonl"], swiftSettings: standard),
    .testTarget(
        name: "SettingsTests",
        dependencies: [
            "CTestStartup", "BackupRestore", "DNS", "Tunnels", "TestSupport", "Settings", "LinuxPlatform", "NodeCore",
            "Membership",
            "DHCP",
            "ClusterState", "Alerting",
            "Wire",
        ], path: "Tests/Admin/SettingsTests",
        exclude: ["Cases"], swiftSettings: standard),
    .testTarget(
        name: "ControlAPITests",
        dependencies: ["TestSupport", "ControlAPI", "Settings", "LinuxPlatform", "NodeCore", "Releases", "Wire"],
        path: "Tests/Admin/ControlAPITests",
        exclude: ["Snapshots"], swiftSettings: standard),
    .testTarget(
        name: "DashboardTests",
        dependencies: [
            "CTestStartup", "Apps", "TestSupport", "Dashboard", "ControlAPI", "Settings", "HTTPCore", "ClusterState",
            "Wire", logging,
            nioCore,
            "Releases",
        ], path: "Tests/Admin/DashboardTests",
        swiftSettings: standard),
    .testTarget(
        name: "OperatorToolsTests",
        dependencies: [
            "CTestStartup", "TestSupport", "bramble", "OperatorTools", "ControlAPI", "Settings", "MDNS",
            "SiteCertificates",
            "Certificates",
            "Exchange",
            "LinuxPlatform",
            "NodeCore", "Publishing", "DHCP", "Releases", "ClusterState", "HomeRecords", "Alerting", "Wire",
        ], path: "Tests/Admin/OperatorToolsTests",
        exclude: ["Status/Snapshots"], swiftSettings: standard),
    .testTarget(
        name: "BrambleDaemonTests",
        dependencies: [
            "Alerts", "Apps", "MDNS", "CTestStartup", "TestSupport", "bramble", "BrambleDaemon", "OperatorTools",
            "ControlAPI",
            "Settings",
            "WebServer",
            "HTTPCore",
            "SiteCertificates", "Certificates", "LinuxPlatform", "NodeCore", "Membership", "DHCP", "ClusterState",
            "Alerting", "Wire",
            logging,
            "Outside", lifecycle,
        ], path: "Tests/Daemon/BrambleDaemonTests",
        swiftSettings: standard),
    // What several of them use: files, the built program, sample reports.
    .target(
        name: "TestSupport",
        dependencies: ["MDNS", "Dashboard", "Alerting", "ControlAPI", "LinuxPlatform", "Releases", "Wire"],
        path: "Tests/Support",
        swiftSettings: standard),
    .testTarget(
        name: "Simulation",
        dependencies: [
            "Simulator", "NodeCore", "ClusterState", "Balancing", "Publishing", "Membership", "VRRP", "Releases",
            "Wire",
        ],
        exclude: ["Simulator", "Command"], swiftSettings: standard),
    .testTarget(name: "Conformance", dependencies: ["VRRP", "Wire"], swiftSettings: standard),
]

/// A test target that depends on `CTestStartup` has all features registered before its first test.
let startup: [Target] = [
    .target(name: "CTestStartup", dependencies: ["TestFeatures"], path: "Tests/Startup/C"),
    .target(
        name: "TestFeatures", dependencies: ["FeatureList"], path: "Tests/Startup/Features", swiftSettings: standard),
]

/// Whole nodes on a seeded network in virtual time: for the scenarios, and for `make simulate` and its curves.
let simulator: [Target] = [
    .target(
        name: "Simulator",
        dependencies: [
            "NodeCore", "Balancing", "ClusterState", "Publishing", "Membership", "VRRP", "Releases", "Wire",
        ],
        path: "Tests/Simulation/Simulator",
        swiftSettings: simulated),
    .executableTarget(
        name: "simulate",
        dependencies: ["Simulator", arguments],
        path: "Tests/Simulation/Command", swiftSettings: small),
]

/// The decoders against hostile bytes. With BRAMBLE_FUZZ in the environment they are a program for libFuzzer
/// (`make fuzz`), and no other test is there; else they are tests that run the inputs which are kept.
let isFuzzing = Context.environment["BRAMBLE_FUZZ"] != nil
let decoders: [Target.Dependency] = [
    "CTestStartup", "Alerts", "Containers", "DeploySources", "Mirrors", "Tunnels", "SystemUpdates",
    "BackupRestore", "Telemetry", "Maintenance", "Backups", "Deploying", "Updates", "Cards", "Internet",
    "SiteCertificates", "Drill", "DNS",
    "SiteRules", "Certificates", "ClusterState", "ReverseProxy", "HTTPCore", "Outside", "HomeLink", "Homes",
    "HomeLinking", "HomeRecords", "DNSFailover",
    "BrambleDaemon", "OperatorTools", "ControlAPI", "Settings", "WebServer", "Exchange", "LinuxPlatform", "NodeCore",
    "Dashboard",
    "Publishing", "Membership", "VRRP", "DHCP", "Archives", "Releases", "Balancing", "Alerting", "Wire", nioCore,
    nioHTTP1, hpack,
    .product(name: "NIOEmbedded", package: "swift-nio"),
]
let fuzzing: [Target] =
    isFuzzing
    ? [
        .executableTarget(
            name: "Fuzz", dependencies: decoders + ["CFuzzer"], path: "Tests/Fuzz",
            exclude: ["Cases", "Corpus", "dictionaries", "run"], sources: ["Targets", "Driver"],
            swiftSettings: small,
            // gold can't link the address sanitizer. libFuzzer's unused `main` has an undefined symbol.
            linkerSettings: [.unsafeFlags(["-use-ld=lld", "-sanitize=address,fuzzer", "-Xlinker", "--gc-sections"])]),
        .systemLibrary(name: "CFuzzer", path: "Tests/Fuzz/CFuzzer"),
    ]
    : [
        .testTarget(
            name: "Fuzz", dependencies: decoders, path: "Tests/Fuzz",
            exclude: ["CFuzzer", "Corpus", "Driver", "dictionaries", "run"], sources: ["Targets", "Cases"],
            swiftSettings: standard)
    ]

let targets = layers + features + startup + (isFuzzing ? [] : simulator + tests) + fuzzing
// The fuzzer is a debug build, with assertions. Only our targets are optimized and instrumented, so it builds faster.
for target in targets where isFuzzing && target.type != .system {
    if target.name == "CTOML" {
        // The precompiled header of `.ci/build` is made without these flags.
        let flags = ["-O2", "-fsanitize=address,fuzzer-no-link", "-Xclang", "-fno-validate-pch"]
        target.cxxSettings = (target.cxxSettings ?? []) + [.unsafeFlags(flags)]
    }
    target.swiftSettings?.append(.unsafeFlags(["-Osize", "-assert-config", "Debug", "-sanitize=address,fuzzer"]))
}
/// SwiftPM links all test targets into one program. `make unit PART=…` names one, so that the others aren't built.
let part = Context.environment["BRAMBLE_TEST_TARGET"]

let package = Package(
    name: "bramble",
    products: [.executable(name: "bramble", targets: ["bramble"])],
    // All versions are exact, so every machine builds what was tested. CONTRIBUTING.md says how to raise them.
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser", exact: "1.8.2"),
        .package(url: "https://github.com/apple/swift-crypto", exact: "4.5.2"),
        .package(url: "https://github.com/apple/swift-log", exact: "1.16.2"),
        .package(url: "https://github.com/apple/swift-nio", exact: "2.101.2"),
        .package(url: "https://github.com/apple/swift-nio-ssl", exact: "2.37.6"),
        .package(url: "https://github.com/apple/swift-nio-http2", exact: "1.46.0"),
        .package(url: "https://github.com/apple/swift-certificates", exact: "1.21.1"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", exact: "2.13.0"),
        .package(url: "https://github.com/swift-server/async-http-client", exact: "1.37.0"),
        .package(url: "https://github.com/apple/swift-system", exact: "1.8.1"),
        .package(url: "https://github.com/swiftlang/swift-subprocess", exact: "1.0.2", traits: []),
        .package(url: "https://github.com/hummingbird-project/hummingbird", exact: "2.28.1", traits: []),
        // Indirect dependencies.
        .package(url: "https://github.com/apple/swift-algorithms", exact: "1.2.1"),
        .package(url: "https://github.com/apple/swift-asn1", exact: "1.7.4"),
        .package(url: "https://github.com/apple/swift-async-algorithms", exact: "1.1.4"),
        .package(url: "https://github.com/apple/swift-atomics", exact: "1.3.0"),
        .package(url: "https://github.com/apple/swift-collections", exact: "1.6.0"),
        .package(url: "https://github.com/apple/swift-configuration", exact: "1.4.0", traits: []),
        .package(url: "https://github.com/apple/swift-distributed-tracing", exact: "1.7.3"),
        .package(url: "https://github.com/apple/swift-http-structured-headers", exact: "1.7.0"),
        .package(url: "https://github.com/apple/swift-http-types", exact: "1.8.0"),
        .package(url: "https://github.com/apple/swift-metrics", exact: "2.13.0"),
        .package(url: "https://github.com/apple/swift-nio-extras", exact: "1.35.2"),
        .package(url: "https://github.com/apple/swift-nio-transport-services", exact: "1.28.0"),
        .package(url: "https://github.com/apple/swift-numerics", exact: "1.1.1"),
        .package(url: "https://github.com/apple/swift-service-context", exact: "1.5.1"),
    ],
    targets: targets.filter { !$0.isTest || part == nil || part == $0.name },
    cxxLanguageStandard: .cxx17
)

// `.ci/build` turns indexing off, but SwiftPM's test discovery needs an index of the test targets.
if let store = Context.environment["BRAMBLE_INDEX_STORE"] {
    let flags = ["-index-store-path", store, "-index-ignore-system-modules", "-index-ignore-clang-modules"]
    for target in package.targets where target.isTest { target.swiftSettings?.append(.unsafeFlags(flags)) }
}
