# shellcheck shell=sh disable=SC2154  # the launcher sets the variables
# The training run, which writes the start-up cache. bin/metastore sources this file with the JVM's arguments in "$@".

if ! mkdir -p "$cache_dir" || [ ! -w "$cache_dir" ]; then fail "cannot write to $cache_dir; set CACHE_DIRECTORY"; fi
partial=$cache_dir/training-$$
trap 'rm -f "$partial" "$partial".*' EXIT
trap 'exit 1' HUP INT TERM

# The operator's settings must not reach the run's members and commands.
for name in $(env | sed -n 's/^\(ETCD[A-Z]*_[A-Z0-9_]*\)=.*/\1/p'); do unset "$name"; done

# A member compiles the same methods as the run, from their profiles, once it has called them.
compiler_commands() {
  cat "$home/libexec/compiler-commands"
  # These methods are mostly tiny. They need no compilation of their own if their callers come first, and inline them.
  printf 'CompileThresholdScaling,*::%s,3.0\n' 'get*' 'set*' 'is*' 'has*' 'check*' 'access$*' size '<init>'
  # This code is hot only without a cache, when it loads classes and links lambdas, or only in the training run.
  printf 'exclude,%s*::*\n' jdk.internal.classfile. java.lang.classfile. jdk.internal.constant. java.lang.constant. \
    jdk.internal.jimage. jdk.internal.loader. java.util.jar. java.util.zip.Zip java.util.zip.Inflater java.net.URL \
    sun.net.www. sun.invoke. java.lang.invoke.Inner java.lang.invoke.InvokerBytecode java.lang.invoke.MethodHandles \
    java.lang.invoke.MemberName java.lang.invoke.MethodType java.lang.invoke.MethodHandleNatives \
    com.google.protobuf.Descriptor org.bouncycastle.
  # These loops run once per chunk of a large deletion: too seldom for the thresholds, but every write waits for them.
  printf 'CompileThresholdScaling,io.metastore.storage.%s,0.001\n' 'mvcc.WriteTxn::deleteKeys' 'mvcc.WriteTxn::newestOf' \
    'mvcc.internal.txn.Staging::*' 'lease.LeaseKeys::*' 'mvcc.internal.cache.*::invalidate' \
    'mvcc.internal.index.KeyIndex::apply'
}

if [ "$major" = 25 ]; then
  compiler_commands > "$partial.compiler"
  # The thresholds keep start-up code out of the cache, and admit code that runs once per request.
  "$java" -XX:+UnlockDiagnosticVMOptions "-XX:CompileCommandFile=$partial.compiler" \
    "-XX:CompilerDirectivesFile=$home/libexec/blocking-c1.json" -XX:Tier0InvokeNotifyFreqLog=10 \
    -XX:Tier3InvocationThreshold=1000 -XX:Tier3CompileThreshold=20000 -XX:Tier4InvocationThreshold=2000 \
    -XX:Tier3DelayOn=1000000 "-XX:AOTCacheOutput=$partial" "$@" || exit
  # From a static CDS archive, a command loads only the classes that it uses, and generates no lambdas.
  "$java" "-XX:DumpLoadedClassList=$partial.classes" "$@" commands || exit
  # The JVM cannot archive picocli's old class files once it has linked them, as it does to resolve these lines.
  grep -v '^@.*picocli' "$partial.classes" > "$partial.list" || exit
  # The dump refuses to run with an agent.
  if ! "$java" -Xshare:dump "-XX:SharedClassListFile=$partial.list" "-XX:SharedArchiveFile=$partial.commands" "$@"; then
    echo "metastore: cannot write a start-up cache for the subcommands, so they will use the member's" >&2
    rm -f "$partial.commands"
  fi
  require_cache=-XX:AOTMode=on
else
  # A CDS archive holds only classes.
  "$java" -Dmetastore.training.rounds=100 "-XX:ArchiveClassesAtExit=$partial" "$@" || exit
  require_cache=-Xshare:on
fi

# Usage: require_usable FILE ARGUMENTS... The exit code of a run does not cover its cache: JDK 25 writes it in a child process, and
# ignores that process's failure.
require_usable() {
  file=$1
  shift
  if [ ! -s "$file" ] || ! "$java" "$require_cache" "$read_cache=$file" --dry-run "$@"; then
    fail "the JVM cannot use the cache that it wrote, so none was installed; check the free memory and disk space"
  fi
}

# Concurrent starts see complete caches or none, also after a power failure. They look for the member's cache, so it comes last.
require_usable "$partial" "$@"
if [ -e "$partial.commands" ]; then
  require_usable "$partial.commands" "$@"
  sync "$partial.commands" && mv -f "$partial.commands" "$cache-commands" || exit
fi
sync "$partial" && mv -f "$partial" "$cache" || exit
for stale in "$cache_dir/trained-$version" "$cache_dir/trained-$version"-*; do
  if [ "${stale%-commands}" != "$cache" ]; then rm -f "$stale"; fi
done
printf 'wrote the start-up cache %s\n' "$cache"
