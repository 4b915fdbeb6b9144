# Read by the zsh under test: writes down what it would offer instead of showing it.
PROMPT= RPROMPT=
autoload -Uz compinit
compinit -D -u
source $FOLKMOOT_COMPLETION
bindkey '^I' complete-word
bindkey '^U' kill-whole-line
typeset -ga offers
compadd() {
  # What only sorts words into arrays offers nothing.
  if [[ " $* " == *' -'[ADO]' '* ]]; then builtin compadd "$@"; return; fi
  local -a hits
  builtin compadd -O hits "$@"
  local hit
  for hit in $hits; do offers+=("$IPREFIX$hit"); done
  (( $#hits ))
}
begin() { offers=() }
tell() { print -rl -- $offers > $OFFERS.part; command mv $OFFERS.part $OFFERS }
compprefuncs=(begin)
comppostfuncs=(tell)
