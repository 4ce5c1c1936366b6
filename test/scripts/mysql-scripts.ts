// Runs MySQL's scripts as they are mounted, with stand-ins for the client and the API server that answer from a table. Tests use it for the
// decisions of a script after an answer, an error or no answer. test/engines shows real servers.
import { execa } from "execa";
import {
    chmodSync,
    existsSync,
    mkdirSync,
    mkdtempSync,
    readdirSync,
    readFileSync,
    rmSync,
    writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

const ENGINES = path.resolve(import.meta.dirname, "../../components/engines");

/**
 * Stand-in for the client. A line of the table has the host ("local": over the socket; "*": any), a pattern of the statement, and the
 * answer. An answer that begins with "ERROR" goes to standard error, and ends the client. "ONCE ..." is an
 * answer that is given only once. "RECORD NAME=VALUE" changes the cluster record instead. At the names in $ROGUES foreign servers answer,
 * which only clients that verify the certificate refuse.
 */
const CLIENT = `#!/usr/bin/env bash
host=local mode=''
for option; do
  case $option in
    --host=*) host=\${option#--host=} host=\${host%%.*} ;;
    --defaults-extra-file=*)
      options=\$(<"\${option#*=}")
      mode=\$(sed -n 's/^ssl-mode=//p' <<<"$options")
      sed -n 's/^user=//p; s/^init-command=//p' <<<"$options" | paste -s -d ' ' >>"$LAB/sessions"
      ;;
  esac
done
[[ $host == local ]] || echo "$host $mode" >>"$LAB/modes"
if [[ $mode == VERIFY_IDENTITY && " $ROGUES " == *" $host "* ]]; then
  echo 'ERROR 2026 (HY000): SSL connection error: error:0A000086:SSL routines::certificate verify failed' >&2
  exit 1
fi
answer() {
  printf '%s: %s\\n' "$host" "\${1//$'\\n'/ }" >>"$LAB/statements"
  local row=0
  while IFS='|' read -r at pattern text; do
    ((++row))
    [[ $at == '*' || $at == "$host" ]] && [[ $1 =~ $pattern ]] || continue
    if [[ $text == 'ONCE '* ]]; then text=\${text#ONCE }; sed -i "\${row}s/.*/-|-|/" "$LAB/answers"; fi
    if [[ $text == 'RECORD '* ]]; then
      text=\${text#RECORD }
      sed -i -E "s|(\\"quorum.dev/\${text%%=*}\\":)\\"[^\\"]*\\"|\\\\1\\"\${text#*=}\\"|" "$LAB/record"
      return
    fi
    if [[ $text == ERROR' '[0-9]* ]]; then echo "$text" >&2; return 1; fi
    [[ -z $text ]] || printf '%b\\n' "$text"
    return 0
  done <"$LAB/answers"
}
answer "$(cat)"
`;

/**
 * Stand-in for curl and the API server, which has one record. The annotations of each PATCH are merged into it. $DELETING lists the status
 * of each DELETE, and the last one is repeated. The answers have several lines, as for every curl (isPrettyPrint in Kubernetes'
 * negotiate.go).
 */
const CURL = `#!/usr/bin/env bash
data='' code=''
[[ " $* " != *' DELETE '* ]] || echo "\${*: -1}" >>"$LAB/deleted"
if [[ " $* " == *' DELETE '* && -n $DELETING ]]; then
  codes=($DELETING) at=$(wc -l <"$LAB/deleted")
  status=\${codes[at - 1]:-\${codes[-1]}}
  printf '{\\n  "kind": "Status",\\n  "code": %s\\n}\\n%s' "$status" "$status"
  exit
fi
while (($#)); do
  case $1 in
    --write-out) code=1 ;;
    --data-binary) data=$(cat) ;;
    --data) data=$2 ;;
  esac
  shift
done
if [[ -n $data ]]; then
  echo "$data" >>"$LAB/patches"
  while read -r name value; do
    sed -i -E "s|,\\"quorum.dev/$name\\":\\"[^\\"]*\\"||" "$LAB/record"
    [[ $value == null ]] || sed -i "s|\\"annotations\\":{\\"x\\":\\"\\"|&,\\"quorum.dev/$name\\":$value|" "$LAB/record"
  done < <(grep -oE '"quorum.dev/[a-z-]+":("[^"]*"|null)' <<<"$data" | sed -E 's|"quorum.dev/([a-z-]+)":|\\1 |')
fi
cat "$LAB/record"
[[ -z $code ]] || printf '\\n200'
`;

/** Stand-in for sleep, with short waits. */
const SLEEP = `#!/usr/bin/env bash
exec /bin/sleep 0.05
`;

/**
 * Stand-in for mysqld. As a check of settings, it refuses them with the text $MYSQLD_SAYS. As a server, it logs its init file, and kills
 * all processes.
 */
const MYSQLD = `#!/usr/bin/env bash
for option; do
  [[ $option != --defaults-file=* ]] || options=\${option#*=}
  [[ $option == --init-file=* ]] || continue
  [[ ! -e $options ]] || sed 's/^/options: /' "$options" >>"$LAB/statements"
  sed 's/^/start: /' "\${option#*=}" >>"$LAB/statements"
  kill 0
done
[[ " $* " == *' --validate-config '* ]] || exit 2
[[ -z $MYSQLD_SAYS ]] || { printf '%b\n' "$MYSQLD_SAYS" >&2; exit 1; }
`;

/** Stand-in for getent. It resolves every name, unless $NO_NAMES is set. */
const GETENT = `#!/usr/bin/env bash
[[ -z $NO_NAMES ]] || exit 2
echo "10.0.0.7 STREAM $2"
`;

export type Answers = readonly (readonly [host: string, pattern: string, answer: string])[];

export interface Scene {
    readonly script: string;
    readonly args?: readonly string[];
    readonly replication: "group" | "async";
    readonly answers: Answers;
    /** Annotations of the cluster record. */
    readonly record: Readonly<Record<string, string>>;
    readonly env?: Readonly<Record<string, string>>;
    /** Files below /run/mysqld, /proc, /quorum and the disk (`disk`). */
    readonly files?: Readonly<Record<string, string>>;
}

export interface Outcome {
    readonly exitCode: number | undefined;
    readonly log: string;
    /** The statements that the servers received, one on each line, as "host: statements". */
    readonly statements: string;
    readonly patches: string;
    /** Objects that were deleted through the API server: `pods/my-b-0-0`. */
    readonly deleted: readonly string[];
    /** The TLS modes of clients with other servers, each once: `my-b-0 VERIFY_IDENTITY`. */
    readonly modes: readonly string[];
    /** The users and first statements of sessions, each once: `root SET ...`. */
    readonly sessions: readonly string[];
}

/** Paths in the scripts that are replaced with folders of the scene. */
const PLACES = /(?=\/(run\/mysqld|proc|quorum\/(credentials|configuration))\b)/g;

/** Runs one script, mounted as in a pod. */
export async function play(scene: Scene): Promise<Outcome> {
    const lab = mkdtempSync(path.join(tmpdir(), "quorum-mysql-"));
    const scripts = path.join(lab, "scripts");
    const bin = path.join(lab, "bin");
    for (const folder of [scripts, bin, path.join(lab, "disk"), path.join(lab, "certificates")]) {
        mkdirSync(folder);
    }
    writeFileSync(path.join(lab, "certificates/node.crt"), "");
    for (const source of ["shared", "mysql/scripts", `mysql/scripts/${scene.replication}`]) {
        for (const file of readdirSync(path.join(ENGINES, source))) {
            if (!file.endsWith(".sh")) continue;
            const text = readFileSync(path.join(ENGINES, source, file), "utf8");
            writeFileSync(path.join(scripts, file), text.replace(PLACES, lab));
        }
    }
    mkdirSync(path.join(lab, "run/mysqld"), { recursive: true });
    for (const [name, text] of Object.entries(scene.files ?? {})) {
        const file = path.join(lab, name);
        mkdirSync(path.dirname(file), { recursive: true });
        writeFileSync(file, text);
    }
    const programs = {
        ...{ mysql: CLIENT, mysqld: MYSQLD },
        ...{ curl: CURL, getent: GETENT, sleep: SLEEP },
    };
    for (const [name, text] of Object.entries(programs)) {
        writeFileSync(path.join(bin, name), text);
        chmodSync(path.join(bin, name), 0o755);
    }
    const annotations = Object.entries(scene.record)
        .map(([name, value]) => `,"quorum.dev/${name}":"${value}"`)
        .join("");
    writeFileSync(
        path.join(lab, "record"),
        `{"metadata":{"resourceVersion":"7","annotations":{"x":""${annotations}}},"endpoints":[{"addresses":["10.0.0.9"]}]}\n`,
    );
    writeFileSync(
        path.join(lab, "answers"),
        scene.answers.map((each) => `${each.join("|")}\n`).join(""),
    );
    const command = ["bash", path.join(scripts, scene.script), ...(scene.args ?? [])];
    const bounded = ["timeout", "--signal=KILL", "80", ...command];
    const { exitCode, stderr, stdout } = await execa(bounded[0]!, bounded.slice(1), {
        reject: false,
        stdin: "ignore",
        env: {
            LAB: lab,
            TMPDIR: lab,
            PATH: `${bin}:${process.env["PATH"] ?? ""}`,
            QUORUM_TOOLS: bin,
            QUORUM_DISK: path.join(lab, "disk"),
            QUORUM_CERTIFICATES: path.join(lab, "certificates"),
            QUORUM_CLUSTER: "my",
            QUORUM_NAMESPACE: "my",
            QUORUM_CLUSTER_DOMAIN: "cluster.local",
            QUORUM_MEMBER_DOMAIN: "my.svc.cluster.local",
            QUORUM_RECORD: "my-write",
            QUORUM_DATABASE: "app",
            QUORUM_AGENT_INTERVAL: "1",
            QUORUM_MAX_LAG: "30",
            QUORUM_MEMBER: "my-a-0",
            QUORUM_ADDRESS: "my-a-0.my.svc.cluster.local",
            QUORUM_POD_IP: "10.0.0.1",
            ...scene.env,
        },
    });
    const read = (name: string): string =>
        existsSync(path.join(lab, name)) ? readFileSync(path.join(lab, name), "utf8") : "";
    const outcome = {
        exitCode,
        log: `${stdout}\n${stderr}`,
        statements: read("statements"),
        patches: read("patches"),
        deleted: [...read("deleted").matchAll(/namespaces\/my\/(.*)/g)].map(([, what]) => what!),
        modes: [...new Set(read("modes").split("\n").filter(Boolean))].sort(),
        sessions: [...new Set(read("sessions").split("\n").filter(Boolean))].sort(),
    };
    rmSync(lab, { recursive: true });
    return outcome;
}
