internal import Backups
internal import LinuxPlatform

/// Decrypts, parses and verifies a backup as its bytes arrive. Memory doesn't depend on the file's size.
///
/// Calls block while `age` computes, so make them in `BlockingThread.run`. After an error, discard the decoder.
final class BackupDecoder {
    private let age: AgeProcess
    private var envelope = AgeEnvelope()
    private var reader = BackupReader()

    init(key: RecoveryKey) throws(BackupError) {
        do { age = try AgeProcess(.decrypt, identity: key.secret) } catch { throw BackupError(error) }
    }

    /// Takes the next encrypted bytes, and returns the parts that have been decrypted meanwhile.
    func read(_ bytes: ArraySlice<UInt8>) throws(BackupError) -> [BackupReader.Event] {
        try envelope.check(bytes)
        let plain: [UInt8]
        do { plain = try age.process(bytes) } catch { throw explain(error, isAtEnd: false) }
        return try reader.read(plain[...])
    }

    /// Ends the input, and returns the last parts. Throws unless the backup is complete and intact.
    func finish() throws(BackupError) -> (events: [BackupReader.Event], summary: BackupSummary) {
        let plain: [UInt8]
        do { plain = try age.finish() } catch { throw explain(error, isAtEnd: true) }
        let events = try reader.read(plain[...])
        return (events, try reader.finish())
    }

    private func explain(_ failure: AgeProcess.Failure, isAtEnd: Bool) -> BackupError {
        guard case .rejected(let message) = failure else { return BackupError(failure) }
        return envelope.failure(message: message, plainBytes: age.outputBytes, isAtEnd: isAtEnd)
    }
}

extension BackupError {
    /// Wraps a failure of `age` that doesn't depend on a file.
    init(_ failure: AgeProcess.Failure) {
        switch failure {
        case .unavailable(let message): self = .failed(message)
        case .rejected: self = .failed("The program age has failed. Backups need its version 1.0 or later.")
        }
    }
}
