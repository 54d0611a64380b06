# shellcheck shell=bash
# The part of the script "mailraft" that only a source tree has: builds the program if necessary, and sets build and
# class_path. Uses root, java_home, fixed_options and the functions of that script.
home="$root/ops/target/mailraft"

# Each build has its own directory below builds, and the link "current" leads to the last one. A running process holds a lock
# on the directory of its build. Directories without such a lock are removed. A JVM loads classes while it runs, so its
# files must not change.

# Whether this is a source tree that the caller can build.
buildable() {
  local writable="$home"
  [ -f "$root/pom.xml" ] && [ -d "$root/ops/src/main" ] || return 1
  while [ ! -e "$writable" ]; do
    writable="${writable%/*}"
  done
  [ -w "$writable" ]
}

# Whether a source file is newer than the last build. Directories count as well, because their time shows removed files.
stale() {
  [ "${MAILRAFT_BUILD:-}" != no ] && buildable || return 1
  [ -f "$home/current/built" ] || return 0
  [ -n "$(find "$root/pom.xml" "$root"/*/pom.xml "$root"/*/src/main -newer "$home/current/built" -print -quit)" ]
}

# Prints the commit of the source tree for the version, like "+abc1234"; nothing if this is no git clone.
commit() {
  git -C "$root" describe --always --dirty --abbrev=7 --exclude='*' 2>/dev/null | sed 's/^/+/' || true
}

# Copies the output of Maven to the log, and prints a line for each module.
show_progress() {
  local line start=$SECONDS module='Building Mailraft: ([a-z-]+) .*\[([0-9]+/[0-9]+)\]' downloads=0
  while IFS= read -r line; do
    printf '%s\n' "$line"
    if [[ "$line" =~ $module ]]; then
      printf '%4d s  module %s: %s\n' $((SECONDS - start)) "${BASH_REMATCH[2]}" "${BASH_REMATCH[1]}" >&2
    elif [[ "$line" = *'Downloaded from'* ]] && ((++downloads % 100 == 1)); then
      printf '%4d s  downloading libraries: file %d\n' $((SECONDS - start)) "$downloads" >&2
    fi
  done >"$home/build.log"
}

build() {
  local fresh
  command -v mvn >/dev/null || die "mvn not found: install Maven 3.10 or later"
  printf 'mailraft: building, usually in one or two minutes; the log is %s\n' "$home/build.log" >&2
  rm -rf -- "$home/lib"
  # The jar of an earlier version would come first in the class path.
  rm -f -- "$root"/torture/target/mailraft-torture-*.jar "$root"/testkit/target/mailraft-testkit-*.jar
  # Generated sources of removed protobuf messages would break the build.
  rm -rf -- "$root"/*/target/generated-sources "$root"/*/target/protobuf-maven-plugin
  # Maven keeps the copy of a removed resource, and a provider of a service that no longer exists would stop the node.
  rm -rf -- "$root"/*/target/classes/META-INF/services
  touch -- "$home/building"
  if ! (cd -- "$root" && JAVA_HOME="$java_home" mvn -B "-Dbuild.commit=$(commit)" -Dstyle.color=never -Dmaven.test.skip=true -pl ops,torture -am package) 2>&1 </dev/null | show_progress; then
    # Before 3.9, Maven cannot even run the plugin that checks its version.
    if [[ "$(JAVA_HOME="$java_home" mvn -B --version 2>/dev/null </dev/null)" =~ Apache\ Maven\ (3[.][0-9][.][0-9]+) ]]; then
      die "Maven ${BASH_REMATCH[1]} is too old: install Maven 3.10 or later, for example with \"sudo packaging/install-maven\""
    fi
    grep -v '^\[INFO\]' -- "$home/build.log" >&2 || true
    die "the build failed, see $home/build.log"
  fi
  fresh="builds/$(date +%s)-$$"
  mkdir -p -- "$home/$fresh"
  touch -- "$home/$fresh/lock"
  mv -- "$home/lib" "$home/$fresh/lib"
  ln -s -- "$fresh" "$home/next"
  mv -fT -- "$home/next" "$home/current"
  take_build
  # The time of the build's start, so that files that were saved during the build count as newer.
  mv -f -- "$home/building" "$build/built"
  remove_unused
}

# Removes builds without running processes, except the last one.
remove_unused() {
  local each
  for each in "$home"/builds/*/; do
    each="${each%/}"
    [ "$each" -ef "$build" ] || flock -n "$each/lock" rm -rf -- "$each" || true
  done
}

# Sets build to the last build and class_path to its jars, and locks the build until this process ends.
take_build() {
  local tries
  build=
  for tries in 1 2 3 4 5; do
    exec 8<&-
    build="$(readlink -e -- "$home/current")" && [ -d "$build/lib" ] || die "there is no build below $root, and this command cannot create one: run \"./mailraft --version\" in a source tree as a user who can write there"
    # Without flock there are no builds, so nothing is removed.
    command -v flock >/dev/null || break
    # If the build was removed before it was locked, there is a later one.
    if { exec 8<"$build/lock"; } 2>/dev/null && flock -n -s 8 && [ -d "$build/lib" ]; then
      break
    fi
    [ "$tries" -lt 5 ] || die "the build was replaced several times during the start: try again"
  done
  use_jars "$build/lib"
}

# Creates the JVM's ahead-of-time caches from a short run of three nodes. They make later starts faster and are optional, so
# errors are only logged.
train() {
  printf 'mailraft: creating the ahead-of-time caches\n' >&2
  JAVA_HOME="$java_home" MAILRAFT_HOME="$root" MAILRAFT_BUILD=no "$java_home/bin/java" "${fixed_options[@]}" \
    -cp "$class_path" io.mailraft.demo.cluster.AotTraining "$build/node.aot" "$build/command.aot" >>"$home/build.log" 2>&1 </dev/null || true
}

if stale; then
  mkdir -p -- "$home"
  command -v flock >/dev/null || die "flock not found: install util-linux"
  # One build at a time. A process that has waited finds it done.
  exec 9>"$home/lock"
  flock 9
  if stale; then
    build
  fi
  exec 9>&-
fi
take_build
if [ "${MAILRAFT_BUILD:-}" = aot ] && [ ! -f "$build/node.aot" ] && buildable; then
  { flock 9 && { [ -f "$build/node.aot" ] || train; }; } 9>"$home/lock"
fi
