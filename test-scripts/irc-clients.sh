#!/usr/bin/env bash
# WeeChat, irssi, a plain IRC client, the console and a JSON client write in one room while servers fail; then compares what
# each of them showed with the databases. Takes three minutes, and needs weechat, irssi, tmux and ss:
#   test-scripts/irc-clients.sh [ROUNDS]
set -euo pipefail
for program in weechat irssi tmux ss; do
  command -v "$program" >/dev/null || { echo "$program is missing: apt-get install weechat-curses irssi tmux iproute2" >&2; exit 2; }
done
exec "$(dirname "${BASH_SOURCE[0]}")/test-java.sh" -Xmx256m holdfast.tools.IrcClients "$@"
