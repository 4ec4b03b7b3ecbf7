#!/bin/sh
# Succeeds once the chain has its first block. $1 is the port.
question='{"jsonrpc": "2.0", "id": 1, "method": "chain_getBlockHash", "params": [1]}'
curl -sS --noproxy '*' -H 'Content-Type: application/json' -d "$question" "127.0.0.1:${1:-9944}" | grep -q '"0x'
