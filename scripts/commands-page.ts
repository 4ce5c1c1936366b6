// docs/commands.md, generated from the definition of the command `quorum`.
import { type Command, Help } from "commander";
import type { Streams } from "../cli/commands/sql";
import { define } from "../cli/program";
import type { Terminal } from "../cli/terminal";

const INTRODUCTION = `# Commands and options

The usage of each command of \`quorum\`, as \`--help\` prints it. [The command \`quorum\`](cli.md) says how to install it, and how to read its
output. \`npm run changes:table\` writes this page; do not edit it by hand.

Options of all commands:`;

const help = new Help();

const sentence = (text: string): string => `${text[0]!.toUpperCase()}${text.slice(1)}.`;

const nameOf = (command: Command): string =>
    command.parent ? `${nameOf(command.parent)} ${command.name()}` : command.name();

const below = ({ commands }: Command): Command[] =>
    commands.flatMap((command) => [command, ...below(command)]);

function parametersOf(command: Command): string {
    return [
        ...command.registeredArguments.map((each) => [each.name(), help.argumentDescription(each)]),
        ...command.options.map((each) => [each.flags, help.optionDescription(each)]),
    ]
        .map(([term, description]) => `- \`${term}\`: ${description}`)
        .join("\n");
}

/** Commander does not keep the text of `addHelpText`: it only prints it after the help. */
function notesOf(command: Command): string {
    let printed = "";
    command.configureOutput({ writeOut: (text) => (printed += text) }).outputHelp();
    return printed.slice(command.helpInformation().length).trim();
}

function sectionOf(command: Command): string[] {
    const notes = notesOf(command);
    return [
        `## \`${nameOf(command)}\``,
        sentence(command.description()),
        `\`\`\`text\n${help.commandUsage(command)}\n\`\`\``,
        parametersOf(command),
        ...(notes ? [`\`\`\`text\n${notes}\n\`\`\``] : []),
    ];
}

export function commandsPage(): string {
    // No command runs, so nothing uses the terminal or the streams.
    const { program } = define({} as Terminal, {} as Streams, []);
    return [INTRODUCTION, parametersOf(program), ...below(program).flatMap(sectionOf)].join("\n\n");
}
