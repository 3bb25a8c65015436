internal import ControlAPI
internal import FeatureKit
internal import HomeRecords
internal import LinuxPlatform
internal import Membership
internal import Settings
internal import Wire

/// Asks a node what it can do with images.
struct GetContainerSupport: ControlOperation {
    struct Output: Codable, Hashable, Sendable {
        var processor: String
        var freeBytes: UInt64?
        var availableMemory: UInt64?
        /// Why it can't start an app's container, although it can unpack the image.
        var stateProblem: String? = ContainerTools.stateProblem

        /// Describes this node. Blocks.
        init(dataPath: String) {
            (processor, freeBytes) = (Processor.current.rawValue, Directory.freeBytes(in: dataPath))
            availableMemory = SystemMemory.read()?.available
        }
    }

    static let signature = Signature.flat("container-support", output: ["support"])

    var permissions: [Permission] { [.group, .peers] }
}

extension LinkRequestKind {
    /// Name the processors of this home's nodes.
    static let processors = Self(rawValue: 7)
}

/// What the nodes of this home say about images.
struct NodeSurvey {
    private(set) var nodes: [(id: NodeID, name: String, support: GetContainerSupport.Output)] = []
    /// The nodes whose version knows no images.
    private(set) var olderNodes: [(id: NodeID, name: String)] = []

    /// The store, the unpacked files and the squashfs together need this many times the compressed size.
    private static let spaceFactor: UInt64 = 5
    /// What umoci and mksquashfs need.
    private static let minMemory: UInt64 = 96 << 20

    init(_ peers: any PeerAccess) async {
        let responses = await peers.broadcast(GetContainerSupport(), timeout: PeerLimits.defaultTimeout) {
            $0.state.isPresent
        }
        for response in responses {
            let name = TerminalText.escape(response.member.info.name)
            if let support = response.reply.flatMap(GetContainerSupport.output(of:)) {
                nodes.append((response.member.id, name, support))
            }
            if case .failure(.olderVersion) = response.result { olderNodes.append((response.member.id, name)) }
        }
    }

    var processors: Set<Processor> { Set(nodes.compactMap { Processor(rawValue: $0.support.processor) }) }

    /// Returns the node that downloads images in place of a worker that is too old; nil if the worker can.
    func substitute(for worker: NodeID?) -> NodeID? {
        olderNodes.contains { $0.id == worker } ? nodes.map(\.id).min() : nil
    }

    /// Returns the processors in the other homes that can be reached.
    static func processorsOfOtherHomes(_ context: any FeatureContext) async -> Set<Processor> {
        var processors = Set<Processor>()
        for home in context.homes.linked?.others ?? [] {
            let names = String(
                decoding: (try? await context.links.request(.processors, [], to: home.id)) ?? [], as: UTF8.self)
            processors.formUnion(Processor.allCases.filter { names.contains($0.rawValue) })
        }
        return processors
    }

    /// Throws if no node can start an app's container.
    func requireStateFolder() throws(ImageFailure) {
        guard nodes.allSatisfy({ $0.support.stateProblem != nil }), let problem = ContainerTools.stateProblem else {
            return
        }
        throw ImageFailure(problem, isTransient: true)
    }

    /// Throws if a node can't unpack an image whose compressed layers have this size.
    func requireRoom(for size: UInt64, of image: String) throws(ImageFailure) {
        let needed = size * Self.spaceFactor + (128 << 20)
        for (_, name, support) in nodes {
            if let free = support.freeBytes, free < needed {
                throw ImageFailure(
                    "The image \(image) needs \(HumanFormat.size(needed)) while it is unpacked, but \(name) has only "
                        + "\(HumanFormat.size(free)) free. Free some space there, or use a smaller image.",
                    isTransient: true)
            }
            if let memory = support.availableMemory, memory < Self.minMemory {
                throw ImageFailure(
                    "\(name) has only \(HumanFormat.size(memory)) of free memory, and unpacking an image needs "
                        + "\(HumanFormat.size(Self.minMemory)). Stop another app, or lower its memory.",
                    isTransient: true)
            }
        }
    }
}
