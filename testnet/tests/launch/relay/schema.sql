CREATE TABLE IF NOT EXISTS scores (hotkey text PRIMARY KEY, score real NOT NULL);
