"""A miner without a model. It takes the paraphrase that shares the most words with the sentence."""

import miner


def forward(question: dict[str, list[str]]) -> list[int]:
    paraphrases = [set(text.split()) for text in question["paraphrases"]]
    shared = [[len(words.intersection(text.split())) for words in paraphrases] for text in question["sentences"]]
    return [counts.index(max(counts)) for counts in shared]


if __name__ == "__main__":
    miner.forward = forward
    miner.main()
