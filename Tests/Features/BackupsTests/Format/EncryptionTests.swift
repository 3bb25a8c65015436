import ClusterState
import LinuxPlatform
import Testing
import Wire

@testable import Backups

/// Decrypts a file as the daemon does.
func decrypt(_ file: [UInt8], with key: RecoveryKey) throws -> [UInt8] {
    let age = try AgeProcess(.decrypt, identity: key.secret)
    var (envelope, plain, isAtEnd) = (AgeEnvelope(), [UInt8](), false)
    do {
        for start in stride(from: 0, to: file.count, by: 10_000) {
            try envelope.check(file[start...].prefix(10_000))
            plain += try age.process(file[start...].prefix(10_000))
        }
        isAtEnd = true
        return try plain + age.finish()
    } catch AgeProcess.Failure.rejected(let message) {
        throw envelope.failure(message: message, plainBytes: age.outputBytes, isAtEnd: isAtEnd)
    }
}

@Suite("The recovery key, and the program age")
struct EncryptionTests {
    private let plain = [UInt8](repeating: 42, count: 1_000_000)

    private func key(_ seed: UInt64) -> RecoveryKey {
        var random = SeededGenerator(seed: seed)
        return RecoveryKey(using: &random)
    }

    private func encrypt(with key: RecoveryKey) throws -> [UInt8] {
        let age = try AgeProcess(.encrypt, identity: key.secret)
        return try age.process(plain[...]) + age.finish()
    }

    @Test("age takes a new key, and gives back what it has encrypted", arguments: 1...4 as ClosedRange<UInt64>)
    func roundTrip(seed: UInt64) throws {
        let isEqual = try decrypt(encrypt(with: key(seed)), with: key(seed)) == plain
        #expect(isEqual)
    }

    @Test("a wrong key, a file that is cut off, a damaged one and another file each have their own error")
    func failures() throws {
        let file = try encrypt(with: key(1))
        func failure(_ bytes: some Sequence<UInt8>, seed: UInt64 = 1) -> BackupError.Kind? {
            do { _ = try decrypt(Array(bytes), with: key(seed)) } catch { return (error as? BackupError)?.kind }
            return nil
        }
        #expect(failure(file, seed: 2) == .wrongKey)
        // The header has 168 bytes, and is followed by a nonce and chunks of 65,552.
        for count in [10, 100, 168, 184, 500, 184 + 65_552, 500_000, file.count - 1] {
            #expect(failure(file.prefix(count)) == .truncated, "\(count)")
        }
        for offset in [300, 500_000, 900_000] {
            var damaged = file
            damaged[offset] ^= 1
            #expect(failure(damaged) == .damaged, "\(offset)")
        }
        #expect(failure(plain) == .notABackup && failure([]) == .notABackup)
        #expect(failure(file.prefix(22) + plain) == .damaged)
    }

    @Test("a key is found in a file or in lower case, a typo is noticed, and printing it shows no secret")
    func parsing() {
        let key = key(1)
        #expect(key.secret.count == 74 && !"\(key) \([key])".contains("AGE"))
        for text in [key.fileText, " \(key.secret.lowercased())\r\n", "\u{FEFF}" + key.secret] {
            #expect(RecoveryKey(parsing: text) == key)
        }
        for index in key.secret.indices {
            var typo = key.secret
            typo.replaceSubrange(index...index, with: typo[index] == "Q" ? "P" : "Q")
            #expect(RecoveryKey(parsing: typo) == nil)
        }
        #expect(RecoveryKey(parsing: String(key.secret.dropLast())) == nil && RecoveryKey(parsing: "") == nil)
    }

    @Test("the confirmation only counts for the key that it names")
    func confirmation() {
        var values = SettingValues().applying([StoredRecoveryKey.edit(storing: key(1))])
        #expect(StoredRecoveryKey(values).key == key(1) && !StoredRecoveryKey(values).isSaved)
        values = values.applying([StoredRecoveryKey.confirmation(of: key(1))])
        #expect(StoredRecoveryKey(values).isSaved)
        #expect(!StoredRecoveryKey(values.applying([StoredRecoveryKey.edit(storing: key(2))])).isSaved)
    }
}
