# Each start adds the version to a new file, to one of the project, to a shared one, and to one in the home.
for file in new old data/shared ~/own; do
    cat version >> "$file"
done
taonet axon commit --data model -u 1
