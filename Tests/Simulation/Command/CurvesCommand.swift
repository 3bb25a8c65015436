import ArgumentParser
import Foundation
import Simulator
import Wire

/// `simulate curves`: benchmarks the membership protocol by cluster size and on impaired networks.
struct CurvesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "curves", abstract: "Membership by the size of the cluster, and in bad weather, as JSON.",
        discussion: """
            EXAMPLES
              simulate curves --output membership.json
              simulate curves --nodes 2,3,5 --seeds 5
            """)

    @Option(help: "The sizes, with commas between them.")
    var nodes = "2,3,5,10,20,50,100,200,500,1000"
    @Option(help: "How many seeds each figure of a small cluster comes from.")
    var seeds = 20
    @Option(help: "Seconds of bad weather for each seed.")
    var weather = 300
    @Option(help: "The file to write; the standard output if none is named.")
    var output: String?

    func validate() throws {
        guard let sizes, !sizes.isEmpty, sizes.allSatisfy({ (2...1000).contains($0) }) else {
            throw ValidationError("--nodes is a list of numbers from 2 to 1000, such as 2,3,5")
        }
        guard (1...10_000).contains(seeds), (1...86_400).contains(weather) else {
            throw ValidationError("--seeds is 1 to 10000, --weather 1 to 86400")
        }
    }

    /// Impairments take too long to simulate in larger clusters.
    private static let maxNodesWithImpairment = 100
    /// Larger clusters get proportionally fewer seeds, so that the node-hours stay about equal.
    private static let maxNodesWithAllSeeds = 10

    private var sizes: [Int]? {
        let numbers = nodes.split(separator: ",").map { Int($0) }
        return numbers.contains(nil) ? nil : numbers.compactMap { $0 }
    }

    func run() async throws {
        let small = (sizes ?? []).filter { $0 <= 10 }
        let curves = ClusterCurves(seeds: seeds)
        let length = Duration.seconds(weather)
        var report = CurvesReport(seeds: seeds)
        // Start the largest first, so that no core is idle at the end.
        let points = await inParallel((sizes ?? []).sorted(by: >)) { size in
            let point = curves.measurePoint(nodes: size)
            Self.printProgress("\(size) nodes measured")
            return point
        }
        report.curves = points.sorted { $0.nodes < $1.nodes }.map(CurvesReport.Point.init)
        let cases = small.flatMap { size in (1..<size).map { (size, $0) } }
        report.correlated = await inParallel(cases) { size, crashes in
            CurvesReport.Correlated(
                nodes: size, crashes: crashes, deaths: curves.measureCorrelatedCrashes(nodes: size, crashes: crashes))
        }
        report.correlated.sort { ($0.nodes, $0.crashes) < ($1.nodes, $1.crashes) }
        let combinations = (sizes ?? []).filter { $0 <= Self.maxNodesWithImpairment }.flatMap { size in
            FalseDeaths.Impairment.allCases.flatMap { impairment in
                FalseDeaths.Variant.allCases.map { (size, impairment, $0) }
            }
        }
        let counts = await inParallel(combinations) { size, impairment, variant in
            let seeds = max(1, min(seeds, seeds * Self.maxNodesWithAllSeeds / size))
            let count = FalseDeaths(seeds: seeds, length: length).measure(variant, impairment, nodes: size)
            Self.printProgress("\(variant.rawValue), \(size) nodes, \(impairment.rawValue): measured")
            return count
        }
        let order = FalseDeaths.Impairment.allCases
        report.falseDeaths = counts.sorted {
            (order.firstIndex(of: $0.impairment) ?? 0, $0.nodes, $0.variant.rawValue)
                < (order.firstIndex(of: $1.impairment) ?? 0, $1.nodes, $1.variant.rawValue)
        }.map(CurvesReport.FalseDeath.init)
        try write(report)
    }

    private func write(_ report: CurvesReport) throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys]
        let data = try encoder.encode(report)
        guard let output else { return print(String(decoding: data, as: UTF8.self)) }
        let file = URL(fileURLWithPath: output)
        try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
        try data.write(to: file)
    }

    private static func printProgress(_ text: String) { FileHandle.standardError.write(Data((text + "\n").utf8)) }
}

/// Maps the inputs with one task per core, and returns the outputs in completion order.
private func inParallel<Input: Sendable, Output: Sendable>(
    _ inputs: [Input], _ work: @escaping @Sendable (Input) -> Output
) async -> [Output] {
    await withTaskGroup(of: Output.self) { group in
        var remaining = inputs.makeIterator()
        for _ in 0..<ProcessInfo.processInfo.activeProcessorCount {
            guard let input = remaining.next() else { break }
            group.addTask { work(input) }
        }
        var done: [Output] = []
        while let output = await group.next() {
            done.append(output)
            if let input = remaining.next() { group.addTask { work(input) } }
        }
        return done
    }
}
