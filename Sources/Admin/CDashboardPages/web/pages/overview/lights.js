// A drawing of a Pi whose three LEDs blink in the patterns that the node reports.
import { svg } from "../../ui/index.js";

/**
 * Each pattern is a list of alternating on and off times in ms, which repeats.
 * @typedef {{signal: string, meaning: string, green: number[], yellow: number[], red: number[], dark?: boolean}} Lights
 */

const colours = /** @type {const} */ (["green", "yellow", "red"]);
const off = [0, 1000];
const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");
reducedMotion.addEventListener("change", () => blink(document.body));

/** @param {number[]} pattern */
const stateOf = (pattern) => (pattern[0] === 0 ? "off" : pattern[1] ? "blinking" : "on");

/** @param {Lights | undefined} lights undefined for a node that is gone, or that doesn't report them */
export function board(lights) {
  const patterns = colours.map((colour) => (lights && !lights.dark ? lights[colour] : off));
  const states = colours.map((colour, index) => `${colour} ${stateOf(patterns[index])}`).join(", ");
  const label = lights ? `Lights${lights.dark ? " in quiet hours" : ""}: ${states}` : "No lights";
  const leds = colours.map((colour, index) => {
    const [pattern, place] = [patterns[index], { cx: 13 + 15 * index, cy: 37, r: 5 }];
    // The key makes a new signal start new animations, as it restarts the real patterns.
    const lit = { ...place, class: ["led", colour], key: `${colour} ${patterns.join(" ")}`, "data-pattern": pattern.join() };
    return [svg("circle", { ...place, class: "socket" }), stateOf(pattern) !== "off" && svg("circle", lit)];
  });
  return svg(
    "svg",
    { class: "board", viewBox: "0 0 72 48", role: "img", "aria-label": label },
    svg("title", null, label),
    svg("rect", { class: "pcb", width: 69, height: 48, rx: 6 }),
    svg("path", { class: "pins", d: "M8 5h42M8 9h42" }),
    svg("path", { class: "chips", d: "M15 15h12v12H15zM31 17h7v9h-7z" }),
    svg("path", { class: "ports", d: "M56 5h15v10H56zM58 20h13v8H58zM58 33h13v8H58z" }),
    leds,
  );
}

/**
 * Starts the LEDs below `root` that don't blink yet. With reduced motion, they are lit steadily.
 * @param {Element} root
 */
export function blink(root) {
  for (const led of root.querySelectorAll(".led")) {
    const pattern = (led.getAttribute("data-pattern") ?? "").split(",").map(Number);
    const running = led.getAnimations();
    if (reducedMotion.matches) for (const animation of running) animation.cancel();
    if (reducedMotion.matches || running.length > 0 || stateOf(pattern) !== "blinking") continue;
    const duration = pattern.reduce((sum, step) => sum + step);
    let elapsed = 0;
    const frames = pattern.map((step, index) => {
      elapsed += step;
      return { offset: (elapsed - step) / duration, opacity: index % 2 ? 0 : 1, easing: "step-end" };
    });
    led.animate(frames, { duration, iterations: Infinity });
  }
}
