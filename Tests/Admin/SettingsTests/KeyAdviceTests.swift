import LinuxPlatform
import NodeCore
import Testing
import Wire

@testable import Settings
@testable import TestSupport

struct KeyAdviceTests {
    @Test("the key lines of a new key are a configuration, and its fingerprint gives nothing away")
    func newKey() throws {
        let key = KeyCommandSupport.NewKey()
        let configuration = Configuration.parse(key.tomlSnippet, file: "f", hostName: "pi").configuration
        #expect(try KeyCommandSupport.fingerprints(of: #require(configuration)) == [key.fingerprint])
        #expect(try KeyCommandSupport.fingerprint(ofKey: key.text) == key.fingerprint)
    }

    @Test("the key for another card is the newest that the node has, in its file or since a rotation")
    func currentKey() throws {
        let directory = try TemporaryFolder()
        var random = SeededGenerator(seed: 1)
        let (old, new) = (ClusterKey(using: &random), ClusterKey(using: &random))
        var configuration = Configuration(nodeName: "pi")
        configuration.node.dataDirectory = directory.path
        #expect(try KeyCommandSupport.CurrentKey(of: configuration) == nil)
        configuration.cluster.sealingKeys = SealingKeys(old)
        var key = try #require(try KeyCommandSupport.CurrentKey(of: configuration))
        #expect(key.text == old.text && key.isInFile)
        let ring = try #require(KeyRing([.init(new, generation: 1), .init(old, generation: 0)], dropGeneration: 0))
        try NodeFiles(directory: directory.path).save(ring)
        key = try #require(try KeyCommandSupport.CurrentKey(of: configuration))
        #expect(key.text == new.text && !key.isInFile && key.tomlSnippet == "[cluster]\nkey = \"\(new.text)\"\n")
        #expect(try KeyCommandSupport.fingerprints(of: configuration) == [new.fingerprint, old.fingerprint])
    }
}
