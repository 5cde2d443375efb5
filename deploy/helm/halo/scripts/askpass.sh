#!/bin/sh
# Answers git's two prompts, so that the token is in no URL and no command line.
if [ "${1#Username}" != "$1" ]; then
  printenv GIT_USERNAME
else
  cat /etc/git-secret/password
fi
