internal import Archives
internal import ControlAPI
internal import FeatureKit
internal import Glibc
internal import LinuxPlatform
internal import Releases
internal import Settings
internal import Synchronization
internal import WebServer

/// Imports the archive of one build on its own thread, and keeps the files pinned until they are published or dropped.
final class SourceImport: Sendable {
    /// Why an archive wasn't imported.
    struct Failure: Error {
        let message: String
        /// Whether the reason is this node's store. Any other failure may come from a provider that has stopped.
        var isLocal = false
    }

    private let source: SourceSettings
    private let context: any FeatureContext
    private let isCancelled = Atomic(false)
    private let readFailure = LockedOptional<Failure>()
    private let imported = LockedOptional<ReleaseID>()
    private let options = LockedOptional<PublishOptions>()
    private let thread = LockedOptional<NamedThread<PublishReport?>>()

    init(_ source: SourceSettings, context: any FeatureContext) { (self.source, self.context) = (source, context) }

    /// Why `read` has failed; nil if it hasn't.
    var failure: Failure? { readFailure.value }
    /// The ID of what was read; nil until it is complete.
    var release: ReleaseID? { imported.value }

    /// Imports the archive, and returns when the descriptor is no longer used. Call it once.
    func read(_ descriptor: Int32) async {
        await withTaskCancellationHandler {
            await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
                do throws(SystemError) {
                    thread.value = try NamedThread(name: "bramble-source") {
                        self.run(descriptor) { continuation.resume() }
                    }
                } catch {
                    readFailure.value = Failure(message: "This node is busy: \(error).", isLocal: true)
                    continuation.resume()
                }
            }
        } onCancel: {
            cancel()
        }
    }

    /// Publishes what was read, and waits until it is live. Returns nil if nothing was read, or if it was cancelled.
    func publish(_ options: PublishOptions) async -> PublishReport? {
        self.options.value = options
        return await withTaskCancellationHandler {
            await thread.value?.value()
        } onCancel: {
            cancel()
        }
    }

    /// Ends the thread. What hasn't been published is dropped.
    func cancel() { isCancelled.store(true, ordering: .relaxed) }

    private func run(_ descriptor: Int32, didRead: () -> Void) -> PublishReport? {
        let shouldContinue: @Sendable () -> Bool = { !self.isCancelled.load(ordering: .relaxed) }
        var assembler = SiteAssembler(
            of: "the source", into: context.sites.store, allowsLosingPages: true, while: shouldContinue)
        let site: ImportedSite
        do throws(Failure) {
            site = try assemble(descriptor, into: &assembler, while: shouldContinue)
        } catch {
            readFailure.value = error
            didRead()
            return nil
        }
        imported.value = site.manifest.id
        didRead()
        while shouldContinue(), options.value == nil { usleep(50_000) }
        guard shouldContinue(), let options = options.value else {
            assembler.abandon(after: nil)
            return nil
        }
        let outcome = context.publisher.publish(site, options, while: shouldContinue)
        assembler.close()
        return PublishReport(outcome, of: site)
    }

    private func assemble(
        _ descriptor: Int32, into assembler: inout SiteAssembler, while shouldContinue: @escaping @Sendable () -> Bool
    ) throws(Failure) -> ImportedSite {
        if source.app.isEmpty {
            do throws(ArchiveError) {
                try ArchiveImporter.read(descriptor, into: &assembler, while: shouldContinue)
            } catch {
                if case .importFailed(let reason) = error { throw Self.abandon(&assembler, after: reason) }
                assembler.abandon(after: nil)
                throw Failure(message: PublishErrorMessage.text(error))
            }
        } else {
            do throws(ProgramImportFailure) {
                let app = context.node.view.configuration.apps.first { $0.name == source.app }
                try context.publisher.importProgram(
                    from: descriptor, hasImage: app?.container.isEnabled == true, into: &assembler)
            } catch {
                switch error {
                case .importFailed(let reason): throw Self.abandon(&assembler, after: reason)
                case .rejected(let response):
                    assembler.abandon(after: nil)
                    let text = String(decoding: response.body.dropLast(), as: UTF8.self)
                    throw Failure(message: text.replacing("he upload", with: "he source's folder"))
                }
            }
        }
        let translator = context.publisher.translator(for: source.host)
        do throws(ImportError) { return try assembler.finish(translating: translator) } catch {
            throw Self.abandon(&assembler, after: error)
        }
    }

    private static func abandon(_ assembler: inout SiteAssembler, after error: ImportError) -> Failure {
        assembler.abandon(after: error)
        return Failure(message: PublishErrorMessage.text(error), isLocal: true)
    }
}
