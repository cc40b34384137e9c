/** The search index and its ranking. It needs no browser, so a test can ask it questions. */

import { joinVerbs, Vocabulary, words } from './terms.js';
import MiniSearch from './vendor/minisearch.js';

const MAX_HITS = 10;
const EXCERPT_LENGTH = 170;
/** Strength of a match, by its field. */
const STRENGTHS = { title: 0.65, heading: 0.55, topics: 0.45, text: 0.5 };
/** Weight of a term that is a whole phrase in `words.txt`, such as "webhook". */
const SUBJECT_WEIGHT = 1.6;
/** Weight of an endpoint, if the question asks for one. */
const ENDPOINT_WEIGHT = 1.5;

/** Weights of the pages, by the first pattern that matches their path. */
const PAGE_WEIGHTS = [
  [/^(decisions|internals)\/|^threat-model|^asvs|CHANGELOG|CONTRIBUTING|rest\/objects/, 0.5],
  [/^reference\/|^glossary|^index|\/index|^operations\.|^project\/|event-types|certification/, 0.7],
  [/^behaviour\/|^troubleshooting/, 0.92],
  [/./, 1],
];

const sum = (numbers) => numbers.reduce((total, number) => total + number, 0);

const byScore = (one, other) => other.score - one.score;

export class Index {
  #vocabulary;
  #sections = [];
  /** Terms that are a whole phrase in `words.txt`. */
  #subjects = new Set();
  /** Frequency of each word, as it is written. */
  #counts = new Map();
  #text = new MiniSearch({ fields: Object.keys(STRENGTHS), tokenize: (text) => text.split(' ') });
  #spelling = new MiniSearch({ fields: ['id'], tokenize: (word) => [word] });

  /** Indexes the pages of `search-index.json` with `words.txt`. It pauses often, so that the user can type. */
  static async build(pages, wordFile) {
    const index = new Index();
    index.#vocabulary = new Vocabulary(wordFile);
    index.#count(words(wordFile));
    for (const [position, page] of pages.entries()) {
      index.#add(page);
      if (position % 16 === 0) await new Promise((resolve) => setTimeout(resolve));
    }
    index.#spelling.addAll([...index.#counts.keys()].filter((word) => !/\d{2}/.test(word)).map((id) => ({ id })));
    return index;
  }

  #count(words) {
    for (const word of words) this.#counts.set(word, (this.#counts.get(word) ?? 0) + 1);
    return words;
  }

  #add({ path, part, label, sections }) {
    const terms = (text) => this.#vocabulary.terms(this.#count(words(text)));
    const title = sections[0].heading;
    const page = {
      path,
      part,
      title,
      size: sections.length,
      weight: PAGE_WEIGHTS.find(([pattern]) => pattern.test(path))[1],
    };
    for (const [position, { anchor, heading, text }] of sections.entries()) {
      const place = position === 0 ? '' : `#${anchor}`;
      const topics = (this.#vocabulary.topics.get(path.replace('.html', place)) ?? []).map(terms);
      for (const topic of topics) if (topic.length === 1) this.#subjects.add(topic[0]);
      const request = path.startsWith('reference/rest/') && text.match(/^[A-Z]+ \/\S*/)?.[0];
      // All endpoints list the same errors and headers. They would hide the differences.
      const own = request ? text.replace(/^(Errors|Headers): .*/gm, '') : text;
      const id = this.#sections.push({ page, url: path + place, heading: place && heading, text, topics, request }) - 1;
      this.#text.add({
        id,
        title: place ? '' : [...new Set(terms(`${title}, ${label}`))].join(' '),
        heading: place && terms(request ? `${heading}, endpoint` : heading).join(' '),
        topics: [...new Set(topics.flat())].join(' '),
        text: terms(own).join(' '),
      });
    }
  }

  /** Returns the best sections for a question, for some words, or for the path of an endpoint. */
  search(query) {
    const typed = words(joinVerbs(query));
    const corrected = typed.map((word, at) => this.#correct(word, at === typed.length - 1 && /\w$/.test(query)));
    const terms = [...new Set(this.#vocabulary.terms(corrected))];
    const sections = new Set([
      ...this.#endpoints(query),
      ...this.#definitions(query.trim()),
      ...this.#messages(typed),
      ...this.#rank(terms),
    ]);
    return [...sections].slice(0, MAX_HITS).map(({ page: { part, title }, url, heading, text, request }) => {
      return { url, part, title, heading, excerpt: this.#excerpt(request || text, terms) };
    });
  }

  /** Replaces an unknown word with a frequent one that it begins, or that it resembles. */
  #correct(word, isUnfinished) {
    const [term] = this.#vocabulary.terms([word]);
    if (this.#counts.has(word) || !term || this.#text.search(term).length > 0) return word;
    const swaps = [...word].map((letter, at) => word.slice(0, at) + (word[at + 1] ?? '') + letter + word.slice(at + 2));
    const similar = (options) => this.#spelling.search(word, options).map(({ id }) => id);
    const attempts = [
      () => (isUnfinished || word.length > 3 ? similar({ prefix: true }) : []),
      () => swaps.filter((swap) => this.#counts.has(swap)),
      () => (word.length > 4 ? similar({ fuzzy: 1 }) : []),
      () => (word.length > 7 ? similar({ fuzzy: 2 }) : []),
    ];
    for (const attempt of attempts) {
      const [best] = attempt().sort((one, other) => this.#counts.get(other) - this.#counts.get(one));
      if (best) return best;
    }
    return word;
  }

  /** Returns the endpoints whose path begins with the one in the query, the shortest first. */
  #endpoints(query) {
    const plain = (path) => path.toLowerCase().replace(/{\w*}?|:\w+/g, '{}');
    const [, method = '', path] = query.match(/(?:^|\s)(?:(get|post|put|patch|delete) +)?(\/\S+)/i) ?? [];
    const matches = ({ request }) =>
      request && request.startsWith(method.toUpperCase()) && plain(request).includes(` ${plain(path)}`);
    const length = ({ request }) => request.split(' ')[1].length;
    return path ? this.#sections.filter(matches).sort((one, other) => length(one) - length(other)) : [];
  }

  /** Returns the sections that define an error code of the query, or whose table lists a name such as `user.created`. */
  #definitions(query) {
    const names = query.match(/\w+([._]\w+)+/g) ?? [];
    const isListed = ({ text, request }) => !request && names[0] === query && text.includes(`\n${query}\t`);
    return [
      ...this.#sections.filter(({ heading }) => names.includes(heading) && !heading.includes('.')),
      ...this.#sections.filter(isListed),
    ];
  }

  /** Returns the sections of the troubleshooting page with a message that the query quotes. */
  #messages(typed) {
    const quotes = ({ page, heading }) =>
      page.path === 'troubleshooting.html' &&
      words(heading).length > 3 &&
      heading.split('…').every((part) => typed.join(' ').includes(words(part).join(' ')));
    return this.#sections.filter(quotes);
  }

  /** Returns the importance of a term, and its strength from 0 to 1 in each section. */
  #lookUp(term) {
    const found = this.#text.search(term);
    // A match in the text counts by its score, against the best section that has no other match.
    const best = found.find(({ match }) => match[term].join() === 'text')?.score ?? 0;
    const strengths = new Map();
    for (const { id, score, match } of found) {
      const strength = (field) => STRENGTHS[field] * (field === 'text' ? 0.4 + 0.6 * Math.min(1, score / best) : 1);
      strengths.set(this.#sections[id], 1 - match[term].reduce((rest, field) => rest * (1 - strength(field)), 1));
    }
    const rarity = found.length && Math.log(1 + this.#sections.length / (found.length + 40));
    return { term, strengths, importance: rarity * (this.#subjects.has(term) ? SUBJECT_WEIGHT : 1) };
  }

  /** Returns the best section of each page, the best page first. Each endpoint counts as a page. */
  #rank(terms) {
    const lookups = terms.map((term) => this.#lookUp(term));
    // Each measure is a share of the question: the mean over its terms, by their importance.
    const total = sum(lookups.map(({ importance }) => importance));
    const share = (value) => sum(lookups.map((lookup) => lookup.importance * value(lookup))) / total;
    const inText = (sections) => share(({ strengths }) => Math.max(...sections.map((one) => strengths.get(one) ?? 0)));
    const inTopics = (sections) => {
      const named = sections.flatMap(({ topics }) => topics).filter((all) => all.every((term) => terms.includes(term)));
      const strength = (topic) => (topic.length > 1 ? 1 : 0.7);
      return share(({ term }) => Math.max(0, ...named.filter((topic) => topic.includes(term)).map(strength)));
    };

    const candidates = new Map();
    for (const section of new Set(lookups.flatMap(({ strengths }) => [...strengths.keys()]))) {
      const key = section.request ? section : section.page;
      candidates.set(key, [...(candidates.get(key) ?? []), section]);
    }
    const ranked = [...candidates.values()].map((sections) => {
      const scored = sections.map((section) => ({ section, score: inText([section]) + inTopics([section]) }));
      const [{ section }] = scored.sort(byScore);
      // A page about a term has it in many of its sections.
      const count = share(({ strengths }) => sections.filter((one) => strengths.has(one)).length);
      const spread = count / ((section.request ? 1 : section.page.size) + 3);
      const weight = section.request && terms.includes('endpoint') ? ENDPOINT_WEIGHT : section.page.weight;
      return { section, score: weight * (inText(sections) + (inText([section]) + spread) / 2) + inTopics(sections) };
    });
    return ranked.sort(byScore).map(({ section }) => section);
  }

  /** Returns the passage with the most terms, as parts that match or do not. */
  #excerpt(text, terms) {
    const matching = (text) => new Set(this.#vocabulary.terms(words(text)).filter((term) => terms.includes(term))).size;
    const sentences = text.split(/(?<=[.?] |\n)/);
    const counts = sentences.map(matching);
    const rest = sentences.slice(counts.indexOf(Math.max(...counts))).join('');
    const passage = rest
      .trim()
      .replace(/\t(?!\n)/g, ' · ')
      .replace(/\s+/g, ' ');
    const shown = passage.length > EXCERPT_LENGTH ? passage.slice(0, EXCERPT_LENGTH).replace(/ \S*$/, ' …') : passage;
    return shown.split(/(\w+)/).map((part) => ({ text: part, isMatch: matching(part) > 0 }));
  }
}
