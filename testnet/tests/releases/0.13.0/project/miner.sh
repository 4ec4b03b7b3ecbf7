# Each start adds the version to a new file, to one of the project, to a shared one, and to one in the home.
for file in new old data/shared ~/own; do
    cat version >> "$file"
done
# Only the shell of the first `up` has this variable.
echo "$GREETING" >> greetings
taonet axon commit --data model -u 1
