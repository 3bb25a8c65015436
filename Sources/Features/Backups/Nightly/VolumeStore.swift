internal import Backups
internal import LinuxPlatform

/// The backups on this node's USB stick, or in its folder.
struct VolumeStore: NightlyStore {
    let volume: BackupVolume

    func list() throws -> (sizes: [String: UInt64], partial: [String]) { classify(try volume.list().sizes) }

    func write(_ name: String, with creator: BackupCreator) async throws -> CreatedBackup {
        let stream = try volume.create(name)
        return try await withTaskCancellationHandler {
            do {
                let created = try await creator.create { try stream.write($0) }
                try stream.finish()
                return created
            } catch {
                // The partial file can only be deleted once the helper has closed it.
                try? stream.finish()
                throw error
            }
        } onCancel: {
            stream.cancel()
        }
    }

    func read(_ name: String, isPartial: Bool, to sink: BackupCreator.Sink) async throws {
        let stream = try volume.read(isPartial ? name + NightlyName.partialSuffix : name)
        try await withTaskCancellationHandler {
            while let bytes = try stream.read() { try await sink(bytes[...]) }
        } onCancel: {
            stream.cancel()
        }
    }

    func commit(_ name: String) throws { try volume.commit(name) }

    func delete(_ name: String, isPartial: Bool) throws {
        try volume.delete(isPartial ? name + NightlyName.partialSuffix : name)
    }
}
