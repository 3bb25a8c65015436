import Testing

@testable import BrambleDaemon

@Suite("What people are told of a node that is to blink")
struct IdentifyMessagesTests {
    @Test("how long it blinks, and that it has stopped")
    func blinks() {
        #expect(IdentifyMessages.done("n1", 30, hasLights: true) == "n1 blinks fast for 30 seconds")
        #expect(IdentifyMessages.done("n1", 1, hasLights: true) == "n1 blinks fast for 1 second")
        #expect(IdentifyMessages.done("n1", 0, hasLights: true) == "n1 has stopped blinking")
    }

    @Test("lights that are off in the settings are told apart from those that don't work")
    func dark() {
        let off = "n1 can't blink: its lights are switched off ([lights] output)"
        #expect(
            IdentifyMessages.done("n1", 30, hasLights: false)
                == "n1 can't blink: its lights are switched off ([lights] output) or don't work")
        #expect(IdentifyMessages.done("n1", 30, hasLights: false, isOff: true) == off)
        #expect(
            IdentifyMessages.done("n1", 30, hasLights: false, isOff: false)
                == "n1 can't blink: it has no lights that work")
    }
}
