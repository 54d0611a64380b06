// The search of the site. It replaces the worker of the theme, which cannot prefer pages, knows no word forms, and ranks one
// word in a heading above all words in the text. The messages are those of the theme.
importScripts("lunr.min.js");

const [SETUP, READY, QUERY, RESULT] = [0, 1, 2, 3];

// The pages of the handbook have one task each, and answer most questions. Other pages come first only if they match much better.
const DIRECTORY_WEIGHTS = [
  [/^(guides\/|start\/postfix-|start\/kubernetes|operate\/(alerts\/|troubleshooting))/, 0.75],
  [/^(start|operate)\//, 1],
  [/^send\/(zonemta-api|resend-api|mailgun-api|ses-api|applications|own-account)/, 0.65],
  [/^send\//, 0.95],
  [/^reference\//, 0.55],
  [/^/, 0.3],
];

// Words that people use for the same thing. A text or query with one of them also gets the term before it.
const SYNONYMS = Object.entries({
  "=blacklist": /\b(?:(?:black|block|deny)[ -]?list\w*|dnsbls?|rbls?|delist\w*)\b/g,
  "=allowlist": /\b(?:white|allow)[ -]?list\w*/g,
  "=smarthost": /\b(?:smart[ -]?hosts?|relay[ _-]?hosts?|next hop|upstream (?:smtp|relay|server))\b/g,
  "=microsoft365": /\b(?:(?:microsoft|office|ms?|o) ?365|exchange online)\b/g,
  "=outlook": /\b(?:outlook|hotmail)\b/g,
  "=spamfolder": /\b(?:junk|spam folder|(?:in|into|to|as) spam|inbox)\b/g,
  "=ratelimit": /\b(?:throttl\w*|rate[ -]?limit\w*|(?:per|an?|each) (?:second|minute|hour)|slow down)\b/g,
  "=ptr": /\b(?:ptr|rdns|reverse (?:dns|lookup))\b/g,
  "=helo": /\b(?:helo|ehlo)\b/g,
  "=tls": /\b(?:(?:tls|ssl)v?\d?|starttls|smtps|encrypt(?:ed|ion))\b/g,
  "=warmup": /\bwarm(?:ing)?[ -]?up\b|\bwarming\b/g,
  "=greylist": /\bgr[ae]y[ -]?list\w*/g,
  "=hacked": /\b(?:hacked|compromised|stolen|hijacked|leaked|spammers?)\b/g,
  "=bounce": /\b(?:bounce[sd]?|ndrs?|dsns?|non-delivery)\b/g,
  "=feedbackloop": /\b(?:fbls?|feedback loops?|arf)\b/g,
  "=login": /\b(?:sasl|smtp auth|authenticat\w*|log[ -]?ins?|credentials)\b/g,
  "=delete": /\b(?:delet|remov|purg|eras)(?:e[sd]?|ing)\b|\bclear\b/g,
  "=several": /\b(?:several|multiple|different)\b/g,
  "=account": /\b(?:accounts?|users?|customers?|tenants?)\b/g,
  "=backup": /\bback[ -]?ups?\b/g,
  "=retry": /\b(?:retr(?:y|ies|ied|ying)|re-?send|requeue|flush)\b/g,
  "=show": /\b(?:show|view|see|read|inspect|display)\b/g,
  "=create": /\b(?:create|add|generate)\b/g,
  "=disable": /\b(?:disabl\w+|(?:turn|switch)(?: \w+)? off|prevent|stop)\b/g,
  "=block": /\b(?:block|reject|deny|discard|drop)\b/g,
  "=speed": /\b(?:slow(?:ly|er|ness)?(?! down)|fast(?:er)?|speed|throughput|performance|bottlenecks?)\b/g,
  "=cluster": /\b(?:high(?:ly)?[ -]availab\w+|ha|redundan\w+|fail[ -]?over|scalab\w+|(?:several|multiple|two|second)(?: \w+)? (?:servers?|instances?|nodes?))\b/g,
  "=hold": /\b(?:held|hold|quarantin\w+|frozen)\b/g,
  "=size": /\b(?:size|too (?:large|big)|attachments?)\b/g,
  "=sender": /\b(?:senders?|from[ :-]+(?:address|header|field)\w*)\b/g,
  "=fail": /\b(?:fail\w*(?<!over)|errors?|problems?|can ?not|can['’]?t|unable|impossible|(?:not|n['’]t) work\w*)\b/g,
  "=unsent": /\b(?:(?:not|never|cannot|unable to|no e?-?mails?(?: is| are)?)|\w+n['’]t) (?:be(?:ing)? |get(?:ting)? )?(?:sen[dt]|deliver|arriv|going out)\w*|\be?-?mails? (?:is |are |does )?not work\w*/g,
  "=console": /\b(?:console|dashboard|web ?(?:admin|ui|interface)|gui|(?:admin|control) panel)\b/g,
  "=timeout": /\btime[ds]?[ -]?outs?\b/g,
  "=gmail": /\b(?:gmail|google|g ?suite)\b/g,
  "=automatic": /\bauto(?:matic(?:ally)?)?\b/g,
  "=lifetime": /\b(?:lifetime|giv(?:es?|ing) up|how long)\b/g,
});

// Words that most questions contain, and that say little about the page.
const WEAK_TERMS = new Set(
  stems("mail message send server smtp use set setup configure configuration make want need possible way work mailraft postfix outgoing outbound " +
    "per sent sending much many specific certain without via instead error problem issue best " +
    "question help support feature request ability option add get got try trying still bug advice able read"),
);

// Weights of a word by its place in a page, of a whole page beside its best section, and of the kinds of terms in a query.
const WEIGHTS = { title: 3, heading: 4, page: 0.6, weak: 0.25, pair: 0.5, synonym: 0.6, replaced: 0.6 };

// Parameters of BM25: how soon repeated words stop counting, and how much the length of a text counts against it.
const BM25 = { k: 3.5, b: 0.6 };

// Enhanced status codes like 5.7.1 stay together. Other punctuation splits, so that "minFreeBytes" finds "queue.minFreeBytes".
// MTA-STS counts as "sts", because a question about an MTA means a mail server.
function words(text) {
  return text.toLowerCase().replace(/\bmta[ -]sts\b/g, "sts").match(/(?<![\d.])[45]\.\d\.\d{1,3}(?!\.?\d)|[\p{L}\p{N}]+/gu) ?? [];
}

function stem(word) {
  // The stemmer would take "customer" and "customize" for "custom".
  return word.match(/^custom(?:er|iz)/)?.[0] ?? lunr.stemmer(new lunr.Token(word.replace(/^e(mails?)$/, "$1"))).toString();
}

function stems(text) {
  return words(text).filter((word) => word.length > 1 && lunr.stopWordFilter(word)).map(stem);
}

function pairs(terms) {
  return terms.slice(1).map((term, i) => `${terms[i]} ${term}`);
}

/** Returns the term and the matching text of each synonym in a text. */
function synonyms(text) {
  return SYNONYMS.flatMap(([term, pattern]) => (text.toLowerCase().match(pattern) ?? []).map((match) => [term, match]));
}

function terms(text) {
  const single = stems(text);
  return [...single, ...pairs(single), ...synonyms(text).map(([term]) => term)];
}

/** Returns the weighted frequency of each term. Each part is a list of terms with its weight. */
function frequencies(...parts) {
  const counts = new Map();
  for (const [list, weight] of parts) {
    list.forEach((term) => counts.set(term, (counts.get(term) ?? 0) + weight));
  }
  return counts;
}

/** Returns the terms of a text, with a weight that falls with its length. */
function weighByLength(list, usualLength) {
  return [list, 1 / (1 - BM25.b + (BM25.b * list.length) / usualLength)];
}

const pages = [];
/** Number of pages with each term. */
let pageCounts = new Map();
/** Number of occurrences of each word. */
let wordCounts = new Map();

/** MkDocs lists each page, and then its sections. The first section has the title of the page. */
function setUp(entries) {
  for (const entry of entries) {
    if (entry.location.includes("#")) {
      const page = pages.at(-1);
      page.sections.push({ ...entry, location: page.sections.length === 0 ? page.location : entry.location });
    } else {
      const [, weight] = DIRECTORY_WEIGHTS.find(([pattern]) => pattern.test(entry.location));
      pages.push({ location: entry.location, title: terms(entry.title), weight, sections: [] });
    }
  }
  for (const page of pages) {
    const texts = page.sections.map((section) => terms(section.text));
    const headings = page.sections.map((section) => terms(section.title));
    page.counts = frequencies([page.title, WEIGHTS.title], [headings.flat(), 1], weighByLength(texts.flat(), 600));
    page.sections.forEach((section, i) => {
      section.counts = frequencies([page.title, WEIGHTS.title / 2], [headings[i], WEIGHTS.heading], weighByLength(texts[i], 120));
    });
  }
  pageCounts = frequencies(...pages.map((page) => [[...page.counts.keys()], 1]));
  wordCounts = frequencies(...entries.map((entry) => [words(`${entry.title} ${entry.text}`), 1]));
}

/** Replaces a word that no page has by the most frequent one that differs by one letter, or by two swapped letters. */
function correctSpelling(word) {
  if (pageCounts.has(stem(word)) || !lunr.stopWordFilter(word)) {
    return word;
  }
  const variants = [...word, ""].flatMap((letter, i) => {
    const [before, after] = [word.slice(0, i), word.slice(i + 1)];
    const withOther = [..."abcdefghijklmnopqrstuvwxyz"].flatMap((other) => [before + other + after, before + other + letter + after]);
    return [before + after, before + after.slice(0, 1) + letter + after.slice(1), ...withOther];
  });
  return variants.filter((each) => wordCounts.has(each)).sort((a, b) => wordCounts.get(b) - wordCounts.get(a))[0] ?? word;
}

/** Returns the terms of a query with their weights. Rare terms weigh more. */
function queryTerms(query) {
  const single = stems(query);
  const wanted = new Map(single.map((term) => [term, WEAK_TERMS.has(term) ? WEIGHTS.weak : 1]));
  for (const [term, match] of synonyms(query)) {
    wanted.set(term, WEIGHTS.synonym);
    stems(match).forEach((word) => wanted.set(word, Math.min(wanted.get(word) ?? 0, WEIGHTS.replaced)));
  }
  pairs(single).forEach((pair, i) => wanted.set(pair, WEIGHTS.pair * Math.min(wanted.get(single[i]), wanted.get(single[i + 1]))));
  // A last word that no page has may be incomplete.
  const last = single.at(-1);
  if (last && !pageCounts.has(last)) {
    [...pageCounts.keys()].filter((term) => term.startsWith(last) && !term.includes(" ")).forEach((term) => wanted.set(term, WEIGHTS.weak));
  }
  return new Map([...wanted].map(([term, weight]) => [term, weight * Math.log(1 + pages.length / (2 + (pageCounts.get(term) ?? 0)))]));
}

function score(counts, wanted) {
  return [...wanted].reduce((sum, [term, weight]) => sum + (counts.has(term) ? (weight * counts.get(term)) / (counts.get(term) + BM25.k) : 0), 0);
}

/** Returns HTML in which the words of the query are marked. */
function highlight(text, wanted) {
  return text.replace(/[\p{L}\p{N}]+|[&<>]/gu, (part) => {
    if ("&<>".includes(part)) {
      return `&#${part.charCodeAt(0)};`;
    }
    return wanted.has(stem(part.toLowerCase())) ? `<mark data-md-highlight>${part}</mark>` : part;
  });
}

/** Returns the best pages, each as the list of its best sections and its first section. */
function search(query) {
  // Short words have too many neighbours for a correction.
  const wanted = queryTerms(query.toLowerCase().replace(/[a-z]{7,}/g, correctSpelling));
  // The name of a key or metric, like "queue.minFreeBytes", needs all its words, and prefers the reference.
  const isName = /^\S*[a-z]([._][a-z]|[A-Z])\S*$/.test(query.trim());
  const required = isName ? stems(query).filter((term) => pageCounts.has(term)) : [];
  const byScore = (a, b) => b.score - a.score;
  const found = pages.flatMap((page) => {
    const best = page.sections.map((section) => ({ section, score: score(section.counts, wanted) })).filter((each) => each.score > 0).sort(byScore);
    if (best.length === 0 || !required.every((term) => page.counts.has(term))) {
      return [];
    }
    const sections = new Set([...best.slice(0, 4).map((each) => each.section), page.sections[0]]);
    const weight = isName && page.location.startsWith("reference/") ? 1 : page.weight;
    return [{ sections, score: weight * (best[0].score + WEIGHTS.page * score(page.counts, wanted)) }];
  });
  // The theme shows the section with the best score of a page, and folds the others.
  return found.sort(byScore).slice(0, 20).map((page) =>
    [...page.sections].map(({ location, title, text }, rank) => ({
      location,
      title: highlight(title, wanted),
      text: highlight(text.slice(0, 400), wanted),
      score: page.score / (rank + 1),
      terms: {},
    })),
  );
}

addEventListener("message", ({ data: message }) => {
  if (message.type === SETUP) {
    setUp(message.data.docs);
    postMessage({ type: READY });
  } else if (message.type === QUERY) {
    postMessage({ type: RESULT, data: { items: search(message.data) } });
  }
});
