// SPDX-License-Identifier: Apache-2.0
// Shows the logs of one or all replicas of a deployment, in chronological order.
import { h, printable, show } from "./dom.js";
import { run } from "./run.js";
import { restyle, styled } from "./style.js";

const LINES_MAX = 5000;
const PARTS_MAX = 200; // colour changes that are shown in one line
const STYLE = /\x1b\[(?:([\d;:]{0,64})m|K)/g;

// The text of a line in its colours, which end with it.  <bdi> keeps right-to-left text away from
// the time and the name.
function coloured(text) {
	const element = document.createElement("bdi");
	let look = {};
	let at = 0;
	for (const found of text.matchAll(STYLE)) {
		if (element.childElementCount >= PARTS_MAX)
			break;
		element.append(styled(printable(text.slice(at, found.index)), look));
		at = found.index + found[0].length;
		if (found[1] !== undefined)
			look = restyle(look, found[1].split(/[;:]/).map(Number));
	}
	element.append(styled(printable(text.slice(at).replace(STYLE, "")), look));
	return element;
}

export function logs(parent, name, replica) {
	let stop;
	let search = "";
	let follows = true;
	let rest = "";
	let list;

	const matches = (line) => line.textContent.toLowerCase().includes(search);
	const scroll = () => {
		if (follows)
			list.scrollTop = list.scrollHeight;
	};
	const clock = (time) => (time.toDateString() === new Date().toDateString()
					 ? ""
					 : time.toLocaleDateString() + " ") +
				time.toLocaleTimeString([], {hourCycle : "h23"});
	const add = (one) => {
		const line = document.createElement("div");
		const time = one.time ? new Date(one.time) : null;
		show(line,
		     time && h("time", {datetime : one.time, title : time.toLocaleString()},
			       clock(time)),
		     " ",
		     h("b", null,
		       one.replica.startsWith(name + "-") ? one.replica.slice(name.length + 1)
							  : one.replica),
		     " ");
		line.append(coloured(one.text.replace(/[\r\n]/g, " ")));
		line.hidden = !matches(line);
		return line;
	};
	const take = (text) => {
		// the page of another deployment may be open by now
		if (!list.isConnected)
			return stop.abort();
		const lines = (rest + text).split("\n");
		rest = lines.pop();
		list.append(...lines.filter(Boolean).map((line) => add(JSON.parse(line))));
		while (list.childElementCount > LINES_MAX)
			list.firstChild.remove();
		return scroll();
	};

	show(parent,
	     h("p", {class : "filter"},
	       h("label",
		 { for: "search"
		 },
		 "Search"),
	       h("input", {
		       id : "search",
		       type : "search",
		       oninput : (event) => {
			       search = event.target.value.toLowerCase();
			       for (const line of list.children)
				       line.hidden = !matches(line);
			       scroll();
		       }
	       }),
	       h("label", null, h("input", {
			 type : "checkbox",
			 checked : true,
			 onchange : (event) => {
				 follows = event.target.checked;
				 scroll();
			 }
		 }),
		 " Follow"),
	       replica && h("a", {href : "#/" + name + "/logs"}, "All replicas")),
	     h("div", {
		     class : "log",
		     role : "log",
		     "aria-live" : "off",
		     "aria-label" : "Logs of " + (replica || name),
		     tabindex : "0",
		     own : (element) => { list = element; }
	     }),
	     h("p", {id : "log-end", class : "muted", role : "status"}));
	const follow = () => {
		const {signal} = stop = new AbortController();
		const end = (text) => {
			if (!signal.aborted)
				parent.querySelector("#log-end").textContent = text;
		};
		rest = "";
		list.replaceChildren();
		run([ "logs", replica || name, "-f", "-n", "500", "-t", "-o", "json" ],
		    {signal, onText : take})
			.then(({error}) => end(error.trim() || "The log has ended."),
			      () => end("The connection was lost. Open this page again."));
	};
	// browsers allow only six connections per host, across all tabs
	const turn = () => {
		if (document.hidden)
			stop.abort();
		else
			follow();
	};
	document.addEventListener("visibilitychange", turn);
	addEventListener("hashchange", () => {
		document.removeEventListener("visibilitychange", turn);
		stop.abort();
	}, {once : true});
	follow();
}
