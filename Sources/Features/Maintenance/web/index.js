// What maintenance adds to the dashboard.
import { register } from "../../extensions.js";
import { logViewer } from "./viewer.js";

register({ order: 140, logViewer });
