# Removes the directories from the paths of JavaScript modules, because every file is served as /web/NAME.
s|"\.[a-z0-9_./]*/\([a-z0-9_]*\.js\)"|"./\1"|g
