/** Conversion of text to search terms. Pages and questions pass the same steps. */

import { stemmer } from './vendor/stemmer.js';

/** Nouns that would share their stem with another word: custom, Express, import, operation, product. */
const OWN_STEMS = /^(customer|expression|important|operator|production)s?$/;

/** Splits a text into words. An identifier such as `access_ttl` or `accessTtl` counts whole, and by its parts. */
export function words(text) {
  return (text.replace(/['’]/g, '').match(/[\p{L}\d]+(?:_[\p{L}\d]+)*/gu) ?? []).flatMap((word) => {
    const parts = /^[a-z].*[_A-Z]/.test(word) ? word.split(/_|(?<=[a-z]{2})(?=[A-Z])/) : [];
    return [word, ...(parts.length > 1 ? parts : [])].map((part) => part.toLowerCase());
  });
}

/** Joins the parts of a verb, so that "log a user out" becomes "log out a user". */
export function joinVerbs(question) {
  return question.replace(
    /\b(log|sign|lock|turn)(s|ed|ing)? ((?:(?!in |out |up |o(?:n|ff) )\w+ ){1,3}?)(out|off|in(?= with| again|\W*$))\b/gi,
    '$1 $4 $3',
  );
}

/** The content of `words.txt`. */
export class Vocabulary {
  /** Phrases by the page or section that they lead to. */
  topics = new Map();
  #stems = new Map();
  #ignored = new Set();
  /** Phrases with their replacement, by their first stem. */
  #synonyms = new Map();

  constructor(file) {
    for (const [, name, sign, list] of file.matchAll(/^([^#\s]\S*?)(:| =) (.+)$/gm)) {
      const phrases = list.split(', ');
      if (name === 'ignore') words(list).forEach((word) => this.#ignored.add(word));
      else if (sign === ':') this.topics.set(name, [...(this.topics.get(name) ?? []), ...phrases]);
      else phrases.forEach((phrase) => this.#addSynonym(phrase, name));
    }
  }

  #addSynonym(phrase, name) {
    const stems = words(phrase).map((word) => this.stem(word));
    const all = [...(this.#synonyms.get(stems[0]) ?? []), { stems, term: this.stem(name) }];
    all.sort((one, other) => other.stems.length - one.stems.length);
    this.#synonyms.set(stems[0], all);
  }

  stem(word) {
    if (!this.#stems.has(word)) {
      const american = word.replace(/is(?=e[sd]?$|ing$|ations?$)/, 'iz');
      this.#stems.set(word, word.match(OWN_STEMS)?.[1] ?? stemmer(american));
    }
    return this.#stems.get(word);
  }

  /** Returns the stems of the words, with one term for all synonyms, and without the ignored words. */
  terms(words) {
    const stems = words.map((word) => this.stem(word));
    const terms = [];
    for (let at = 0; at < stems.length; at++) {
      const matches = (synonym) => synonym.stems.every((stem, offset) => stem === stems[at + offset]);
      const synonym = this.#synonyms.get(stems[at])?.find(matches);
      if (synonym) at += synonym.stems.length - 1;
      if (synonym || !this.#ignored.has(words[at])) terms.push(synonym?.term ?? stems[at]);
    }
    return terms;
  }
}
