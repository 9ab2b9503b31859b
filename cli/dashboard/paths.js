// SPDX-License-Identifier: Apache-2.0
// Names the slowest and the most failing paths of a deployment, as `jaco top DEPLOYMENT` does.
import {h, table, wide} from "./dom.js";
import {fetched} from "./model.js";
import {read} from "./run.js";
import {milliseconds} from "./words.js";

const REFRESH_MS = 15000;

const ranking = (title, rows) =>
	rows?.length > 0 &&
	table(title,
	      [ title, wide("Route"), wide("Requests"), "Failed", "Average", wide("Longest") ],
	      rows.map((row) => ({
			       key : row.path + " " + row.route,
			       cells : [
				       row.path, wide(row.route), wide(String(row.requests)),
				       String(row.failures), milliseconds(row.average_us / 1000),
				       wide(milliseconds(row.longest_us / 1000))
			       ]
		       })));

// A deployment without requests gets no section.
export function paths(name)
{
	const {value, error} = fetched("paths " + name, "",
				       (signal) => read([ "top", name ], {signal}), REFRESH_MS);
	const missing = Object.keys(value?.problems || {}).sort();
	return value?.slowest?.length > 0 &&
	       h("section", {key : "paths", "aria-labelledby" : "paths"},
		 h("h2", {id : "paths"}, "Paths"),
		 h("p", {key : "span", class : "muted"},
		   error ? "These numbers are out of date: " + error
			 : "The last 5 to 10 minutes" +
				   (missing.length
					    ? ", without the requests to " + missing.join(", ")
					    : "") +
				   "."),
		 ranking("Slowest paths", value.slowest), ranking("Failing paths", value.failing));
}
