# zsh-completion.zsh LINE...: what an interactive zsh offers for each line, after a line "## LINE".
zmodload zsh/zpty
zpty z zsh -f -i
zpty -w z "source ${0:h}/zsh-completion-init.zsh"
for line in "$@"; do
  # The functions around a completion are forgotten after each.
  zpty -w z 'compprefuncs=(begin); comppostfuncs=(tell)'
  rm -f $OFFERS
  zpty -w -n z $'\x15'"$line"$'\t'
  for ((i = 0; i < 1500; i++)); do
    [[ -e $OFFERS ]] && break
    # What it shows is read, or it would wait for that.
    zpty -r -t z shown || sleep 0.02
  done
  zpty -w -n z $'\x15'
  print -r -- "## $line"
  cat $OFFERS
done
zpty -d z
