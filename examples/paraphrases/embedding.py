"""A miner with a pretrained model. It takes the paraphrase whose embedding is nearest to that of the sentence.

The variable EMBEDDING_MODEL names the model: a Hugging Face repository, or a folder with the same two files.
"""

import os
from functools import cache, lru_cache
from pathlib import Path

import numpy as np
from huggingface_hub import hf_hub_download
from numpy.typing import NDArray
from onnxruntime import InferenceSession, SessionOptions
from tokenizers import Tokenizer

import miner

MODEL = os.environ.get("EMBEDDING_MODEL") or "Xenova/all-MiniLM-L6-v2"
FILES = ["tokenizer.json", "onnx/model_quantized.onnx"]
MAX_TOKENS = 128


@cache
def load() -> tuple[Tokenizer, InferenceSession]:
    # The sentences are short, so more threads would only take the processor from the node.
    options = SessionOptions()
    options.intra_op_num_threads = 1
    try:
        words, weights = (f"{MODEL}/{name}" if Path(MODEL).is_dir() else hf_hub_download(MODEL, name) for name in FILES)
        tokenizer, session = Tokenizer.from_file(words), InferenceSession(weights, options)
    except Exception as error:
        remedy = f"set EMBEDDING_MODEL to a model of Hugging Face, or to a folder, that has {' and '.join(FILES)}"
        raise SystemExit(f"error: cannot load the model {MODEL}: {error}\ntry:   {remedy}") from error
    tokenizer.no_padding()
    tokenizer.enable_truncation(MAX_TOKENS)
    return tokenizer, session


# The audit asks about 100,000 questions. With this cache, the model reads each of their sentences once.
@lru_cache(maxsize=10_000)
def embed(text: str) -> NDArray[np.float32]:
    """A vector of length 1. Texts with similar meanings get vectors that point in similar directions."""
    tokenizer, session = load()
    tokens = tokenizer.encode(text)
    inputs = {"input_ids": tokens.ids, "attention_mask": tokens.attention_mask, "token_type_ids": tokens.type_ids}
    vectors = session.run(None, {one.name: np.array([inputs[one.name]], np.int64) for one in session.get_inputs()})[0]
    mean = vectors[0].mean(axis=0)
    return np.asarray(mean / np.linalg.norm(mean))


def forward(question: dict[str, list[str]]) -> list[int]:
    sentences, paraphrases = (np.array([embed(text) for text in question[key]]) for key in ("sentences", "paraphrases"))
    return [int(nearest) for nearest in (sentences @ paraphrases.T).argmax(axis=1)]


if __name__ == "__main__":
    load()  # before the miner publishes its address, so that no question waits for the download
    miner.forward = forward
    miner.main()
