"use strict";

// ---------------------------------------------------------------- Polling
const POLL_INTERVAL = 1000;   // All durations are in milliseconds.
const FALLBACK_DELAY = 400;   // Delay before a request is also sent to the next agent.
const REQUEST_TIMEOUT = 3000; // Applies to all agents together.
const MIN_CHART_SPAN = 60 * 1000;
const MAX_CHART_SPAN = 10 * 60 * 1000;
const CHART_BUCKETS = 120;

let agents = {};   // Base URL of each agent, by node name.
let points = [];   // Chart data of the last ten minutes, one point every two seconds.
let takeovers = [];
let latest = null; // The latest /overview response.
let lastResponseAt = 0;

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

/** Fetches the current state. Returns the base URL of the agent that responded, or "" if it served this page. */
async function refresh() {
  const after = points.length ? points.at(-1).at : 0;
  const { baseUrl, content } = await fetchFromAnyAgent("overview?after=" + after);
  lastResponseAt = Date.now();
  agents = content.agents;
  addPoints(content.points);
  const previousTakeover = latest && latest.status.lastTakeover;
  latest = content;
  // Shortly after a takeover, the last status received from the failed leader still has the role "leader".
  for (const node of content.status.nodes) {
    if (node.role === "leader" && node.name !== content.status.leader) {
      Object.assign(node, { role: "unreachable", reachable: false, hot: false });
    }
  }
  if (JSON.stringify(previousTakeover) !== JSON.stringify(content.status.lastTakeover) || !takeovers.length) {
    takeovers = await (await fetch((baseUrl && baseUrl + "/") + "history", { cache: "no-store" })).json();
  }
  return baseUrl;
}

async function poll() {
  try {
    const baseUrl = await refresh().catch(() => null);
    if (baseUrl === null) renderDisconnected(); else render(baseUrl);
  } finally {
    setTimeout(poll, POLL_INTERVAL);
  }
}

function addPoints(added) {
  if (!added.length) return;
  const cutoff = added.at(-1).at - MAX_CHART_SPAN;
  points = points.filter(point => point.at < added[0].at).concat(added).filter(point => point.at > cutoff);
}

// ---------------------------------------------------------------- Text formatting
const numberFormat = new Intl.NumberFormat("en");
const timeFormat = new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit", second: "2-digit" });
const dateFormat = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "short", hour: "2-digit", minute: "2-digit" });
const formatTime = date => (date.toDateString() === new Date().toDateString() ? timeFormat : dateFormat).format(date);
const formatCount = (count, noun, plural = noun + "s") => numberFormat.format(count) + " " + (count === 1 ? noun : plural);
const formatDuration = millis => millis < 10000 ? numberFormat.format(Math.round(millis)) + " ms" : formatRounded(millis);
const joinWithOr = names => names.length < 2 ? names.join("") : names.slice(0, -1).join(", ") + " or " + names.at(-1);

function formatRounded(millis) {
  if (millis < 120000) return Math.round(millis / 1000) + " s";
  return millis < 7200000 ? Math.round(millis / 60000) + " min" : Math.round(millis / 3600000) + " h";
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
  return node.lagEntries ? formatCount(node.lagEntries, "entry", "entries") + " behind" : "up to date";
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
    ? "Serving as the MooseFS master since " + formatTime(new Date(last.listeningAt)) + ". " : "";
  if (status.pause) return since + "Failover is paused until " + formatTime(new Date(status.pause.until)) + ".";
  if (!status.redundancy) return since; // The agent is older than this page.
  if (!status.redundancy.canLoseHost) return since + toSentence(status.redundancy.reason);
  const hot = status.nodes.filter(node => node.hot && node.name !== status.leader).map(node => node.name);
  const guarantee = status.synchronous?.standbys.length
    ? ", with all changes acknowledged since " + formatTime(new Date(status.synchronous.since)) : "";
  return since + "If the leader fails, " + joinWithOr(hot) + " takes over automatically" + guarantee + "."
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

function svgElement(name, attributes, text) {
  const created = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) created.setAttribute(key, value);
  if (text !== undefined) created.textContent = text;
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

/** Splits a text into DOM nodes, rendering the commands between backticks as code. */
const withCommands = text => text.split("`").map((part, index) => index % 2 ? element("code", {}, part) : part);

// ---------------------------------------------------------------- Status
function render(baseUrl) {
  const { status } = latest;
  const hasLeader = status.leader !== undefined;
  const risk = hasLeader ? redundancyWarning(status) : "";
  const outage = hasLostLeader(status);
  const headline = hasLeader ? status.leader + " is the leader" : outage ? "No leader" : "No leader yet";
  document.body.classList.remove("stale");
  const critical = status.problems.some(problem => problem.severity === "critical");
  renderHealth(outage || critical ? "alarm" : risk || !hasLeader ? "warning" : "", (risk && risk + " · ") + headline);
  setText($("#headline"), headline + ".");
  $("#headline").classList.toggle("outage", outage);
  $("#risk").hidden = !risk;
  setText($("#risk"), risk + ".");
  setText($("#subline"), clusterSummary(status));
  setText($("#source"), "reported by " + status.node + " · version " + latest.version);
  renderNotice(baseUrl === "" ? "" : "The agent that served this page is not responding. Until it responds again, "
    + "the page shows the status reported by " + status.node + ".");
  renderRecovery(status.recovery);
  renderProblems(latest.problemGroups);
  renderCluster(status);
  renderFileSystem(status);
  renderCharts(latest);
  renderTakeovers();
}

/** Names the most serious reason why the cluster may not survive another failure, or returns "". */
function redundancyWarning(status) {
  const lost = status.nodes.filter(node => !node.reachable);
  if (status.problems.some(problem => problem.impact === "outage")) return "Clients are not served";
  if (status.pause) return "Failover is paused";
  if (lost.length) return (lost.length === 1 ? lost[0].name + " is" : lost.length + " nodes are") + " unreachable";
  if (status.problems.some(problem => problem.id === "no-hot-standby")) return "No hot standby";
  if (status.problems.some(problem => problem.id === "chunkservers-disconnected") && status.fileSystem?.chunkservers?.absent) {
    return formatCount(status.fileSystem.chunkservers.absent, "chunkserver is", "chunkservers are") + " absent";
  }
  if (status.redundancy?.canLoseHost === false) return "Cannot lose a host";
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

function recoveryOutcome(recovery) {
  return "Recovery " + (recovery.completed ? "completed in " : "was interrupted after ") + formatDuration(recovery.durationMillis)
    + ": " + formatCopies(recovery) + " registered, " + formatCount(recovery.delayedRequestsTotal, "request") + " delayed"
    + (recovery.proxiedClientsTotal === undefined ? "." : ", " + formatCount(recovery.proxiedClientsTotal, "client") + " proxied.");
}

function problemHeadline({ subject, summary }) {
  const named = !subject || subject === "cluster" || summary.split(/[ :,]/).includes(subject);
  return named ? summary : subject + ": " + summary;
}

function renderProblems(groups) {
  $("#problems").hidden = !groups.length;
  updateChildren($("#problems ul"), groups, all => all.map(({ cause, consequences }) => {
    const critical = [cause, ...consequences].some(problem => problem.severity === "critical");
    const effects = consequences.map(problem => "as a result (" + problem.id + "): " + problemHeadline(problem));
    return element("li", {}, element("b", { className: critical ? "critical" : cause.severity }, cause.id),
      " ", ...withCommands(toSentence(problemHeadline(cause))),
      ...[cause.detail, ...effects, cause.remedy,
        "see `" + cause.guide + "`" + (cause.guideSection ? ` (section "${cause.guideSection}")` : "")].filter(Boolean)
        .map(text => element("p", {}, ...withCommands(toSentence(text)))));
  }));
}

// ---------------------------------------------------------------- File system
const MAX_NAMED_PEERS = 3;

const paragraph = (className, ...children) => element("p", { className }, ...children);
const unlessZero = (className, count, label) => count ? [paragraph(className, numberFormat.format(count) + " " + label)] : [];

function renderFileSystem(status) {
  const column = (title, value, describe) => element("div", {}, element("h2", {}, title),
    ...(value ? describe(value) : [paragraph("count unusual", "unknown")]));
  $("#file-system").hidden = status.leader === undefined;
  updateChildren($("#file-system"), status.fileSystem ?? {}, ({ chunkservers, mounts, chunks }) => [
    column("Chunkservers", chunkservers, describePeers), column("Mounts", mounts, describePeers), column("Chunks", chunks, describeChunks)]);
}

function describePeers({ connected, absent, refused, unavailable }) {
  const named = unavailable.slice(0, MAX_NAMED_PEERS).map(peer => paragraph("note",
    peer.host + ":" + peer.instance.slice(0, 80).replace(/[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu, "?")
      + ", " + peer.state.replace("-", " ") + " since " + formatTime(new Date(peer.since))));
  return [paragraph("count", numberFormat.format(connected) + " connected"), ...unlessZero("bad", refused, "refused"),
    ...unlessZero("unusual", absent, "absent"), ...named, ...unlessZero("note", absent + refused - named.length, "more")];
}

function describeChunks({ total, missing, endangered, singleCopy }) {
  return [paragraph("count", numberFormat.format(total) + " in total"), ...unlessZero("bad", missing, "missing"),
    ...unlessZero("bad", endangered, "endangered"), ...unlessZero("note", singleCopy, "with one copy by design"),
    ...(missing ? [paragraph("note", ...withCommands("`mfscli -SMF` lists the files with missing chunks."))] : [])];
}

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

// ---------------------------------------------------------------- Charts
let hoverTime = null; // The time under the pointer, or null if the pointer is outside the charts.

function renderCharts({ status, leaseDurationMillis, current }) {
  $("#charts").hidden = points.length < 2;
  if (points.length < 2) return;
  const selected = hoverTime === null ? current : nearestPoint(hoverTime);
  const suffix = hoverTime === null ? "" : " at " + timeFormat.format(new Date(selected.at));

  const maxLease = Math.max(leaseDurationMillis, 1);
  const lease = downsample(point => point.lease && Math.min(point.lease, maxLease), Math.min);
  drawChart($("#lease"), [lease], maxLease, formatDuration(maxLease));
  setChartValue($("#lease"), selected.lease === undefined ? "no leader" : formatDuration(selected.lease), suffix);

  const names = status.nodes.filter(node => node.kind === "candidate").map(node => node.name);
  const maxLag = Math.max(10, ...points.flatMap(point => Object.values(point.lag)));
  const magnitude = 10 ** Math.floor(Math.log10(maxLag));
  const axisMax = Math.ceil(maxLag / magnitude) * magnitude;
  drawChart($("#lag"), names.map(name => downsample(point => point.lag[name], Math.max)), axisMax, numberFormat.format(axisMax));
  const standbys = names.filter(name => selected.lag[name] !== undefined);
  setChartValue($("#lag"), standbys.map(name => numberFormat.format(selected.lag[name])).join(" / ") || "no hot standby",
    standbys.length ? " " + standbys.join(" / ") + suffix : suffix);
}

function setChartValue(figure, text, suffix) {
  const output = figure.querySelector("output");
  if (output.textContent !== text + suffix) output.replaceChildren(text, element("small", {}, suffix));
  figure.querySelector("svg").setAttribute("aria-label", figure.querySelector("h2").textContent + ": " + text + suffix);
}

const nearestPoint = time => points.reduce((best, point) => Math.abs(point.at - time) < Math.abs(best.at - time) ? point : best);

/** Returns the time range of the charts, which covers the available data and at least one minute. */
const chartRange = () => ({ start: Math.min(points[0].at, points.at(-1).at - MIN_CHART_SPAN), end: points.at(-1).at });

/** Returns the worst value of each time bucket as [time, value]. The value is undefined if the bucket has none. */
function downsample(valueOf, worseOf) {
  const buckets = [];
  const { start, end } = chartRange();
  const step = (end - start) / CHART_BUCKETS;
  const add = (bucket, value) => {
    if (value !== undefined) bucket[1] = bucket[1] === undefined ? value : worseOf(bucket[1], value);
  };
  for (const point of points) {
    const time = Math.ceil(point.at / step) * step;
    if (!buckets.length || buckets.at(-1)[0] !== time) buckets.push([time]);
    add(buckets.at(-1), valueOf(point));
  }
  // The last bucket is still incomplete, so it also includes the value of the previous one.
  const [previous, last] = buckets.slice(-2);
  if (last && last[1] !== undefined) add(last, previous[1]);
  buckets.at(-1)[0] = end;
  buckets[0][0] = points[0].at;
  return buckets;
}

function drawChart(figure, allSeries, axisMax, axisLabel) {
  const svg = figure.querySelector("svg");
  const width = svg.getBoundingClientRect().width, bottom = 108, top = 12;
  const { start, end } = chartRange();
  const x = time => Math.max(0, time - start) / (end - start) * width;
  const y = value => bottom - value / axisMax * (bottom - top);
  const verticalLine = (kind, time) => svgElement("path", { class: kind, d: `M${x(time).toFixed(1)} ${top}V${bottom}` });
  const parts = [
    svgElement("path", { class: "axis", d: `M0 ${top}H${width}M0 ${bottom}H${width}` }),
    svgElement("text", { x: 0, y: top - 4 }, axisLabel),
    svgElement("text", { x: 0, y: bottom + 17 }, formatRounded(end - start) + " ago"),
    svgElement("text", { x: width, y: bottom + 17, "text-anchor": "end" }, "now")
  ];
  for (const takeover of takeovers) {
    const time = Date.parse(takeover.startedAt);
    if (time > start && time <= end) parts.push(verticalLine("event", time));
  }
  allSeries.forEach((series, index) => {
    for (const segment of splitAtGaps(series)) {
      const path = segment.map(([time, value]) => x(time).toFixed(1) + " " + y(value).toFixed(1)).join("L");
      if (allSeries.length === 1) {
        parts.push(svgElement("path", { class: "area", d: `M${x(segment[0][0]).toFixed(1)} ${bottom}L${path}V${bottom}Z` }));
      }
      parts.push(svgElement("path", { class: allSeries.length > 2 && index % 2 ? "line other" : "line", d: "M" + path }));
    }
  });
  if (hoverTime !== null) parts.push(verticalLine("cursor", nearestPoint(hoverTime).at));
  svg.replaceChildren(...parts);
}

/** Splits a series where it has no values, that is, while there was no leader or the node was not a hot standby. */
function splitAtGaps(series) {
  const segments = [[]];
  for (const bucket of series) {
    if (bucket[1] !== undefined) segments.at(-1).push(bucket);
    else if (segments.at(-1).length) segments.push([]);
  }
  return segments.filter(segment => segment.length);
}

// ---------------------------------------------------------------- Takeover history
/** Maps each phase to its entry in the legend (CSS classes s0 to s4). Other phases belong to entry 1. */
const PHASE_GROUPS = {
  detection: 4, prevote: 0, vote: 0, catchup: 0, accept: 0, settling: 0,
  "enter-epoch": 1, "add-virtual-ip": 1, "append-takeover-entries": 1,
  "open-gate-to-listening": 2, announce: 3
};

const totalMicros = takeover => takeover.phases.reduce((sum, phase) => sum + phase.micros, 0);

function renderTakeovers() {
  const recent = takeovers.filter(takeover => takeover.leader).slice(-8).reverse();
  $("#takeovers").hidden = !recent.length;
  const maxMicros = Math.max(1, ...recent.map(totalMicros));
  const rows = recent.map(takeover => [takeover, latest.takeoverNotes.find(notes => notes.epoch === takeover.epoch)]);
  updateChildren($("#takeovers ol"), rows, all => all.flatMap(([takeover, notes]) => [
    element("li", {}, takeoverDetails(takeover, notes, maxMicros)),
    ...(notes?.gap ? [element("li", { className: "gap" }, ...withCommands(toSentence(notes.gap)))] : [])]));
}

function takeoverDetails(takeover, notes, maxMicros) {
  const reason = (TAKEOVER_REASONS[takeover.reason] || (() => takeover.reason))(takeover.previousLeader || "the leader");
  const bar = element("div", { className: "bar" }, ...takeover.phases.map(phase => {
    const part = element("i", { className: "s" + (PHASE_GROUPS[phase.name] ?? 1), title: phase.name });
    part.style.width = phase.micros / maxMicros * 100 + "%";
    return part;
  }));
  bar.setAttribute("aria-hidden", "true");
  const phases = element("dl", { className: "phases" }, ...takeover.phases.map(phase => element("div", {},
    element("dt", {}, phase.name.replaceAll("-", " ")), element("dd", {}, (phase.micros / 1000).toFixed(1) + " ms"))));
  const outcome = [
    "Epoch " + takeover.epoch + ": " + (notes?.verdict ?? "run `mfsha history` to see whether changes were lost"),
    takeover.lostCount && "`mfsha history --lost " + takeover.epoch + "` lists the lost changes",
    ...(notes?.warnings ?? []), takeover.recovery && recoveryOutcome(takeover.recovery)
  ].filter(Boolean).map(text => paragraph("outcome", ...withCommands(toSentence(text))));
  const isCertain = takeover.reason === "rollback" || (takeover.lostCount && !takeover.hasAllAcked);
  const mark = notes?.mayHaveLoss ? [element("strong", { className: "bad" }, isCertain ? "Changes were lost" : "Changes may be lost")] : [];
  return element("details", {},
    element("summary", {},
      element("time", { dateTime: takeover.startedAt }, formatTime(new Date(takeover.startedAt))),
      element("span", {}, element("em", {}, takeover.leader), ": " + reason, ...mark),
      bar,
      element("b", {}, formatDuration(totalMicros(takeover) / 1000))),
    ...outcome, phases);
}

// ---------------------------------------------------------------- Startup
for (const svg of document.querySelectorAll("figure svg")) {
  svg.addEventListener("pointermove", event => {
    const { start, end } = chartRange();
    const rect = svg.getBoundingClientRect();
    hoverTime = start + (event.clientX - rect.left) / rect.width * (end - start);
    renderCharts(latest);
  });
  svg.addEventListener("pointerleave", () => {
    hoverTime = null;
    renderCharts(latest);
  });
}
new ResizeObserver(() => {
  if (!latest) return;
  renderLinks(latest.status);
  renderCharts(latest);
}).observe($(".diagram"));
poll();
