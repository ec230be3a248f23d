# Removes the comments that begin a line of JavaScript or CSS, because browsers don't need them. Line numbers stay the same.
s|^ *//.*||
\|^ */\*|!b
:comment
\|\*/|!{
    s|.*||
    n
    b comment
}
s|\*/|\n|
s|.*\n||
