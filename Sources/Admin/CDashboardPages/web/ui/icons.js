// Line icons on a 24 by 24 grid.
import { svg } from "./dom.js";

const circle = "M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18z";
const paths = {
  overview: "M3 12h4l3-8 4 16 3-8h4",
  globe: `${circle}M3 12h18M12 3c-5 5-5 13 0 18 5-5 5-13 0-18`,
  box: "M12 3l8 4.5v9L12 21l-8-4.5v-9zM4 7.5l8 4.5 8-4.5M12 12v9",
  chip: "M7 6h10l1 1v10l-1 1H7l-1-1V7zM10 10h4v4h-4zM9 3v3M15 3v3M9 18v3M15 18v3M3 9h3M3 15h3M18 9h3M18 15h3",
  settings: "M4 7h9M19 7h1M4 17h1M11 17h9M16 4a3 3 0 1 0 0 6 3 3 0 0 0 0-6zM8 14a3 3 0 1 0 0 6 3 3 0 0 0 0-6z",
  list: "M9 6h11M9 12h11M9 18h11M4 6h1M4 12h1M4 18h1",
  check: "M5 12.5l4.5 4.5L19 7.5",
  good: `${circle}M8 12.5l3 3 5-6`,
  warning: "M12 4l9.5 16h-19zM12 10v4M12 17v.1",
  error: `${circle}M12 7.5V13M12 16.5v.1`,
  info: `${circle}M12 11v5.5M12 7.5v.1`,
  close: "M6 6l12 12M18 6L6 18",
  plus: "M12 5v14M5 12h14",
  upload: "M12 16V4M7 9l5-5 5 5M4 16v4h16v-4",
  download: "M12 4v12M7 11l5 5 5-5M4 16v4h16v-4",
  folder: "M3 5h6l2 3h10v11H3z",
  file: "M6 3h8l5 5v13H6zM14 3v5h5",
  external: "M14 4h6v6M20 4l-9 9M18 14v6H4V6h6",
  copy: "M9 9h11v11H9zM5 15H4V4h11v1",
  trash: "M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13",
  edit: "M4 20l1-5L16 4l4 4L9 19zM13 7l4 4",
  undo: "M8 4L4 8l4 4M4 8h10a6 6 0 0 1 0 12H8",
  refresh: "M20 4v5h-5M20 9a8.5 8.5 0 1 0 .3 5",
  power: "M12 3v9M7 6a8 8 0 1 0 10 0",
  pause: "M9 5v14M15 5v14",
  play: "M7 4l13 8-13 8z",
  bulb: "M9 17v-2a6.3 6.3 0 1 1 6 0v2zM10 21h4",
  eye: "M2 12c5-9 15-9 20 0-5 9-15 9-20 0zM12 9.5a2.5 2.5 0 1 0 0 5 2.5 2.5 0 0 0 0-5z",
  lock: "M5 11h14v10H5zM8 11V7a4 4 0 0 1 8 0v4",
  key: "M8 11a4.5 4.5 0 1 0 0 9 4.5 4.5 0 0 0 0-9zM11.5 12.5L20 4M16 8l3 3",
  shield: "M12 3l8 3v6c0 4-3 8-8 9-5-1-8-5-8-9V6zM9 12l2 2 4-4",
  bell: "M4 17l2-3v-4a6 6 0 0 1 12 0v4l2 3zM10 21h4",
  home: "M4 11l8-7 8 7v9h-5v-6H9v6H4z",
  tunnel: "M3 20v-7a9 9 0 0 1 18 0v7zM8 20v-6a4 4 0 0 1 8 0v6",
  link: "M9 15l6-6M11 6l1-1a5 5 0 0 1 7 7l-1 1M13 18l-1 1a5 5 0 0 1-7-7l1-1",
  clock: `${circle}M12 7v5l3 2`,
  search: "M10.5 4a6.5 6.5 0 1 0 0 13 6.5 6.5 0 0 0 0-13zM15.5 15.5L20 20",
  thermometer: "M10 14V5a2 2 0 0 1 4 0v9a4 4 0 1 1-4 0z",
  bolt: "M13 3L5 14h6l-1 7 9-11h-7z",
  card: "M9 3h10v18H5V7zM11 7v2M15 7v2",
  crown: "M3 7l5 4 4-6 4 6 5-4-2 12H5z",
  swap: "M4 8h16l-4-4M20 16H4l4 4",
  chart: "M4 20V10M10 20V4M16 20v-7M21 20H3",
  terminal: "M5 7l5 5-5 5M13 17h6",
  book: "M12 6C9 4 6 4 3 5v14c3-1 6-1 9 1 3-2 6-2 9-1V5c-3-1-6-1-9 1v14",
  branch: "M7 8v8M7 3a2.5 2.5 0 1 0 0 5 2.5 2.5 0 0 0 0-5zM7 16a2.5 2.5 0 1 0 0 5 2.5 2.5 0 0 0 0-5zM17 5a2.5 2.5 0 1 0 0 5 2.5 2.5 0 0 0 0-5zM17 10c0 4-10 1-10 6",
  bucket: "M7 19a4.5 4.5 0 0 1-.7-8.9 6 6 0 0 1 11.6.9A4 4 0 0 1 17.5 19z",
  archive: "M3 4h18v5H3zM5 9v11h14V9M10 13h4",
  sun: "M12 8a4 4 0 1 0 0 8 4 4 0 0 0 0-8zM12 2v2M12 20v2M2 12h2M20 12h2M5 5l1 1M18 18l1 1M5 19l1-1M18 6l1-1",
  moon: "M20 14A8.5 8.5 0 1 1 10 4a7 7 0 0 0 10 10z",
  leave: "M10 4H4v16h6M9 12h12M17 8l4 4-4 4",
  right: "M9 6l6 6-6 6",
  left: "M15 6l-6 6 6 6",
  down: "M6 9l6 6 6-6",
};

/** @typedef {keyof typeof paths} IconName */

/**
 * Creates a decorative icon in the colour and size of the text.
 * @param {IconName} name
 */
export const icon = (name) =>
  svg("svg", { class: "icon", viewBox: "0 0 24 24", "aria-hidden": true }, svg("path", { d: paths[name] }));
