using System.CommandLine;
using Gantry.Cli.Commands;

namespace Gantry.Cli;

/// <summary>What to use instead of the commands and options of Compose, docker and kubectl that Gantry does not have.</summary>
internal static class HabitHints
{
    /// <summary>By the command and the unknown word after it. A star stands for any argument, or a missing one.</summary>
    private static readonly Dictionary<string, string> Hints = new (string[] Words, string Hint)[]
    {
        (["gantry compose", "gantry docker-compose"], "Leave out this word, for example: gantry up"),
        (
            ["gantry ls", "gantry list", "gantry get"],
            "List stacks with 'gantry status --all', containers with 'gantry ps', and anything else with 'gantry GROUP ls', such as 'gantry node ls'."
        ),
        (
            ["gantry describe"],
            "Use 'gantry explain SERVICE' for why it does not run, and 'gantry service inspect SERVICE' for its settings."
        ),
        (
            ["gantry inspect", "gantry stack inspect"],
            "Use 'gantry status STACK', 'gantry service inspect SERVICE' or 'gantry task inspect TASK'."
        ),
        (["gantry rollout"], "Use 'gantry status', 'gantry history', 'gantry rollback' or 'gantry restart SERVICE'."),
        (
            ["gantry create", "gantry edit", "gantry patch", "gantry set", "gantry update", "gantry replace"],
            "Edit the compose file, and run 'gantry up'. Set variables with 'gantry env set NAME=VALUE'."
        ),
        (
            ["gantry rm", "gantry remove", "gantry delete"],
            "Use 'gantry down' for the project, 'gantry stack rm STACK' or 'gantry service rm SERVICE'."
        ),
        (
            ["gantry kill", "gantry pause", "gantry service stop"],
            "Use 'gantry stop SERVICE', with -p STACK outside its project. To send a signal: gantry exec SERVICE kill -HUP 1"
        ),
        (["gantry unpause", "gantry service start"], "Use 'gantry start SERVICE', with -p STACK outside its project."),
        (["gantry stack restart"], "Use: gantry restart -p STACK"),
        (["gantry stack logs"], "Use: gantry logs STACK"),
        (
            ["gantry pull"],
            "Nodes pull images when they need them. To deploy the newest image of each tag: gantry up --pull always"
        ),
        (["gantry push"], "A deploy sends the images that it builds. To send one by hand: gantry image push IMAGE"),
        (["gantry images", "gantry rmi"], "Use 'gantry image ls' and 'gantry image prune'."),
        (["gantry volumes"], "Use: gantry volume ls"),
        (
            ["gantry port", "gantry expose"],
            "'gantry status' shows URLs and ports. 'gantry port-forward SERVICE PORT' reaches any other port."
        ),
        (["gantry attach"], "Use 'gantry logs -f SERVICE' for its output, or 'gantry exec SERVICE sh' for a shell."),
        (["gantry wait"], "'gantry up' waits until the services run, and 'gantry run' until its command ends."),
        (
            ["gantry watch"],
            "Run 'gantry up' after a change; it builds what has changed. To follow a repository: gantry deploy --git URL STACK"
        ),
        (["gantry diff"], "Use 'gantry plan' for the next deploy, or 'gantry stack diff STACK' for past ones."),
        (["gantry convert"], "Use: gantry stack config"),
        (["gantry info", "gantry system", "gantry cluster-info"], "Use 'gantry cluster status' or 'gantry doctor'."),
        (["gantry init", "gantry setup", "gantry install"], "To set up a server: gantry cluster init root@HOST"),
        (["gantry container"], "Gantry calls containers tasks: gantry task --help"),
        (
            ["gantry drain", "gantry cordon", "gantry uncordon", "gantry taint", "gantry label"],
            "These are commands of nodes: gantry node --help"
        ),
        (["gantry help"], "Use 'gantry --help' or 'gantry COMMAND --help'."),
        (["gantry up --scale"], "Set deploy.replicas in the compose file, or run: gantry scale SERVICE=N"),
        (
            ["gantry up --no-start", "gantry up --no-recreate"],
            "'gantry plan' shows what a deploy would do, and 'gantry start' starts what is stopped without changing it."
        ),
        (["gantry up --quiet-pull", "gantry up --quiet-build"], "Use --quiet, or leave this option out."),
        (["gantry uninstall"], "On the server, run: gantry server uninstall"),
        (["gantry env unset", "gantry env delete"], "Use: gantry env rm NAME"),
        (["gantry env get", "gantry env show"], "Use: gantry env ls"),
        (["gantry down *"], "'gantry down' takes the whole project down. For some services: gantry stop SERVICE"),
        (
            ["gantry config *"],
            "For Compose's 'config', use: gantry stack config. For the cluster's configs: gantry config --help"
        ),
        (["gantry up --wait-timeout"], "Use --timeout, for example --timeout 5m."),
        (
            ["gantry up --abort-on-container-exit", "gantry up --exit-code-from"],
            "To run a command and get its exit code: gantry run --rm SERVICE"
        ),
        (
            ["gantry up --attach", "gantry up --attach-dependencies", "gantry up --watch"],
            "'gantry up' shows no logs. Follow them with: gantry logs -f"
        ),
        (
            ["gantry up --no-cache", "gantry up --build-arg", "gantry deploy --no-cache", "gantry deploy --build-arg"],
            "Pass this option to 'gantry build'. The next deploy uses its images."
        ),
        (
            ["gantry up -V", "gantry up --renew-anon-volumes"],
            "A deploy never discards data. Remove a volume with: gantry volume rm"
        ),
        (["gantry deploy --wait"], "A deploy waits by default. Leave this option out."),
        (
            ["gantry deploy --force-recreate", "gantry deploy --remove-orphans", "gantry deploy --pull"],
            "This is an option of 'gantry up'."
        ),
        (
            ["gantry down -t", "gantry stop -t", "gantry restart -t", "gantry up -t"],
            "Set stop_grace_period in the compose file."
        ),
        (["gantry down --rmi"], "Nodes remove unused images by themselves. To do it now: gantry image prune"),
        (
            ["gantry run --service-ports", "gantry run -P", "gantry run --publish"],
            "A command publishes no ports. Reach it with: gantry port-forward"
        ),
        (["gantry ps --services"], "Use: gantry status"),
        (["gantry logs --no-color"], "Set NO_COLOR=1. Output to a pipe has no colors."),
    }
        .SelectMany(row => row.Words.Select(words => KeyValuePair.Create(words, row.Hint)))
        .ToDictionary();

    /// <returns>Null if the word is no known habit.</returns>
    public static string? Find(Command command, string word) =>
        Hints.GetValueOrDefault($"{command.GetFullName()} {word.Split('=')[0]}");

    /// <summary>Returns the hint for a command whose argument or subcommand is wrong or missing; null if it has none.</summary>
    public static string? FindGeneral(Command command) => Find(command, "*");
}
