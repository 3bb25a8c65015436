import ControlAPI
import Settings
import Testing

@testable import BrambleDaemon

@Test("values that are copied throughout the daemon keep their large fields boxed")
func valueSizes() {
    #expect(MemoryLayout<ControlReply>.size <= 512)
    #expect(MemoryLayout<StatusReport>.size <= 512)
    #expect(MemoryLayout<Configuration>.size <= 256)
    #expect(MemoryLayout<DaemonState.Snapshot>.size <= 1024)
}
