/// What each target may import, from the top layer to the bottom one. A target may import every layer below its own,
/// except those named here, and the modules from outside that are named here.
struct Layer: Sendable {
    let name: String
    /// Whether its logic must be free of clocks, tasks and unseeded randomness.
    var isPure = false
    /// Layers below it that it must leave alone.
    var butNot: Set<String> = []
    /// Modules that are no layer of ours.
    var others: Set<String> = []

    static let table = [
        Layer(name: "bramble", others: ["ArgumentParser", "Glibc", "Logging", "Synchronization", "SystemPackage"]),
        Layer(
            name: "BrambleDaemon", butNot: ["OperatorTools"],
            others: ["Glibc", "Logging", "ServiceLifecycle", "Synchronization", "UnixSignals"]),
        Layer(
            name: "OperatorTools",
            others: ["Crypto", "FoundationEssentials", "Glibc", "Subprocess", "Synchronization", "SystemPackage"]),
        Layer(
            name: "Dashboard", butNot: ["NodeCore", "Exchange", "ReverseProxy"],
            others: [
                "CDashboardPages", "Crypto", "FoundationEssentials", "Glibc", "HTTPTypes", "HummingbirdCore", "Logging",
                "NIOCore", "NIOHTTPTypes", "NIOPosix", "NIOSSL", "ServiceLifecycle", "Synchronization",
            ]),
        Layer(name: "Telemetry", isPure: true, butNot: ["WebServer", "ReverseProxy", "HTTPCore", "Exchange"]),
        Layer(
            name: "ControlAPI", butNot: ["WebServer", "ReverseProxy", "HTTPCore", "Exchange"],
            others: ["Crypto", "FoundationEssentials", "Glibc", "SystemPackage"]),
        Layer(
            name: "Settings", butNot: ["WebServer", "ReverseProxy", "HTTPCore", "Exchange", "Archives"],
            others: ["CTOML", "Crypto", "FoundationEssentials", "Glibc", "Synchronization", "SystemPackage"]),
        Layer(
            name: "Outside", butNot: ["HomeLink", "WebServer", "ReverseProxy", "Exchange", "NodeCore"],
            others: [
                "AsyncHTTPClient", "CExpat", "Crypto", "FoundationEssentials", "Glibc", "NIOCore", "NIOHTTP1",
                "NIOPosix", "NIOSSL", "Synchronization",
            ]),
        Layer(
            name: "HomeLink", butNot: ["WebServer", "ReverseProxy", "LinuxPlatform", "NodeCore"],
            others: [
                "Crypto", "Glibc", "Logging", "NIOCore", "NIOHTTP1", "NIOPosix", "NIOSSL", "NIOTLS", "NIOWebSocket",
                "Synchronization",
            ]),
        Layer(
            name: "WebServer", butNot: ["LinuxPlatform"],
            others: [
                "CCrypt", "CNIOBoringSSL", "Crypto", "FoundationEssentials", "Glibc", "Logging", "NIOCore", "NIOPosix",
                "NIOSSL", "NIOTLS", "ServiceLifecycle", "Synchronization",
            ]),
        Layer(
            name: "ReverseProxy", butNot: ["LinuxPlatform", "Releases"],
            others: ["Glibc", "NIOCore", "NIOPosix", "NIOSSL", "NIOTLS", "Synchronization"]),
        Layer(name: "HTTPCore", butNot: ["Exchange", "LinuxPlatform", "Releases"], others: ["Glibc", "NIOCore"]),
        Layer(
            name: "Certificates",
            butNot: [
                "LinuxPlatform", "Exchange", "NodeCore", "Publishing", "Membership", "VRRP", "DHCP", "Archives",
                "Releases",
            ],
            others: ["Crypto", "FoundationEssentials", "SwiftASN1", "X509"]),
        Layer(
            name: "Exchange", butNot: ["LinuxPlatform", "NodeCore", "Membership", "VRRP", "DHCP", "Archives"],
            others: ["Crypto", "Glibc", "Logging", "NIOCore", "NIOPosix", "NIOSSL", "NIOTLS", "Synchronization"]),
        Layer(name: "LinuxPlatform", others: cModules.union(["Glibc", "Synchronization", "SystemPackage"])),
        Layer(name: "Imager", isPure: true, butNot: ["NodeCore", "Archives"], others: ["CYAML"]),
        Layer(name: "Updates", isPure: true, butNot: ["NodeCore", "Archives"]),
        Layer(
            name: "Backups", isPure: true, butNot: ["NodeCore", "Archives"], others: ["Crypto", "FoundationEssentials"]),
        Layer(name: "Deploying", isPure: true, butNot: ["NodeCore", "Archives"], others: ["Crypto"]),
        Layer(name: "Homes", isPure: true, butNot: ["NodeCore", "Archives"], others: ["Crypto"]),
        Layer(name: "Alerting", isPure: true, butNot: ["NodeCore", "Archives"]),
        Layer(name: "NodeCore", isPure: true, butNot: ["Archives"]),
        Layer(name: "Publishing", isPure: true, butNot: ["Membership", "VRRP", "DHCP", "Archives"]),
        Layer(name: "Membership", isPure: true),
        Layer(name: "VRRP", isPure: true),
        Layer(name: "DHCP", isPure: true),
        Layer(name: "Archives", others: ["CArchive", "Glibc"]),
        Layer(
            name: "Releases", others: ["CCompression", "CLinux", "Crypto", "Glibc", "Synchronization", "SystemPackage"]),
        Layer(name: "SiteRules", isPure: true),
        Layer(name: "Balancing", isPure: true),
        Layer(name: "ClusterState", isPure: true),
        Layer(name: "Wire", isPure: true, others: ["Crypto", "Glibc"]),
    ]

    /// Headers only, for `LinuxPlatform`; the store needs one call of CLinux.
    static let cModules: Set<String> = ["CGpiod", "CLinux", "CSystemd"]

    /// The one place in a pure target where the system's random source is used: a key is made when a person asks.
    static let mayUseSystemRandomness: Set<String> = ["Sources/Wire/Sealing/ClusterKey.swift"]

    /// What the layer of this name may import; nil if there is no such layer.
    static func allowedImports(of name: String) -> Set<String>? {
        guard let index = table.firstIndex(where: { $0.name == name }) else { return nil }
        let below = Set(table[(index + 1)...].map(\.name))
        return below.subtracting(table[index].butNot).union(table[index].others)
    }

    static func isPure(_ name: String) -> Bool { table.contains { $0.name == name && $0.isPure } }
}
