"use strict";

// ---------------------------------------------------------------- Polling
const POLL_INTERVAL = 1000;   // All durations are in milliseconds.
const FALLBACK_DELAY = 400;   // Delay before a request is also sent to the next agent.
const REQUEST_TIMEOUT = 3000; // Applies to all agents together.

let agents = {};   // Base URL of each agent, by node name.
let source = "";   // Base URL of the agent that responded last, or "" if it served this page.
let latest = null; // The latest /overview response.
let lastResponseAt = 0;
let pageVersion;

/** Requests a path from the agent that served this page, then from each other agent. Returns the first response. */
async function fetchFromAnyAgent(path) {
  const controller = new AbortController();
  const timer = setTimeout(() => controller.abort(), REQUEST_TIMEOUT);
  const others = Object.values(agents).filter(url => url !== location.origin);
  const attempt = async (baseUrl, index) => {
    await new Promise(resolve => setTimeout(resolve, index * FALLBACK_DELAY));
    controller.signal.throwIfAborted();
    const response = await fetch((baseUrl && baseUrl + "/") + path, { signal: controller.signal, cache: "no-store" });
    if (!response.ok) throw new Error(response.status);
    return { baseUrl, content: await response.json() };
  };
  try {
    return await Promise.any(["", ...others].map(attempt));
  } finally {
    clearTimeout(timer);
    controller.abort();
  }
}

async function refresh() {
  const { baseUrl, content } = await fetchFromAnyAgent("overview");
  if (baseUrl === "") {
    pageVersion ??= content.version;
    if (content.version !== pageVersion) location.reload(); // The format of the overview may have changed.
  }
  lastResponseAt = Date.now();
  source = baseUrl;
  agents = content.agents;
  latest = content;
  // Shortly after a takeover, the last status received from the failed leader still has the role "leader".
  for (const node of content.status.nodes) {
    if (node.role === "leader" && node.name !== content.status.leader) {
      Object.assign(node, { role: "unreachable", reachable: false, hot: false });
    }
  }
}

async function poll() {
  try {
    await refresh().then(render, renderDisconnected);
  } finally {
    setTimeout(poll, POLL_INTERVAL);
  }
}

// ---------------------------------------------------------------- Text formatting
const numberFormat = new Intl.NumberFormat("en");
const timeFormat = new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit", second: "2-digit" });
const dateFormat = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "short", hour: "2-digit", minute: "2-digit" });
const formatTime = date => (date.toDateString() === new Date().toDateString() ? timeFormat : dateFormat).format(date);
const formatCount = (count, noun, plural = noun + "s") => numberFormat.format(count) + " " + (count === 1 ? noun : plural);
const formatDuration = millis => millis < 10000 ? (Math.max(100, millis) / 1000).toFixed(1) + " s" : formatRounded(millis);
const joinWithOr = names => names.length < 2 ? names.join("") : names.slice(0, -1).join(", ") + " or " + names.at(-1);

function formatRounded(millis) {
  if (millis < 120000) return Math.round(millis / 1000) + " s";
  if (millis < 7200000) return Math.round(millis / 60000) + " min";
  return millis < 172800000 ? Math.round(millis / 3600000) + " h" : Math.round(millis / 86400000) + " days";
}

function formatBytes(bytes) {
  const units = ["MiB", "GiB", "TiB", "PiB", "EiB"];
  let value = bytes / 2 ** 20, unit = 0;
  for (; value >= 1000; unit++) value /= 1024;
  return value.toFixed(unit && value < 100 ? 1 : 0) + " " + units[unit];
}

/** Capitalizes a message, unless it starts with the name of a host or a program, and adds a full stop. */
function toSentence(text) {
  const first = text.split(" ", 1)[0];
  const startsWithName = first.replace(/'s$|,$/, "") in agents || /^mfs|[\d.:]/.test(first);
  return (startsWithName ? text : text.charAt(0).toUpperCase() + text.slice(1)) + (/[.!?]$/.test(text) ? "" : ".");
}

const ROLE_LABELS = {
  leader: "leader", standby: "not ready", witness: "witness", rebuilding: "not ready",
  preparing: "taking over or stopping", suspended: "suspended: no quorum", down: "mfsmaster is not running",
  maintenance: "maintenance mode", remote: "remote standby", superseded: "superseded by a new cluster",
  unreachable: "unreachable"
};

const TAKEOVER_REASONS = {
  "first-start": () => "first start of the cluster",
  "adoption": () => "adopted an unmanaged mfsmaster",
  "lease-lost": previous => previous + " became unreachable",
  "master-lost": previous => "mfsmaster on " + previous + " exited or hung",
  "cold-start": () => "start after a power failure or crash",
  "planned-stop": () => "start after a planned stop",
  "switchover": () => "requested switchover",
  "rollback": () => "rollback to an earlier version",
  "forced": () => "forced failover with lost changes"
};

function nodeDetail(node, status) {
  if (node.name === status.leader) return status.pause ? "failover paused" : "epoch " + status.epoch;
  if (!node.reachable) {
    return node.lastSeenMillis === undefined
      ? "not seen since this agent started" : "last seen " + formatRounded(node.lastSeenMillis) + " ago";
  }
  if (node.notReadyReason) return node.notReadyReason;
  if (node.degradations?.length) {
    return "degraded: " + node.degradations.map(degradation => degradation.id.replaceAll("-", " ")).join(", ");
  }
  if (node.kind === "witness" || node.lagEntries === undefined) return "";
  // A synchronous standby has received the entries that it has yet to replay.
  if (status.synchronous?.standbys.includes(node.name)) return "has every acknowledged change";
  return node.lagEntries ? formatCount(node.lagEntries, "change") + " behind" : "up to date";
}

/** Returns the node on whose host an mfsmaster that mfsha has not adopted yet serves the clients, if there is one. */
const unmanagedNode = status => status.nodes.find(node => node.notReadyId === "awaiting-adoption");

/** Returns whether a leader is missing although the cluster has had one. */
const hasLostLeader = status => status.leader === undefined && !unmanagedNode(status)
  && (status.epoch > 0 || status.nodes.some(node => node.position?.epoch));

function clusterSummary(status) {
  if (status.leader === undefined && unmanagedNode(status)) {
    return "The unmanaged mfsmaster on " + unmanagedNode(status).name + " serves the clients until it is adopted.";
  }
  if (status.leader === undefined) {
    return toSentence(status.noLeaderReason || "The reason is not known yet")
      + (hasLostLeader(status) ? " Clients are blocked." : "");
  }
  const last = status.lastTakeover;
  const since = last && last.leader === status.leader && last.listeningAt
    ? "It has served since " + formatTime(new Date(last.listeningAt)) + ". " : "";
  if (status.pause) return since + "Failover is paused until " + formatTime(new Date(status.pause.until)) + ".";
  if (!status.redundancy) return since; // The agent is older than this page.
  if (!status.redundancy.canLoseHost) return since + toSentence(status.redundancy.reason);
  const hot = status.nodes.filter(node => node.hot && node.name !== status.leader).map(node => node.name);
  const guarantee = status.synchronous?.standbys.length
    ? ", with every acknowledged change" : "";
  return since + "If it fails, " + joinWithOr(hot) + " takes over automatically" + guarantee + "."
    + unprotectedChunks(status.fileSystem?.chunks);
}

function unprotectedChunks(chunks) {
  return (chunks?.missing ? " " + formatCount(chunks.missing, "chunk is", "chunks are") + " missing." : "")
    + (chunks?.singleCopy ? " " + formatCount(chunks.singleCopy, "chunk has", "chunks have") + " one copy by design." : "");
}

// ---------------------------------------------------------------- DOM helpers
const $ = selector => document.querySelector(selector);

function element(name, properties, ...children) {
  const created = Object.assign(document.createElement(name), properties);
  created.append(...children);
  return created;
}

function svgElement(name, attributes) {
  const created = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) created.setAttribute(key, value);
  return created;
}

/** Sets the text only if it has changed, which preserves the user's selection and a screen reader's position. */
function setText(target, text) {
  if (target.textContent !== text) target.textContent = text;
}

/** Replaces the children of a container with build(data), unless the data is the same as in the previous call. */
function updateChildren(container, data, build) {
  const key = JSON.stringify(data);
  if (container.renderedKey === key) return;
  container.renderedKey = key;
  container.replaceChildren(...build(data));
}

/** Matches a reference to the installed manual, and captures the page and the section. */
const MANUAL_REFERENCE = /\/usr\/share\/doc\/mfsha\/(docs\/[\w/-]+\.md)(?: \(section "([^"]*)"\))?/;

/** Links to the responding agent's copy of a page. The anchors are formed as on GitHub. */
function manualLink(page, section) {
  const anchor = section ? "#" + section.toLowerCase().replaceAll(" ", "-").replace(/[^\w-]/g, "") : "";
  return element("a", { href: (source && source + "/") + page + anchor }, section || page.replace(/.*\/|\.md/g, ""));
}

/** Splits a text into DOM nodes, with code for the commands between backticks, and links for pages of the manual. */
const withCommands = text => text.split("`").flatMap((part, index) => index % 2 ? [element("code", {}, part)]
  : part.split(MANUAL_REFERENCE).flatMap((piece, i, all) => i % 3 === 0 ? [piece] : i % 3 === 1 ? [manualLink(piece, all[i + 1])] : []));

// ---------------------------------------------------------------- Status
function render() {
  const { status } = latest;
  const hasLeader = status.leader !== undefined;
  const risk = hasLeader ? redundancyWarning(status) : "";
  const outage = hasLostLeader(status);
  const headline = hasLeader ? risk || "The site is healthy" : outage ? "No leader" : "No leader yet";
  document.body.classList.remove("stale");
  const critical = status.problems.some(problem => problem.severity === "critical");
  renderHealth(outage || critical ? "alarm" : risk || !hasLeader ? "warning" : "", headline);
  setText($("#headline"), headline + ".");
  $("#leader").hidden = !hasLeader;
  setText($("#leader"), hasLeader ? status.leader + " is the leader." : "");
  updateChildren($("#subline"), [clusterSummary(status), source], ([text]) => withCommands(text));
  setText($("#source"), "reported by " + status.node + " · version " + latest.version);
  renderNotice(source === "" ? "" : "The agent that served this page is not responding. Until it responds again, "
    + "the page shows the status reported by " + status.node + ".");
  renderRecovery(status.recovery);
  renderProblems(latest.problemGroups);
  renderFileSystem(status);
  renderCluster(status);
  renderStorage(status.fileSystem?.storageHosts ?? []);
  renderEvents();
}

/** Names the most serious reason why the cluster is not healthy, or returns "". */
function redundancyWarning(status) {
  const lost = status.nodes.filter(node => !node.reachable);
  if (status.problems.some(problem => problem.impact === "outage")) return "Clients are not served";
  if (status.pause) return "Failover is paused";
  if (lost.length) return (lost.length === 1 ? lost[0].name + " is" : lost.length + " nodes are") + " unreachable";
  if (status.problems.some(problem => problem.id === "no-hot-standby")) return "No hot standby";
  if (status.problems.some(problem => problem.id === "chunkservers-disconnected") && status.fileSystem?.chunkservers?.absent) {
    return formatCount(status.fileSystem.chunkservers.absent, "chunkserver is", "chunkservers are") + " absent";
  }
  if (!status.redundancy?.canLoseHost) return "Cannot lose a host";
  if (status.fileSystem?.chunks?.missing) return "Chunks are missing";
  return status.problems.length ? formatCount(status.problems.length, "problem") : "";
}

/** Sets the colours of the page, and the title and icon of its tab. The level is "", "warning" or "alarm". */
function renderHealth(level, title) {
  document.documentElement.className = level;
  document.title = (level && "⚠ ") + title + " · mfsha";
  const icon = $("link[rel=icon]");
  const href = icon.href.replace(/%23\w{6}/g, "%23" + { "": "14805e", warning: "d97706", alarm: "d1242f" }[level]);
  if (icon.href !== href) icon.href = href;
}

function renderDisconnected() {
  renderHealth("alarm", "No agent responds");
  document.body.classList.add("stale");
  setText($("#headline"), "No agent responds.");
  setText($("#source"), "no response");
  renderNotice((lastResponseAt
    ? "No agent is responding. The status shown is from " + timeFormat.format(new Date(lastResponseAt)) + "."
    : "No agent has responded yet.") + " The page reconnects automatically.");
}

function renderNotice(text) {
  $("#notice").hidden = !text;
  setText($("#notice"), text);
}

const RECOVERY_PHASES = {
  registration: "registering chunks", clients: "waiting for clients", handover: "moving clients to direct connections"
};

const formatCopies = recovery =>
  numberFormat.format(recovery.copiesRegistered) + " of " + numberFormat.format(recovery.copiesExpected) + " copies";

function renderRecovery(recovery) {
  $("#recovery").hidden = !recovery?.active;
  if (!recovery?.active) return;
  const registering = recovery.phase === "registration";
  const percent = recovery.copiesExpected
    ? Math.floor(100 * recovery.copiesRegistered / recovery.copiesExpected) : registering ? 0 : 100;
  const remaining = registering && recovery.remainingMillis !== undefined
    ? " about " + formatRounded(Math.max(1000, recovery.remainingMillis)) + " remaining" : "";
  setText($("#recovery h2"), "Recovery: " + (RECOVERY_PHASES[recovery.phase] || recovery.phase));
  updateChildren($("#recovery output"), [percent, remaining], () => [percent + "%", element("small", {}, remaining)]);
  // The bar measures chunk copies, which say nothing about the progress of the later phases.
  $("#recovery progress").hidden = $("#recovery output").hidden = !registering;
  $("#recovery progress").value = percent / 100;
  setText($("#registration"), formatCopies(recovery) + " registered · " + recovery.chunkserversConnected + " of "
    + formatCount(recovery.chunkserversExpected, "chunkserver")
    + (recovery.paced ? " · paced to serve clients first" : "")
    + (recovery.waitingFor ? " · waiting for " + recovery.waitingFor : ""));
  setText($("#proxy"), recovery.proxyFailure ? "Proxy failed: " + recovery.proxyFailure
    : formatCount(recovery.proxiedClients, "proxied client") + " · " + formatCount(recovery.delayedRequests, "delayed request"));
}

function problemHeadline({ subject, summary }) {
  const named = !subject || subject === "cluster" || summary.split(/[ :,]/).includes(subject);
  return named ? summary : subject + ": " + summary;
}

function renderProblems(groups) {
  $("#problems").hidden = !groups.length;
  updateChildren($("#problems ul"), [groups, source], ([all]) => all.map(({ cause, consequences }) => {
    const critical = [cause, ...consequences].some(problem => problem.severity === "critical");
    const effects = consequences.map(problem => "as a result (" + problem.id + "): " + problemHeadline(problem));
    return element("li", {}, element("b", { className: critical ? "critical" : cause.severity }, cause.id),
      " ", ...withCommands(toSentence(problemHeadline(cause))),
      ...[cause.detail, ...effects, cause.remedy,
        "see " + cause.guide + (cause.guideSection ? ` (section "${cause.guideSection}")` : "")].filter(Boolean)
        .map(text => element("p", {}, ...withCommands(toSentence(text)))));
  }));
}

// ---------------------------------------------------------------- File system
const MAX_NAMED_PEERS = 3;

const paragraph = (className, ...children) => element("p", { className }, ...children);
const unlessZero = (className, count, label) => count ? [paragraph(className, numberFormat.format(count) + " " + label)] : [];

const sum = (list, key) => list.reduce((total, item) => total + item[key], 0);

function renderFileSystem(status) {
  const { chunkservers, mounts, chunks, storageHosts } = status.fileSystem ?? {};
  const tiles = [["Capacity", storageHosts, describeCapacity], ["Chunkservers", chunkservers, describePeers],
    ["Mounts", mounts, describePeers], ["Chunks", chunks, describeChunks], ["Last backup", backupOf(status), describeBackup]];
  $("#file-system").hidden = status.leader === undefined;
  updateChildren($("#file-system"), tiles.map(([title]) => title), titles => titles.map(() => element("div", {})));
  tiles.forEach(([title, value, describe], index) => updateChildren($("#file-system").children[index], [value, source],
    () => [element("h2", {}, title), ...(value ? describe(value) : [paragraph("count unusual", "unknown")])]));
}

const backupOf = ({ lastBackup, problems }) => ({
  node: lastBackup?.node,
  age: lastBackup && formatRounded(Math.max(0, Date.now() - Date.parse(lastBackup.at))),
  overdue: problems.some(problem => problem.id === "backup-overdue")
});

const describeBackup = ({ node, age, overdue }) => age
  ? [paragraph(overdue ? "count unusual" : "count", age + " ago"), paragraph("note", "written on " + node)]
  : [paragraph("count", "none known"), paragraph("note", manualLink("docs/guide/backup.md", "Back up the metadata"))];

function spaceMeter(used, total) {
  const meter = element("meter", { max: total || 1, low: 0.8 * total, high: 0.9 * total, optimum: 0, value: used });
  meter.setAttribute("aria-label", "Used space");
  return meter;
}

function describeCapacity(hosts) {
  const [used, total] = [sum(hosts, "usedBytes"), sum(hosts, "totalBytes")];
  return [paragraph("count", formatBytes(total - used) + " free"), spaceMeter(used, total),
    paragraph("note", "of " + formatBytes(total) + " on disks")];
}

/** A client chooses its mount point, so the name is shortened, and has no characters that change the layout. */
const peerName = peer => peer.host + ":" + peer.instance.slice(0, 80).replace(/[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu, "?");

function describePeers({ connected, absent, refused, unavailable }) {
  const named = unavailable.slice(0, MAX_NAMED_PEERS).map(peer => paragraph("note",
    peerName(peer) + ", " + peer.state.replace("-", " ") + " since " + formatTime(new Date(peer.since))));
  return [paragraph("count", numberFormat.format(connected) + " connected"), ...unlessZero("bad", refused, "refused"),
    ...unlessZero("unusual", absent, "absent"), ...named, ...unlessZero("note", absent + refused - named.length, "more")];
}

function describeChunks({ total, missing, endangered, singleCopy }) {
  return [paragraph("count", numberFormat.format(total) + " in total"), ...unlessZero("bad", missing, "missing"),
    ...unlessZero("bad", endangered, "endangered"), ...unlessZero("note", singleCopy, "with one copy by design"),
    ...(missing ? [paragraph("note", ...withCommands("`mfscli -SMF` lists the files with missing chunks."))] : [])];
}

// ---------------------------------------------------------------- Hosts with chunkservers
const MAX_STORAGE_HOSTS = 10;

/** Lists the hosts with an unavailable chunkserver first, and then the fullest. */
function renderStorage(hosts) {
  const usage = host => host.totalBytes ? host.usedBytes / host.totalBytes : 0;
  const shown = hosts.toSorted((a, b) => Math.sign(b.unavailable) - Math.sign(a.unavailable)
    || Math.round(100 * usage(b)) - Math.round(100 * usage(a))).slice(0, MAX_STORAGE_HOSTS);
  $("#storage").hidden = !hosts.length;
  updateChildren($("#storage ul"), [shown, hosts.length - shown.length], ([, others]) => [...shown.map(storageRow),
    ...(others ? [element("li", { className: "gap" }, formatCount(others, "further host"))] : [])]);
}

const storageRow = ({ host, chunkservers, unavailable, usedBytes, totalBytes }) => element("li", {},
  element("em", {}, host),
  unavailable ? element("span", { className: "unusual" }, unavailable + " of " + chunkservers + " unavailable")
    : element("span", {}, formatCount(chunkservers, "chunkserver")),
  ...(totalBytes ? [spaceMeter(usedBytes, totalBytes),
    element("span", { className: "space" }, formatBytes(usedBytes) + " of " + formatBytes(totalBytes) + " used")] : []));

// ---------------------------------------------------------------- Cluster diagram
let virtualIpLink = null; // The latest line from the virtual IP to its holder: { holder, corners }.
let animationFrame = 0;   // The pending frame of the animation that moves this line to a new holder.

function renderCluster(status) {
  $("#cluster").hidden = false;
  $(".address").hidden = status.virtualIp === undefined;
  setText($(".address strong"), (status.virtualIp || "").replace(/\/.*/, ""));
  $(".diagram").classList.toggle("serving", status.virtualIpHolder !== undefined && status.virtualIpHolder === status.leader);
  for (const isCandidate of [true, false]) {
    const list = $(isCandidate ? "#candidates" : "#witnesses");
    const nodes = status.nodes.filter(node => (node.kind === "candidate") === isCandidate);
    list.hidden = !nodes.length;
    updateChildren(list, nodes.map(node => node.name), names => names.map(createCard));
    nodes.forEach((node, index) => updateCard(list.children[index], node, status));
  }
  renderLinks(status);
}

const createCard = name => element("li", { className: "node" },
  element("h3", {}, name), element("p", { className: "role" }), element("p", { className: "detail" }),
  element("p", { className: "facts" }));

function updateCard(card, node, status) {
  card.className = "node " + node.kind + (node.name === status.leader ? " leader" : "") +
    (!node.reachable ? " unreachable" : node.notReadyReason || node.degradations?.length ? " impaired" : "");
  const facts = [agents[node.name] && new URL(agents[node.name]).hostname, node.moosefsVersion && "MooseFS " + node.moosefsVersion];
  setText(card.querySelector(".facts"), facts.filter(Boolean).join(" · "));
  setText(card.querySelector(".role"), node.role === "standby" && node.hot ? "hot standby"
    : ROLE_LABELS[node.role] || node.role);
  setText(card.querySelector(".detail"), nodeDetail(node, status));
}

/** Draws lines from the virtual IP to its holder, and from the leader to each reachable standby. */
function renderLinks(status) {
  const diagram = $(".diagram").getBoundingClientRect();
  const box = item => {
    const rect = item.getBoundingClientRect();
    const [left, top] = [rect.left - diagram.left, rect.top - diagram.top];
    return { left, top, right: left + rect.width, bottom: top + rect.height, x: left + rect.width / 2, y: top + rect.height / 2 };
  };
  const cards = new Map([...document.querySelectorAll("#candidates li")].map(item => [item.querySelector("h3").textContent, box(item)]));
  const boxes = [...cards.values()];
  const stacked = new Set(boxes.map(each => each.top)).size > 1;
  const left = Math.min(...boxes.map(each => each.left)) - 14, right = Math.max(...boxes.map(each => each.right)) + 14;

  const standbyLinks = [];
  const leader = cards.get(status.leader);
  for (const node of leader ? status.nodes : []) {
    const to = cards.get(node.name);
    if (to && to !== leader && node.reachable) {
      standbyLinks.push({ kind: node.hot ? "link-hot" : "link-not-ready", corners: stacked
        ? [[leader.right, leader.y], [right, leader.y], [right, to.y], [to.right, to.y]]
        : [[leader.x, leader.bottom], [leader.x, leader.bottom + 20], [to.x, leader.bottom + 20], [to.x, to.bottom]] });
    }
  }

  const holder = $(".address").hidden ? undefined : cards.get(status.virtualIpHolder);
  cancelAnimationFrame(animationFrame);
  if (!holder) return drawLinks(standbyLinks);
  const from = box($(".address"));
  const previous = virtualIpLink;
  virtualIpLink = { holder: status.virtualIpHolder, corners: stacked
    ? [[from.left, from.y], [left, from.y], [left, holder.y], [holder.left, holder.y]]
    : [[from.x, from.bottom], [from.x, from.bottom + 22], [holder.x, from.bottom + 22], [holder.x, holder.top]] };
  if (previous && previous.holder !== virtualIpLink.holder && !matchMedia("(prefers-reduced-motion: reduce)").matches) {
    animateLink(previous.corners, virtualIpLink.corners, standbyLinks, performance.now());
  } else {
    drawLinks(standbyLinks, virtualIpLink.corners);
  }
}

/** Moves the virtual IP's line from the previous leader to the new one after a takeover. */
function animateLink(from, to, standbyLinks, startTime) {
  const progress = Math.min(1, (performance.now() - startTime) / 600);
  const eased = 1 - (1 - progress) ** 3;
  drawLinks(standbyLinks, to.map((corner, i) => corner.map((value, axis) => from[i][axis] + (value - from[i][axis]) * eased)));
  if (progress < 1) animationFrame = requestAnimationFrame(() => animateLink(from, to, standbyLinks, startTime));
}

function drawLinks(standbyLinks, virtualIpCorners) {
  const links = virtualIpCorners ? [...standbyLinks, { kind: "link-virtual-ip", corners: virtualIpCorners }] : standbyLinks;
  $(".diagram svg").replaceChildren(...links.map(link => svgElement("path", { class: link.kind, d: roundedPath(link.corners, 10) })));
}

function roundedPath(corners, radius) {
  let path = "M" + corners[0].join(" ");
  for (let i = 1; i < corners.length - 1; i++) {
    const toward = other => {
      const [x, y] = [other[0] - corners[i][0], other[1] - corners[i][1]];
      const distance = Math.hypot(x, y) || 1;
      const step = Math.min(radius, distance / 2) / distance;
      return [corners[i][0] + x * step, corners[i][1] + y * step].map(value => value.toFixed(1)).join(" ");
    };
    path += "L" + toward(corners[i - 1]) + "Q" + corners[i].join(" ") + " " + toward(corners[i + 1]);
  }
  return path + "L" + corners.at(-1).join(" ");
}

// ---------------------------------------------------------------- Recent events
const MAX_EVENTS = 10;

const PEER_EVENTS = {
  absent: "disconnected", refused: "was refused by mfsmaster", "no-disks": "reported no working disk", stopped: "stopped"
};

/** Lists all takeovers that the agent reports, and fills the list with the latest other events. */
function renderEvents() {
  const { status, takeovers = [], takeoverNotes } = latest;
  const peerEvents = (kind, peers) => (peers?.unavailable ?? []).map(peer =>
    ({ at: peer.since, text: `The ${kind} ${peerName(peer)} ${PEER_EVENTS[peer.state] ?? peer.state}` }));
  const newestFirst = (a, b) => Date.parse(b.at) - Date.parse(a.at);
  const others = [...peerEvents("chunkserver", status.fileSystem?.chunkservers), ...peerEvents("mount", status.fileSystem?.mounts)];
  if (status.lastBackup) others.push({ at: status.lastBackup.at, text: status.lastBackup.node + " wrote a backup of the metadata" });
  const events = [
    ...takeovers.toReversed().map(takeover =>
      ({ at: takeover.startedAt, takeover, notes: takeoverNotes.find(notes => notes.epoch === takeover.epoch) })),
    ...others.sort(newestFirst).slice(0, MAX_EVENTS - takeovers.length)].sort(newestFirst);
  $("#events").hidden = !events.length;
  updateChildren($("#events ol"), [events, source], () => events.map(event => element("li", {},
    element("time", { dateTime: event.at }, formatTime(new Date(event.at))),
    element("div", {}, ...(event.takeover ? describeTakeover(event.takeover, event.notes) : [paragraph("", event.text)])))));
}

function describeTakeover(takeover, notes) {
  const reason = (TAKEOVER_REASONS[takeover.reason] || (() => takeover.reason))(takeover.previousLeader || "the leader");
  const pause = notes.pauseMillis === undefined ? "" : "Applications paused for about " + formatDuration(notes.pauseMillis) + ". ";
  const isCertain = takeover.reason === "rollback" || (takeover.lostCount && !takeover.hasAllAcked);
  const remarks = [
    pause + toSentence(notes.verdict),
    takeover.lostCount && "`mfsha history --lost " + takeover.epoch + "` lists the lost changes", ...notes.warnings];
  return [paragraph("", element("em", {}, takeover.leader), " became the leader: " + reason),
    ...(notes.mayHaveLoss ? [paragraph("bad", isCertain ? "Changes were lost" : "Changes may be lost")] : []),
    ...remarks.filter(Boolean).map(text => paragraph("note", ...withCommands(toSentence(text))))];
}

// ---------------------------------------------------------------- Startup
new ResizeObserver(() => latest && renderLinks(latest.status)).observe($(".diagram"));
poll();
