/// What each target may import, from the top layer to the bottom one. A target may import every layer below its own,
/// except those named here, and the modules from outside that are named here.
struct Layer: Sendable {
    let name: String
    /// Its folder in `Sources`.
    let folder: String
    /// Whether its logic must be free of clocks, tasks and unseeded randomness.
    var isPure = false
    /// Layers below it that it must leave alone.
    var butNot: Set<String> = []
    /// Modules that are no layer of ours.
    var others: Set<String> = []

    /// Whether it is one of a feature's targets. Only `FeatureList` and other features may import that.
    var isFeature: Bool { folder.hasPrefix("Features/") && name != "FeatureList" }

    /// A feature's target. What is in its folder `Logic` must be pure.
    static func feature(_ name: String, folder: String? = nil, others: Set<String> = []) -> Layer {
        Layer(
            name: name, folder: "Features/" + (folder ?? name),
            others: others.union(["ArgumentParser", "Crypto", "Glibc", "Logging", "Synchronization"]))
    }

    static let table = [
        Layer(
            name: "bramble", folder: "bramble",
            others: ["ArgumentParser", "Glibc", "Logging", "Synchronization", "SystemPackage"]),
        Layer(
            name: "BrambleDaemon", folder: "Daemon", butNot: ["OperatorTools", "FeatureList"],
            others: ["Glibc", "Logging", "ServiceLifecycle", "Synchronization", "UnixSignals"]),
        Layer(name: "FeatureList", folder: "Features/List"),
        .feature("Cards", others: ["CYAML", "Subprocess", "SystemPackage"]),
        .feature("SystemUpdates", folder: "Updates", others: ["FoundationEssentials"]),
        .feature("Alerts", others: ["FoundationEssentials"]),
        .feature("Mirrors"),
        .feature("Hooks", others: ["SystemPackage"]),
        .feature("MDNS"),
        .feature("Drill"),
        .feature("Visitors", others: ["NIOCore", "NIOHTTP1", "NIOPosix", "NIOSSL"]),
        .feature("DNS", others: ["FoundationEssentials"]),
        .feature("Tunnels", others: ["FoundationEssentials", "SystemPackage"]),
        .feature("SiteCertificates", folder: "Certificates", others: ["FoundationEssentials", "SwiftASN1", "X509"]),
        .feature("HomeLinking", folder: "Homes"),
        .feature("Internet"),
        .feature("Apps"),
        .feature("DeploySources", folder: "Sources", others: ["FoundationEssentials", "SystemPackage"]),
        .feature(
            "AppData", folder: "Data", others: ["FoundationEssentials", "NIOCore", "NIOPosix", "SwiftASN1", "X509"]),
        .feature("Containers"),
        .feature("Maintenance", others: ["FoundationEssentials", "SystemPackage"]),
        .feature("Telemetry"),
        .feature("BackupRestore", folder: "Backups", others: ["SystemPackage"]),
        Layer(
            name: "FeatureKit", folder: "Admin/FeatureKit",
            others: ["ArgumentParser", "Glibc", "Logging", "Synchronization"]),
        Layer(
            name: "OperatorTools", folder: "Admin/OperatorTools",
            others: [
                "ArgumentParser", "Crypto", "FoundationEssentials", "Glibc", "Subprocess", "Synchronization",
                "SystemPackage",
            ]),
        Layer(
            name: "Dashboard", folder: "Admin/Dashboard", butNot: ["NodeCore", "Exchange", "ReverseProxy"],
            others: [
                "CDashboardPages", "Crypto", "FoundationEssentials", "Glibc", "HTTPTypes", "HummingbirdCore", "Logging",
                "NIOCore", "NIOHTTPTypes", "NIOPosix", "NIOSSL", "ServiceLifecycle", "Synchronization",
            ]),
        Layer(
            name: "ControlAPI", folder: "Admin/ControlAPI",
            butNot: ["WebServer", "ReverseProxy", "HTTPCore", "Exchange"],
            others: ["Crypto", "FoundationEssentials", "Glibc", "SystemPackage"]),
        Layer(
            name: "Settings", folder: "Admin/Settings",
            butNot: ["WebServer", "ReverseProxy", "HTTPCore", "Exchange", "Archives"],
            others: ["CTOML", "Crypto", "FoundationEssentials", "Glibc", "Synchronization", "SystemPackage"]),
        Layer(
            name: "Outside", folder: "Platform/Outside",
            butNot: ["WebServer", "ReverseProxy", "Exchange", "Alerting", "NodeCore"],
            others: [
                "AsyncHTTPClient", "CExpat", "Crypto", "FoundationEssentials", "Glibc", "NIOCore", "NIOHTTP1",
                "NIOPosix", "NIOSSL", "Synchronization",
            ]),
        Layer(
            name: "HomeLink", folder: "Features/Homes/Link",
            butNot: ["WebServer", "ReverseProxy", "LinuxPlatform", "NodeCore"],
            others: [
                "Crypto", "Glibc", "Logging", "NIOCore", "NIOHTTP1", "NIOPosix", "NIOSSL", "NIOTLS", "NIOWebSocket",
                "Synchronization",
            ]),
        Layer(
            name: "WebServer", folder: "Web/WebServer", butNot: ["LinuxPlatform"],
            others: [
                "CCrypt", "CNIOBoringSSL", "Crypto", "FoundationEssentials", "Glibc", "Logging", "NIOCore", "NIOPosix",
                "NIOSSL", "NIOTLS", "ServiceLifecycle", "Synchronization",
            ]),
        Layer(
            name: "ReverseProxy", folder: "Web/ReverseProxy", butNot: ["LinuxPlatform", "Releases"],
            others: ["Glibc", "NIOCore", "NIOPosix", "NIOSSL", "NIOTLS", "Synchronization"]),
        Layer(
            name: "HTTPCore", folder: "Web/HTTPCore", butNot: ["Exchange", "LinuxPlatform", "Releases"],
            others: ["Glibc", "NIOCore"]),
        Layer(
            name: "Certificates", folder: "Platform/Certificates",
            butNot: [
                "LinuxPlatform", "Exchange", "NodeCore", "Publishing", "Membership", "VRRP", "DHCP", "Archives",
                "Releases",
            ],
            others: ["Crypto", "FoundationEssentials", "SwiftASN1", "X509"]),
        Layer(
            name: "Exchange", folder: "Platform/Exchange",
            butNot: ["LinuxPlatform", "NodeCore", "Membership", "VRRP", "DHCP", "Archives"],
            others: [
                "Crypto", "Dispatch", "Glibc", "Logging", "NIOCore", "NIOPosix", "NIOSSL", "NIOTLS", "Synchronization",
            ]),
        Layer(name: "SharedLoop", folder: "Platform/SharedLoop", others: ["NIOPosix"]),
        Layer(
            name: "LinuxPlatform", folder: "Platform/LinuxPlatform",
            others: cModules.union(["Glibc", "Synchronization", "SystemPackage"])),
        Layer(name: "Updates", folder: "Features/Updates/Logic", isPure: true, butNot: ["NodeCore", "Archives"]),
        Layer(
            name: "Backups", folder: "Features/Backups/Logic", isPure: true, butNot: ["NodeCore", "Archives"],
            others: ["Crypto", "FoundationEssentials"]),
        Layer(
            name: "Deploying", folder: "Features/Sources/Logic", isPure: true, butNot: ["NodeCore", "Archives"],
            others: ["Crypto"]),
        Layer(
            name: "Homes", folder: "Features/Homes/Logic", isPure: true, butNot: ["NodeCore", "Archives"],
            others: ["Crypto"]),
        Layer(
            name: "JobCoordination", folder: "Admin/JobCoordination", isPure: true, butNot: ["NodeCore", "Archives"]),
        Layer(name: "DNSFailover", folder: "Features/DNS/Logic", isPure: true, butNot: ["NodeCore", "Archives"]),
        Layer(name: "Alerting", folder: "Admin/Alerting", isPure: true, butNot: ["NodeCore", "Archives"]),
        Layer(name: "Registry", folder: "Admin/Registry", others: ["Synchronization"]),
        Layer(
            name: "HomeRecords", folder: "Core/HomeRecords", isPure: true, butNot: ["NodeCore", "Archives"],
            others: ["Crypto"]),
        Layer(name: "NodeCore", folder: "Core/NodeCore", isPure: true, butNot: ["Archives"]),
        Layer(
            name: "Publishing", folder: "Core/Publishing", isPure: true,
            butNot: ["Membership", "VRRP", "DHCP", "Archives"]),
        Layer(name: "Membership", folder: "Core/Membership", isPure: true),
        Layer(name: "VRRP", folder: "Core/VRRP", isPure: true),
        Layer(name: "DHCP", folder: "Core/DHCP", isPure: true),
        Layer(name: "Archives", folder: "Platform/Archives", others: ["CArchive", "Glibc"]),
        Layer(
            name: "Releases", folder: "Core/Releases",
            others: ["CCompression", "CLinux", "Crypto", "Glibc", "Synchronization", "SystemPackage"]),
        Layer(name: "SiteRules", folder: "Core/SiteRules", isPure: true),
        Layer(name: "Balancing", folder: "Core/Balancing", isPure: true),
        Layer(name: "ClusterState", folder: "Core/ClusterState", isPure: true),
        Layer(name: "Wire", folder: "Core/Wire", isPure: true, others: ["Crypto", "Glibc"]),
    ]

    /// For `LinuxPlatform`; the store needs one call of CLinux.
    static let cModules: Set<String> = ["CGpiod", "CHotText", "CLinux", "CSystemd"]

    /// The one place in a pure target where the system's random source is used: a key is made when a person asks.
    static let mayUseSystemRandomness: Set<String> = ["Sources/Core/Wire/Sealing/ClusterKey.swift"]

    /// The layer of a file, by its path from the package's root. A feature's folder can contain other targets.
    static func containing(_ file: String) -> Layer? {
        table.filter { file.hasPrefix("Sources/\($0.folder)/") }.max { $0.folder.count < $1.folder.count }
    }

    /// What the layer of this name may import; nil if there is no such layer.
    static func allowedImports(of name: String) -> Set<String>? {
        guard let index = table.firstIndex(where: { $0.name == name }) else { return nil }
        let seesFeatures = table[index].isFeature || name == "FeatureList"
        let below = Set(table[(index + 1)...].filter { seesFeatures || !$0.isFeature }.map(\.name))
        return below.subtracting(table[index].butNot).union(table[index].others)
    }

    static func isPure(_ name: String) -> Bool { table.contains { $0.name == name && $0.isPure } }
}
